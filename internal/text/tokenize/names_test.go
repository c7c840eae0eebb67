package tokenize_test

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/text/tokenize"
)

// The page runs the same cases.
func TestHowWellANameFits(t *testing.T) {
	raw, err := os.ReadFile("testdata/fits.json")
	if err != nil {
		t.Fatal(err)
	}
	var all []struct{ Typed, Name, Fit string }
	if err := json.Unmarshal(raw, &all); err != nil || len(all) == 0 {
		t.Fatalf("%d cases: %v", len(all), err)
	}
	fits := []string{"unfit", "inside", "begins", "folded", "caseless", "exact"}
	for _, one := range all {
		if got := fits[tokenize.FitOf(one.Typed, one.Name)]; got != one.Fit {
			t.Errorf("%q for %q: %s, want %s", one.Typed, one.Name, got, one.Fit)
		}
	}
}

func TestTheBestFitWins(t *testing.T) {
	names := []string{"René Roy", "rene", "René", "Renè", "Irene"}
	for typed, want := range map[string][]string{
		"Rene\u0301": {"René"}, "RENE": {"rene"}, "Renê": {"rene", "René", "Renè"}, "roy": {"René Roy"}, "ene": nil,
	} {
		if got := tokenize.Best(names, typed, tokenize.Begins, func(name string) string { return name }); !slices.Equal(got, want) {
			t.Errorf("%q means %q, want %q", typed, got, want)
		}
	}
}
