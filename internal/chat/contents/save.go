package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// amendedValue is the storage key that is set once the chat has an amend.
var amendedValue = storekey.NewChat("amended", storekey.OfChat, storekey.KeptOnRejoin)

// amendedWithBoard is what releases that support the board store under the key "amended".
const amendedWithBoard = 2

// Save stores plain as the plaintext of event e, and starts its expiry timer if it has one. If e edits or reacts
// to a deleted message, a tombstone is stored instead. A tombstone from this turn stays.
func (c *Contents) Save(e *demes.Event, plain []byte) {
	// The caller may have read e from the store, which lacks this turn's tombstones. That of a dropped event is not e's.
	if mark := c.batchedTombstone(e.ID); mark != nil && !slices.Contains(c.out.Batch().Drop, e.ID) {
		e.Plain, e.ExpiresMs = mark, 0
		c.cancelDeletion(e.ID)
		return
	}
	e.Plain, e.ExpiresMs = plain, 0
	if e.ID.Device != c.facts.Self() {
		e.ExpiresMs = c.timers.unsettledExpiry(e) // for this device's own events, see StartOwnTimers
	}
	target := targetOf(e)
	if target == nil || wire.IsPermanent(wire.AmendIn(plain)) || !c.eraseIfTargetDeleted(e, *target) {
		c.put(e)
	}
	c.cancelDeletion(e.ID)
	c.notifyIfChatChanged(e)
}

// notifyIfChatChanged has the UI refresh the chat if e can change its title, description, pictures, posting rule
// or pins.
func (c *Contents) notifyIfChatChanged(e *demes.Event) {
	if e.Kind == demes.KindAmend && wire.ChangesChat(wire.AmendIn(e.Plain)) {
		c.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// targetOf returns the ID of the message that event e edits, deletes or reacts to. It returns nil if e is
// unreadable, is of another kind, or changes the chat itself.
func targetOf(e *demes.Event) *demes.EventID {
	if e.Kind != demes.KindAmend {
		return nil
	}
	if said, err := wire.OpenContent(e, e.Plain); wire.IsStorable(err) && said.GetAmend().GetTarget() != nil {
		return new(wire.GetRef(said.GetAmend().GetTarget()))
	}
	return nil
}

// put adds the plaintext and expiry time of e to the current write batch.
func (c *Contents) put(e *demes.Event) {
	content := journal.Content{
		Event: e.ID, Plain: e.Plain, SentMs: e.SentAt, ExpiresMs: e.ExpiresMs, Amends: e.Kind == demes.KindAmend, Target: targetOf(e),
	}
	if content.Amends && !c.hasAmends {
		c.hasAmends = true
		c.out.Put(amendedValue, []byte{amendedWithBoard})
	}
	b := c.out.Batch()
	if n := len(b.Contents); n > 0 && b.Contents[n-1].Event == e.ID {
		b.Contents = b.Contents[:n-1]
	}
	b.Contents = append(b.Contents, content)
	c.timers.expireMs = session.Earlier(c.timers.expireMs, e.ExpiresMs)
}

// cancelDeletion keeps the current write batch from deleting an event's plaintext.
func (c *Contents) cancelDeletion(id demes.EventID) {
	// The deletion was queued when the event's author left the chat, and is wrong if the author has rejoined.
	b := c.out.Batch()
	b.Forget = slices.DeleteFunc(b.Forget, func(other demes.EventID) bool { return other == id })
}
