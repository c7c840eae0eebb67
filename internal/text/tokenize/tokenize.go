// Package tokenize compares texts as their readers do. It splits messages into the terms by which
// the search finds them, and says how well something that was typed fits a name.
//
// Most scripts put spaces between words, so a word is a term, folded so that "cafe" finds "Café".
// Chinese, Japanese, Korean, Thai and some others do not. There, every pair of neighbouring
// characters is a term, and so is the last character. Each emoji is a word.
// The endings of a word are terms too, so that "weg" finds "Almweg".
package tokenize

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Tables names the Unicode tables that terms depend on. With others, a text can have other terms.
const Tables = unicode.Version + " " + norm.Version

// MaxLength limits a term in bytes: longer ones, such as keys and addresses, are found by
// their beginning.
const MaxLength = 64

// MaxQuery limits the terms of one query. Nobody remembers more words of a message.
const MaxQuery = 32

// unspaced are the scripts that are written without spaces, or whose words take endings
// that no rule here knows.
var unspaced = []*unicode.RangeTable{
	unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Bopomofo, unicode.Yi,
	unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.Tai_Tham, unicode.Tai_Le, unicode.New_Tai_Lue, unicode.Tai_Viet,
	unicode.Javanese, unicode.Balinese,
}

// kind says what a character is a part of.
type kind int

const (
	gap  kind = iota
	word      // of a script with spaces
	run       // of a script without them
	emoji
)

func kindOf(r rune) kind {
	switch {
	case unicode.IsLetter(r), unicode.IsNumber(r), unicode.IsMark(r):
		if r >= 0x0e00 && !unicode.IsDigit(r) && isUnspaced(r) {
			return run
		}
		return word
	case r >= utf8.RuneSelf && (isEmoji(r) || isTag(r)):
		return emoji
	}
	return gap
}

// isUnspaced reports whether a character belongs to one of the unspaced scripts, or is a mark that they share.
func isUnspaced(r rune) bool {
	return unicode.In(r, unspaced...) || strings.ContainsRune("ーｰﾞﾟ〆\u3099\u309a", r)
}

// InWord reports whether a character belongs to a word of a script that has spaces between words.
// The marks that end an emoji do not.
func InWord(r rune) bool {
	endsEmoji := r == '\ufe0e' || r == '\ufe0f' || r == '\u20e3'
	return kindOf(r) == word && !endsEmoji
}

// InRun reports whether a character is of a script in which a word can end anywhere.
func InRun(r rune) bool { return kindOf(r) == run }

// piece is a word, an emoji or a run of characters without spaces. Joints divide it into parts.
type piece struct {
	kind    kind
	letters []letter // without the joints
	parts   []int    // the first letter of each
}

// pieces splits a text. A piece is valid until the next one.
func pieces(text string) iter.Seq[piece] {
	return func(yield func(piece) bool) {
		var p piece
		joined := false
		for l := range fold(text) {
			if l.r == joint && !joined {
				joined = true
				continue
			}
			next := kindOf(l.r)
			if next != p.kind || next == emoji && l.from != p.letters[0].from {
				if p.kind != gap && !yield(p) {
					return
				}
				p = piece{next, p.letters[:0], p.parts[:0]}
			}
			if next != gap {
				beginsEmoji := next == emoji && !isTag(l.r) && !isFlagHalf(l.r)
				if joined || len(p.letters) == 0 || beginsEmoji {
					p.parts = append(p.parts, len(p.letters))
				}
				p.letters = append(p.letters, l)
			}
			joined = false
		}
		if p.kind != gap {
			yield(p)
		}
	}
}

func spell(letters []letter) string {
	var out strings.Builder
	out.Grow(len(letters))
	for _, l := range letters {
		out.WriteRune(l.r)
	}
	return out.String()
}

// source returns what a text has in the place of some of its letters.
func source(text string, letters []letter) string {
	return text[letters[0].from:letters[len(letters)-1].to]
}

// part returns the letters between two joints.
func (p piece) part(i int) []letter {
	if i == len(p.parts)-1 {
		return p.letters[p.parts[i]:]
	}
	return p.letters[p.parts[i]:p.parts[i+1]]
}

