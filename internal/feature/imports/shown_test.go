package imports

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// imported stores an export, and returns its messages with the texts that the chat gets.
func imported(t *testing.T, file string) (all []demes.ImportedMessage) {
	t.Helper()
	export, err := parse.Read(strings.NewReader(file), int64(len(file)), parse.Reading{Now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
	if err != nil {
		t.Fatal(err)
	}
	var stored bytes.Buffer
	if err := export.Write(&stored); err != nil {
		t.Fatal(err)
	}
	b, err := parse.Open(bytes.NewReader(stored.Bytes()), int64(stored.Len()))
	if err != nil {
		t.Fatal(err)
	}
	one := item{ImportView: b.Summary, manifest: b.Manifest}
	for number := 1; number <= b.Summary.Messages; number++ {
		m, err := b.Message(number)
		if err != nil {
			t.Fatal(err)
		}
		m.Text = one.shownText(m)
		all = append(all, m)
	}
	return all
}

// styled lists the characters of a text, except spaces, each with its style.
func styled(text, style string) string {
	var out strings.Builder
	for _, r := range text {
		if !unicode.IsSpace(r) {
			fmt.Fprintf(&out, "%c%s ", r, style)
		}
	}
	return out.String()
}

// onScreen is like styled, for what the chat shows of a text.
func onScreen(text string) string {
	if tree := richtext.Parse(text); tree != nil {
		return styledTree(tree, "")
	}
	return styled(text, "")
}

func styledTree(tree []demes.TextNode, around string) (out string) {
	for _, node := range tree {
		style := around
		switch node.Kind {
		case demes.TextPlain, demes.TextParagraph, demes.TextLink, demes.TextMention:
		default:
			style += "/" + string(node.Kind)
		}
		if node.Hidden != nil {
			out += styledTree(node.Hidden, style+"/spoiler")
			continue
		}
		out += styled(node.Text, style) + styledTree(node.Children, style)
	}
	return out
}

var (
	wordPieces = []string{" ", " ", " ", "\n", "tmp", "x", "5k", "é", "中文", "🙂", ".", ",", "(", ")", "\\", "@", "@Ann", "||", "|", "\n• ", "\n2) ", "\n>5k", "example.org", "https://example.org/a"}
	markPieces = []string{"*", "**", "_", "__", "~", "~~", "`", "```", "\n```\n", "-", "\n- ", "\n* ", "\n> ", "\n1. ", "-_-", "¯\\_(ツ)_/¯", "https://example.org/_a_", "a_b@example.org"}
)

func randomText(r *rand.Rand, pieces []string) (text string) {
	for range 1 + r.IntN(8) {
		text += pieces[r.IntN(len(pieces))]
	}
	return text
}

func TestTelegramsTextsAreShownAsTheyWereWritten(t *testing.T) {
	styles := map[string]demes.TextKind{
		"bold": demes.TextBold, "italic": demes.TextItalic, "strikethrough": demes.TextStruck, "spoiler": "spoiler",
		"code": demes.TextCode, "pre": demes.TextCodeBlock, "blockquote": demes.TextQuote,
	}
	types := strings.Fields("plain plain plain plain hashtag bold italic strikethrough spoiler code pre blockquote")
	r, pieces := rand.New(rand.NewPCG(1, 2)), append(markPieces, wordPieces...)
	var messages []map[string]any
	var want []string
	for range 2000 {
		parts, shown := []map[string]string{}, ""
		for range 1 + r.IntN(4) {
			kind, text, style := types[r.IntN(len(types))], randomText(r, pieces), ""
			hasOwnMark := kind == "code" && strings.Contains(text, "`") || kind == "pre" && strings.Contains(text, "```")
			if styles[kind] != "" && !hasOwnMark {
				style = "/" + string(styles[kind])
			}
			parts, shown = append(parts, map[string]string{"type": kind, "text": text}), shown+styled(text, style)
		}
		if shown != "" {
			messages, want = append(messages, map[string]any{"date": "2024-01-13T09:00:00", "from": "Ann", "text": parts}), append(want, shown)
		}
	}
	file, _ := json.Marshal(map[string]any{"messages": messages})
	all := imported(t, string(file))
	if len(all) != len(want) {
		t.Fatalf("%d of %d messages are imported", len(all), len(want))
	}
	for i, m := range all {
		if got := onScreen(m.Text); got != want[i] {
			t.Fatalf("%q is stored as %q, and shown as\n%s, want\n%s", messages[i]["text"], m.Text, got, want[i])
		}
	}
}

func TestWhatsAppsTextsAreShownAsTheyWereWritten(t *testing.T) {
	spans := []struct{ mark, style string }{{}, {}, {"*", "/bold"}, {"_", "/italic"}, {"~", "/struck"}, {"`", "/code"}}
	r := rand.New(rand.NewPCG(3, 4))
	var file strings.Builder
	var typed, want []string
	for range 2000 {
		span, before, after := spans[r.IntN(len(spans))], randomText(r, wordPieces), randomText(r, wordPieces)
		typed = append(typed, before+" "+span.mark+"two words"+span.mark+" "+after)
		want = append(want, styled(before, "")+styled("two words", span.style)+styled(after, ""))
		fmt.Fprintf(&file, "13/01/2024, 09:00 - Ann: %s\n", typed[len(typed)-1])
	}
	all := imported(t, file.String())
	if len(all) != len(want) {
		t.Fatalf("%d of %d messages are imported", len(all), len(want))
	}
	for i, m := range all {
		if got := onScreen(m.Text); got != want[i] {
			t.Fatalf("%q becomes %q, and is shown as\n%s, want\n%s", typed[i], m.Text, got, want[i])
		}
	}
}

func TestAPlainTextHasEscapesOnlyIfItNeedsThem(t *testing.T) {
	for text, needsThem := range map[string]bool{"rm -rf *tmp* dir": true, "a ||b|| c": true, "- 5 degrees": true, "> 5 people came": true, "snake_case, 2 * 3": false} {
		got := imported(t, fmt.Sprintf(`{"messages": [{"date": "2024-01-13T09:00:00", "from": "Ann", "text": %q}]}`, text))[0].Text
		if (got != text) != needsThem || richtext.Plain(got) != text || richtext.Masked(got) != text {
			t.Errorf("%q is stored as %q, and reads %q", text, got, richtext.Plain(got))
		}
	}
}
