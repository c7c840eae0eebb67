package imports

import "testing"

func TestWhatsAppsMarksBecomeTheChatsOwn(t *testing.T) {
	for typed, want := range map[string]string{
		"*a* *b c* *d*, ~e~!":     "**a** **b c** **d**, ~~e~~!",
		"_*both*_":                "_**both**_",
		"2*3*4 and 2 * 3 * 4":     "2*3*4 and 2 * 3 * 4",
		"**twice** ~/a ~/b":       "**twice** ~/a ~/b",
		"* milk\n* eggs":          "* milk\n* eggs",
		"```a *b* c``` *d*":       "```a *b* c``` **d**",
		"https://example.org/~a~": "https://example.org/~a~",
	} {
		if got := shownText("whatsapp", typed); got != want {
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
		if got := shownText("telegram", stored); got != want {
			t.Errorf("%q is shown as %q, want %q", stored, got, want)
		}
	}
}
