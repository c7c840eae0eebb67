package pasted

import (
	"encoding/hex"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// readings returns what a text may have been before it was sent around, the likeliest first.
// Some changes cannot be told from the text itself, so it is read with and without undoing
// them. A wrong reading has too many or too few letters, and is no link.
func readings(text string) []string {
	all := appendNew([]string{unwrap(text)}, unwrap(hyphenation.ReplaceAllString(text, "")))
	var dashed []string
	for _, dashes := range typographicDashes {
		for _, reading := range all {
			dashed = appendNew(dashed, dashes.Replace(reading))
		}
	}
	return dashed
}

func appendNew(all []string, text string) []string {
	if slices.Contains(all, text) {
		return all
	}
	return append(all, text)
}

var (
	hyphenation = regexp.MustCompile(`[-\x{2010}]\s+`)
	percentByte = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)
)

// typographicDashes are the ways in which editors and phones replace one, two or three hyphens.
var typographicDashes = []*strings.Replacer{
	strings.NewReplacer("–", "-", "—", "--"),
	strings.NewReplacer("–", "--", "—", "---"),
	strings.NewReplacer("–", "-", "—", "-"),
}

// unescape undoes percent-encoding. Unlike net/url, it leaves alone what only looks like the start of an escape.
func unescape(text string) string {
	return percentByte.ReplaceAllStringFunc(text, func(match string) string {
		b, _ := hex.DecodeString(match[1:]) // the pattern has checked the digits
		return string(b)
	})
}

// maxWrappers is how often one link may be percent-encoded: by the address of a browser app, and by redirects.
const maxWrappers = 4

// unwrap undoes what is safe to undo: lines, quoting and percent-encoding.
func unwrap(text string) string {
	text = squeeze(text)
	for range maxWrappers {
		inner := squeeze(unescape(text))
		if inner == text {
			break
		}
		text = inner
	}
	return text
}

// squeeze drops what may stand anywhere in a wrapped line, even inside an escape, and writes
// ligatures, full-width letters and hyphens in their plain form.
func squeeze(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r), unicode.Is(unicode.Cf, r), strings.ContainsRune(`>|│=\^`+"`", r):
			return -1
		case r == '\u2010', r == '\u2012', r == '\u2212':
			return '-'
		case r == '\u2015':
			return '—'
		}
		return r
	}, norm.NFKC.String(text))
}
