package wire

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
)

// standIns are pairs of a spelling that no line may have, and what is sent in its place. All
// members must agree on which lines are valid, and the stand-ins are valid in every release. They
// are made of variation selectors, so that a release which does not know them shows nothing.
var standIns = func() []string {
	pairs := []string{"\u180e", "\u034f\U000e010e"} // the Mongolian vowel separator
	for _, region := range []string{"gbeng", "gbsct", "gbwls"} {
		flag := func(block rune) string {
			return "🏴" + strings.Map(func(r rune) rune { return block + r }, region+"\x7f")
		}
		pairs = append(pairs, flag(0xe0000), flag(0xe0100))
	}
	return pairs
}()

// PutLine replaces the flags and signs that a line may not have by their stand-ins.
func PutLine(text string) string { return replaceStandIns(text, 0, 1) }

// GetLine replaces the stand-ins in a received line by the flags and signs that they encode.
func GetLine(text string) string { return replaceStandIns(text, 1, 0) }

// HasStandIn reports whether GetLine may change a text.
func HasStandIn(text []byte) bool { return bytes.Contains(text, []byte("\xf3\xa0")) } // the plane of the selectors

func replaceStandIns(text string, from, to int) string {
	for i := 0; i < len(standIns); i += 2 {
		text = strings.ReplaceAll(text, standIns[i+from], standIns[i+to])
	}
	return text
}

// CleanLine returns a name or a title that somebody typed or pasted as it is stored and sent: trimmed,
// composed, and without the invisible signs that come with copied text. Its spelling stays. what
// names it in the error, which is for the user.
func CleanLine(what, text string, limit int) (string, error) {
	clean := strings.TrimFunc(withoutLayout(text), func(r rune) bool { return unicode.IsSpace(r) || r == zeroWidthSpace })
	wrong := ""
	clean = PutLine(composed(clean))
	switch {
	case !utf8.ValidString(text):
		wrong = "is not UTF-8 text"
	case !strings.ContainsFunc(clean, isVisible):
		wrong = "is empty"
	case utf8.RuneCountInString(clean) > limit:
		wrong = "is too long"
	case strings.ContainsFunc(clean, Unseen):
		wrong = "has a line break or an invisible character"
	default:
		return clean, nil
	}
	return "", demes.ProblemOf(demes.CodeBadInput, demes.Words("The "+what+" "+wrong), demes.Wordsf("Use 1 to %d characters on one line.", limit))
}

const zeroWidthSpace = '\u200b'

// withoutLayout removes the signs that say only how a text is laid out: its direction, and where
// it may be broken. The right-to-left override stays to be refused, because the letters would be
// read in another order without it.
func withoutLayout(text string) string {
	last := ' '
	return strings.Map(func(r rune) rune {
		betweenWords := r == zeroWidthSpace && unicode.In(last, unicode.White_Space, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.Han)
		isDirection := unicode.Is(unicode.Bidi_Control, r) && r != '\u202e'
		isBreakHint := r == '\u00ad' || r == '\u2060' || r == '\ufeff'
		if betweenWords || isDirection || isBreakHint {
			return -1
		}
		last = r
		return r
	}, text)
}

// composed returns a text in NFC, but for the variants of Han characters that NFC would replace:
// family names are written with them.
func composed(text string) string {
	var out []byte
	for {
		at := strings.IndexFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) })
		if at < 0 {
			return string(out) + norm.NFC.String(text)
		}
		_, size := utf8.DecodeRuneInString(text[at:])
		out = append(append(out, norm.NFC.String(text[:at])...), text[at:at+size]...)
		text = text[at+size:]
	}
}

// isVisible reports whether a character can be seen by itself. It may be newer than Go's tables.
func isVisible(r rune) bool {
	const emptyBraille = '\u2800'
	return r != emptyBraille && !unicode.In(r, unicode.White_Space, unicode.Cc, unicode.Cf, unicode.Mn, unicode.Me, unicode.Other_Default_Ignorable_Code_Point)
}
