package contents

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/journal"
)

// OpenSettled decrypts a newly committed event and applies its content. If the keys are missing, it queues the
// event for later decryption, or for a plaintext request to other members.
func (c *Contents) OpenSettled(entry *journal.Entry) {
	e := entry.Event
	c.aside.reinstate(e)
	if e.Kind == demes.KindSettings {
		c.timers.RecordTimer(entry.Index, c.facts.State().Settings.DisappearAfter)
	}
	if e.Kind == demes.KindCommit {
		c.metadata.PrunePortraits()
	}
	if held := c.facts.Pending().Get(e.ID); entry.Void != "" && held != nil && held.Hash == e.Hash {
		c.timers.expire(held, c.timers.unsettledExpiry(held))
	}
	if !e.Kind.HasContent() || entry.Void != "" || c.facts.IsKeeper() {
		return
	}
	c.roster.AcceptByWriting(e)
	c.recordIfAhead(entry)
	if waits, noKeys := c.Open(e); waits {
		c.markWaiting(entry.Index)
		c.newKeys = c.newKeys || c.isAhead(entry)
		return
	} else if noKeys {
		c.fetcher.addNoKeys(entry.Index)
		return
	}
	c.cancelDeletion(e.ID)
	if len(c.facts.Lines().Known) > 0 || c.fetcher.unopened.revealed {
		c.keys.ConsumeKey(e.Payload) // another member may have supplied the plaintext before this device had the key
	}
	c.settleContent(entry)
}

// isAhead reports whether a committed event is encrypted for a future MLS epoch.
func (c *Contents) isAhead(entry *journal.Entry) bool {
	// A valid event is never committed before its epoch begins, so the caller must not wait for such keys.
	header, err := keys.Inspect(entry.Event.Payload)
	return err != nil || header.Epoch > c.facts.State().Epoch
}

// settleContent applies the effects of a committed, decrypted entry: it sets the expiry time and carries out any
// edit, deletion or reaction.
func (c *Contents) settleContent(entry *journal.Entry) {
	e := entry.Event
	// Content in the part of the history that the user has cleared must not be stored.
	if c.IsCleared(entry.Index) {
		c.deleteLocally(e)
	}
	if beginsBox(e) {
		defer c.timers.expire(e, c.timers.earliestExpiry(entry))
	} else if len(e.Plain) > 1 {
		c.timers.startSettled(entry)
	}
	if e.Kind == demes.KindAmend {
		c.applyAmend(e, entry.Index)
		c.changes.Opened(entry)
	}
}

// settleLate applies the effects (expiry, edit, deletion or reaction) of an event that was committed earlier but
// has only just been decrypted.
func (c *Contents) settleLate(entry *journal.Entry) {
	c.settleContent(entry)
	// If the message has since been edited, remove its original text from the search index.
	if id := entry.Event.ID; entry.Event.Kind == demes.KindMessage && c.currentText(id).event != id {
		c.out.Batch().Outdated = append(c.out.Batch().Outdated, id)
	}
}
