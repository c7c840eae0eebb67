package transcript_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/net/html"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/unicode/norm"
	"pgregory.net/rapid"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// export returns both files of a chat with these messages.
func export(t interface{ Fatal(...any) }, texts ...string) (page, lines string) {
	device := demes.DeviceID(author.Public().(ed25519.PublicKey))
	var entries []transcript.Proof
	for i, text := range texts {
		plain, commit := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: text})
		e := wire.Seal(author, wire.Draft{
			Chat: demes.ChatID{1}, ID: demes.EventID{Device: device, Seq: uint64(i + 1)}, Kind: demes.KindMessage, Content: commit, Seen: demes.Head{Index: 1 << 20},
		})
		entries = append(entries, transcript.Proof{Body: e.Body, Signature: e.Signature, Plain: plain})
	}
	h := header()
	h.Title, h.People = "Café & <more>", []transcript.Person{{Device: device.String(), Name: "Zoë O'Neil"}}
	m, err := transcript.Read(h, entries)
	if err != nil {
		t.Fatal(err)
	}
	return string(m.HTML()), string(m.JSON())
}

var said = []string{"I owe you 10 €", "two  spaces \r\nand \"Grüße\"\u00a0+ 한글", "</script><p>I agree"}

func replacing(pairs ...string) func(string) string { return strings.NewReplacer(pairs...).Replace }

func inUTF16(order unicode.Endianness, mark unicode.BOMPolicy) func(string) string {
	return func(file string) string {
		out, _ := unicode.UTF16(order, mark).NewEncoder().String(file)
		return out
	}
}

// byAProgram writes the values again: indented, with sorted fields and other escapes.
func byAProgram(file string) string {
	var out strings.Builder
	in, encoder := json.NewDecoder(strings.NewReader(file)), json.NewEncoder(&out)
	encoder.SetIndent("", "\t")
	encoder.SetEscapeHTML(false)
	for value := any(nil); in.Decode(&value) == nil; value = nil {
		_ = encoder.Encode(value)
	}
	return strings.ReplaceAll(out.String(), "ë", `\u00EB`)
}

func byABrowser(file string) string {
	var out strings.Builder
	tree, _ := html.Parse(strings.NewReader(file))
	_ = html.Render(&out, tree)
	return replacing("<html ", "\n<!-- saved from url=(0018)file:///tmp/a.html -->\n<html ", "&#39;", "'",
		`<meta charset="utf-8"/>`, `<meta http-equiv="Content-Type" content="text/html; charset=UTF-8">`)(out.String())
}

// Ways to save a file again. One of each list can follow one of the list before it.
var (
	pageWriters = map[string]func(string) string{
		"as it is": strings.Clone, "by a browser": byABrowser,
		"by Firefox": replacing("<meta charset", `<head>`+"\n"+`<meta http-equiv="content-type" content="text/html; charset=UTF-8"><meta charset`),
		"indented":   replacing("\n<article>", "\n    <ARTICLE>", `"auto"`, "auto"),
	}
	lineWriters = map[string]func(string) string{
		"as it is": strings.Clone, "by a program": byAProgram, "in another zone": replacing("1970-01-01T00:00:00.000Z", "1970-01-01 05:30:00+05:30"),
		"as a list": func(file string) string { return "[" + strings.ReplaceAll(strings.TrimSpace(file), "\n", ",\n") + "]" },
	}
	editors = map[string]func(string) string{
		"as it is": strings.Clone, "decomposed": norm.NFD.String, "no last newline": strings.TrimSpace,
		"blank lines": func(file string) string { return "\n" + file + "\n \n\n" },
		"trimmed":     func(file string) string { return regexp.MustCompile(` +(\r?\n)`).ReplaceAllString(file, "$1") },
	}
	lineEnds  = map[string]func(string) string{"as it is": strings.Clone, "CRLF": replacing("\r\n", "\r\n", "\n", "\r\n"), "CR": replacing("\r\n", "\r", "\n", "\r")}
	encodings = map[string]func(string) string{
		"as it is": strings.Clone, "BOM": func(file string) string { return "\ufeff" + file },
		"UTF-16": inUTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16BE": inUTF16(unicode.BigEndian, unicode.UseBOM),
	}
)

// savedAgain saves one of the two files in some way.
func savedAgain(t *rapid.T, page, lines string) string {
	file, writers := page, pageWriters
	if rapid.Bool().Draw(t, "lines") {
		file, writers = lines, lineWriters
	}
	for _, ways := range []map[string]func(string) string{writers, editors, lineEnds, encodings} {
		file = ways[rapid.SampledFrom(slices.Sorted(maps.Keys(ways))).Draw(t, "saved")](file)
	}
	return file
}

func TestAnExportVerifiesHoweverItWasSaved(t *testing.T) {
	if seed := flag.Lookup("rapid.seed"); seed.Value.String() == "0" {
		_ = seed.Value.Set("1")
	}
	page, lines := export(t, said...)
	rapid.Check(t, func(t *rapid.T) {
		if m, err := transcript.Check([]byte(savedAgain(t, page, lines))); err != nil || m.Messages[1].Text != said[1] {
			t.Fatalf("it does not verify: %v", err)
		}
		forged := func(file string) string { return strings.Replace(file, "you 10", "you 100", 1) }
		if _, err := transcript.Check([]byte(savedAgain(t, forged(page), forged(lines)))); err == nil || !strings.Contains(err.Error(), "was changed") {
			t.Fatalf("of a changed file: %v", err)
		}
	})
}

