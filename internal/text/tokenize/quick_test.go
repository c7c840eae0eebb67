package tokenize

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// A stored row of the index is deleted by its terms, so these must not depend on the way.
func TestPlainWordsGetTheSameTermsQuickly(t *testing.T) {
	parts := []string{" ", " ", "a", "Weg", "ALM", "7", "-", "'", "\"", "_", "ä", "\u0301", "\u200d", "\ufe0f\u20e3", "한", "🦆", "\r\n", strings.Repeat("x", 29)}
	random := rand.New(rand.NewPCG(1, 1))
	for range 5_000 {
		var text strings.Builder
		for range random.IntN(10) {
			text.WriteString(parts[random.IntN(len(parts))])
		}
		if got, want := Of(text.String()), termsOf(text.String(), false); !slices.Equal(got, want) {
			t.Fatalf("%q has the terms %q, want %q", text.String(), got, want)
		}
	}
	for range 5_000 {
		ascii := make([]byte, random.IntN(12))
		for i := range ascii {
			ascii[i] = []byte{'a', 'B', '-', '\'', byte(random.IntN(128))}[random.IntN(5)]
		}
		if got, want := Of(string(ascii)), termsOf(string(ascii), false); !slices.Equal(got, want) {
			t.Fatalf("%q has the terms %q, want %q", ascii, got, want)
		}
	}
	text := strings.Repeat("We meet at the harbour after lunch, and bring bread. ", 4)
	if n := testing.AllocsPerRun(10, func() { Of(text) }); n > 60 {
		t.Errorf("a text of 40 words takes %.0f allocations, want at most 60", n)
	}
}
