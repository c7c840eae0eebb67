package richtext

import (
	"reflect"
	"strings"

	"github.com/demes-chat/demes"
)

// Version is a set of rules for marks and links. A saved chat is verified by rendering it again with the version of its
// format, so a released version never changes: a new rule needs a new one.
type Version int

// The versions.
const (
	Version1 Version = iota + 1
	Version2         // several underscores in a row are text, as in __init__.py
	Version3         // an invisible character escapes a mark

	current = Version3
)

// rules are what the tree of a text depends on.
type rules struct {
	version  Version
	people   aliases
	resolved []Mention // precede people
}

// Parse is like the function Parse, by this version.
func (v Version) Parse(text string, people ...Person) []demes.TextNode {
	return rules{version: v, people: aliasesOf(people)}.parse(text)
}

func (r rules) blocks(text string) []demes.TextNode {
	return blocks(strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n"), 0, r)
}

func (r rules) parse(text string) []demes.TextNode {
	tree := r.blocks(text)
	if r.version >= Version3 && strings.Contains(text, escape) { // the text itself has more than is shown
		return tree
	}
	oneParagraph := len(tree) == 1 && tree[0].Kind == demes.TextParagraph
	if oneParagraph && len(tree[0].Children) == 1 && isPlain(tree[0].Children[0]) {
		return nil
	}
	return tree
}

// VersionFor returns the oldest version that reads a text as the chat does.
func VersionFor(text string) Version {
	switch {
	case strings.Contains(text, escape):
		return Version3
	case strings.Contains(text, "__") && !reflect.DeepEqual(Version1.Parse(text), Parse(text)):
		return Version2
	}
	return Version1
}
