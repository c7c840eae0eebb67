package richtext

import (
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
)

// Plain returns a message for previews: without emphasis, and with its spoilers masked. Strikethrough, quotes and
// list markers remain as characters, because the text means something else without them.
func Plain(text string) string { return current.Plain(text) }

// Plain is like the function Plain, by this version.
func (v Version) Plain(text string) string {
	tree := v.Parse(text)
	if tree == nil {
		return text
	}
	return strings.TrimSpace(flatten(tree))
}

// flatten returns the text of nodes. Each block ends with a newline. web/src/text/plain.ts has the same rules.
func flatten(nodes []demes.TextNode) string {
	var out strings.Builder
	for _, node := range nodes {
		switch node.Kind {
		case demes.TextStruck:
			out.WriteString("~~" + flatten(node.Children) + "~~")
		case demes.TextQuote:
			out.WriteString("“" + strings.TrimSpace(flatten(node.Children)) + "”\n")
		case demes.TextList:
			for i, item := range node.Children {
				out.WriteString(listMarker(node.Start, i) + flatten(item.Children) + "\n")
			}
		case demes.TextParagraph, demes.TextCodeBlock:
			out.WriteString(strings.TrimSuffix(node.Text+flatten(node.Children), "\n") + "\n")
		default:
			out.WriteString(node.Text + flatten(node.Children))
		}
	}
	return out.String()
}

// listMarker returns the prefix of item i in a list that counts from start, or has bullets if start is 0.
func listMarker(start, i int) string {
	if start == 0 {
		return "• "
	}
	return strconv.Itoa(start+i) + ". "
}
