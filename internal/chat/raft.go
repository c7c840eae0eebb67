package chat

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// stepRaft passes a peer's Raft message to this device's Raft node.
func (c *Chat) stepRaft(from demes.DeviceID, m *wire.Raft) error {
	if c.hosts.Raft().Group() == nil {
		return nil
	}
	// A snapshot carries only a log position, so it is held back until this device has fetched the entries up to
	// there.
	if data, is := council.SnapshotData(m); is {
		head := &wire.Head{}
		if err := wire.Unmarshal(data, head); err != nil {
			return fmt.Errorf("snapshot from %s: %w", from.Short(), err)
		}
		if head.GetIndex() > c.facts.Log().Durable() {
			if host, known := c.hosts.CurrentHost(); !known || host != from {
				return fmt.Errorf("snapshot from %s, who is not host here: %w", from.Short(), wire.ErrInvalid) // a real host resends it
			}
			c.hosts.Raft().HoldSnapshot(from, m)
			c.replication.Request(from)
			return nil
		}
	}
	return c.hosts.Raft().Group().Step(c.facts.Now(), from, m)
}

// processReady processes the Raft group's next Ready: it queues the writes and outgoing messages, and applies the
// committed entries.
func (c *Chat) processReady() {
	r, ok := c.hosts.Raft().NextReady()
	if !ok {
		return
	}
	c.voting.SaveReady(r)
	c.keys.Preverify(c.voting.RecordEntries(r.Entries))
	c.deliver(r.Entries)
	if c.facts.Config().Planted.Has(planted.Swap) && c.facts.Self()[0]%2 == 0 {
		slices.Reverse(r.Committed)
	}
	c.audit.CompareRaft()
	for _, e := range r.Committed {
		c.applyCommitted(e)
	}
	c.hosts.Raft().Commit(r.Applied) // drops those that have come by mail
	c.voting.SaveApplied(r)
	for _, m := range r.Messages {
		when := session.AfterSync
		if m.Early {
			when = session.AtOnce
		}
		c.peers.SendWhen(when, m.To, raftFrame(m))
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

// deliver adds the events in newly appended Raft entries to the pending set, so that voters display them before
// they are committed (spec/log.md#delivery).
func (c *Chat) deliver(entries []council.Entry) {
	if len(entries) == 0 {
		return
	}
	host, known := c.hosts.CurrentHost()
	for _, in := range c.hosts.Raft().Logged() {
		if in.Index < entries[0].Index || in.Event == nil {
			continue
		}
		if known && host != c.facts.Self() {
			c.peers.Peer(host).RecordHeld(in.Event.ID)
		}
		if c.facts.Pending().Accept(c.facts.State(), in.Event) == ledger.Accepted {
			c.onAccepted(in.Event, host)
		}
	}
	for _, e := range c.facts.Pending().AcceptBuffered(c.facts.State()) {
		c.onAccepted(e, host)
	}
}

// applyCommitted applies a committed Raft entry to the state. All members skip an entry that cannot be decoded.
func (c *Chat) applyCommitted(e council.Entry) {
	in, ok := c.hosts.Raft().Commit(e.Index)
	if !ok {
		return // not decodable: ignored by everybody
	}
	state := c.facts.State()
	_, isHosted := c.hosts.CurrentHost()
	if in.IsCoveredBy(state) || isHosted && e.Index <= state.Slot { // a host corrects a false slot with its entries
		return // already received from another member, outside Raft
	}
	c.apply(in.AsEntry(state.Head.Line))
}
