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

func (a agenda) Follow(leader demes.DeviceID, term uint64) bool { return a.raft.follow(leader, term) }

func (a agenda) MayCampaign() bool { return a.raft.waiting && !a.raft.delayCampaign() }

func (a agenda) WantedVoters() []demes.DeviceID { return a.raft.wantedVoters(a.isActive) }

func (a agenda) RecordEntry(voters []demes.DeviceID) []byte {
	return a.raft.hosting.Sequencer().RecordEntry(hosting.HostRecord(voters, wire.HostRecord_UNSTATED, a.raft.facts.Now()))
}

func (a agenda) NextEntries(room int) [][]byte { return a.raft.nextEntries(room) }
