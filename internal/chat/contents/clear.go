package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The user can delete messages from this device only: a single message, or the whole history so far. The events
// stay in the log, which others rely on, but this device cannot read them afterwards
// (spec/contents.md#deleting-on-one-device).

// clearedValue is the storage key of upTo, position and next.
var clearedValue = storekey.NewChat("cleared", storekey.OfChat, storekey.KeptOnRejoin)

// cleared records how far the user has cleared the history.
type cleared struct {
	upTo     uint64 // index; 0: never
	position uint64 // of the last message at or below upTo
	next     uint64 // index of the first entry that is not erased yet; 0: all are
	nextAt   int64  // Mono ms when the next batch is due
}

// IsCleared reports whether a log index lies in the part of the history that the user has cleared.
func (c *Contents) IsCleared(index uint64) bool { return index != 0 && index <= c.cleared.upTo }

// ClearedIndex returns the log index up to which the user has cleared the history, or 0 if they never have.
func (c *Contents) ClearedIndex() uint64 { return c.cleared.upTo }

// ClearedPosition returns the message position up to which the user has cleared the history, or 0 if they never
// have.
func (c *Contents) ClearedPosition() uint64 { return c.cleared.position }

// isClearable reports whether clearing the chat's history erases the content of e, as it does for messages, edits
// and reactions.
func isClearable(e *demes.Event) bool {
	if e.Kind == demes.KindAmend {
		// A change that is not decrypted yet is retained, because it may set the chat's title.
		return len(e.Plain) > 1 && !wire.IsPermanent(wire.AmendIn(e.Plain))
	}
	return e.Kind == demes.KindMessage && !IsGone(e.Plain) && !IsDiscarded(e.Plain)
}

// DeleteHere deletes a message, with its edits and reactions, from this device only.
func (c *Contents) DeleteHere(id demes.EventID) error {
	if c.facts.IsKeeper() {
		return errKeeper
	}
	if id.Device == c.facts.Self() && c.outbox.IsUnsigned(id.Seq) {
		if !c.outbox.IsClosed() {
			return errNotSent
		}
		c.eraseUnsent(id.Seq, dropped)
		return nil
	}
	e := c.facts.Pending().Get(id)
	if e == nil {
		entry, _, err := c.facts.Store().Event(c.facts.ChatID(), id)
		e = entry.Event
		if err != nil {
			return err
		}
	}
	if e == nil || e.Kind != demes.KindMessage {
		return demes.Problem(demes.CodeUnknownMessage, "There is no such message", "Open the chat again.")
	}
	if c.isOnlyReadableHere(e) {
		return errNotSent
	}
	c.localErasures++
	c.deleteLocally(e)
	if isTombstone(e.Plain, expired) { // a move repeats a deletion that came before the expiry
		c.eraseEvent(e, dropped)
	}
	c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
	return nil
}

var errNotSent = demes.Problem(demes.CodeWrongPhase, "This message has not been sent yet", "Wait until it is sent, or delete it for everyone.")

// isOnlyReadableHere reports whether e is a pending content of this device that is encrypted for nobody. Its readers
// get it only from this plaintext.
func (c *Contents) isOnlyReadableHere(e *demes.Event) bool {
	isOwnPending := e.ID.Device == c.facts.Self() && c.facts.Pending().Get(e.ID) != nil
	if !isOwnPending || len(e.Plain) <= 1 || c.outbox.IsClosed() {
		return false
	}
	header, err := keys.Inspect(e.Payload)
	return err == nil && header.Epoch == 0 && c.facts.State().Epoch > 0
}

var errKeeper = demes.Problem(demes.CodeNotAllowed, "This device is a server of the chat, not a member", "It holds only encrypted messages, and deletes them by itself.")

// deleteLocally replaces the content of e with a tombstone on this device only. If e was not decrypted yet, its
// message key is deleted too.
func (c *Contents) deleteLocally(e *demes.Event) {
	if !isClearable(e) {
		return
	}
	if e.Plain == nil {
		c.keys.ConsumeKey(e.Payload)
	}
	c.eraseEvent(e, dropped)
}

