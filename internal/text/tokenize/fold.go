package tokenize

import (
	_ "embed"
	"encoding/json"
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

//go:embed letters.json
var lettersJSON []byte

// habits holds what people take for the same although Unicode does not. The page reads the same file.
var habits = func() (h struct {
	Same    map[string]string // small letters and marks, with what is typed in their place: nothing for Hindi's nukta
	Spelled map[string]string // small letters that are also written as two
	Joints  string            // besides the dashes
}) {
	if err := json.Unmarshal(lettersJSON, &h); err != nil {
		panic("terms: letters.json: " + err.Error())
	}
	return h
}()

// joint stands for the signs within a word that people write in several ways, leave out, or
// replace by a space: apostrophes, hyphens, the Persian half space.
const joint = '\''

const (
	breve      = '\u0306'
	joiner     = '\u200d'
	tatweel    = '\u0640'
	voiced     = '\u3099' // and semiVoiced: the marks that make が and ぱ of か and は
	semiVoiced = '\u309a'
)

// retyped corrects what looks right in Thai and Lao, but was typed with other keys or in another order.
var retyped = func() *strings.Replacer {
	pairs := []string{"เเ", "แ", "ເເ", "ແ"}
	for _, ring := range []rune{'\u0e4d', '\u0ecd'} {
		for tone := ring - 5; tone < ring-1; tone++ {
			pairs = append(pairs, string([]rune{ring, tone}), string([]rune{tone, ring}))
		}
	}
	return strings.NewReplacer(pairs...)
}()

// letter is a character as it is compared, with the bytes of the cluster that it comes from.
type letter struct {
	r        rune
	from, to int
}

// fold returns the letters by which a text is compared: in one case, width and normal form,
// without accents and invisible signs, with one kind of digits and one of kana.
func fold(text string) iter.Seq[letter] {
	return func(yield func(letter) bool) {
		for from := 0; from < len(text); {
			to := from + clusterLength(text[from:])
			if r := rune(text[from]); to == from+1 && r < utf8.RuneSelf {
				if r == '"' || r == '-' {
					r = joint
				}
				if !yield(letter{unicode.ToLower(r), from, to}) {
					return
				}
			} else {
				for _, r := range foldCluster(text[from:to]) {
					if !yield(letter{r, from, to}) {
						return
					}
				}
			}
			from = to
		}
	}
}

func foldCluster(cluster string) string {
	first, size := utf8.DecodeRuneInString(cluster)
	var out strings.Builder
	if isJoint(first) {
		out.WriteRune(joint)
		cluster = cluster[size:]
	}
	if unicode.In(first, unicode.Thai, unicode.Lao) {
		cluster = retyped.Replace(cluster)
	}
	last := ' '
	for _, r := range norm.NFKD.String(cluster) {
		if isIgnored(r) && (r != breve || last != 'и') { // й is a letter of its own
			continue
		}
		last = foldRune(r)
		if same, has := habits.Same[string(last)]; has {
			out.WriteString(same)
		} else {
			out.WriteRune(last)
		}
	}
	return norm.NFC.String(out.String())
}

// foldRune folds a character of a decomposed text.
func foldRune(r rune) rune {
	switch {
	case isJoint(r):
		return joint
	case r >= 'ぁ' && r <= 'ゖ', r == 'ゝ':
		return r + 'ァ' - 'ぁ'
	case unicode.IsDigit(r):
		first := r // each script has its digits in order, from zero
		for unicode.IsDigit(first - 1) {
			first--
		}
		return '0' + (r-first)%10
	}
	return unicode.ToLower(unicode.ToUpper(r)) // by way of the capital, ς is σ and ı is i
}

func isJoint(r rune) bool {
	return !unicode.IsLetter(r) && unicode.Is(unicode.Pd, r) || strings.ContainsRune(habits.Joints, r)
}

// isIgnored reports whether people leave a character out when they search. The vowel signs and
// tone marks of South and Southeast Asia tell words apart, and stay.
func isIgnored(r rune) bool {
	switch {
	case r == voiced, r == semiVoiced, isTag(r):
		return false
	case unicode.IsMark(r):
		return unicode.In(r, unicode.Inherited, unicode.Cyrillic, unicode.Hebrew, unicode.Arabic, unicode.Syriac, unicode.Variation_Selector)
	}
	return r == tatweel || isSkinTone(r) || unicode.Is(unicode.Cf, r)
}

// clusterLength returns the bytes of the first character of a text with all that belongs to it.
func clusterLength(text string) int {
	last, end := utf8.DecodeRuneInString(text)
	first := last
	for end < len(text) && text[end] >= utf8.RuneSelf {
		r, size := utf8.DecodeRuneInString(text[end:])
		isFlag := isFlagHalf(first) && isFlagHalf(r)
		isDoubledVowel := r == first && (r == 'เ' || r == 'ເ')
		pair := end == utf8.RuneLen(first) && (isFlag || isDoubledVowel)
		joinsEmoji := last == joiner && isEmoji(first) && isEmoji(r)
		if !pair && !extends(r) && !joinsEmoji {
			break
		}
		last, end = r, end+size
	}
	return end
}

// extends reports whether a character belongs to the one before it.
func extends(r rune) bool {
	switch r {
	case joiner, 'ﾞ', 'ﾟ', 'ำ', 'ຳ':
		return true
	}
	laterJamo := r >= 0x1160 && r <= 0x11ff
	modifiesEmoji := isSkinTone(r) || isTag(r)
	return unicode.IsMark(r) || laterJamo || modifiesEmoji
}

// isEmoji reports whether a character is an emoji or another symbol. Emoji that are newer than
// Go's tables are in the blocks that Unicode keeps for them.
func isEmoji(r rune) bool {
	if r >= 0x1f300 && r <= 0x1faff {
		return true
	}
	isSymbol := unicode.Is(unicode.So, r) && r != utf8.RuneError
	return isSymbol || strings.ContainsRune("↔⤴⤵◻◼◽◾〽", r)
}

func isSkinTone(r rune) bool { return r >= 0x1f3fb && r <= 0x1f3ff }
func isFlagHalf(r rune) bool { return r >= 0x1f1e6 && r <= 0x1f1ff }

// isTag reports whether a character spells the region of a flag such as Scotland's.
func isTag(r rune) bool { return r >= 0xe0020 && r <= 0xe007f }

// spelledOut returns a text with "ue" for "ü" and the like; false if it has no such letter.
func spelledOut(text string) (string, bool) {
	var out strings.Builder
	changed := false
	for _, r := range norm.NFC.String(text) {
		if two, has := habits.Spelled[string(unicode.ToLower(r))]; has {
			out.WriteString(two)
			changed = true
		} else {
			out.WriteRune(r)
		}
	}
	return out.String(), changed
}
