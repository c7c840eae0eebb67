package contents

import (
	"slices"

	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var aheadValue = storekey.NewChat("ahead", storekey.OfChat, storekey.DeletedOnRejoin)

// ahead is the log range that covers the settled events whose epoch has not begun in this line (log branch). Their
// authors came from another line, in which the commit of that epoch had settled. Other members may supply the
// plaintext of such an event before its key arrives (spec/members.md#revealing).
type ahead struct {
	Span
	epoch uint64 // the lowest of their epochs
}

// recordIfAhead remembers a committed entry that is encrypted for a future MLS epoch, to recheck it once that
// epoch begins.
func (c *Contents) recordIfAhead(entry *journal.Entry) {
	header, err := keys.Inspect(entry.Event.Payload)
	if err != nil || header.Epoch <= c.facts.State().Epoch {
		return
	}
	if c.ahead.Empty() || header.Epoch < c.ahead.epoch {
		c.ahead.epoch = header.Epoch
	}
	c.ahead.add(entry.Index)
	c.saveAhead()
}

// saveAhead persists the index range of the committed events that are encrypted for a future MLS epoch.
func (c *Contents) saveAhead() {
	var value []byte
	if !c.ahead.Empty() {
		value = slices.Concat(journal.Number(c.ahead.From), journal.Number(c.ahead.To), journal.Number(c.ahead.epoch))
	}
	c.out.Put(aheadValue, value)
}

// restoreAhead loads the index range of the committed events that are encrypted for a future MLS epoch, after a
// restart.
func (c *Contents) restoreAhead(value []byte) {
	if len(value) == 24 {
		c.ahead = ahead{Span{journal.ReadNumber(value), journal.ReadNumber(value[8:])}, journal.ReadNumber(value[16:])}
	}
}

// reviewAhead queues for decryption the committed events that were encrypted for a future MLS epoch. It does
// nothing until that epoch has begun.
func (c *Contents) reviewAhead() {
	begun := c.ahead
	if begun.Empty() || c.facts.State().Epoch < begun.epoch {
		return
	}
	c.ahead = ahead{}
	for next := begun.From; next <= begun.To; {
		entries, err := c.facts.Store().Settled(c.facts.ChatID(), next, wire.MaxBatch)
		if err != nil {
			c.ahead = begun // retry with the next keys; a disk error is reported elsewhere
		}
		if len(entries) == 0 {
			break
		}
		for i := range entries {
			entry := &entries[i]
			hasContent := entry.Event != nil && entry.Event.Kind.HasContent() && entry.Void == ""
			if entry.Index <= begun.To && hasContent {
				c.reviewAheadEntry(entry, begun.epoch)
			}
		}
		next = entries[len(entries)-1].Index + 1
	}
	c.saveAhead()
}

// reviewAheadEntry queues a committed event for decryption once its MLS epoch has begun. It ignores epochs below
// minEpoch.
func (c *Contents) reviewAheadEntry(entry *journal.Entry, minEpoch uint64) {
	header, err := keys.Inspect(entry.Event.Payload)
	switch {
	case err != nil || header.Epoch < minEpoch:
	case header.Epoch > c.facts.State().Epoch:
		c.recordIfAhead(entry)
	case entry.Event.Plain != nil:
		// The plaintext is already known. Delete the key, so that the event cannot be decrypted again.
		c.keys.ConsumeKey(entry.Event.Payload)
	case c.waitingFrom == 0 || entry.Index < c.waitingFrom:
		c.waitingFrom = entry.Index
	}
}
