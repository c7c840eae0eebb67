package imports

import (
	"regexp"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// whatsAppSpan matches WhatsApp's *bold* or ~struck~ text, with the character before and after it.
var whatsAppSpan = regexp.MustCompile(`(^|[\s(_"\x{200b}])(?:\*([^*\s](?:[^*\n]*[^*\s])?)\*|~([^~\s](?:[^~\n]*[^~\s])?)~)($|[^\pL\pN*~])`)

var (
	// plainInWhatsApp matches what only DeMes takes for a mark: a spoiler's bars, and its further kinds of lists and quotes.
	plainInWhatsApp = regexp.MustCompile(`(?m)\|\||^ *(?:•|\d{1,3}\)) |^>(?:\|\||[^ \n])`)
	// fenceWithWord matches the first line of a code block with a word, which DeMes would drop as the name of a language.
	fenceWithWord = regexp.MustCompile("(?m)^(```)([^ `\n]+\n(?:[^`]*\n)?``` *)$")
)

// shownText returns the text of one of an import's messages in the chat's own markup. WhatsApp's texts are stored as
// they were typed.
func (one item) shownText(m demes.ImportedMessage) string {
	switch {
	case one.Source == "whatsapp":
		return fromWhatsApp(withoutFileName(m))
	case one.Source == "telegram" && !one.manifest.IsEscaped:
		return convertMarks(m.Text, underscoreItalics)
	}
	return m.Text
}

// withoutFileName returns the caption of a message. WhatsApp gives a document without one its name as the text, and an
// iPhone adds the number of pages.
func withoutFileName(m demes.ImportedMessage) string {
	if m.File == nil {
		return m.Text
	}
	first, rest, _ := strings.Cut(m.Text, "\n")
	first, _, _ = strings.Cut(first, " • ")
	first = strings.Trim(first, " \u200e\u200f")
	name := strings.TrimPrefix(m.File.Name, fileNumber.FindString(m.File.Name))
	if first == m.File.Name || first == name {
		return rest
	}
	return m.Text
}

// fileNumber matches what an iPhone puts before the name of a file.
var fileNumber = regexp.MustCompile(`^\d{8}-`)

func fromWhatsApp(text string) string {
	if strings.Contains(text, "```") {
		text = fenceWithWord.ReplaceAllString(text, "$1\n$2")
	}
	text = convertMarks(text, doubleMarks)
	if !strings.ContainsAny(text, "|•)>") {
		return text
	}
	return richtext.Simplify(outsideCode(text, func(part string) string {
		return plainInWhatsApp.ReplaceAllStringFunc(part, escapeSign)
	}))
}

// escapeSign escapes a match of plainInWhatsApp. The character after a > keeps its meaning.
func escapeSign(match string) string {
	if rest, isQuote := strings.CutPrefix(match, ">"); isQuote && rest != "||" {
		return richtext.Escape(">") + rest
	}
	return richtext.Escape(match)
}

// convertMarks applies a replacement of whatsAppSpan.
func convertMarks(text string, convert func(string) string) string {
	if !strings.ContainsAny(text, "*~") {
		return text
	}
	// Adjacent spans share a space, so one pass skips every second.
	return outsideCode(text, func(part string) string { return convert(convert(part)) })
}

// code matches a code block or span.
var code = regexp.MustCompile("(?s)```.+?```|`[^`\n]+`")

// outsideCode converts the parts of a text that are not code.
func outsideCode(text string, convert func(string) string) string {
	var out strings.Builder
	at := 0
	for _, span := range code.FindAllStringIndex(text, -1) {
		out.WriteString(convert(text[at:span[0]]))
		out.WriteString(text[span[0]:span[1]])
		at = span[1]
	}
	return out.String() + convert(text[at:])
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
