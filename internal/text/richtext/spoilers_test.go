package richtext

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestSpoilersAreMasked(t *testing.T) {
	for text, want := range map[string]string{
		"||it||":                             "▒▒▒",
		"he is ||the **killer**||, or ||a||": "he is ▒▒▒, or ▒▒▒",
		"**||bold||** ||a||||b||":            "▒▒▒ ▒▒▒▒▒▒",
		"||two\n\nparagraphs||":              "▒▒▒",
		"> ||quoted||\n- ||listed||":         "“▒▒▒”\n• ▒▒▒",
		"||Hund||e ||a || b||":               "▒▒▒e ▒▒▒",
		"凶手是||他||吗":                          "凶手是▒▒▒吗",
		"||https://a.example/end||,see":      "▒▒▒,see",
		"||ann@a.example|| ||`a||b`||":       "▒▒▒ ▒▒▒",
		"*a ||b* c||":                        "*a ▒▒▒",
	} {
		if got := Plain(text); got != want || Masked(text) != want {
			t.Errorf("%q is shown as %q and %q, want %q", text, got, Masked(text), want)
		}
	}
}

func TestBarsOfProgramsAreNoSpoiler(t *testing.T) {
	for _, text := range []string{
		"a || b", "a || b || c", "a||b||c", "f()||g()||h()", "||", "||||", "||||||", "||open", "|a||b||c|", "`||a||`", "```\n||a||\n```", "**a** | b",
	} {
		if hasSpoiler(Parse(text)) || Masked(text) != text {
			t.Errorf("%q is shown as %q", text, Masked(text))
		}
	}
}

func TestASpoilerKeepsItsLinksAndMentions(t *testing.T) {
	tree := Parse("see ||@Ann at https://a.example/b||!", Person{"ann", "Ann"})
	if got := show(tree); got != `paragraph("see " "▒▒▒" "!")` {
		t.Fatalf("a program that knows no spoilers sees %s", got)
	}
	want := `mention(@Ann) " at " link(https://a.example/b = https://a.example/b)`
	if got := show(tree[0].Children[1].Hidden); got != want || !Mentions(tree, "ann") {
		t.Errorf("it hides %s, want %s; Ann is mentioned: %v", got, want, Mentions(tree, "ann"))
	}
}

func TestUnkindSpoilersComeToAnEnd(t *testing.T) {
	for _, part := range []string{"||a ", "||", "||a|| ", "*a ||b* ", "||https://a.example/||"} {
		Parse(strings.Repeat(part, demes.MaxText/len(part)))
	}
}
