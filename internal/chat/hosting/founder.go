package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// In a chat with a server, a browser's only vote follows the founder's role, once for each hand-over
// (spec/log.md#attendance).

// Roles has the past changes of role; see changes.Changes.
type Roles interface {
	HandedOverAfter(index uint64) bool
}

// SetRoles sets where the changes of role are stored. Without it, the vote does not follow them.
func (h *Hosting) SetRoles(r Roles) { h.roles = r }

// owesVoteToFounder reports whether this browser has had the only vote since before another person became the founder.
func (h *Hosting) owesVoteToFounder() bool {
	state, self := h.facts.State(), h.facts.Self()
	hostsAlone := h.votesAlone() && state.Host == self
	votesByPhone := hostsAlone && state.Members[self].IsBrowser() && state.LinksBrowsers()
	if h.roles == nil || !votesByPhone || h.roster.IsMine(state.Founder) {
		return false
	}
	return h.SteadyHost().IsZero() && h.roles.HandedOverAfter(h.elections.LatestIndex())
}

// handOverToFounder begins to pass the only vote to a browser of the new founder, if one is connected. A computer does
// not get it, because no server can wake that.
func (h *Hosting) handOverToFounder() {
	if !h.successor.IsZero() || !h.owesVoteToFounder() {
		return
	}
	members := h.facts.State().Members
	for _, d := range demes.SortedDevices(members) {
		isFoundersPhone := members[d].Role == demes.RoleFounder && members[d].IsBrowser()
		if isFoundersPhone && !h.roster.IsOut(d) && h.voters.qualifies(d, true) {
			h.startHandover(d, wire.HostRecord_REQUESTED)
			return
		}
	}
}
