package tokenize

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// inner begins the term of an ending. No word has this character, so a short query meets no endings.
const inner = "\ue001"

// Limits of endings, in letters. Each ending makes the index larger.
const (
	minStem    = 2  // "Umweg" has the ending "weg"
	minEnding  = 3  // fewer letters are in too many words
	maxLetters = 32 // what is longer is no word, but a key or an address
)

// endings returns the ends of a word's parts, each with the number of its part. A part with digits has none.
func (p piece) endings(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for i := range p.parts {
			letters := p.part(i)
			badLength := len(letters) < minStem+minEnding-1 || len(letters) > maxLetters // "öl" may be spelled out
			if p.kind != word || badLength || slices.ContainsFunc(letters, func(l letter) bool { return unicode.IsNumber(l.r) }) {
				continue
			}
			usual := spell(letters)
			for _, whole := range slices.Compact([]string{usual, p.respelled(text, i, usual)}) {
				end := longestEnding(whole)
				for ; utf8.RuneCountInString(end) >= minEnding; end = end[bytesOf(end, 1):] {
					if !yield(i, end) {
						return
					}
				}
			}
		}
	}
}

// longestEnding returns a folded word without its first letters, or without Arabic's joined letter.
func longestEnding(word string) string {
	if after := stems(word, joinedLetters); len(after) > 0 {
		return after[0]
	}
	return word[bytesOf(word, minStem):]
}

// addEndings lets a word of a query also find the beginnings of endings.
func (w *wanted) addEndings() {
	for _, choice := range w.choices {
		if w.kind == word && len(choice) == 1 && utf8.RuneCountInString(choice[0]) >= minEnding {
			w.choices = append(w.choices, []string{inner + choice[0]})
		}
	}
}

// findEndings adds the parts of this word that have an ending which is sought.
func (p piece) findEndings(text string, found map[sought][]Match) {
	for i, end := range p.endings(text) {
		for s := range found {
			if beginning, is := strings.CutPrefix(s.text, inner); is && strings.HasPrefix(end, beginning) {
				part := p.part(i)
				found[s] = append(found[s], Match{part[0].from, part[len(part)-1].to})
			}
		}
	}
}
