package richtext

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// marks are what encloses words, the longer ones first.
var marks = []struct {
	mark string
	kind demes.TextKind
}{
	{"**", demes.TextBold}, {"~~", demes.TextStruck}, {"*", demes.TextBold}, {"_", demes.TextItalic},
}

// opened is a mark that waits for its other half.
type opened struct {
	mark string
	at   int // its place in writer.nodes, where it stands as text
}

// writer collects the nodes of one line or paragraph.
type writer struct {
	rules
	nodes  []demes.TextNode
	open   []opened
	before rune // what stands in front of the rest
}

// inline reads the marks, links and mentions within a paragraph.
func inline(text string, by rules) []demes.TextNode {
	w := &writer{rules: by, before: ' '}
	found := links(text)
	unclosed := map[string]bool{} // runs of backticks without a partner: looked for once
	for at := 0; at < len(text); {
		for len(found) > 0 && found[0].from < at {
			found = found[1:]
		}
		rest := text[at:]
		used := 0
		switch {
		case len(found) > 0 && found[0].from == at:
			used = w.link(text[at:found[0].to], found[0].scheme, w.isEscape(text[found[0].to:]))
		case w.isEscape(rest):
			used = w.escaped(rest)
		case rest[0] == '`':
			used = w.code(rest, unclosed)
		case rest[0] == '@', strings.HasPrefix(rest, "＠"):
			used = w.mention(rest)
		case strings.HasPrefix(rest, spoilerMark):
			used = w.spoiler(rest)
		case strings.IndexByte("*_~", rest[0]) >= 0:
			used = w.mark(rest)
		}
		if used == 0 {
			if len(found) > 0 {
				rest = rest[:found[0].from-at]
			}
			used = plain(rest)
			w.addPlain(rest[:used])
		}
		w.before, _ = utf8.DecodeLastRuneInString(rest[:used])
		at += used
	}
	return joined(w.nodes)
}

// plain returns how much of a text has no mark in it; at least one character.
func plain(text string) int {
	_, first := utf8.DecodeRuneInString(text)
	if end := strings.IndexFunc(text[first:], isMark); end >= 0 {
		return first + end
	}
	return len(text)
}

// isMark reports whether a character can begin markup or a mention. It is many times faster than strings.IndexAny,
// for a set with more than ASCII.
func isMark(r rune) bool {
	switch r {
	case '`', '*', '_', '~', '|', '@', '\u2063':
		return true
	}
	return r >= utf8.RuneSelf && strings.ContainsRune(atSigns, r)
}

func (w *writer) add(node demes.TextNode) { w.nodes = append(w.nodes, node) }

func (w *writer) addPlain(text string) { w.add(demes.TextNode{Kind: demes.TextPlain, Text: text}) }

// code reads what stands between two equal runs of backticks.
func (w *writer) code(text string, unclosed map[string]bool) int {
	run := text[:len(text)-len(strings.TrimLeft(text, "`"))]
	end := -1
	if !unclosed[run] {
		end = strings.Index(text[len(run):], run)
	}
	if end < 0 {
		unclosed[run] = true
		w.addPlain(run)
		return len(run)
	}
	code := text[len(run) : len(run)+end]
	if strings.TrimSpace(code) == "" {
		return 0
	}
	w.add(demes.TextNode{Kind: demes.TextCode, Text: code})
	return end + 2*len(run)
}

// link reads an address. Marks at its end are not a part of it if they close open ones, unless an escape follows.
func (w *writer) link(text, scheme string, endsAtEscape bool) int {
	if address, _, closes := strings.Cut(text, spoilerMark); closes && w.opened(spoilerMark) >= 0 {
		text = strings.TrimRight(address, ".,;:!?")
	}
	for _, each := range w.open {
		if rest, closes := strings.CutSuffix(text, each.mark); closes && !endsAtEscape {
			text = strings.TrimRight(rest, ".,;:!?")
		}
	}
	w.add(demes.TextNode{Kind: demes.TextLink, Text: text, Href: scheme + text})
	return len(text)
}

func isWord(r rune) bool { return tokenize.InWord(r) || tokenize.InRun(r) }

// mark opens or closes bold, italic and struck words. Within a word, and beside
// a space, a mark is only a character: 2 * 3, snake_case.
func (w *writer) mark(text string) int {
	if w.version >= Version2 && strings.HasPrefix(text, "__") {
		run := text[:len(text)-len(strings.TrimLeft(text, "_"))]
		w.addPlain(run)
		return len(run)
	}
	last := "" // where several end together, the one that was opened last ends first
	if len(w.open) > 0 && strings.HasPrefix(text, w.open[len(w.open)-1].mark) && !unicode.IsSpace(w.before) {
		last = w.open[len(w.open)-1].mark
	}
	for _, each := range marks {
		if !strings.HasPrefix(text, each.mark) || last != "" && last != each.mark {
			continue
		}
		after, _ := utf8.DecodeRuneInString(text[len(each.mark):])
		if len(text) == len(each.mark) {
			after = ' '
		}
		within := tokenize.InWord // in a script without spaces, a word can end anywhere
		if each.mark == "_" {
			within = isWord // but this also joins the words of a file's name
		}
		if !unicode.IsSpace(w.before) && !within(after) && w.close(each.mark, each.kind) {
			return len(each.mark)
		}
		startsWord := !unicode.IsSpace(after) && !within(w.before)
		if startsWord && w.opened(each.mark) < 0 && !isLiteral(w.before, text) {
			w.open = append(w.open, opened{each.mark, len(w.nodes)})
		}
		w.addPlain(each.mark)
		return len(each.mark)
	}
	return 0
}

// opened finds an open mark. Each can be open once, so the tree stays flat.
func (w *writer) opened(mark string) int {
	for i, each := range w.open {
		if each.mark == mark {
			return i
		}
	}
	return -1
}

// close puts everything since the open mark into one node. A mark from outside a spoiler does not
// end in it: that would lay the spoiler open.
func (w *writer) close(mark string, kind demes.TextKind) bool {
	i := w.opened(mark)
	if i < 0 || w.open[i].at == len(w.nodes)-1 || w.opened(spoilerMark) > i {
		return false
	}
	if outer := w.opened("**"); mark == "*" && outer >= 0 && outer < i {
		kind = demes.TextItalic // the text is bold already, as in ***both***
	}
	at := w.open[i].at
	inner := joined(append([]demes.TextNode(nil), w.nodes[at+1:]...))
	w.nodes = append(w.nodes[:at], demes.TextNode{Kind: kind, Children: inner})
	w.open = w.open[:i]
	return true
}

// joined puts neighbouring plain texts together.
func joined(nodes []demes.TextNode) []demes.TextNode {
	var all []demes.TextNode
	for i := 0; i < len(nodes); {
		end := i
		for end < len(nodes) && isPlain(nodes[end]) {
			end++
		}
		if end == i {
			all = append(all, nodes[i])
			i++
			continue
		}
		var text strings.Builder
		for _, node := range nodes[i:end] {
			text.WriteString(node.Text)
		}
		all = append(all, demes.TextNode{Kind: demes.TextPlain, Text: text.String()})
		i = end
	}
	return all
}
