package council

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
)

// Agenda supplies what a decision by mail needs from the chat.
type Agenda interface {
	// Council returns the voters that the settled log names, sorted.
	Council() []demes.DeviceID
	// PassesVote reports whether the last host is passing the only vote to the device in Council.
	PassesVote() bool
	// Settled returns the author and the term of the last settled host record, and the Raft index of the last settled
	// entry.
	Settled() (host demes.DeviceID, term, slot uint64)
	// ProvenUpTo lowers an index of the leader's log to before the first entry that would settle without a proof. The
	// leader counts as a signer.
	ProvenUpTo(index uint64) uint64
	// Follow passes the next usable part of a leader's letters to StepLetter, and reports whether there was one.
	Follow(leader demes.DeviceID, term uint64) bool
	// MayCampaign reports whether something needs the order, and no delay holds a campaign back.
	MayCampaign() bool
	// WantedVoters returns the devices that should vote, sorted, or nil if no valid council is at hand.
	WantedVoters() []demes.DeviceID
	// RecordEntry returns the entry that names this device as the host, and voters as the council.
	RecordEntry(voters []demes.DeviceID) []byte
	// NextEntries returns the entries that the leader appends now, of at most room bytes in all.
	NextEntries(room int) [][]byte
}

// Outcome tells the caller of Decide what to do next.
type Outcome int

// The outcomes of Decide.
const (
	Unchanged   Outcome = iota
	Changed             // persist the next Ready, and call Decide again
	NeedsRepost         // a voter has missed entries of this leader, or has not signed them
)

// Decide makes this device's next move, if it has one: it votes, leads, follows or campaigns.
func (m *Mail) Decide(a Agenda) Outcome {
	switch {
	case !m.IsIdle():
		return Unchanged
	case m.vote():
		return Changed
	case m.Leads() && m.isEligible(m.replica.self):
		return m.lead(a)
	}
	leader, term, isKnown := m.leader()
	if isKnown && (m.enterTerm(leader, term) || a.Follow(leader, term)) {
		return Changed
	}
	if m.shouldCampaign() && a.MayCampaign() {
		m.campaign()
		return Changed
	}
	return Unchanged
}

// lead makes the leader's next move: it opens its term, commits, changes the voters, or appends events. While the
// only vote is passed on, it appends nothing but the end of that change, so the new voter finds the log complete.
func (m *Mail) lead(a Agenda) Outcome {
	own := m.State()
	switch {
	case m.isBypassed(a) && !m.planted.Has(planted.Clinging):
		m.resign()
	case own.LastTerm != own.Term:
		m.propose(a.RecordEntry(slices.Clone(a.Council())))
	case m.commit(a):
	case m.isSettled() && m.leaveJoint():
	case !a.PassesVote() && m.appendNext(a):
	case !m.isSettled() && (m.hasStraggler() || m.Acknowledged() > own.Applied):
		return NeedsRepost
	default:
		return Unchanged
	}
	return Changed
}

// isBypassed reports whether a voter or the settled log has entries of this leader's term that the leader lacks. Then
// somebody lies, or this disk is an old copy. Only a new term makes the logs agree again.
func (m *Mail) isBypassed(a Agenda) bool {
	own := m.State()
	host, term, slot := a.Settled()
	isForeign := raftID(host) != m.replica.self || slot > own.LastIndex
	isAhead := func(id uint64) bool { return m.acknowledged(id) > own.LastIndex && m.isEligible(id) }
	return term == own.Term && isForeign || slices.ContainsFunc(m.participants(), isAhead)
}

// appendNext appends a step of a change of the voters or else the pending events, and reports whether there was
// anything. The change goes first, because a lively chat always has events.
func (m *Mail) appendNext(a Agenda) bool {
	if m.isSettled() && m.changeVoters(a) {
		return true
	}
	entries := a.NextEntries(m.room())
	if len(entries) > 0 {
		m.propose(entries...)
	}
	return len(entries) > 0
}

// changeVoters appends the host record or the joint change that leads to the wanted voters, and reports whether one
// was needed.
func (m *Mail) changeVoters(a Agenda) bool {
	want := a.WantedVoters()
	switch {
	case want == nil:
		return false
	case !slices.Equal(want, a.Council()):
		m.propose(a.RecordEntry(want))
		return true
	}
	return m.reconfigure(want)
}
