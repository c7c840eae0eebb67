package outbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Load refills the queue with items that were read from the store.
func (o *Outbox) Load(stored []journal.OutboxItem) {
	o.unsigned = append(o.unsigned, stored...)
	for _, item := range stored {
		o.persistedSeq = max(o.persistedSeq, item.Seq)
	}
}

// Requeue appends items that already have sequence numbers to the queue.
func (o *Outbox) Requeue(items ...journal.OutboxItem) {
	o.unsigned = append(o.unsigned, items...)
}

// Drain empties the queue and returns its items. It also resets the record of which items are on disk, so that any
// requeued item is persisted again.
func (o *Outbox) Drain() (items []journal.OutboxItem) {
	items, o.unsigned, o.persistedSeq, o.lastSeq = o.unsigned, nil, 0, 0
	return items
}

// PopSigned removes the first item from the queue and from the store, after it was signed as an event.
func (o *Outbox) PopSigned() {
	seq := o.unsigned[0].Seq
	o.unsigned = o.unsigned[1:]
	if seq <= o.persistedSeq {
		o.out.Batch().OutboxDone = append(o.out.Batch().OutboxDone, seq)
	}
}

// NextSeq returns the sequence number of this device's next event.
func (o *Outbox) NextSeq() uint64 { return max(o.lastSeq, o.LastOwn()) + 1 }

// RecordCommit records that this device's MLS commit with sequence number seq is pending.
func (o *Outbox) RecordCommit(seq uint64) { o.lastSeq, o.commit = seq, seq }

// CommitSettled reports whether an event that has just entered the log (settled) is this device's pending MLS
// commit. If so, the outbox stops tracking it.
func (o *Outbox) CommitSettled(id demes.EventID) (own bool) {
	own = id == (demes.EventID{Device: o.facts.Self(), Seq: o.commit})
	if own {
		o.commit = 0
	}
	return own
}

// BeginLeave records that the user wants to leave the chat. SubmitLeave queues the event later.
func (o *Outbox) BeginLeave() { o.leaving = true }

// HasUnsignedLeave reports whether the user has left, and the event that says so is not signed yet.
func (o *Outbox) HasUnsignedLeave() bool { return o.leaving || o.left && len(o.unsigned) > 0 }

// HoldLeave sets whether the leave event has to stay unsigned.
func (o *Outbox) HoldLeave(isHeld bool) { o.isLeaveHeld = isHeld }

// IsLeaveHeld returns what HoldLeave has set.
func (o *Outbox) IsLeaveHeld() bool { return o.isLeaveHeld }

// SubmitLeave queues the event with which the user leaves the chat, and reports whether it succeeded.
func (o *Outbox) SubmitLeave() bool {
	_, err := o.Submit(demes.KindLeave, wire.Marshal(&wire.Leave{Person: true}), "")
	o.leaving, o.left = false, o.left || err == nil
	return err == nil
}

// PrependCommit inserts an MLS commit before the leave event, which must be the only queued item.
func (o *Outbox) PrependCommit(payload []byte) {
	leave := o.unsigned[0]
	commit := journal.OutboxItem{Seq: leave.Seq, Kind: demes.KindCommit, Payload: payload, SentAt: leave.SentAt}
	leave.Seq++
	o.unsigned, o.lastSeq = []journal.OutboxItem{commit, leave}, leave.Seq
}

// Unsigned returns the queued items, which are numbered but not signed yet. The caller must not modify them.
func (o *Outbox) Unsigned() []journal.OutboxItem { return o.unsigned }

// LastSeq returns the last sequence number that was assigned.
func (o *Outbox) LastSeq() uint64 { return o.lastSeq }

// Commit returns the sequence number of this device's pending MLS commit, or 0 if there is none.
func (o *Outbox) Commit() uint64 { return o.commit }

// Leaving reports whether the user wants to leave the chat and the leave event is not queued yet.
func (o *Outbox) Leaving() bool { return o.leaving }

// Left reports whether the user's leave event is queued or signed.
func (o *Outbox) Left() bool { return o.left }
