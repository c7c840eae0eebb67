package richtext

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

const spoilerMark = "||"

// mask stands for a spoiler of any length. In the tree, a spoiler is this plain text with the real
// one beside it. So whoever does not know spoilers shows the mask, and gives nothing away.
const mask = "▒▒▒"

func isPlain(node demes.TextNode) bool { return node.Kind == demes.TextPlain && node.Hidden == nil }

// spoiler opens or closes a spoiler. As a program's "or", the mark is only text: a || b, a||b, f()||g().
// A spoiler can end within a word, because an ending must not lay it open.
func (w *writer) spoiler(text string) int {
	if !unicode.IsSpace(w.before) && w.close(spoilerMark, demes.TextPlain) {
		node := &w.nodes[len(w.nodes)-1]
		node.Text, node.Hidden, node.Children = mask, node.Children, nil
		return len(spoilerMark)
	}
	after, _ := utf8.DecodeRuneInString(text[len(spoilerMark):])
	textFollows := !unicode.IsSpace(after) && after != '|'
	followsOperand := tokenize.InWord(w.before) || strings.ContainsRune(")]", w.before)
	if textFollows && !followsOperand && w.opened(spoilerMark) < 0 {
		w.open = append(w.open, opened{spoilerMark, len(w.nodes)})
	}
	w.addPlain(spoilerMark)
	return len(spoilerMark)
}

// Masked returns a message as it was typed if it has no spoilers, and otherwise as Plain does.
func Masked(text string) string {
	if HasSpoiler(text) {
		return Plain(text)
	}
	return Unescape(text)
}

// HasSpoiler reports whether a part of a message is covered.
func HasSpoiler(text string) bool {
	return strings.Contains(text, spoilerMark) && hasSpoiler(Parse(text))
}

func hasSpoiler(tree []demes.TextNode) bool {
	return slices.ContainsFunc(tree, func(node demes.TextNode) bool { return node.Hidden != nil || hasSpoiler(node.Children) })
}