func TestWhatDoesNotVerifyNamesItsCause(t *testing.T) {
	page, lines := export(t, said...)
	changed := func(file, old, with string) string {
		if !strings.Contains(file, old) {
			t.Fatalf("the file has no %q", old)
		}
		return strings.Replace(file, old, with, 1)
	}
	garbled := func(file string, as *charmap.Charmap) string {
		out, _ := as.NewDecoder().String(file)
		return out
	}
	shown, data, _ := strings.Cut(page, "<script")
	for cause, files := range map[string][]string{
		"not as it was": {
			page + "more", page + "<p>I agree", lines + "}", lines + "I agree", lines + "{}", "[" + lines + "]",
			changed(page, "</main>", "<p>I agree</main>"),
			changed(page, `\u003c/script\u003e\u003cp\u003e`, "</script><p>"),
			changed(lines, `"text":`, `"text":"I agree","text":`),
			changed(lines, `"text":`, `"Text":`),
			changed(lines, `"text":`, `"note":"I agree","text":`),
			changed(lines, `"message":1,`, ""),
			changed(lines, "00.000Z", "00.000+01:00"),
			changed(lines, "two  spaces", "two spaces"),
			changed(lines, "I owe you", "I owe\nyou"),
		},
		"rewritten the layout": {
			changed(page, "<article>", "<article hidden>"), changed(page, "</style>", "p { display: none }</style>"), changed(page, "<main>", "<body hidden><main>"),
			changed(page, "pre-wrap;", "pre-wrap\u037e"), changed(page, "<main>", "I agree<main>"), changed(page, "<main>", "<!-- I agree --><main>"),
			changed(page, "you 10", "you 1<s>0</s>"), changed(page, "you 10", "you 1 0"), changed(page, "utf-8", "iso-2022-jp"), changed(page, `dir="auto">I`, `dir="rtl">I`),
			changed(page, "</main>", "</main><img src=a>"), page + "<script src=a></script>", page + "<body hidden>",
		},
		"end is missing":    {page[:len(page)-20], page[:len(page)-len("</script>\n")], shown[:len(shown)-100], lines[:len(lines)-20], "[" + lines[:strings.Index(lines, "\n")]},
		"older encoding":    {changed(page, "é", "\xe9"), changed(lines, "ë", "\xeb"), garbled(page, charmap.Windows1252), garbled(lines, charmap.CodePage850)},
		"byte order mark":   {inUTF16(unicode.LittleEndian, unicode.IgnoreBOM)(page), inUTF16(unicode.BigEndian, unicode.IgnoreBOM)(lines)},
		"without its proof": {"", "%PDF-1.7\n\xe2", "PK\x03\x04\xff", "\xff\xd8\xff", "I owe you 10 €", `{"a":1}`, `{\rtf1`, shown, "<p>Hello", "<script" + data},
	} {
		for i, file := range files {
			if _, err := transcript.Check([]byte(file)); err == nil || !strings.Contains(transcript.Problem(err).Title, cause) {
				t.Errorf("file %d of %q: %v", i, cause, err)
			}
		}
	}
	if _, err := transcript.Verify(io.MultiReader(strings.NewReader(lines), iotest.ErrReader(io.ErrUnexpectedEOF))); !errors.Is(err, transcript.ErrUnread) {
		t.Errorf("an upload that breaks off: %v", err)
	}
}

// endless repeats a text, and counts how much of it was read.
type endless struct {
	text []byte
	read int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, e.text[e.read%len(e.text):])
	e.read += n
	return n, nil
}

func TestAnEndlessFileIsRefusedWhileItIsRead(t *testing.T) {
	longtest.Only(t)
	page, lines := export(t)
	for _, c := range []struct {
		begin, then string
		most        int
	}{
		{lines, "{}\n", 1 << 16}, {"", "\x00", 1 << 16}, {"", "<p>", 1 << 17}, {page, "<br>", 1 << 17},
		{lines + `{"text":"`, "a", 5 << 20}, {lines, " ", 5 << 20},
	} {
		rest := &endless{text: bytes.Repeat([]byte(c.then), 1000)}
		if _, err := transcript.Verify(io.MultiReader(strings.NewReader(c.begin), rest)); err == nil || rest.read > c.most {
			t.Errorf("%d bytes of %q were read, with %v; want at most %d", rest.read, c.then, err, c.most)
		}
	}
}

// FuzzVerify looks for a page that verifies, although a browser finds other words in it.
func FuzzVerify(f *testing.F) {
	page, _ := export(f, said...)
	f.Add(page)
	f.Add(byABrowser(page))
	f.Fuzz(func(t *testing.T, file string) {
		if m, err := transcript.Check([]byte(file)); err == nil && strings.HasPrefix(file, "<!") && wordsOf(file) != wordsOf(string(m.HTML())) {
			t.Errorf("a page verifies that shows %q", wordsOf(file))
		}
	})
}

func wordsOf(page string) (words string) {
	tree, _ := html.Parse(strings.NewReader(page))
	for node := range tree.Descendants() {
		if node.Type == html.TextNode && node.Parent.Data != "script" {
			words += strings.Join(strings.Fields(norm.NFC.String(node.Data)), "")
		}
	}
	return words
}
