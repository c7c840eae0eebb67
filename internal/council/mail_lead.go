package council

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Leads reports whether this device has won the newest term by mail.
func (m *Mail) Leads() bool {
	own := m.State()
	return own.Role == wire.VoterState_LEADER && own.Term == m.newestTerm()
}

// room returns how many more bytes the leader may append before some of its entries are committed.
func (m *Mail) room() int {
	log, room := m.replica.log, MaxUncommitted
	for _, e := range log.entries[log.applied-log.before.Index:] {
		room -= len(e.GetData())
	}
	return room
}

// propose appends one entry for each element of data. Only the leader may call it.
func (m *Mail) propose(data ...[]byte) {
	var entries []*pb.Entry
	for _, one := range data {
		entries = append(entries, &pb.Entry{Type: pb.EntryNormal.Enum(), Data: one})
	}
	m.appendOwn(entries, m.replica.view.commit)
}

// appendOwn appends entries of the current term to the leader's own log, and raises its commit index to commit.
func (m *Mail) appendOwn(entries []*pb.Entry, commit uint64) {
	own := m.State()
	for i, e := range entries {
		e.Index, e.Term = new(own.LastIndex+uint64(i)+1), &own.Term
	}
	m.step(m.replica.self, &pb.Message{
		Type: pb.MsgApp.Enum(), Term: &own.Term, Index: &own.LastIndex, LogTerm: &own.LastTerm, Entries: entries, Commit: &commit,
	})
}

// acknowledged returns the index up to which a voter is known to have the leader's log. Only a log that ends with an
// entry of the leader's term is known to match.
func (m *Mail) acknowledged(id uint64) uint64 {
	s, term := m.stateOf(id), m.replica.view.term
	if m.planted.Has(planted.Hasty) && s.GetTerm() == term {
		return m.replica.log.last()
	}
	if s.GetTerm() != term || s.GetLastTerm() != term {
		return 0
	}
	return s.GetLastIndex()
}

// Acknowledged returns the index up to which a quorum has the leader's log.
func (m *Mail) Acknowledged() uint64 {
	upTo := m.replica.view.commit
	for _, voter := range m.replica.voterIDs() {
		index := min(m.acknowledged(voter), m.replica.log.last())
		if index > upTo && m.isQuorum(func(id uint64) bool { return m.acknowledged(id) >= index }) {
			upTo = index
		}
	}
	return upTo
}

// commit commits the entries that a quorum has acknowledged, as far as they are proven, and reports whether there were
// any. Only the leader may call it.
func (m *Mail) commit(a Agenda) bool {
	commit := m.Acknowledged()
	skipsProof := m.planted.Has(planted.Unsigned) || m.planted.Has(planted.Hasty)
	if commit > m.replica.view.commit && !skipsProof {
		commit = a.ProvenUpTo(commit)
	}
	if commit <= m.replica.view.commit {
		return false
	}
	m.appendOwn(nil, commit)
	return true
}

// isSettled reports whether the leader has applied its whole log, including an entry of its own term. Only then may
// it change the voters.
func (m *Mail) isSettled() bool {
	log := m.replica.log
	return log.applied == log.last() && log.appliedTerm == m.replica.view.term
}

// leaveJoint appends the entry that ends a joint configuration, and reports whether there was one to end. The
// leader may call it while isSettled.
func (m *Mail) leaveJoint() bool {
	if len(m.replica.log.conf.GetVotersOutgoing()) == 0 {
		return false
	}
	m.appendOwn([]*pb.Entry{{Type: pb.EntryConfChangeV2.Enum()}}, m.replica.view.commit)
	return true
}

// reconfigure appends a joint change to the given voters, unless they are the voters already. It reports whether it
// did. The leader may call it while isSettled, once leaveJoint has returned false.
func (m *Mail) reconfigure(voters []demes.DeviceID) bool {
	ids, err := m.peers.checkVoters(voters)
	if err != nil || slices.Equal(ids, m.replica.voterIDs()) { // it fails only if two Raft ids collide
		return false
	}
	m.appendOwn([]*pb.Entry{{Type: pb.EntryConfChangeV2.Enum(), Data: encode(jointChange(ids, nil))}}, m.replica.view.commit)
	return true
}

// Snapshot returns the leader's snapshot at its applied index, with the given data. For a follower that has that
// entry, it only says what is committed.
func (m *Mail) Snapshot(data []byte) []byte {
	log := m.replica.log
	meta := &pb.SnapshotMetadata{Index: new(log.applied), Term: new(log.appliedTerm), ConfState: log.conf}
	return encode(&pb.Message{Type: pb.MsgSnap.Enum(), Term: new(log.hard.GetTerm()), Snapshot: &pb.Snapshot{Data: data, Metadata: meta}})
}

// Append returns an append with the leader's uncommitted entries after the given index, up to maxAppend bytes. It
// returns nil if there are none.
func (m *Mail) Append(after uint64) []byte {
	log := m.replica.log
	after = max(after, log.applied)
	if after >= log.last() {
		return nil
	}
	entries, _ := log.Entries(after+1, log.last()+1, maxAppend) // entries after the applied one are in memory
	term, _ := log.Term(after)
	return encode(&pb.Message{
		Type: pb.MsgApp.Enum(), Term: new(log.hard.GetTerm()), Index: &after, LogTerm: &term, Entries: entries, Commit: new(log.applied),
	})
}

// AppendEnd returns the index of the last entry in a result of Append, or 0 for nil.
func AppendEnd(raw []byte) uint64 {
	message, err := decodeMessage(raw)
	if err != nil {
		return 0
	}
	return message.GetIndex() + uint64(len(message.GetEntries()))
}

// hasStraggler reports whether a voter has seen the leader's newest state, and still lacks some of its entries.
func (m *Mail) hasStraggler() bool {
	own := m.State()
	for id, s := range m.states {
		isInformed := s.GetAwaitedTerm() == own.Term && s.GetAwaitedStep() == own.LastIndex+own.Applied
		if isInformed && m.acknowledged(id) < own.LastIndex {
			return true
		}
	}
	return false
}
