package contents

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A content with a timer gets its expiry time when it arrives at a device, whether or not it ever settles. On its
// author's device, it gets one once another device has it. An expiry time can only move earlier (spec/contents.md#timers).

// ExpireBatch is how many expired contents are deleted in one turn.
const ExpireBatch = 512

// Timers deletes the contents of disappearing messages when they expire.
type Timers struct {
	facts    *session.Facts
	peers    *session.Peers
	reads    *session.Reads
	out      *session.Turn
	outbox   *outbox.Outbox
	contents *Contents

	schedule session.Schedule // of the chat's timers
	expireMs int64            // wall-clock ms when the next stored content expires; 0: none does
	timedOwn uint64           // sequence number up to which StartOwnTimers has processed this device's pending events
	unsent   []unsentContent  // oldest first
}

// authorTimer returns the disappearing-message timer that e's author saw when writing e, in ms, or 0 if there was
// none.
func (ts *Timers) authorTimer(e *demes.Event) int64 {
	if len(e.Plain) <= 1 || e.Kind == demes.KindAmend && wire.IsPermanent(wire.AmendIn(e.Plain)) {
		return 0
	}
	if ts.facts.Config().Planted.Has(planted.Belated) {
		return 0
	}
	// Use the timer embedded in e, or else the chat's timer as of the last log entry that the author had seen.
	if after, named := wire.TimerIn(e.Plain); named || e.Kind != demes.KindMessage {
		return after
	}
	head := ts.facts.State().Head
	if after, known := ts.schedule.At(e.Seen.Index); known && e.Seen.Index <= min(head.Index, ts.facts.Lines().SharedUpTo(e.Seen.Line, head.Line)) {
		return after
	}
	return 0
}

// Disappears reports whether e has a timer, so that no backup or export may have its content.
func (ts *Timers) Disappears(e *demes.Event) bool {
	return e.ExpiresMs != 0 || ts.authorTimer(e) > 0 || ts.isUnsent(e.ID)
}

// timerOf returns how long a committed content lasts, in ms, or 0 for ever. The shorter of two timers applies: the one
// that its author saw, and the chat's timer at its log index.
func (ts *Timers) timerOf(entry *journal.Entry) int64 {
	after := ts.authorTimer(entry.Event)
	if entry.Event.Kind == demes.KindMessage {
		there, _ := ts.schedule.At(entry.Index)
		after = session.Earlier(after, there)
	}
	return after
}

// earliestExpiry returns when a committed content expires if it has arrived at once, in Unix ms, or 0 if it never does.
func (ts *Timers) earliestExpiry(entry *journal.Entry) int64 {
	if after := ts.timerOf(entry); after > 0 {
		return entry.LogMs + after
	}
	return 0
}

// mayHaveExpired reports whether a committed content can have expired on any device.
func (ts *Timers) mayHaveExpired(entry *journal.Entry) bool {
	at := ts.earliestExpiry(entry)
	return at != 0 && at <= ts.facts.Now().Wall
}

// isHistory reports whether an entry was not written for this device. It then gets no time of its own there. Whoever
// is added by name is written to before their first device joins.
func (ts *Timers) isHistory(entry *journal.Entry) bool {
	me := ts.facts.State().Members[ts.facts.Self()]
	if me == nil {
		return true
	}
	isNamedGuest := !me.History && ts.facts.State().FirstDeviceOf(me.Account) == me
	return entry.Index < me.SinceIndex && !isNamedGuest
}

// startSettled starts the timer of a content that is committed and readable, or shortens it.
func (ts *Timers) startSettled(entry *journal.Entry) {
	e, after := entry.Event, ts.timerOf(entry)
	switch {
	case after == 0:
	case ts.isHistory(entry):
		ts.expire(e, min(entry.LogMs, ts.facts.Now().Wall)+after) // log time may be ahead of this clock
	case e.ExpiresMs == 0 && ts.awaitsReader(entry):
		ts.addUnsent(entry)
	default:
		ts.expire(e, ts.facts.Now().Wall+after)
	}
}

// unsettledExpiry returns the expiry time for an uncommitted content that arrives now, in Unix ms, or 0 if it has no timer.
func (ts *Timers) unsettledExpiry(e *demes.Event) int64 {
	if after := ts.authorTimer(e); after > 0 && !beginsBox(e) {
		return ts.facts.Now().Wall + after
	}
	return 0
}

// beginsBox reports whether e changes the chat's mailbox. Its timer only deletes a secret after use, so it must not
// cancel the change, however long that takes to settle.
func beginsBox(e *demes.Event) bool {
	return e.Kind == demes.KindAmend && wire.AmendIn(e.Plain).GetBoard().GetMailbox() != nil
}

// expire schedules the deletion of e's content for atMs (Unix ms), or deletes the content now if that time has
// passed. If e already has an earlier expiry time, or atMs is 0, the existing time applies.
func (ts *Timers) expire(e *demes.Event, atMs int64) {
	atMs = session.Earlier(atMs, e.ExpiresMs)
	switch {
	case atMs == 0:
	case atMs <= ts.facts.Now().Wall:
		ts.contents.eraseEvent(e, expired)
	case atMs != e.ExpiresMs:
		e.ExpiresMs = atMs
		ts.contents.put(e)
	}
}

