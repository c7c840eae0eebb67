package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// After re-entering a chat, this device's events may be unable to settle as they were signed. Its event chain may
// have no gaps, so it must reuse their sequence numbers (spec/members.md#entering-again).

// unblock recovers this device's uncommitted events when they are stuck waiting for an event that no peer has. It
// moves them back to the outbox, to be sent again without that dependency.
func (sg *signer) unblock() {
	own := sg.facts.Pending().Logs[sg.facts.Self()]
	if !sg.recovery.IsHostSlow() || len(own) == 0 {
		return
	}
	if sg.facts.IsSwitchingLine() || sg.facts.Pending().DependenciesHeld(sg.facts.State(), own[0].After) {
		return
	}
	var entries []journal.Entry
	for _, e := range own {
		entries = append(entries, journal.Entry{Event: e})
	}
	b, later := sg.out.Batch(), sg.outbox.Drain()
	ids := sg.facts.Pending().Drop(sg.facts.Self())
	b.Events = slices.DeleteFunc(b.Events, func(e *demes.Event) bool { return e.ID.Device == sg.facts.Self() })
	b.Drop, b.Forget = append(b.Drop, ids...), append(b.Forget, ids...)
	sg.requeueDropped(entries)
	sg.outbox.Requeue(later...)
	sg.outbox.Restore()
	sg.keys.DiscardOwnCommit()
}

// requeueDropped puts this device's events back into the outbox after they were dropped from the log, so that they
// are signed and sent again. Each keeps its sequence number, so that edits and replies still refer to it.
func (sg *signer) requeueDropped(entries []journal.Entry) {
	me := sg.facts.State().Members[sg.facts.Self()]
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
		last = max(last, e.ID.Seq)
		isIntact := !e.Kind.HasContent() || len(e.Plain) > 1
		if entry.Void == "" && e.Kind != demes.KindCommit && isIntact {
			said[e.ID.Seq] = item
		}
	}
	// MLS commits, deleted events and rejected events are replaced by a no-op: an unchanged profile.
	same := wire.Marshal(&wire.Profile{Name: me.Name, Addresses: me.Addresses})
	for seq := sg.outbox.LastOwn() + 1; seq <= last; seq++ {
		item, again := said[seq]
		if !again {
			item = journal.OutboxItem{Seq: seq, Kind: demes.KindProfile, Payload: same, SentAt: sg.facts.Now().Wall}
		}
		sg.outbox.Requeue(item)
	}
	sg.outbox.Save()
}
