package session

import (
	"bytes"
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Owner is the privileged handle to a Session. It makes the changes that components may not make.
type Owner struct{ s *Session }

// SetNow sets the time that components see while the next input is processed.
func (o Owner) SetNow(now demes.Now) { o.s.Facts.now = now }

// SetID sets the ID of a chat that is being created.
func (o Owner) SetID(id demes.ChatID) { o.s.Facts.chatID, o.s.Facts.state.Chat = id, id }

// SetFound sets and persists the chat's founding (first) event.
func (o Owner) SetFound(e *wire.Event) {
	o.s.Facts.found = e
	o.s.Turn.Put(ValueFound, wire.Marshal(e))
}

// SetState replaces the chat's committed state and its set of uncommitted events.
func (o Owner) SetState(state *ledger.State, pending *ledger.Pending) {
	o.s.Facts.state, o.s.Facts.pending = state, pending
}

// SetPhase sets the chat's lifecycle phase: lobby (not yet started), live, left or removed.
func (o Owner) SetPhase(phase demes.Phase) { o.s.Facts.phase = phase }

// SetMode sets whether the chat's message order is settled by a Raft leader, or is provisional because there is
// none.
func (o Owner) SetMode(mode demes.Mode) { o.s.Facts.mode = mode }

// SetFatalError stops the chat on this device with the given problem. A nil problem lets it resume.
func (o Owner) SetFatalError(why *demes.ProblemView) { o.s.Facts.fatalError = why }

// Restore loads the session state that is needed to replay the log after a restart. It reads the chat's first
// event, the known forks of the log and this device's status from the persisted values.
func (o Owner) Restore(values journal.Values) error {
	s, known, first := o.s, &wire.Lines{}, &wire.Head{}
	s.Facts.found = &wire.Event{}
	if err := errors.Join(wire.Unmarshal(values[ValueFound], s.Facts.found), wire.Unmarshal(values[ValueLines], known), wire.Unmarshal(values[ValueFirst], first)); err != nil {
		return err
	}
	s.Facts.expelled = bytes.Equal(values[ValueDismissed], expelledValue)
	s.Facts.dismissed, s.Hosts.lies = len(values[ValueDismissed]) > 0, readLies(values[valueLies])
	o.BeginAfter(wire.GetHead(first))
	if detail := values[ValueStale]; len(detail) > 0 {
		s.Facts.fatalError = OldCopyProblem(demes.Words(detail))
	}
	if len(values[ValueRestored]) > 0 {
		s.Facts.fatalError = RestoredProblem()
	}
	_, err := s.Facts.lines.Merge(s.Facts.chatID, known, lines.Anyone)
	return err
}

// DrainOutput returns the writes, frames and UI notifications queued since the last call, and clears the queue.
func (o Owner) DrainOutput() (out Output) {
	out, o.s.Turn.output = o.s.Turn.output, Output{}
	return out
}

// DeferBatch puts a batch of storage writes back in the queue, to be stored together with later writes. b must be
// the batch that was just drained from the queue.
func (o Owner) DeferBatch(b *journal.Batch) { o.s.Turn.output.Batch = b }

// BeginAfter records that the local log starts with the entry after position base.
func (o Owner) BeginAfter(base demes.Head) {
	o.s.Facts.log.base, o.s.Facts.log.first = base, base.Index+1
}

// RecordSettled records the commit time and log position of the entry that was just applied to the state.
func (o Owner) RecordSettled() {
	o.s.Facts.log.movedAt = o.s.Facts.now.Mono
	o.s.Facts.log.remember(o.s.Facts.state.Head)
}

// MarkLoaded marks the log as stored up to the last applied entry. Call it after loading the chat's state from
// disk or receiving it from a peer.
func (o Owner) MarkLoaded() { o.s.Facts.log.durable = o.s.Facts.state.Head.Index }

// MarkStored records that the log has been written to the store up to position head.
func (o Owner) MarkStored(head demes.Head) {
	o.s.Facts.log.durable, o.s.Facts.log.safe = head.Index, head
}

// MarkSynced records that the log is synced to disk up to position head, and so survives a power failure.
func (o Owner) MarkSynced(head demes.Head) { o.s.Facts.log.synced = head }

// Connect marks peer d as connected and resets its per-connection state.
func (o Owner) Connect(d demes.DeviceID) {
	p, now := o.s.Peers.Peer(d), o.s.Facts.now.Mono
	p.connected, p.since, p.haveAt, p.holds = true, now, now, map[demes.DeviceID]uint64{}
	p.goodbye, p.silent, p.answered, p.powerNumber = false, false, false, 0
}

// Disconnect marks peer d as disconnected and forgets which Raft leader it reported.
func (o Owner) Disconnect(d demes.DeviceID) {
	p := o.s.Peers.Peer(d)
	p.connected, p.silent, p.lostAt = false, false, o.s.Facts.now.Mono
	o.s.Hosts.RecordHosting(d, nil)
}

// ForgetGone evicts the state of peers that are neither in the chat nor connected.
func (o Owner) ForgetGone() {
	for d, p := range o.s.Peers.all {
		if o.s.Facts.state.Includes(d) || p.connected {
			continue
		}
		delete(o.s.Peers.all, d)
		for _, forget := range o.s.Peers.forgetters {
			forget(d)
		}
	}
}

// HostChange describes the host at the end of a turn, and whether it has changed.
type HostChange struct {
	Host, Last demes.DeviceID // Last is the previously known host
	Known      bool
	New        bool // the host has changed, or this device hosts in a new term
}

// TrackHost records which device is the host (Raft leader), and returns the current and previous host and whether
// it has changed. If the chat has just lost its host, TrackHost records the time and notifies the UI.
func (o Owner) TrackHost() HostChange {
	s, r := o.s, &o.s.Facts.raft
	now := HostChange{Last: r.lastHost}
	now.Host, now.Known = s.Hosts.CurrentHost()
	if s.Facts.state.Votes(r.trustedHost) {
		r.trustedHost = demes.DeviceID{}
	}
	r.byOthers = now.Known && !r.knowsHost()
	switch term := s.Hosts.HostTerm(); {
	case now.Known:
		r.lostAt = 0
		now.New = now.Host != r.host || now.Host == s.Facts.self && term != r.term
		if now.New {
			r.term, r.host, r.lastHost = term, now.Host, now.Host
		}
	case r.lostAt == 0:
		r.lostAt, r.host = s.Facts.now.Mono, demes.DeviceID{}
		s.Turn.Notify(Notice{Kind: NoticeElection})
	}
	return now
}
