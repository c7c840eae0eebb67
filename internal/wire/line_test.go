package wire

import (
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
)

// spellings are names that come back as they were typed.
var spellings = []string{
	"José", "Nguyễn Thị", "علی\u200cرضا", "ශ්\u200dරී", "അവന്\u200d", "ကျော်ဇော", "ᠨᠠᠷ\u180eᠠ", "ᠮᠣᠩᠭ\u180bᠣᠯ\u202fᠤᠨ", "น้ำ", "ㅋㅋ", "Ａｎｎ²", "山田\u3000太郎",
	"葛\U000e0100城", "❤️", "👩🏽‍🚀", "🇩🇪", "\U0001fae9", "Trip 🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f",
	"🏴\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f🏴\U000e0067\U000e0062\U000e0065\U000e006e\U000e0067\U000e007f",
}

func TestANameKeepsItsSpellingInAnyPastedForm(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	around := [][2]string{{" ", "\r\n"}, {"\ufeff", ""}, {"\u200e", "\u200f"}, {"\u202a", "\u202c"}, {"\u2068", "\u2069"}, {"\u3000", "\u00a0"}, {"\u200b", "\u200b"}, {"\t", "\u00ad"}}
	for _, name := range spellings {
		for round := range 20 {
			pasted := []string{name, norm.NFD.String(name)}[round%2]
			for range round % 4 {
				pair := around[random.IntN(len(around))]
				pasted = pair[0] + pasted + pair[1]
			}
			// ValidName is the rule of every release.
			if sent, err := CleanLine("name", pasted, demes.MaxName); err != nil || !ValidName(sent) || GetLine(sent) != name || sent != name && !HasStandIn([]byte(sent)) {
				t.Fatalf("%+q is sent as %+q (%v), want %+q back", pasted, sent, err, name)
			}
		}
	}
}

func TestWhatBecomesOfAName(t *testing.T) {
	for text, want := range map[string]string{
		"\ufa19田": "\ufa19田", "សុខ\u200bសាន": "សុខសាន", "Ann\u200f (دن)": "Ann (دن)", "Maxi\u00admilian": "Maximilian",
		strings.Repeat("e\u0301", 64): strings.Repeat("é", 64), strings.Repeat("é", 65): "is too long", "\xff": "is not UTF-8 text",
		"\u3164": "is empty", "\u2800 \u2800": "is empty", "\u200d\ufe0f": "is empty", "\u0301": "is empty", "\u115f\u1160": "is empty", "\u180e": "is empty",
		"a\u202eb": "has a line break", "a\nb": "has a line break", "a\x1b[2J": "has a line break", "a\u009bb": "has a line break", "a\U000e0068": "has a line break",
	} {
		got, err := CleanLine("name", text, demes.MaxName)
		if err == nil && got != want || err != nil && !strings.Contains(err.Error(), "The name "+want) {
			t.Errorf("%+q: got %+q, %v, want %+q", text, got, err, want)
		}
	}
}

// Whatever is accepted is valid for all members, and can be cleaned again.
func FuzzCleanLine(f *testing.F) {
	for _, name := range spellings {
		f.Add("\u200e " + name)
	}
	f.Fuzz(func(t *testing.T, text string) {
		sent, err := CleanLine("name", text, demes.MaxName)
		if err != nil {
			return
		}
		if again, err := CleanLine("name", GetLine(sent), demes.MaxName); !ValidName(sent) || again != sent {
			t.Fatalf("%+q is sent as %+q, and then as %+q: %v", text, sent, again, err)
		}
	})
}
