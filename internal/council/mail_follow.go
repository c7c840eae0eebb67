package council

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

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

// StepSnapshot applies a result of the leader's Snapshot, and reports whether anything has changed. If the log
// lacks the snapshot's entry, the snapshot replaces the log, but only if hasData accepts its data.
func (m *Mail) StepSnapshot(leader demes.DeviceID, raw []byte, hasData func([]byte) bool) bool {
	message, ok := m.decodeFrom(leader, raw, pb.MsgSnap)
	meta := message.GetSnapshot().GetMetadata()
	if !ok || meta.GetIndex() <= m.replica.view.commit {
		return false
	}
	if !m.hasEntry(meta.GetIndex(), meta.GetTerm()) && !hasData(message.GetSnapshot().GetData()) {
		return false
	}
	return m.follow(leader, message)
}

// StepAppend applies a result of the leader's Append, and reports whether anything has changed. It changes nothing
// if the log has all the entries, or lacks the one before them.
func (m *Mail) StepAppend(leader demes.DeviceID, raw []byte) bool {
	message, ok := m.decodeFrom(leader, raw, pb.MsgApp)
	if !ok {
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
	return m.hasEntry(message.GetIndex(), message.GetLogTerm()) && m.follow(leader, message)
}

// decodeFrom decodes a leader's message. ok is false unless it has the given type and the leader's term.
func (m *Mail) decodeFrom(leader demes.DeviceID, raw []byte, kind pb.MessageType) (message *pb.Message, ok bool) {
	message, err := decodeMessage(raw)
	return message, err == nil && message.GetType() == kind && message.GetTerm() == m.states[raftID(leader)].GetTerm()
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
