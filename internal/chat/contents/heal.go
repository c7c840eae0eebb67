package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/mls"
)

// Releases up to the fourth stored the tombstone Unreadable for a message that was further ahead than their
// ratchet could skip, and passed that tombstone on to others. A one-time scan of the log deletes such tombstones,
// and decrypts or requests their contents (spec/members.md#revealing).

// The storage keys of the scan. A browser may never run long enough for a whole one.
var (
	// set once it is complete
	healedValue = storekey.NewChat("healed", storekey.OfChat, storekey.KeptOnRejoin)
	// the index at which it goes on
	healNextValue = storekey.NewChat("healed.next", storekey.OfChat, storekey.KeptOnRejoin)
)

// healing is the progress of the scan for wrong Unreadable tombstones.
type healing struct {
	next   uint64 // index of the next entry; 0: there is nothing to scan
	nextAt int64  // Mono ms
}

// mayBeMisjudged reports whether the given content of e is an "unreadable" tombstone that a bug in an old release
// may have stored by mistake.
func mayBeMisjudged(e *demes.Event, plain []byte) bool {
	// The bug only affected sequence numbers above mls.MaxForward.
	return isTombstone(plain, Unreadable) && e.ID.Seq > mls.MaxForward
}

// restoreHealing schedules a one-time scan for messages that an old release wrongly marked as unreadable. It does
// nothing if the scan is complete or the chat is too short to need it.
func (c *Contents) restoreHealing(values journal.Values) {
	if len(values[healedValue]) == 0 && c.mayHaveMisjudged() && !c.facts.IsKeeper() {
		c.healing = healing{next: max(1, journal.ReadNumber(values[healNextValue])), nextAt: 1}
	}
}

// mayHaveMisjudged reports whether the chat is long enough to have a message that was wrongly marked as unreadable.
func (c *Contents) mayHaveMisjudged() bool {
	return c.facts.State().Head.Index+uint64(c.facts.Pending().Len()) > mls.MaxForward
}

// SkipHealingIfShort marks the scan as complete in a short chat that this device has just founded or entered. This
// release neither stores nor accepts a wrong tombstone, so that chat will never have one.
func (c *Contents) SkipHealingIfShort() {
	if !c.mayHaveMisjudged() {
		c.out.Put(healedValue, []byte{1})
	}
}

// HealAt returns the time to continue the scan for messages wrongly marked as unreadable, in monotonic ms, or 0 if
// no scan is running.
func (c *Contents) HealAt() int64 { return c.healing.nextAt }

// HealNextBatch scans the next batch of log entries for messages that an old release wrongly marked as unreadable.
// It decrypts them or requests their plaintext. After the end of the log it scans the pending events.
func (c *Contents) HealNextBatch() {
	h := &c.healing
	if h.next == 0 {
		return
	}
	h.nextAt = c.facts.Now().Mono + 1
	if !c.facts.IsDurable() {
		return // the log is read from the disk
	}
	entries, err := c.facts.Store().From(c.facts.ChatID(), h.next, ExpireBatch)
	if err != nil {
		return // the error ends the chat
	}
	for i := range entries {
		c.healSettled(&entries[i])
		h.next = entries[i].Index + 1
	}
	if len(entries) > 0 {
		c.out.Put(healNextValue, journal.Number(h.next))
		return
	}
	for _, e := range c.facts.Pending().InOrder() {
		if c.deleteMisjudged(e) {
			c.OpenPending(e)
		}
	}
	c.healing = healing{}
	c.out.Put(healedValue, []byte{1})
	c.out.Put(healNextValue, nil)
}

// healSettled recovers a committed message that an old release may have wrongly marked as unreadable. It decrypts
// the message again, or requests the plaintext from other members.
func (c *Contents) healSettled(entry *journal.Entry) {
	if entry.Event == nil || entry.Void != "" || !c.deleteMisjudged(entry.Event) {
		return
	}
	if waits, noKeys := c.openLate(entry); waits || noKeys {
		c.fetcher.AddNoKeysRange(entry.Index, entry.Index)
		return
	}
	c.settleLate(entry)
}

// deleteMisjudged deletes e's Unreadable tombstone if an old release may have stored it by mistake, so that
// decryption can be retried. It reports whether the tombstone was deleted.
func (c *Contents) deleteMisjudged(e *demes.Event) bool {
	if !mayBeMisjudged(e, e.Plain) {
		return false
	}
	b := c.out.Batch()
	if slices.ContainsFunc(b.Contents, func(content journal.Content) bool { return content.Event == e.ID }) {
		return false // this turn has replaced it
	}
	e.Plain, e.ExpiresMs = nil, 0
	b.Forget = append(b.Forget, e.ID)
	c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
	return true
}
