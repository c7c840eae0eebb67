package mailraft

import "github.com/demes-chat/demes"

// An only voter passes its vote by mail with an ordinary handover, and so loses its quorum. The two devices then finish
// the change like any other decision (spec/log.md#by-mail).

// offerVote begins to pass on the vote, if this device hosts alone and a device that should have it is online. In a chat
// with a server the vote waits for a link, because a page that has just written a letter may be closed already.
func (r *Raft) offerVote(isOnline func(demes.DeviceID) bool) {
	state := r.facts.State()
	if !r.hosting.IsTermOpen() || state.LinksBrowsers() {
		return
	}
	isIdle := state.Live && r.facts.Pending().Len() == 0
	if !isIdle || len(r.hosts.Raft().Group().Voters()) > 1 {
		return
	}
	for _, d := range r.peers.Succession() {
		isCandidate := d != r.facts.Self() && isOnline(d) && r.canReceiveVote(d)
		if isCandidate && r.hosting.MayTakeOver(d) {
			r.hosting.HandOverByMail(d)
			return
		}
	}
}

// canReceiveVote reports whether d can finish by mail a change that gives it this device's only vote.
func (r *Raft) canReceiveVote(d demes.DeviceID) bool {
	state := r.facts.State()
	if r.stateOf(d) == nil || r.hosts.HasLied(d) {
		return false
	}
	if state.Members[r.facts.Self()].IsBrowser() {
		return true
	}
	// An installed device passes a vote by mail only in a group (ledger.State.IsPassingVote).
	return state.Electorate() > 2 && !r.peers.SameLine(d)
}
