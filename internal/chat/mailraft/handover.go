package mailraft

import (
	"slices"

	"github.com/demes-chat/demes"
)

// An only voter passes its vote to its heir, and a browser also to an installed device (spec/log.md#by-mail). It begins an
// ordinary handover, and so loses its quorum. The two then finish the change by mail, like any other decision.

// minStay is how long a guest is a member before a browser passes it the only vote, in ms. A guest who looks in once
// would take the chat along.
const minStay = 24 * 60 * 60 * 1000

// offerVote begins to pass on the vote, if this device hosts alone and a device that should have it is online.
func (r *Raft) offerVote(isOnline func(demes.DeviceID) bool) {
	state := r.facts.State()
	if !r.hosting.IsTermOpen() {
		return
	}
	isIdle := state.Live && r.facts.Pending().Len() == 0
	if !isIdle || len(r.hosts.Raft().Group().Voters()) > 1 {
		return
	}
	successors := slices.DeleteFunc(r.receivers(), func(d demes.DeviceID) bool {
		canVote := r.stateOf(d) != nil && r.isEligible(d) && !r.hosts.HasLied(d)
		return !canVote || !isOnline(d)
	})
	if len(successors) > 0 {
		r.hosting.HandOverByMail(successors[0])
	}
}

// receivers returns the devices to which this only voter would pass its vote by mail, best first.
func (r *Raft) receivers() (out []demes.DeviceID) {
	if r.facts.State().Members[r.facts.Self()].IsBrowser() {
		out = slices.DeleteFunc(r.peers.Succession(), func(d demes.DeviceID) bool { return !r.isLikelyToStay(d) })
	}
	heir, found := r.hosting.Heir()
	// An earlier release takes a vote by mail only from a browser.
	if found && r.proofs.IsUpdated(heir) && !r.peers.SameLine(heir) {
		out = append(out, heir)
	}
	return out
}

// isLikelyToStay reports whether member d is a regular, and an installed device of the founder, of an admin,
// or of more than minStay.
func (r *Raft) isLikelyToStay(d demes.DeviceID) bool {
	member := r.facts.State().Members[d]
	hasReturned := r.facts.Now().Wall-member.SinceMs >= minStay
	isSuited := !member.IsBrowser() && r.peers.Attendance().IsRegular(d)
	return isSuited && (member.Role != demes.RoleMember || hasReturned)
}
