package tokenize_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/demes-chat/demes/internal/text/tokenize"
)

func TestTermsOfATextInAnyScript(t *testing.T) {
	for text, want := range map[string][]string{
		"Hello, hello world!":   {"hello", "world", "\ue001llo", "\ue001rld"}, // and their endings
		"Café ÉCOLE Ёлка":       {"cafe", "ecole", "елка", "\ue001ole"},
		"東京都":                   {"京都", "東京", "都"},
		"go到東京 2026":            {"2026", "go", "到東", "東京", "京"},
		"ＦＵＬＬ ｶﾅ":               {"full", "カナ", "ナ"},
		"يَكْتُب":               {"يكتب\ue002"},
		"plan-b.pdf":            {"b", "pdf", "planb"},
		"":                      nil,
		"... \x00 \"' \ue000c1": {"c1"},
		"ﷺ":                     tokenize.Of("صلى الله عليه وسلم"), // one character that stands for several words
	} {
		slices.Sort(want)
		if got := tokenize.Of(text); !slices.Equal(got, want) {
			t.Errorf("terms of %q: got %q, want %q", text, got, want)
		}
	}
}

func TestQueryMarksWhatItFinds(t *testing.T) {
	for _, test := range []struct{ query, text, want string }{
		{"caf", "The Café is a cafeteria", "The [Café] is a [cafeteria]"},
		{"met yest", "We met Anna yesterday", "We [met] Anna [yesterday]"},
		{"met today", "We met Anna yesterday", ""},
		{"京都", "私は京都に住んで", "私は[京都]に住んで"},
		{"京東", "東京と京都、東", ""}, // its pair is nowhere
		{"カナ", "ｶﾅで書く", "[ｶﾅ]で書く"},
		{"", "anything", ""},
	} {
		got := ""
		if found := tokenize.Parse(test.query).Find(test.text); len(found) > 0 {
			for _, part := range tokenize.Snippet(test.text, found) {
				if part.Found {
					part.Text = "[" + part.Text + "]"
				}
				got += part.Text
			}
		}
		if got != test.want {
			t.Errorf("%q in %q: got %q, want %q", test.query, test.text, got, test.want)
		}
	}
}

func TestSnippetShowsTheMatchOfALongText(t *testing.T) {
	text := strings.Repeat("before\n", 500) + "needle" + strings.Repeat(" after", 500)
	got := ""
	for _, part := range tokenize.Snippet(text, tokenize.Parse("needle").Find(text)) {
		got += part.Text
	}
	if !strings.HasPrefix(got, "…") || !strings.HasSuffix(got, "…") || !strings.Contains(got, "needle after") || strings.Contains(got, "\n") || utf8.RuneCountInString(got) > 200 {
		t.Errorf("the snippet is %q", got)
	}
}

// FuzzTerms checks what the index relies on: terms have no ASCII but letters and digits, and a
// text is found by itself.
func FuzzTerms(f *testing.F) {
	for _, seed := range []string{"Café", "東京\"*", "ﷺ ½ ㎏ ①", "\xff\x00a", "é́", "👩‍👩‍👧", "Ü-ŉ l'é", "الكتاب\u200cها", "น้ำ-ｶﾞ", "🇩🇪🇫", "\u093c-\u093c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		has := tokenize.Of(text)
		for _, term := range has {
			for _, r := range term {
				if r < 0x80 && !strings.ContainsRune("0123456789abcdefghijklmnopqrstuvwxyz", r) || r == '\ue000' {
					t.Fatalf("%q has the term %q", text, term)
				}
			}
		}
		query := tokenize.Parse(text)
		for _, term := range query.Terms() {
			if !tokenize.Has(has, term) || slices.Contains(slices.Concat(tokenize.Choices(term)...), "") {
				t.Fatalf("the index of %q has nothing that begins with %q: %q", text, term, has)
			}
		}
		found := query.Find(text)
		if !query.Empty() && len(found) == 0 {
			t.Fatalf("%q is not found in itself: %s", text, fmt.Sprint(has))
		}
		end := 0
		for _, m := range found {
			if m.From < end || m.To <= m.From || m.To > len(text) || utf8.ValidString(text) && !utf8.ValidString(text[m.From:m.To]) {
				t.Fatalf("%q is found in itself at %v", text, found)
			}
			end = m.To
		}
		if fit := tokenize.FitOf(text, text); fit != tokenize.Exact && strings.TrimSpace(text) != "" {
			t.Fatalf("%q fits itself by %d", text, fit)
		}
	})
}

func BenchmarkTerms(b *testing.B) {
	text := "Shall we meet at the station on Friday? I could bring the tent, and Anna has two sleeping bags. " +
		"The train leaves at 9:15, so please be there ten minutes before. Tell me if that is too early."
	for b.Loop() {
		tokenize.Of(text)
	}
}
