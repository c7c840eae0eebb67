package parse

import (
	"encoding/json"
	"strings"

	"github.com/demes-chat/demes/internal/text/richtext"
)

// telegramText is a string, or a list of strings and formatted parts. It is converted to the chat's own markup, with
// all escapes and separators that it may need. richtext.Simplify drops those that a whole message does not.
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
func (t *telegramText) UnmarshalJSON(raw []byte) (err error) {
	parts := make([]textPart, 1)
	if raw[0] == '[' {
		err = json.Unmarshal(raw, &parts)
	} else {
		err = json.Unmarshal(raw, &parts[0].Text)
	}
	*t = telegramText(markupOf(parts))
	return err
}

// markupOf joins the parts of a text. A block gets lines of its own.
func markupOf(parts []textPart) string {
	var out, plain strings.Builder
	followsBlock := false
	write := func(markup string, isBlock bool) {
		if markup == "" {
			return
		}
		hasBreak := out.Len() == 0 || strings.HasSuffix(out.String(), "\n") || strings.HasPrefix(markup, "\n")
		if (isBlock || followsBlock) && !hasBreak {
			out.WriteByte('\n')
		}
		out.WriteString(markup)
		followsBlock = isBlock
	}
	for _, part := range parts {
		markup, isBlock := part.markup()
		if markup == "" { // neighbours are escaped together, since they can form a mark or an address
			plain.WriteString(part.plain())
			continue
		}
		write(richtext.Escape(plain.String()), false)
		plain.Reset()
		write(markup, isBlock)
	}
	write(richtext.Escape(plain.String()), false)
	return out.String()
}

// plain returns the text of a part, with the address behind it.
func (p textPart) plain() string {
	if p.Href != "" && p.Href != p.Text {
		return p.Text + " (" + p.Href + ")"
	}
	return p.Text
}

var inlineMarks = map[string]string{"spoiler": "||", "strikethrough": "~~", "bold": "**", "italic": "_"}

const fence = "```"

// markup returns a formatted part with its marks, or "" if the chat has no such format or cannot put this text in it.
func (p textPart) markup() (text string, isBlock bool) {
	switch mark := inlineMarks[p.Type]; {
	case strings.TrimSpace(p.Text) == "":
	case mark != "":
		return enclose(p.Text, mark, func(line string) string { return richtext.Separator + richtext.Escape(line) + richtext.Separator }), false
	case p.Type == "code" && !strings.Contains(p.Text, "`"):
		return enclose(p.Text, "`", richtext.Unescape), false
	case p.Type == "pre" && !strings.Contains(p.Text, fence):
		return fence + "\n" + strings.Trim(p.Text, "\n") + "\n" + fence, true
	case p.Type == "blockquote":
		return "> " + strings.ReplaceAll(richtext.Escape(p.Text), "\n", "\n> "), true
	}
	return "", false
}

// enclose converts each line of a text, and puts a mark around it, inside its outer spaces.
func enclose(text, mark string, convert func(string) string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if inner := strings.TrimSpace(line); inner != "" {
			lines[i] = strings.Replace(line, inner, richtext.Separator+mark+convert(inner)+mark+richtext.Separator, 1)
		}
	}
	return strings.Join(lines, "\n")
}