// reading is a way to write a word or an emoji from one of its parts on: "wifi" and "fi" for "Wi-Fi".
type reading struct {
	text   string
	first  int   // the part at which it begins
	ends   []int // where its parts end, in bytes that begin at offset
	offset int
}

// readings returns all that a word or an emoji of a text is found by.
func (p piece) readings(text string) iter.Seq[reading] {
	return func(yield func(reading) bool) {
		usual, other := make([]string, len(p.parts)), make([]string, len(p.parts))
		for i := range p.parts {
			usual[i] = spell(p.part(i))
			other[i] = p.respelled(text, i, usual[i])
		}
		if readingsOf(usual, yield) && !slices.Equal(usual, other) {
			readingsOf(other, yield)
		}
	}
}

func readingsOf(parts []string, yield func(reading) bool) bool {
	whole, ends := strings.Join(parts, ""), make([]int, len(parts))
	at := 0
	for i, part := range parts {
		at += len(part)
		ends[i] = at
	}
	for i, part := range parts {
		from := ends[i] - len(part)
		if !yield(reading{withWordEnd(whole[from:]), i, ends[i:], from}) {
			return false
		}
		for _, stem := range stems(part, articles) {
			start := ends[i] - len(stem)
			if !yield(reading{withWordEnd(whole[start:]), i, ends[i:], start}) {
				return false
			}
		}
	}
	return true
}

// respelled returns the other usual spelling of a part of a word, or the folded part if it has none.
func (p piece) respelled(text string, i int, folded string) string {
	if written := source(text, p.part(i)); p.kind == word && !strings.EqualFold(written, folded) {
		if out, changed := spelledOut(written); changed {
			return wordsOf(out)
		}
	}
	return folded
}

// wordsOf returns the folded words of a text, with nothing between them.
func wordsOf(text string) string {
	var out strings.Builder
	for l := range fold(text) {
		if kindOf(l.r) == word {
			out.WriteRune(l.r)
		}
	}
	return out.String()
}

// pairs returns the terms of a run. A query leaves out the last single character: the pairs say more.
func pairs(folded string, query bool) (out []string) {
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

// Of returns the terms of a text, in order and each once.
func Of(text string) []string { return termsOf(text, true) }

func termsOf(text string, quickly bool) []string {
	out := make([]string, 0, min(len(text)/2, 256))
	if quickly && isASCII(text) {
		out = appendASCII(out, text)
	} else {
		out = appendPieces(out, text, quickly)
	}
	slices.Sort(out)
	return slices.Compact(slices.DeleteFunc(out, func(term string) bool { return term == "" }))
}

// appendASCII adds the terms of an ASCII text. Only words with joints need to be split into pieces.
func appendASCII(out []string, text string) []string {
	isJoint := func(r rune) bool { return r == '\'' || r == '"' || r == '-' }
	isGap := func(r rune) bool { return kindOf(r) == gap && !isJoint(r) }
	for word := range strings.FieldsFuncSeq(text, isGap) {
		if strings.ContainsFunc(word, isJoint) {
			out = appendPieces(out, word, true)
		} else {
			out = appendPlain(out, strings.ToLower(word))
		}
	}
	return out
}

// appendPieces adds the terms of any text.
func appendPieces(out []string, text string, quickly bool) []string {
	for p := range pieces(text) {
		if p.kind == run {
			out = append(out, pairs(spell(p.letters), false)...)
			continue
		}
		written := source(text, p.letters)
		simpleWord := p.kind == word && len(p.parts) == 1
		if quickly && simpleWord && isASCII(written) {
			out = appendPlain(out, strings.ToLower(written))
			continue
		}
		for r := range p.readings(text) {
			out = append(out, cut(r.text))
		}
		for _, end := range p.endings(text) {
			out = append(out, cut(inner+end))
		}
	}
	return out
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// appendPlain adds the terms of a word that has only one spelling, and one byte for each letter.
func appendPlain(terms []string, word string) []string {
	if len(word) <= maxLetters && !strings.ContainsFunc(word, unicode.IsDigit) {
		for at := minStem; at+minEnding <= len(word); at++ {
			terms = append(terms, inner+word[at:])
		}
	}
	return append(terms, cut(word))
}
