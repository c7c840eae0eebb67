package parse

import (
	"encoding/json"
	"strings"
	"unicode"
	"unicode/utf8"
)

// telegramText is a string, or a list of strings and formatted parts. It is converted to the chat's own markup.
type telegramText string

type textPart struct{ Type, Text, Href string }

// UnmarshalJSON reads a plain or formatted part.
func (p *textPart) UnmarshalJSON(raw []byte) error {
	if raw[0] == '"' {
		return json.Unmarshal(raw, &p.Text)
	}
	type fields textPart
	return json.Unmarshal(raw, (*fields)(p))
}

// UnmarshalJSON reads either form.
func (t *telegramText) UnmarshalJSON(raw []byte) error {
	if raw[0] != '[' {
		return json.Unmarshal(raw, (*string)(t))
	}
	var parts []textPart
	if err := json.Unmarshal(raw, &parts); err != nil {
		return err
	}
	var text strings.Builder
	for i, part := range parts {
		before, _ := utf8.DecodeLastRuneInString(text.String())
		after := utf8.RuneError
		if i+1 < len(parts) {
			after, _ = utf8.DecodeRuneInString(parts[i+1].Text)
		}
		text.WriteString(part.marked(before, after))
	}
	*t = telegramText(text.String())
	return nil
}

// zeroWidthSpace separates a mark from a word, within which it would be only a character.
const zeroWidthSpace = "\u200b"

// marked returns the text of a part with its marks. before and after are the characters beside it, or utf8.RuneError.
func (p textPart) marked(before, after rune) string {
	touches := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) || unicode.IsMark(r) }
	if p.Href != "" && p.Href != p.Text {
		return p.Text + " (" + p.Href + ")"
	}
	switch mark := inlineMarks[p.Type]; {
	case p.Type == "spoiler" || p.Type == "strikethrough": // without their marks, these would say something else
		text := enclose(strings.ReplaceAll(p.Text, mark[:1], zeroWidthSpace+mark[:1]+zeroWidthSpace), mark)
		if touches(before) || strings.ContainsRune(")]|", before) {
			text = zeroWidthSpace + text
		}
		if touches(after) {
			text += zeroWidthSpace
		}
		return text
	case mark != "":
		needsNoMarks := touches(before) || touches(after) || strings.Contains(p.Text, mark[:1])
		if !needsNoMarks {
			return enclose(p.Text, mark)
		}
	case p.Type == "pre" && !strings.Contains(p.Text, "```"):
		return lineBreakBeside(before) + "```\n" + strings.Trim(p.Text, "\n") + "\n```" + lineBreakBeside(after)
	case p.Type == "blockquote":
		return lineBreakBeside(before) + "> " + strings.ReplaceAll(p.Text, "\n", "\n> ") + lineBreakBeside(after)
	}
	return p.Text
}

var inlineMarks = map[string]string{"spoiler": "||", "strikethrough": "~~", "bold": "**", "italic": "*", "code": "`"}

// lineBreakBeside returns what puts a block on lines of its own, given the character beside it.
func lineBreakBeside(r rune) string {
	if r == '\n' || r == utf8.RuneError {
		return ""
	}
	return "\n"
}

// enclose puts a mark around each line of a text, inside its outer spaces.
func enclose(text, mark string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if inner := strings.TrimSpace(line); inner != "" {
			lines[i] = strings.Replace(line, inner, mark+inner+mark, 1)
		}
	}
	return strings.Join(lines, "\n")
}
