package pasted

import (
	"encoding/hex"
	"html"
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
	all := []string{text}
	all = alsoWith(all, unquotePrintable)
	all = alsoWith(all, func(text string) string { return hyphenation.ReplaceAllString(text, "") })
	for i := range all {
		all[i] = unwrap(all[i])
	}
	all = alsoWith(all, undoProofpoint)
	var dashed []string
	for _, dashes := range typographicDashes {
		for _, reading := range all {
			dashed = appendNew(dashed, dashes.Replace(reading))
		}
	}
	return dashed
}

func alsoWith(all []string, undo func(string) string) []string {
	for _, text := range all {
		all = appendNew(all, undo(text))
	}
	return all
}

func appendNew(all []string, text string) []string {
	if slices.Contains(all, text) {
		return all
	}
	return append(all, text)
}

var (
	hyphenation = regexp.MustCompile(`[-\x{2010}]\s+`)
	softBreak   = regexp.MustCompile(`=\s[\s>]*`) // a field of one line has a space for the line break
	quotedByte  = regexp.MustCompile(`=[0-9A-F]{2}`)
	percentByte = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)
	layoutTag   = regexp.MustCompile(`(?i)</?(?:wbr|br|p|div|span|font|b|i|u|em|strong|code|pre|blockquote|o:p)(?:\s[^<>]*)?/?>|</a>`)
)

// typographicDashes are the ways in which editors and phones replace one, two or three hyphens.
var typographicDashes = []*strings.Replacer{
	strings.NewReplacer("–", "-", "—", "--"),
	strings.NewReplacer("–", "--", "—", "---"),
	strings.NewReplacer("–", "-", "—", "-"),
}

func unquotePrintable(text string) string {
	return unescape(quotedByte, softBreak.ReplaceAllString(text, ""))
}

// unescape replaces each sign with two hex digits by that byte. Unlike net/url and
// mime/quotedprintable, it leaves alone what only looks like the start of one.
func unescape(escape *regexp.Regexp, text string) string {
	return escape.ReplaceAllStringFunc(text, func(match string) string {
		b, _ := hex.DecodeString(match[1:]) // the pattern has checked the digits
		return string(b)
	})
}

// maxWrappers is how many redirects and HTML escapes may be around one link.
const maxWrappers = 4

// unwrap undoes what is safe to undo: lines, quoting, HTML and percent-encoding.
func unwrap(text string) string {
	text = squeeze(layoutTag.ReplaceAllString(text, ""))
	for range maxWrappers {
		inner := squeeze(unescape(percentByte, html.UnescapeString(text)))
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

// undoProofpoint undoes version 2 of Proofpoint's URL Defense, which writes '-' for '%' and '_'
// for '/'.
func undoProofpoint(text string) string {
	if !strings.Contains(text, "-3A__") {
		return text
	}
	return unwrap(strings.NewReplacer("-", "%", "_", "/").Replace(text))
}
