package recovery

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/attendance"
	"github.com/demes-chat/demes/internal/ledger"
)

// A device without a host counts which voters are here, away or gone (spec/log.md#new-lines).

// neededVoters returns the devices in any quorum of the next decision, sorted.
func (r *Recovery) neededVoters() []demes.DeviceID {
	voters := slices.Concat(r.hosts.Quorums()...)
	slices.SortFunc(voters, demes.DeviceID.Compare)
	return slices.Compact(voters)
}

// isMajority reports whether counts holds for more than half of the voters.
func isMajority(voters []demes.DeviceID, counts func(demes.DeviceID) bool) bool {
	n := 0
	for _, d := range voters {
		if counts(d) {
			n++
		}
	}
	return 2*n > len(voters)
}

// isHeard reports whether a member who is not out was seen today, or on the two days before.
func (r *Recovery) isHeard(d demes.DeviceID) bool {
	return !r.roster.IsOut(d) && r.peers.Attendance().SeenSince(d, r.heardFrom())
}

// heardFrom returns a time on the first of the three days that count for isHeard, in Unix ms.
func (r *Recovery) heardFrom() int64 { return r.facts.Now().Wall - OfferDelay + attendance.DayMs }

// isAway reports whether another device is offline, and may return.
func (r *Recovery) isAway(d demes.DeviceID) bool {
	if d == r.facts.Self() || r.isGone(d) || r.waitsInLeftLine(d) {
		return false
	}
	return !r.exchangesFrames(d) || r.peers.All()[d].Goodbye()
}

// mayDecideByMail reports whether the council may go on by letters, although the voters who are here elect nobody. A
// device without a vote cannot tell, and leaves that to them.
func (r *Recovery) mayDecideByMail() bool {
	hasVote := r.hosts.Raft().Group() != nil && r.facts.State().Votes(r.facts.Self())
	return r.facts.Mail().On && (!hasVote || slices.ContainsFunc(r.neededVoters(), r.isAway))
}

// canVote reports whether a device can take part in a Raft election now. It must be connected, be in this device's
// Raft group, have its voting state, and not have been declared lost by the user.
func (r *Recovery) canVote(d demes.DeviceID) bool {
	if d == r.facts.Self() {
		return r.hosts.Raft().Group() != nil
	}
	present := r.isConnectedInLine(d) && !r.peers.All()[d].Goodbye()
	return present && !r.peers.All()[d].LostVote() && !r.intent.without[d]
}

// countVoters returns how many Raft voters can vote now (here), and how many are offline but may return (away).
// Voters that are permanently lost, or connected but unable to vote, are in neither count.
func (r *Recovery) countVoters() (here, away int) {
	if r.isChangeImpossible() {
		return 0, 0
	}
	for _, d := range r.facts.State().Council {
		switch {
		case r.hosts.DistrustsHost():
		case r.canVote(d) && !r.isGone(d):
			here++
		case r.isAway(d):
			away++
		}
	}
	return here, away
}

// isChangeImpossible reports whether this device leads a change of the voters that can never end, because too many of
// the former voters are out. The new voters then never get their votes.
func (r *Recovery) isChangeImpossible() bool {
	state := r.facts.State()
	remains := func(d demes.DeviceID) bool { return state.IsMember(d) && !r.roster.IsRevoked(d) }
	return state.Host == r.facts.Self() && !isMajority(r.hosts.Deciders(), remains)
}

// votersMetAt returns the earliest time at which the connected Raft voters could have begun an election, in
// monotonic ms. That is when the leader was lost or when the last of these voters connected, whichever is later.
// During a change of the council, the former voters count too.
func (r *Recovery) votersMetAt() int64 {
	at := r.hostLostAt()
	for _, d := range r.neededVoters() {
		if r.peers.IsConnected(d) {
			at = max(at, r.peers.All()[d].Since())
		}
	}
	return at
}

// isGone reports whether a device has left, or its owner has revoked, removed or replaced it. The change need not
// be committed: the owner's signature is enough.
func (r *Recovery) isGone(d demes.DeviceID) bool {
	m := r.facts.State().Members[d]
	if m == nil || m.Leaving || r.roster.IsRevoked(d) {
		return true
	}
	for _, e := range r.facts.Pending().Logs[d] {
		if e.Kind == demes.KindLeave {
			return true
		}
	}
	if r.membership.IsReplacing(d) {
		return true
	}
	for other, log := range r.facts.Pending().Logs {
		if of := r.facts.State().Members[other]; other == d || of == nil || of.Account != m.Account {
			continue
		}
		for _, e := range log {
			if e.Kind == demes.KindCommit && ledger.Removes(e, d) {
				return true
			}
		}
	}
	return false
}
