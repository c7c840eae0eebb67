package mailraft

import (
	"slices"

	"github.com/demes-chat/demes"
)

// A browser that is a chat's only voter passes the vote to an installed device (spec/log.md#by-mail). It begins an
// ordinary handover, and so loses its quorum. The two then finish the change by mail, like any other decision.

// minStay is how long a guest is a member before a browser passes it the only vote, in ms. A guest who looks in once
// would take the chat along.
const minStay = 24 * 60 * 60 * 1000

// offerVote begins to pass on the vote, if this device is a browser that hosts alone and an installed device is
// online.
func (r *Raft) offerVote(isOnline func(demes.DeviceID) bool) {
	state := r.facts.State()
	if !state.Members[r.facts.Self()].IsBrowser() || !r.hosting.IsTermOpen() {
		return
	}
	isIdle := state.Live && r.facts.Pending().Len() == 0
	if !isIdle || len(r.hosts.Raft().Group().Voters()) > 1 {
		return
	}
	successors := slices.DeleteFunc(r.peers.Succession(), func(d demes.DeviceID) bool {
		canVote := r.stateOf(d) != nil && r.isEligible(d) && !r.hosts.HasLied(d)
		return !canVote || !r.isLikelyToStay(d) || !isOnline(d)
	})
	if len(successors) > 0 {
		r.hosting.HandOverByMail(successors[0])
	}
}

// isLikelyToStay reports whether member d is an installed device of the founder, of an admin, or of more than minStay.
func (r *Raft) isLikelyToStay(d demes.DeviceID) bool {
	member := r.facts.State().Members[d]
	hasReturned := r.facts.Now().Wall-member.SinceMs >= minStay
	return !member.IsBrowser() && (member.Role != demes.RoleMember || hasReturned)
}
