package tokenize

import (
	"slices"
	"testing"
)

func TestALaterPartOfAWordIsFound(t *testing.T) {
	for _, c := range []struct {
		query, text string
		found       bool
	}{
		{"weg", "Am Almweg", true}, {"weg", "Umweg", true}, {"WEG", "Almwegkreuzung", true}, {"strasse", "Hauptstraße", true},
		{"bruecke", "Holzbrücke", true}, {"brücke", "Holzbruecke", true}, {"خانه", "کتابخانه", true}, {"alm weg", "Almweg", true},
		{"we", "Almweg", false}, {"eat", "meat", false}, {"abc", "12abc34", false}, {"wege", "Almweg", false},
	} {
		q, indexed := Parse(c.query), Of(c.text)
		inIndex := !slices.ContainsFunc(q.Terms(), func(term string) bool { return !Has(indexed, term) })
		if inText := len(q.Find(c.text)) > 0; inText != c.found || inIndex != c.found {
			t.Errorf("%q in %q: found in the text %v, in the index %v, want %v", c.query, c.text, inText, inIndex, c.found)
		}
	}
	for query, name := range map[string]string{"son": "Johnson", "ريم": "كريم", "كريم": "ريم"} {
		if found := ParseBeginnings(query).Find(name); found != nil {
			t.Errorf("%q finds the name %q: %v", query, name, found)
		}
	}
}
