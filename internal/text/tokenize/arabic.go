package tokenize

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Arabic writes some words as the beginning of the next one. A word is found without them, in a text and in a query.
var (
	articles = []string{"ال", "وال", "بال", "كال", "فال", "لل"}
	// joinedLetters are "and", "with", "to", "so" and "like". Many names begin with the same letters, so only the
	// search of texts leaves them out: ريم is not كريم.
	joinedLetters = []string{"و", "ب", "ل", "ف", "ك"}
)

// wordEnd ends the term of a whole Arabic word. No word has this character.
const wordEnd = "\ue002"

// stems returns what a folded word has after each of the prefixes that it begins with.
func stems(word string, prefixes []string) (out []string) {
	for _, prefix := range prefixes {
		stem, has := strings.CutPrefix(word, prefix)
		if has && utf8.RuneCountInString(stem) >= minEnding {
			out = append(out, stem)
		}
	}
	return out
}

// withWordEnd appends wordEnd to a folded word that begins with an Arabic letter.
func withWordEnd(word string) string {
	if first, _ := utf8.DecodeRuneInString(word); unicode.Is(unicode.Arabic, first) {
		return word + wordEnd
	}
	return word
}

// addStems lets a word of a query also find its stems. They match only whole words, because the first letter may
// belong to the word: كتاب must not find تابع.
func (w *wanted) addStems() {
	for _, stem := range stems(w.choices[0][0], slices.Concat(joinedLetters, articles)) {
		w.choices = append(w.choices, []string{stem + wordEnd})
	}
}
