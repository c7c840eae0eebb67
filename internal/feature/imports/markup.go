package imports

import (
	"regexp"
	"strings"
)

// whatsAppSpan matches WhatsApp's *bold* or ~struck~ text, with the character before and after it.
var whatsAppSpan = regexp.MustCompile(`(^|[\s(_"\x{200b}])(?:\*([^*\s](?:[^*\n]*[^*\s])?)\*|~([^~\s](?:[^~\n]*[^~\s])?)~)($|[^\pL\pN*~])`)

// markConverters translate the stored marks of each source.
var markConverters = map[string]func(string) string{"whatsapp": doubleMarks, "telegram": underscoreItalics}

// shownText returns the text of an imported message in the chat's own markup. An import stores WhatsApp's texts as
// they were typed, with one mark where DeMes has two, and Telegram's italics between single stars.
func shownText(source, text string) string {
	convert, known := markConverters[source]
	if !known || !strings.ContainsAny(text, "*~") {
		return text
	}
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 { // the others are code
		parts[i] = convert(convert(parts[i])) // adjacent spans share a space, so one pass skips every second
	}
	return strings.Join(parts, "`")
}

// doubleMarks doubles the marks around each match of whatsAppSpan.
func doubleMarks(text string) string {
	return whatsAppSpan.ReplaceAllStringFunc(text, func(span string) string {
		group := whatsAppSpan.FindStringSubmatch(span)
		if group[2] != "" {
			return group[1] + "**" + group[2] + "**" + group[4]
		}
		return group[1] + "~~" + group[3] + "~~" + group[4]
	})
}

// underscoreItalics replaces single stars around a span by underscores.
func underscoreItalics(text string) string {
	return whatsAppSpan.ReplaceAllStringFunc(text, func(span string) string {
		if isStruck := whatsAppSpan.FindStringSubmatch(span)[2] == ""; isStruck {
			return span
		}
		return strings.ReplaceAll(span, "*", "_")
	})
}
