package chat

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// UntitledGroup is the placeholder title of a group created without a name. The UI shows the members' names
// instead. An empty title would turn a group of two into their private conversation.
const UntitledGroup = "Untitled group"

// IsUntitled reports whether the chat has no title, not even a pending one.
func (c *Chat) IsUntitled() bool {
	return c.contents.Views().Provisional().Title == "" && c.facts.State().Title == ""
}

// foundingTitle returns the title that a chat displays until someone changes it: the title it was created with, or
// the members' names for an untitled group.
func foundingTitle(c *Chat) string {
	state := c.facts.State()
	if state.Title != UntitledGroup || len(state.Members) == 0 {
		return state.Title
	}
	var people []demes.PersonView
	named := map[demes.AccountID]bool{}
	for _, d := range demes.SortedDevices(state.Members) {
		if m := state.Members[d]; !named[m.Account] {
			named[m.Account], people = true, append(people, demes.PersonView{Name: c.roster.Name(d)})
		}
	}
	slices.SortStableFunc(people, func(a, b demes.PersonView) int {
		return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
	})
	return strings.TrimSpace(demes.NamesTitle(people))
}
