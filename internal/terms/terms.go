// Package terms splits texts into the terms by which the search finds them.
//
// Most scripts put spaces between words, so a word is a term: in small letters and without
// accents, so that "cafe" finds "Café". Chinese, Japanese, Korean, Thai and some others do
// not. There, every pair of neighbouring characters is a term, and so is the last character.
package terms

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// MaxLength limits a term in bytes: longer ones, such as keys and addresses, are found by
// their beginning.
const MaxLength = 64

// MaxQuery limits the terms of one query. Nobody remembers more words of a message.
const MaxQuery = 32

// unspaced are the scripts that are written without spaces, or whose words take endings
// that no rule here knows. Emoji are searched in the same way.
var unspaced = []*unicode.RangeTable{
	unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.So,
}

// accents are marks that people leave out when they search: those of Latin, Greek and
// Cyrillic letters, and the vowel points of Hebrew and Arabic.
var accents = &unicode.RangeTable{R16: []unicode.Range16{{0x0300, 0x036f, 1}, {0x0591, 0x05c7, 1}, {0x064b, 0x065f, 1}, {0x0670, 0x0670, 1}}}

// piece is a word, or a run of characters without spaces, at its place in a text.
type piece struct {
	text     string
	at       int
	unspaced bool
}

// pieces splits a text.
func pieces(text string) iter.Seq[piece] {
	return func(yield func(piece) bool) {
		begin, kind := 0, ' '
		for i, r := range text {
			next := kindOf(r)
			if next == kind {
				continue
			}
			if kind != ' ' && !yield(piece{text[begin:i], begin, kind == 'u'}) {
				return
			}
			begin, kind = i, next
		}
		if kind != ' ' {
			yield(piece{text[begin:], begin, kind == 'u'})
		}
	}
}

// kindOf tells characters without spaces ('u'), letters of words ('w') and all others (' ').
func kindOf(r rune) rune {
	switch {
	case r >= utf8.RuneSelf && unicode.In(r, unspaced...), r == 'ー', r == 'ｰ':
		return 'u'
	case unicode.IsLetter(r), unicode.IsNumber(r), unicode.IsMark(r):
		return 'w'
	}
	return ' '
}

// fold returns what a piece is compared by.
func (p piece) fold() string {
	if p.unspaced {
		return strings.Map(foldRune, p.text)
	}
	if !strings.ContainsFunc(p.text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToLower(p.text) // ASCII has no accents
	}
	return strings.Map(func(r rune) rune {
		if unicode.Is(accents, r) || kindOf(r) == ' ' { // some characters stand for several words
			return -1
		}
		return r
	}, norm.NFKD.String(strings.ToLower(p.text)))
}

// foldRune makes one character of another width the usual one.
func foldRune(r rune) rune {
	if folded, _ := utf8.DecodeRuneInString(norm.NFKC.String(string(r))); kindOf(folded) != ' ' {
		return folded
	}
	return r
}

// split returns the terms of a piece. A query leaves out the last single character of a run:
// the pairs say more.
func (p piece) split(query bool) (out []string) {
	folded := p.fold()
	if !p.unspaced {
		return []string{cut(folded)}
	}
	last := ""
	for _, r := range folded {
		if last != "" {
			out = append(out, last+string(r))
		}
		last = string(r)
	}
	if !query || len(out) == 0 {
		out = append(out, last)
	}
	return out
}

// cut shortens a term to MaxLength.
func cut(term string) string {
	if len(term) <= MaxLength {
		return term
	}
	end := MaxLength
	for !utf8.RuneStart(term[end]) {
		end--
	}
	return term[:end]
}

// Of returns the terms of a text, each once.
func Of(text string) (out []string) {
	for p := range pieces(text) {
		out = append(out, p.split(false)...)
	}
	slices.Sort(out)
	return slices.Compact(slices.DeleteFunc(out, func(term string) bool { return term == "" }))
}
