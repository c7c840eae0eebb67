package chat

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// UntitledGroup is the title with which a group is founded that nobody has named. The names of its
// members are shown in its place. An empty title would make a group of two their private conversation.
const UntitledGroup = "Untitled group"

// foundingTitle returns what a chat is called until somebody changes its title.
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
