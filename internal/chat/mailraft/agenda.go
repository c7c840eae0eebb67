package mailraft

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/wire"
)

// agenda implements council.Agenda for one Review.
type agenda struct {
	raft     *Raft
	isActive func(demes.DeviceID) bool
}

func (a agenda) Council() []demes.DeviceID { return a.raft.facts.State().Council }

func (a agenda) PassesVote() bool { return a.raft.facts.State().IsPassingVote() }

func (a agenda) Settled() (host demes.DeviceID, term, slot uint64) {
	state := a.raft.facts.State()
	return state.Host, state.Term, state.Slot
}

func (a agenda) ProvenUpTo(index uint64) uint64 { return a.raft.proofs.ProvenUpTo(index) }

func (a agenda) Follow(leader demes.DeviceID, term uint64) bool { return a.raft.follow(leader, term) }

func (a agenda) MayCampaign() bool { return a.raft.waiting && !a.raft.delayCampaign() }

func (a agenda) WantedVoters() []demes.DeviceID { return a.raft.wantedVoters(a.isActive) }

func (a agenda) RecordEntry(voters []demes.DeviceID) []byte {
	record := hosting.HostRecord(a.raft.facts.Self(), voters, wire.HostRecord_UNSTATED, a.raft.facts.Now())
	return a.raft.hosting.Sequencer().RecordEntry(record)
}

func (a agenda) NextEntries(room int) [][]byte { return a.raft.nextEntries(room) }

// checks implements council.Checks.
type checks struct{ raft *Raft }

func (c checks) HasSettled(snapshot []byte) bool {
	raw, log := &wire.Head{}, c.raft.facts.Log()
	if wire.Unmarshal(snapshot, raw) != nil || raw.GetIndex() > log.Durable() {
		return false
	}
	return raw.GetIndex() < log.First() || c.raft.proofs.HasSettled(wire.GetHead(raw))
}

func (c checks) NamedCouncils() [][]demes.DeviceID { return c.raft.proofs.NamedCouncils() }