// Clear deletes the chat's message history from this device only. The user's unsent messages are retained if they
// can still be sent. Committed messages are hidden at once and erased from the disk later, by ClearNextBatch, even
// across a restart.
func (c *Contents) Clear() error {
	if c.facts.IsKeeper() {
		return errKeeper
	}
	events := slices.DeleteFunc(slices.Clone(c.facts.Pending().InOrder()), c.isOnlyReadableHere)
	for _, id := range c.aside.events.order {
		entry, known, err := c.facts.Store().Event(c.facts.ChatID(), id)
		if err != nil {
			return err
		}
		if known && c.aside.isAside(entry) {
			events = append(events, entry.Event)
		}
	}
	for _, e := range events {
		c.deleteLocally(e)
		if c.facts.Pending().Get(e.ID) != nil {
			c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
		}
	}
	for _, item := range c.outbox.Unsigned() {
		if item.Kind.HasContent() && c.outbox.IsClosed() {
			c.eraseUnsent(item.Seq, dropped)
		}
	}
	c.setCleared(c.facts.State().Head.Index, c.facts.State().Position)
	return nil
}

// ClearUpTo clears the history up to a log index and its message position, as the user has on another device. It does
// nothing if the log is shorter.
func (c *Contents) ClearUpTo(index, position uint64) {
	if c.cleared.upTo < index && index <= c.facts.State().Head.Index {
		c.setCleared(index, position)
	}
}

// LocalErasures returns how often the user has deleted or cleared on this device only, since the chat was opened.
func (c *Contents) LocalErasures() uint64 { return c.localErasures }

func (c *Contents) setCleared(index, position uint64) {
	c.localErasures++
	c.cleared = cleared{upTo: index, position: position, next: 1}
	c.saveCleared()
	c.out.Notify(session.Notice{Kind: session.NoticeCleared})
	c.out.Notify(session.Notice{Kind: session.NoticeChanges})
}

// ClearAt returns the time to erase the next batch of messages after the user has cleared the history, in
// monotonic ms. It returns 0 if none remain to be erased.
func (c *Contents) ClearAt() int64 {
	if c.cleared.next == 0 {
		return 0
	}
	return max(c.cleared.nextAt, 1)
}

// ClearNextBatch erases the next batch of messages from the disk after the user has cleared the history.
func (c *Contents) ClearNextBatch() {
	k := &c.cleared
	if k.next == 0 {
		return
	}
	k.nextAt = c.facts.Now().Mono + 1
	if c.facts.Log().Durable() < k.upTo {
		return // the log is read from the disk
	}
	entries, err := c.facts.Store().From(c.facts.ChatID(), k.next, ExpireBatch)
	if err != nil {
		k.nextAt = c.facts.Now().Mono + 1_000
		return
	}
	for _, entry := range entries {
		if entry.Index <= k.upTo && entry.Event != nil {
			c.deleteLocally(entry.Event)
		}
		k.next = entry.Index + 1
	}
	if len(entries) == 0 || k.next > k.upTo {
		k.next = 0
	}
	c.saveCleared()
}

// rollBackCleared moves the "history cleared up to here" mark back to the given index, after the log was rolled back to
// that index. Otherwise the mark would hide new messages.
func (c *Contents) rollBackCleared(to uint64) {
	k := &c.cleared
	if k.upTo <= to {
		return
	}
	for from := to + 1; from <= k.upTo; {
		entries, _ := c.facts.Store().From(c.facts.ChatID(), from, ExpireBatch)
		if at := slices.IndexFunc(entries, func(e journal.Entry) bool { return e.Position != 0 }); at >= 0 {
			k.position = min(k.position, entries[at].Position-1)
			break
		}
		if len(entries) == 0 {
			break
		}
		from = entries[len(entries)-1].Index + 1
	}
	k.upTo, k.position = to, min(k.position, c.facts.State().Position)
	c.saveCleared()
	c.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// saveCleared persists the log index up to which the user has cleared the history, and the progress of erasing
// those messages from the disk.
func (c *Contents) saveCleared() {
	k := c.cleared
	c.out.Put(clearedValue, slices.Concat(journal.Number(k.upTo), journal.Number(k.position), journal.Number(k.next)))
}

// restoreCleared loads the log index up to which the user has cleared the history, and the progress of erasing
// those messages from the disk.
func (c *Contents) restoreCleared(value []byte) {
	if len(value) == 24 {
		c.cleared = cleared{upTo: journal.ReadNumber(value), position: journal.ReadNumber(value[8:]), next: journal.ReadNumber(value[16:])}
	}
}
