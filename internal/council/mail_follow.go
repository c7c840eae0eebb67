package council

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Checks are what a follower asks of the chat, so that it takes nothing on the leader's word alone.
type Checks interface {
	// HasSettled reports whether the settled log contains the head that a snapshot names.
	HasSettled(snapshot []byte) bool
	// NamedCouncils returns the settled council, and the earlier ones that Raft may still have.
	NamedCouncils() [][]demes.DeviceID
}

// leader returns the other voter that says that it leads the newest term by mail, and that term. As over links, a
// follower does not count the votes: they may have expired, or be those of a configuration that it lacks.
func (m *Mail) leader() (leader demes.DeviceID, term uint64, ok bool) {
	id := m.incumbent()
	s := m.states[id]
	if m.planted.Has(planted.Doubting) && m.State().Vote != id {
		return demes.DeviceID{}, 0, false
	}
	return m.peers.device(id), s.GetTerm(), s.GetRole() == wire.VoterState_LEADER
}

// enterTerm raises this device's term to the leader's, and reports whether it did.
func (m *Mail) enterTerm(leader demes.DeviceID, term uint64) bool {
	return term > m.State().Term && m.follow(leader, &pb.Message{Type: pb.MsgHeartbeat.Enum(), Term: &term})
}

// Followed returns the leader by mail of the newest term if this device has entered that term, or else the zero id.
func (m *Mail) Followed() demes.DeviceID {
	if leader, term, isKnown := m.leader(); isKnown && term == m.State().Term {
		return leader
	}
	return demes.DeviceID{}
}

// StepLetter applies the results of the leader's Snapshot and Append, one per call, and reports whether anything has
// changed.
func (m *Mail) StepLetter(leader demes.DeviceID, rawSnapshot, rawAppend []byte, c Checks) bool {
	snapshot, entries := m.decodeFrom(leader, rawSnapshot, pb.MsgSnap), m.decodeFrom(leader, rawAppend, pb.MsgApp)
	isNews := snapshot.GetSnapshot().GetMetadata().GetIndex() > m.replica.view.commit
	if snapshot != nil && (isNews || m.isContradicted(leader, entries)) {
		return m.stepSnapshot(leader, snapshot, c)
	}
	return entries != nil && m.stepAppend(leader, entries, c)
}

// isContradicted reports whether the leader lacks the last entry that this device has committed. Only a liar can cause
// that. message is an append, or nil.
func (m *Mail) isContradicted(leader demes.DeviceID, message *pb.Message) bool {
	commit := m.replica.view.commit
	differs := func(e *pb.Entry) bool { return e.GetIndex() == commit && !m.hasEntry(commit, e.GetTerm()) }
	before := &pb.Entry{Index: new(message.GetIndex()), Term: new(message.GetLogTerm())}
	isShorter := m.states[raftID(leader)].GetLastIndex() < commit
	lacksEntry := isShorter || differs(before) || slices.ContainsFunc(message.GetEntries(), differs)
	return lacksEntry && m.State().LastTerm < m.State().Term && !m.planted.Has(planted.Unbending)
}

// stepSnapshot commits up to a snapshot, which replaces the log if that lacks its entry or is committed beyond it. A
// follower commits in no other way, and settles nothing by it: the entries have come with their proof before.
func (m *Mail) stepSnapshot(leader demes.DeviceID, message *pb.Message, c Checks) bool {
	r, meta := m.replica, message.GetSnapshot().GetMetadata()
	isInstalled := meta.GetIndex() == r.view.commit && m.hasEntry(meta.GetIndex(), meta.GetTerm())
	if isInstalled || meta.GetIndex() <= 1 || !c.HasSettled(message.GetSnapshot().GetData()) {
		return false
	}
	conf := meta.GetConfState()
	knowsOutgoing := m.isNamed(conf.GetVotersOutgoing(), c) || !r.hasConfiguration() // a guest may have missed them
	isOnlyCommit := meta.GetIndex() > r.view.commit && m.hasEntry(meta.GetIndex(), meta.GetTerm())
	isAcceptable := isOnlyCommit || m.isNamed(conf.GetVoters(), c) && knowsOutgoing
	if !isAcceptable || m.admit(raftID(leader), message) != nil {
		return false
	}
	if meta.GetIndex() <= r.view.commit {
		r.clearLog()
	}
	m.resign()
	m.step(raftID(leader), message)
	r.skipUpTo = r.view.commit
	if m.planted.Has(planted.Gullible) {
		r.skipUpTo = 0
	}
	return true
}

// stepAppend applies a result of the leader's Append, and reports whether anything has changed. It changes nothing
// if the log has all the entries, or lacks the one before them. Nor does it before the snapshot that goes with it:
// Raft's changes are safe only if a voter has committed the one before.
func (m *Mail) stepAppend(leader demes.DeviceID, message *pb.Message, c Checks) bool {
	if message.GetCommit() > m.replica.view.commit {
		return false
	}
	// RawNode ignores an append that begins before its commit index, so the known entries are cut off.
	known := slices.IndexFunc(message.GetEntries(), func(e *pb.Entry) bool { return !m.replica.hasEntry(e) })
	if known < 0 {
		return false
	}
	if known > 0 {
		last := message.Entries[known-1]
		message.Index, message.LogTerm, message.Entries = new(last.GetIndex()), new(last.GetTerm()), message.Entries[known:]
	}
	fits := m.hasEntry(message.GetIndex(), message.GetLogTerm())
	return fits && !m.hasUnnamedVoters(message, c) && m.follow(leader, message)
}

// hasUnnamedVoters reports whether an append changes to voters that no settled record has named.
func (m *Mail) hasUnnamedVoters(message *pb.Message, c Checks) bool {
	return slices.ContainsFunc(message.GetEntries(), func(e *pb.Entry) bool {
		if e.GetType() != pb.EntryConfChangeV2 {
			return false
		}
		voters, _ := decodeChange(e.GetData()) // the guard refuses a malformed one
		return !m.isNamed(voters, c)
	})
}

// isNamed reports whether a set of voters is empty, is this device's configuration, or is a council of the settled log.
func (m *Mail) isNamed(voters []uint64, c Checks) bool {
	isSame := func(other []uint64) bool {
		return slices.Equal(slices.Sorted(slices.Values(voters)), slices.Sorted(slices.Values(other)))
	}
	conf := m.replica.log.conf
	isOwn := m.replica.hasConfiguration() && (isSame(conf.GetVoters()) || isSame(conf.GetVotersOutgoing()))
	return len(voters) == 0 || isOwn || slices.ContainsFunc(c.NamedCouncils(), func(named []demes.DeviceID) bool {
		return isSame(m.peers.ids(named))
	})
}

// decodeFrom decodes a leader's message. It returns nil unless that has the given type and the leader's term.
func (m *Mail) decodeFrom(leader demes.DeviceID, raw []byte, kind pb.MessageType) *pb.Message {
	message, err := decodeMessage(raw)
	if err != nil || message.GetType() != kind || message.GetTerm() != m.states[raftID(leader)].GetTerm() {
		return nil
	}
	return message
}

// hasEntry reports whether the log has an entry of the given term at index.
func (m *Mail) hasEntry(index, term uint64) bool {
	has, err := m.replica.log.Term(index)
	return err == nil && has == term
}

// follow validates and applies a leader's message, and reports whether it was accepted.
func (m *Mail) follow(leader demes.DeviceID, message *pb.Message) bool {
	if m.admit(raftID(leader), message) != nil {
		return false
	}
	m.resign()
	m.step(raftID(leader), message)
	return true
}
