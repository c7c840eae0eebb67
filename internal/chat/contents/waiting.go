package contents

import (
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// unreadValue is the storage key of the index from which entries wait for their keys.
var unreadValue = storekey.NewChat("unread", storekey.OfChat, storekey.DeletedOnRejoin)

// markWaiting persists the log index at which decryption resumes when new keys arrive, unless one is already set.
func (c *Contents) markWaiting(index uint64) {
	if c.waitingFrom == 0 {
		c.waitingFrom = index
		c.out.Put(unreadValue, journal.Number(index))
	}
}

// KeysChanged records that the group keys have changed, so that the next OpenWaiting retries decryption.
func (c *Contents) KeysChanged() { c.newKeys = true }

// OpenWaiting retries the decryption of events after new keys have arrived. Uncommitted events come first.
// Committed events follow in batches, which are spread over several calls.
func (c *Contents) OpenWaiting() {
	if !c.newKeys {
		return
	}
	if !c.facts.IsDurable() || c.hosts.Raft().Ready() {
		return // the settled log is read from disk: wait until it is complete there
	}
	c.newKeys = false
	c.reviewAhead()
	for _, e := range c.facts.Pending().InOrder() {
		if e.Kind.HasContent() && e.Plain == nil {
			c.Open(e)
			if e.Plain != nil {
				c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
			}
		} else if e.Kind.HasContent() && c.fetcher.unopened.revealed {
			c.keys.ConsumeKey(e.Payload)
		}
	}
	for c.waitingFrom != 0 && c.openNextBatch() {
	}
}

// openNextBatch decrypts the next batch of committed events that were waiting for keys. It reports whether the
// caller may continue with another batch at once.
func (c *Contents) openNextBatch() (more bool) {
	entries, err := c.facts.Store().Settled(c.facts.ChatID(), c.waitingFrom, wire.MaxBatch)
	if err != nil {
		return false
	}
	var opened []journal.Entry
	next := uint64(0)
	for i := range entries {
		entry := &entries[i]
		if entry.Event != nil && IsGone(entry.Event.Plain) {
			c.keys.ConsumeKey(entry.Event.Payload) // it may have been deleted before its key arrived
		}
		hasContent := entry.Event != nil && entry.Event.Kind.HasContent() && entry.Void == ""
		if !hasContent || entry.Event.Plain != nil {
			continue
		}
		waits, noKeys := c.openLate(entry)
		if waits {
			next = entry.Index
			break
		}
		if noKeys {
			c.fetcher.addNoKeys(entry.Index)
			continue
		}
		c.settleLate(entry)
		opened = append(opened, *entry)
	}
	c.out.NotifyOpened(opened)
	if next == 0 && len(entries) > 0 && entries[len(entries)-1].Index < c.facts.State().Head.Index {
		next, more = entries[len(entries)-1].Index+1, len(opened) == 0
		c.newKeys = true
	}
	c.waitingFrom = next
	c.out.Put(unreadValue, numberOrNone(next))
	return more
}

// openLate tries again to decrypt a committed event. If the keys are missing, waits is true when they may still
// arrive, and noKeys is true when they never will.
func (c *Contents) openLate(entry *journal.Entry) (waits, noKeys bool) {
	waits, noKeys = c.Open(entry.Event)
	if !waits || !c.isAhead(entry) {
		return waits, noKeys
	}
	// The event is from a future MLS epoch, and such keys are never waited for.
	if len(c.facts.Lines().Known) > 0 || c.mayBeOfAnotherLog(entry.Event) {
		return false, true // members who have its author's log may supply it
	}
	c.Save(entry.Event, Unreadable)
	return false, false
}

// numberOrNone encodes n for storage. For 0 it returns nil, which deletes the stored value.
func numberOrNone(n uint64) []byte {
	if n == 0 {
		return nil
	}
	return journal.Number(n)
}

// KeysUsedBelow returns the log index below which no event is waiting for its decryption key, or 0 if none is
// waiting at all. Ciphertexts from that index on must stay on disk.
func (c *Contents) KeysUsedBelow() uint64 {
	// When a key arrives, the ciphertext is needed to use the key and then delete it.
	return c.ahead.union(Span{c.waitingFrom, c.waitingFrom}).From
}

// Unopened returns an index range that covers the committed events whose plaintext has yet to arrive.
func (c *Contents) Unopened() Span {
	if c.waitingFrom == 0 {
		return c.fetcher.missing()
	}
	return c.fetcher.missing().union(Span{c.waitingFrom, c.facts.State().Head.Index})
}

// IsFetching reports whether committed events wait for keys, or for a plaintext that a connected member may supply.
func (c *Contents) IsFetching() bool { return c.waitingFrom != 0 || !c.fetcher.noKeys.Empty() }
