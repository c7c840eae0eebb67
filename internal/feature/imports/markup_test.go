package imports

import (
	"testing"

	"github.com/demes-chat/demes"
)

// shownFrom returns the text of a message that an earlier release has stored.
func shownFrom(source string, m demes.ImportedMessage) string {
	return item{Source: source}.shownText(m)
}

func TestWhatsAppsMarksBecomeTheChatsOwn(t *testing.T) {
	for typed, want := range map[string]string{
		"*a* *b c* *d*, ~e~!":     "**a** **b c** **d**, ~~e~~!",
		"_*both*_":                "_**both**_",
		"2*3*4 and 2 * 3 * 4":     "2*3*4 and 2 * 3 * 4",
		"**twice** ~/a ~/b":       "**twice** ~/a ~/b",
		"* milk\n* eggs":          "* milk\n* eggs",
		"```a *b* c``` *d*":       "```a *b* c``` **d**",
		"```one\ntwo\n```":        "```\none\ntwo\n```",
		"`a ||b||`":               "`a ||b||`",
		"https://example.org/~a~": "https://example.org/~a~",
	} {
		if got := shownFrom("whatsapp", demes.ImportedMessage{Text: typed}); got != want {
			t.Errorf("%q is shown as %q, want %q", typed, got, want)
		}
	}
}

func TestTelegramsItalicsStayItalic(t *testing.T) {
	for stored, want := range map[string]string{
		"*a* *b c*, **d** ~e~":   "_a_ _b c_, **d** ~e~",
		"`a *b* c` 2 * 3 * 4":    "`a *b* c` 2 * 3 * 4",
		"* milk\n* eggs":         "* milk\n* eggs",
		"un\u200b*real*\u200bly": "un\u200b_real_\u200bly",
		"***both*** 2*3*4":       "***both*** 2*3*4",
	} {
		if got := shownFrom("telegram", demes.ImportedMessage{Text: stored}); got != want {
			t.Errorf("%q is shown as %q, want %q", stored, got, want)
		}
	}
}

func TestADocumentShowsItsNameOnce(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"plan.pdf", "plan.pdf", ""},
		{"plan.pdf", "plan.pdf\nread it", "read it"},
		{"00000012-plan.pdf", "plan.pdf • \u200e3 pages", ""},
		{"plan.pdf", "plan.pdf is old", "plan.pdf is old"},
		{"DOC-20240113-WA0001.pdf", "plan.pdf", "plan.pdf"},
	} {
		if got := shownFrom("whatsapp", demes.ImportedMessage{Text: c.text, File: &demes.ImportedFile{Name: c.file}}); got != c.want {
			t.Errorf("%q with the file %s is shown as %q, want %q", c.text, c.file, got, c.want)
		}
	}
}
