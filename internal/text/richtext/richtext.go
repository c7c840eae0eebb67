// Package richtext reads the marks that people type in messages: *bold* or **bold**,
// _italic_, ~~struck~~, ||spoilers||, `code`, code blocks, lists, quotes, links and @mentions.
// The result is a tree of plain strings. Nothing in it is markup, so whoever
// shows it has nothing to clean.
//
// Marks that are not closed stay as they were typed. Reading takes time in
// proportion to the length of the text, whatever the text is.
//
// Saved chats depend on these rules. Read Version before you change one.
package richtext

import (
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
)

// maxQuotes is how deep quotes may stand in quotes; deeper ones stay text.
const maxQuotes = 4

const fence = "```"

// Parse reads a message, in which people can be mentioned. It returns nil for a text
// without any marks, links and mentions: the text itself says everything then.
func Parse(text string, people ...Person) []demes.TextNode { return current.Parse(text, people...) }

// blocks divides lines into code blocks, quotes, lists and paragraphs.
func blocks(lines []string, depth int, by rules) []demes.TextNode {
	var tree []demes.TextNode
	var paragraph []string
	flush := func() {
		if text := strings.Trim(strings.Join(paragraph, "\n"), "\n"); strings.TrimSpace(text) != "" {
			tree = append(tree, demes.TextNode{Kind: demes.TextParagraph, Children: inline(text, by)})
		}
		paragraph = nil
	}
	fences := 0 // lines that could end a code block
	for _, line := range lines {
		if strings.TrimSpace(line) == fence {
			fences++
		}
	}
	for len(lines) > 0 {
		block, used := demes.TextNode{}, 0
		if strings.TrimSpace(lines[0]) == fence {
			fences--
		}
		switch {
		case strings.HasPrefix(lines[0], fence):
			block, used = codeBlock(lines, fences > 0)
			if used > 1 {
				fences--
			}
		case strings.HasPrefix(lines[0], ">") && depth < maxQuotes:
			block, used = quote(lines, depth, by)
		default:
			block, used = list(lines, by)
		}
		if block.Kind == "" {
			used = max(used, 1)
			paragraph = append(paragraph, lines[:used]...)
			lines = lines[used:]
			continue
		}
		flush()
		tree = append(tree, block)
		lines = lines[used:]
	}
	flush()
	return tree
}

// codeBlock reads what stands between two lines that begin with ```. Whatever
// follows the first ``` names the language, as is usual, and is left out.
func codeBlock(lines []string, closed bool) (block demes.TextNode, used int) {
	first := strings.TrimSpace(lines[0][len(fence):])
	if code, ends := strings.CutSuffix(first, fence); ends && code != "" {
		return demes.TextNode{Kind: demes.TextCodeBlock, Text: code}, 1
	}
	if !closed || strings.ContainsAny(first, " `") { // words, not a language
		return block, 0
	}
	for i, line := range lines[1:] {
		if strings.TrimSpace(line) == fence {
			return demes.TextNode{Kind: demes.TextCodeBlock, Text: strings.Join(lines[1:i+1], "\n")}, i + 2
		}
	}
	return block, 0
}

func quote(lines []string, depth int, by rules) (block demes.TextNode, used int) {
	var inner []string
	for _, line := range lines {
		rest, quoted := strings.CutPrefix(line, ">")
		if !quoted || isFace('>', rest) {
			break
		}
		inner = append(inner, strings.TrimPrefix(rest, " "))
	}
	children := blocks(inner, depth+1, by)
	if len(children) == 0 { // only ">": a face, perhaps
		return block, len(inner)
	}
	return demes.TextNode{Kind: demes.TextQuote, Children: children}, len(inner)
}

// list reads lines that all begin with a bullet, or all with a number.
func list(lines []string, by rules) (block demes.TextNode, used int) {
	number, _, ok := item(lines[0])
	if !ok {
		return block, 0
	}
	block = demes.TextNode{Kind: demes.TextList, Start: number}
	for _, line := range lines {
		n, text, ok := item(line)
		otherKind := (n == 0) != (number == 0)
		outOfSequence := n != 0 && n != number+used
		if !ok || otherKind || outOfSequence {
			break
		}
		block.Children = append(block.Children, demes.TextNode{Kind: demes.TextItem, Children: inline(text, by)})
		used++
	}
	return block, used
}

// item reads the beginning of a list's line. A bullet has the number 0.
func item(line string) (number int, text string, ok bool) {
	line = strings.TrimLeft(line, " ")
	for _, bullet := range []string{"- ", "* ", "• "} {
		if text, ok := strings.CutPrefix(line, bullet); ok && strings.TrimSpace(text) != "" {
			return 0, text, true
		}
	}
	digits := len(line) - len(strings.TrimLeft(line, "0123456789"))
	hasDelimiter := strings.HasPrefix(line[digits:], ". ") || strings.HasPrefix(line[digits:], ") ")
	if digits == 0 || digits > 3 || !hasDelimiter {
		return 0, "", false
	}
	number, err := strconv.Atoi(line[:digits])
	text = line[digits+2:]
	return number, text, err == nil && number > 0 && strings.TrimSpace(text) != ""
}