// unexpiredContent returns the plaintext of e, or a tombstone if e's expiry time has passed. This hides an expired
// message even when a disk error has prevented its deletion.
func (ts *Timers) unexpiredContent(e *demes.Event) []byte {
	if e.ExpiresMs != 0 && e.ExpiresMs <= ts.facts.Now().Wall {
		return expired
	}
	return e.Plain
}

// startPendingTimers starts the expiry timers of uncommitted disappearing messages from other devices. It is a
// migration: an older release stored such messages without an expiry time.
func (ts *Timers) startPendingTimers() {
	for _, e := range ts.facts.Pending().InOrder() {
		if e.ExpiresMs == 0 && e.ID.Device != ts.facts.Self() {
			ts.expire(e, ts.unsettledExpiry(e))
		}
	}
}

// StartOwnTimers starts the expiry timers of this device's own disappearing messages. A timer starts once
// its message is delivered or becomes undeliverable. Call it after each input to the chat.
//
// Set leftBehind if the other members are continuing the chat without this device, which makes its messages
// undeliverable.
func (ts *Timers) StartOwnTimers(leftBehind bool) {
	maySend := !ts.outbox.IsClosed() && ts.facts.FatalError() == nil && !leftBehind
	ts.startSent(maySend)
	own := ts.facts.Pending().Logs[ts.facts.Self()]
	if len(own) == 0 || own[len(own)-1].ID.Seq <= ts.timedOwn {
		return
	}
	upTo := own[len(own)-1].ID.Seq
	// While this device can still send, start only the timers of messages that another device has received.
	if maySend {
		upTo = 0
		for _, p := range ts.peers.All() {
			upTo = max(upTo, p.Holds()[ts.facts.Self()])
		}
	}
	for _, e := range own {
		if e.ID.Seq > upTo {
			break
		}
		if e.ID.Seq > ts.timedOwn {
			ts.timedOwn = e.ID.Seq
			ts.startOwn(e, ts.unsettledExpiry(e))
		}
	}
}

// startOwn is expire for a content of this device that has reached a reader. It syncs the expiry time: after a power
// cut, the device might never hear of that reader again.
func (ts *Timers) startOwn(e *demes.Event, atMs int64) {
	if atMs != 0 && e.ExpiresMs == 0 {
		ts.out.MakeStrict()
	}
	ts.expire(e, atMs)
}

// ExpiresAt returns the time at which the next disappearing message expires, in Unix ms, or 0 if there is none.
func (ts *Timers) ExpiresAt() int64 {
	next := ts.expireMs
	if len(ts.outbox.Unsigned()) > 0 && ts.outbox.IsClosed() {
		for _, item := range ts.outbox.Unsigned() {
			next = session.Earlier(next, ts.unsentExpiry(item))
		}
	}
	return next
}

// unsentExpiry returns the expiry time of an outbox item that will never be sent, in Unix ms, or 0 if it has no
// timer.
func (ts *Timers) unsentExpiry(item journal.OutboxItem) int64 {
	if !item.Kind.HasContent() || len(item.Payload) <= 1 {
		return 0
	}
	after, named := wire.TimerIn(item.Payload)
	if !named && item.Kind == demes.KindMessage {
		after = ts.facts.State().Settings.DisappearAfter
	}
	if after == 0 {
		return 0
	}
	return item.SentAt + after
}

// DeleteExpired deletes up to ExpireBatch expired messages. If more have expired, the next call is due at once.
func (ts *Timers) DeleteExpired() {
	ts.deleteExpiredUnsent()
	ids, next, err := ts.facts.Store().Expiring(ts.facts.ChatID(), ts.facts.Now().Wall, ExpireBatch)
	if err != nil {
		ts.expireMs = ts.facts.Now().Wall + 1_000
		return
	}
	for _, id := range ids {
		ts.contents.erase(id, expired)
		ts.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
	}
	if b := ts.out.BatchSoFar(); b != nil {
		for _, content := range b.Contents { // the disk does not have these yet
			next = session.Earlier(next, content.ExpiresMs)
		}
	}
	ts.expireMs = next
}

// deleteExpiredUnsent erases expired disappearing messages from the outbox once this device can no longer send in
// the chat. Until then, unsent messages do not expire.
func (ts *Timers) deleteExpiredUnsent() {
	if !ts.outbox.IsClosed() {
		return
	}
	for _, item := range ts.outbox.Unsigned() {
		if at := ts.unsentExpiry(item); at != 0 && at <= ts.facts.Now().Wall {
			ts.contents.eraseUnsent(item.Seq, expired)
		}
	}
}

// Expired returns a write batch that deletes a chat's expired messages, with their edits and reactions, or nil if
// none has expired. It reads only the store, so it works for a chat that is not loaded. nextMs is the next expiry
// time, in Unix ms.
func Expired(log journal.Log, chat demes.ChatID, nowMs int64) (b *journal.Batch, nextMs int64, err error) {
	ids, nextMs, err := log.Expiring(chat, nowMs, ExpireBatch)
	if err != nil || len(ids) == 0 {
		return nil, nextMs, err
	}
	amends, err := log.Amends(chat, ids)
	if err != nil {
		return nil, 0, err
	}
	for _, about := range amends {
		ids = append(ids, about.Event.ID)
	}
	b = &journal.Batch{Chat: chat}
	for _, id := range ids {
		b.Contents = append(b.Contents, journal.Content{Event: id, Plain: expired})
	}
	return b, nextMs, nil
}
