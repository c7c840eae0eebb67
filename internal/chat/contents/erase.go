package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Expiry, deletion for everybody and local deletion share one path: a tombstone replaces the message, its edits
// and its reactions. The store then removes them from the search index and the disk, and the node removes their
// files. A content with a tombstone is never decrypted or requested again.

// Tombstones, which are stored in place of a content. No message is one byte long.
var (
	Unreadable = []byte{0} // it was decrypted, and is not a valid message of its author
	Gone       = []byte{1} // it was deleted
	expired    = []byte{2} // its timer ran out
	dropped    = []byte{3} // the user deleted it from this device only; never sent to other devices
)

// isSharedTombstone reports whether plain is one of the tombstones that may be sent to other members: those for
// unreadable, deleted and expired messages.
func isSharedTombstone(plain []byte) bool { return len(plain) == 1 && plain[0] <= expired[0] }

// isCredibleTombstone reports whether this device may believe another member's claim that e is deleted, expired or
// unreadable. plain is the content that the member sent for e.
func isCredibleTombstone(e *demes.Event, plain []byte) bool {
	// Accept "deleted" and "expired". Accept "unreadable" unless a bug in an old release may have caused it.
	return isSharedTombstone(plain) && !mayBeMisjudged(e, plain)
}

// IsGone reports whether a stored content was deleted, or has expired.
func IsGone(plain []byte) bool {
	return len(plain) == 1 && plain[0] >= Gone[0] && plain[0] <= dropped[0]
}

// IsErasedHere reports whether a stored content is gone on this device, while others may still get it.
func IsErasedHere(plain []byte) bool {
	return isTombstone(plain, dropped) || isTombstone(plain, expired)
}

// IsDeletedHere reports whether the user has deleted a stored content on this device only.
func IsDeletedHere(plain []byte) bool { return isTombstone(plain, dropped) }

// isTombstone reports whether a stored content (plain) equals the given one-byte tombstone (mark).
func isTombstone(plain, mark []byte) bool { return len(plain) == 1 && plain[0] == mark[0] }

// erase replaces the content of an event, and of its edits and reactions, with the given tombstone.
func (c *Contents) erase(id demes.EventID, mark []byte) { c.eraseExcept(id, mark, demes.EventID{}) }

// eraseEvent replaces the stored content of e, and of its edits and reactions, with the given tombstone. It also
// updates e in memory.
func (c *Contents) eraseEvent(e *demes.Event, mark []byte) {
	e.Plain, e.ExpiresMs = mark, 0
	c.erase(e.ID, mark)
	c.cancelDeletion(e.ID)
}

// eraseExcept replaces a message, its edits and its reactions with the given tombstone. One of those edits or
// reactions can be exempted by passing its ID as the last argument.
func (c *Contents) eraseExcept(id demes.EventID, mark []byte, except demes.EventID) {
	var tombstones []journal.Content
	for _, about := range c.storedAmends(id) {
		// Other members may still need the deletion of a message that this device has only deleted locally.
		if needed := isTombstone(mark, dropped) && wire.IsPermanent(wire.AmendIn(about.Plain)); about.Event != except && !needed {
			tombstones = append(tombstones, journal.Content{Event: about.Event, Plain: mark, Amends: true, Target: &id})
		}
	}
	c.putTombstones(append(tombstones, journal.Content{Event: id, Plain: mark})...)
	c.features.Deleted(id)
	if !isTombstone(mark, dropped) || c.outbox.IsClosed() {
		c.outbox.Withdraw(id)
	}
}

// eraseUnsent replaces an outbox message that will never be sent with the given tombstone, and cancels its queued
// edits and reactions.
func (c *Contents) eraseUnsent(seq uint64, mark []byte) {
	id := demes.EventID{Device: c.facts.Self(), Seq: seq}
	c.outbox.Replace(seq, mark)
	c.outbox.Withdraw(id)
	c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
}

// putTombstones adds tombstones to the current write batch. They replace any plaintext of the same events in that
// batch, so it never reaches the disk.
func (c *Contents) putTombstones(tombstones ...journal.Content) {
	marked := map[demes.EventID]bool{}
	for _, tombstone := range tombstones {
		marked[tombstone.Event] = true
		if held := c.facts.Pending().Get(tombstone.Event); held != nil {
			c.notifyIfChatChanged(held)
			held.Plain, held.ExpiresMs = tombstone.Plain, 0
		}
	}
	b := c.out.Batch()
	b.Contents = append(slices.DeleteFunc(b.Contents, func(was journal.Content) bool { return marked[was.Event] }), tombstones...)
}

// storedAmends returns the plaintexts of the edits, deletions and reactions of message target, from the store and
// the current write batch.
func (c *Contents) storedAmends(target demes.EventID) (out []journal.Content) {
	for _, about := range c.amendsOf(target) {
		out = append(out, journal.Content{Event: about.Event.ID, Plain: about.Event.Plain})
	}
	for _, content := range c.out.Batch().Contents {
		if content.Target != nil && *content.Target == target {
			out = append(out, content)
		}
	}
	return out
}

// batchedTombstone returns the tombstone that the current write batch has for an event, or nil.
func (c *Contents) batchedTombstone(id demes.EventID) []byte {
	contents := c.out.Batch().Contents
	for i := len(contents) - 1; i >= 0; i-- { // it runs for each content of a catch-up, so it copies none
		if content := &contents[i]; content.Event.Seq == id.Seq && content.Event == id && IsGone(content.Plain) {
			return content.Plain
		}
	}
	return nil
}

// tombstoneOf returns the tombstone of message target if the message was deleted or has expired, and nil
// otherwise. It checks both the store and the current write batch.
func (c *Contents) tombstoneOf(target demes.EventID) []byte {
	if mark := c.batchedTombstone(target); mark != nil {
		return mark
	}
	entry, known, err := c.facts.Store().Event(c.facts.ChatID(), target)
	switch {
	case err != nil || !known:
	case IsGone(entry.Event.Plain):
		return entry.Event.Plain
	case c.IsCleared(entry.Index):
		return dropped
	case entry.Event.Plain != nil:
		return nil // a deletion would have erased it
	}
	if c.isDeleted(target) {
		return Gone
	}
	return nil
}

// dueTombstone returns the tombstone to store instead of a committed entry's plaintext, or nil if none is needed.
// One is needed if the message is of the history and has expired, or the user has cleared that part of the history.
func (c *Contents) dueTombstone(entry *journal.Entry) []byte {
	e := entry.Event
	if c.IsCleared(entry.Index) && isClearable(e) {
		return dropped
	}
	if c.timers.isHistory(entry) && c.timers.mayHaveExpired(entry) {
		return expired
	}
	return nil
}

// tombstoneFor is dueTombstone for an entry of which a member has sent plain. The member's word that it has expired
// counts if the log allows that.
func (c *Contents) tombstoneFor(entry *journal.Entry, plain []byte) []byte {
	if isTombstone(plain, expired) && c.timers.mayHaveExpired(entry) {
		return expired
	}
	return c.dueTombstone(entry)
}

// eraseIfTargetDeleted erases the edit or reaction e if its target message was deleted or has expired. It reports
// whether e was erased.
func (c *Contents) eraseIfTargetDeleted(e *demes.Event, target demes.EventID) bool {
	// e's author may not have known of the deletion yet.
	mark := c.tombstoneOf(target)
	if mark != nil {
		e.Plain, e.ExpiresMs = mark, 0
		c.putTombstones(journal.Content{Event: e.ID, Plain: mark, Amends: true, Target: &target})
	}
	return mark != nil
}
