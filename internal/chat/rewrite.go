package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// After entering again, events of this device may be unable to settle as they were signed. Its log has
// no gaps, so it has to use their numbers again (docs/protocol.md#entering-again).

// unblock writes this device's pending events again if the first has long waited for one that nobody has.
func (c *Chat) unblock() {
	own := c.Pending().Logs[c.Self()]
	if !c.recovery.WaitsLong() || len(own) == 0 || c.Moving() || c.Pending().DependenciesHeld(c.State(), own[0].After) {
		return
	}
	var entries []journal.Entry
	for _, e := range own {
		entries = append(entries, journal.Entry{Event: e})
	}
	b, later := c.Batch(), c.outbox.TakeAll()
	ids := c.Pending().Drop(c.Self())
	b.Events = slices.DeleteFunc(b.Events, func(e *demes.Event) bool { return e.ID.Device == c.Self() })
	b.Drop, b.Forget = append(b.Drop, ids...), append(b.Forget, ids...)
	c.writeAgain(entries)
	c.outbox.Requeue(later...)
	c.outbox.Restore()
	c.keys.ForgetOwn()
}

// writeAgain queues events of this device that it has dropped. Each keeps its number, so that edits and
// replies still name it. Commits, and what is gone or was void, become profile events that change nothing.
func (c *Chat) writeAgain(entries []journal.Entry) {
	me := c.State().Members[c.Self()]
	if len(entries) == 0 || me == nil {
		return
	}
	said, last := map[uint64]journal.OutboxItem{}, uint64(0)
	for _, entry := range entries {
		e := entry.Event
		item := journal.OutboxItem{Seq: e.ID.Seq, Kind: e.Kind, Payload: e.Payload, SentAt: e.SentAt}
		if e.Kind.HasContent() {
			item.Payload = e.Plain
		}
		if last = max(last, e.ID.Seq); entry.Void == "" && e.Kind != demes.KindCommit && (!e.Kind.HasContent() || len(e.Plain) > 1) {
			said[e.ID.Seq] = item
		}
	}
	same := wire.Marshal(&wire.Profile{Name: me.Name, Addresses: me.Addresses})
	for seq := c.outbox.LastOwn() + 1; seq <= last; seq++ {
		item, again := said[seq]
		if !again {
			item = journal.OutboxItem{Seq: seq, Kind: demes.KindProfile, Payload: same, SentAt: c.Now().Wall}
		}
		c.outbox.Requeue(item)
	}
	c.outbox.Save()
}
