package chat

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// stepRaft hands a message to the Raft group. A snapshot waits until this device has the
// settled log that it stands for.
func (c *Chat) stepRaft(from demes.DeviceID, m *wire.Raft) error {
	if c.Raft.Group == nil {
		return nil
	}
	if data, is := council.SnapshotData(m); is {
		head := &wire.Head{}
		if err := wire.Unmarshal(data, head); err != nil {
			return fmt.Errorf("snapshot from %s: %w", from.Short(), err)
		}
		if head.GetIndex() > c.Log.Durable {
			if host, known := c.CurrentHost(); !known || host != from {
				return fmt.Errorf("snapshot from %s, who is not host here: %w", from.Short(), wire.ErrInvalid) // a host sends it again
			}
			c.Raft.SnapshotFrom, c.Raft.Snapshot = from, m
			c.catchUp.request(from)
			return nil
		}
	}
	return c.Raft.Group.Step(c.Now, from, m)
}

// afterSettled applies a snapshot that waited for the settled log.
func (c *Chat) afterSettled() {
	if c.Raft.Snapshot == nil {
		return
	}
	data, _ := council.SnapshotData(c.Raft.Snapshot)
	head := &wire.Head{}
	if wire.Unmarshal(data, head) != nil || head.GetIndex() > c.State.Head.Index {
		return
	}
	snap := c.Raft.Snapshot
	c.Raft.Snapshot = nil
	_ = c.Raft.Group.Step(c.Now, c.Raft.SnapshotFrom, snap) // refused: the host sends another
}

// takeReady adds what the Raft group made ready to this turn's output, and applies what
// is committed.
func (c *Chat) takeReady() {
	if c.Raft.Group == nil || c.Raft.Ready {
		return
	}
	r, ok := c.Raft.Group.Ready()
	if !ok {
		return
	}
	c.Raft.Ready, c.Raft.MustSync = true, r.MustSync
	c.voting.SaveReady(r)
	if r.Snapshot != nil {
		c.Raft.Logged = nil
	}
	c.Keys.OpenAhead(c.voting.NoteEntries(r.Entries))
	c.deliver(r.Entries)
	if c.Config.Planted.Has(planted.Swap) && c.Self[0]%2 == 0 {
		slices.Reverse(r.Committed)
	}
	c.audit.CompareRaft()
	for _, e := range r.Committed {
		c.applyCommitted(e)
	}
	if r.Applied != 0 {
		if r.Applied != c.Raft.Applied || r.Snapshot != nil {
			c.Raft.Applied = r.Applied
			c.Put("raft.applied", journal.Number(r.Applied))
		}
		if r.Applied >= c.Raft.CheckedAt+session.CheckpointEvery || r.Config != nil { // who just got a vote is caught up from here
			c.Raft.CheckedAt = r.Applied
			c.Raft.Group.SetCheckpoint(r.Applied, wire.Marshal(wire.PutHead(c.State.Head)))
		}
	}
	c.snapshots.saveState(false)
	for _, m := range r.Messages {
		when := session.AfterSync
		if m.Early {
			when = session.AtOnce
		}
		c.SendWhen(when, m.To, raftFrame(m))
	}
}

func raftFrame(m council.Message) *wire.Frame {
	switch {
	case m.Raft != nil:
		return &wire.Frame{Kind: &wire.Frame_Raft{Raft: m.Raft}}
	case m.Suspicion != nil:
		return &wire.Frame{Kind: &wire.Frame_Suspicion{Suspicion: m.Suspicion}}
	}
	return &wire.Frame{Kind: &wire.Frame_Handover{Handover: m.Handover}}
}

// deliver accepts events that were just appended to the council's log, so that voters
// show them before they are committed (docs/protocol.md#delivery).
func (c *Chat) deliver(entries []council.Entry) {
	if len(entries) == 0 {
		return
	}
	host, known := c.CurrentHost()
	for i := range c.Raft.Logged {
		in := &c.Raft.Logged[i]
		if in.Index < entries[0].Index || in.Event == nil {
			continue
		}
		if known && host != c.Self {
			c.Peer(host).NoteHeld(in.Event.ID)
		}
		if c.Pending.Accept(c.State, in.Event) == ledger.Accepted {
			c.accepted(in.Event, host)
		}
	}
	for _, e := range c.Pending.AcceptBuffered(c.State) {
		c.accepted(e, host)
	}
}

// applyCommitted applies an entry that the council committed. What nobody can decode is
// skipped by everybody.
func (c *Chat) applyCommitted(e council.Entry) {
	in := session.InLog{Index: e.Index}
	for len(c.Raft.Logged) > 0 && c.Raft.Logged[0].Index <= e.Index {
		in = c.Raft.Logged[0]
		c.Raft.Logged = c.Raft.Logged[1:]
	}
	if in.Index != e.Index || in.Entry == nil {
		return // not decodable: ignored by everybody
	}
	if e.Index <= c.State.Slot {
		return // another member sent it before Raft did
	}
	c.apply(ledger.Entry{
		Line: c.State.Head.Line, Term: e.Term, Slot: e.Index, LogMs: in.Entry.GetLogMs(),
		Event: in.Event, Record: in.Entry.GetRecord(),
	})
}
