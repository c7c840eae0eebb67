package richtext

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// An author resolves the names in a text once, and sends the result with it. So a mention keeps its meaning when names
// and members change (spec/contents.md#mentions).

// MaxMentions bounds the different names that one text mentions. Further ones mean nobody.
const MaxMentions = 256

// Everybody is the name that mentions all members, in any case.
const Everybody = "all"

// Mention is a name as it stands after an @, and whom it means.
type Mention struct {
	Name     string
	Accounts []string
	IsAll    bool
}

// Resolve returns the mentions of a text, each name once. A name in known keeps its meaning, and others are looked up
// among people.
func Resolve(text string, known []Mention, people []Person) (all []Mention) {
	var collect func([]demes.TextNode)
	collect = func(tree []demes.TextNode) {
		for _, node := range tree {
			collect(node.Children)
			collect(node.Hidden)
			if len(node.Accounts) == 0 && !node.All {
				continue
			}
			name := node.Text[len(signOf(node.Text)):]
			isListed := slices.ContainsFunc(all, func(m Mention) bool { return m.Name == name })
			if !isListed && len(all) < MaxMentions {
				all = append(all, Mention{name, node.Accounts, node.All})
			}
		}
	}
	collect(rules{current, aliasesOf(people), known}.parse(text))
	return all
}

// ParseResolved is like Parse, for a text whose mentions are resolved.
func ParseResolved(text string, mentions []Mention) []demes.TextNode {
	return rules{version: current, resolved: mentions[:min(len(mentions), MaxMentions)]}.parse(text)
}

func signOf(mention string) string {
	if strings.HasPrefix(mention, "@") {
		return "@"
	}
	return "＠"
}

// longestResolved returns the longest resolved mention with which a text begins. Its name is empty if there is none.
func (r rules) longestResolved(text string) (found Mention) {
	for _, m := range r.resolved {
		if len(m.Name) <= len(found.Name) || len(m.Name) > len(text) {
			continue
		}
		typed := text[:len(m.Name)]
		isSame := typed == m.Name || m.IsAll && strings.EqualFold(typed, m.Name)
		if isSame && endsName(typed, text[len(typed):]) {
			found = m
		}
	}
	return found
}
