package richtext

import (
	"reflect"
	"regexp"
	"strings"
	"unicode/utf8"
)

// From Version3 on, an invisible character makes the mark after it plain text. It is never shown. Imports need it for
// the texts of messengers that have other marks. A backslash would change what people have typed already.

// escape is U+2063, the invisible separator.
const escape = "\u2063"

// escapable are the characters that escape makes plain. It also cancels itself.
const escapable = "`*_~|>-•.)" + escape

// Separator shows as nothing. Between a mark and its neighbour, it lets the mark count also within a word or an address.
const Separator = escape + escape

var (
	// blockStart matches a line up to the character that makes it a quote or a list.
	blockStart = regexp.MustCompile(`(?m)^(>)|^ *(?:([-•])|\d{1,3}([.)]))(?: |$)`)

	inlineEscaper = strings.NewReplacer("`", escape+"`", "*", escape+"*", "_", escape+"_", "~", escape+"~", "|", escape+"|", escape, "")
)

// Escape returns markup that shows a plain text as it is, wherever it stands between two separators. Its addresses
// stay links.
func Escape(text string) string {
	parts := strings.Split(text, spoilerMark) // also within an address, where it would end a spoiler
	for i, part := range parts {
		parts[i] = escapeInline(part)
	}
	text = strings.Join(parts, inlineEscaper.Replace(spoilerMark))
	return blockStart.ReplaceAllStringFunc(text, func(start string) string {
		sign := strings.IndexAny(start, escapable)
		return start[:sign] + escape + start[sign:]
	})
}

// escapeInline escapes the marks between the addresses of a text.
func escapeInline(text string) string {
	var out strings.Builder
	at := 0
	for _, found := range links(text) {
		address := text[found.from:found.to]
		if strings.ContainsAny(address, "*_~|") { // or a mention could swallow its beginning, and its end close a span
			address = Separator + address + Separator
		}
		out.WriteString(inlineEscaper.Replace(text[at:found.from]) + address)
		at = found.to
	}
	return out.String() + inlineEscaper.Replace(text[at:])
}

// Unescape returns markup without its escapes and separators, for whoever shows it unparsed.
func Unescape(text string) string { return strings.ReplaceAll(text, escape, "") }

// Simplify drops the escapes of a whole message, or at least its separators, if it shows the same without them.
func Simplify(text string) string {
	if !strings.Contains(text, escape) {
		return text
	}
	by := rules{version: current}
	tree := by.blocks(text)
	for _, simpler := range []string{Unescape(text), strings.ReplaceAll(text, Separator, "")} {
		if reflect.DeepEqual(by.blocks(simpler), tree) {
			return simpler
		}
	}
	return text
}

// isEscape reports whether a text begins with an escape.
func (r rules) isEscape(text string) bool {
	return r.version >= Version3 && strings.HasPrefix(text, escape)
}

// escaped reads an escape, with the character that it makes plain.
func (w *writer) escaped(text string) int {
	next, size := utf8.DecodeRuneInString(text[len(escape):])
	if !strings.ContainsRune(escapable, next) {
		return len(escape)
	}
	if shown := string(next); shown != escape {
		w.addPlain(shown)
	}
	return len(escape) + size
}
