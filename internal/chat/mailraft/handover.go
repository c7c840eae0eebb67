package mailraft

import "github.com/demes-chat/demes"

// An only voter passes its vote by mail with an ordinary handover, and so loses its quorum. The two devices then finish
// the change like any other decision (spec/log.md#by-mail).

// mayPassVote reports whether this device hosts alone, and has nothing to order. In a chat with a server the vote waits
// for a link, because a page that has just written a letter may be closed already.
func (r *Raft) mayPassVote() bool {
	state := r.facts.State()
	if !r.hosting.IsTermOpen() || state.LinksBrowsers() {
		return false
	}
	isIdle := state.Live && r.facts.Pending().Len() == 0
	return isIdle && len(r.hosts.Raft().Group().Voters()) == 1
}

// PassVoteToOwn begins to pass the only vote to another device of the user that has no link in this chat, as in a move
// between browsers. It reports whether that is possible now.
func (r *Raft) PassVoteToOwn(d demes.DeviceID) bool {
	isOwn := d != r.facts.Self() && r.facts.State().IsMember(d) && r.roster.IsMine(d)
	isOwnWithoutLink := isOwn && !r.hosts.Online(d)
	if !isOwnWithoutLink || !r.mayPassVote() || !r.canReceiveVote(d) {
		return false
	}
	r.hosting.HandOverByMail(d)
	return true
}

// offerVote begins to pass on the only vote, if a device that should have it is online.
func (r *Raft) offerVote(isOnline func(demes.DeviceID) bool) {
	if !r.mayPassVote() {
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
