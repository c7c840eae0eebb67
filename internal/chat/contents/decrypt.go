package contents

import (
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// OpenPending decrypts a new, uncommitted event. If the keys are missing, it schedules a request to other members
// for the plaintext.
func (c *Contents) OpenPending(e *demes.Event) {
	if waits, noKeys := c.Open(e); waits || noKeys {
		c.fetcher.retryPending()
	}
}

// Open decrypts an event and stores its plaintext. If the keys are missing, waits is true when they may still
// arrive, and noKeys is true when they never will.
func (c *Contents) Open(e *demes.Event) (waits, noKeys bool) {
	c.aside.reinstate(e)
	if !e.Kind.HasContent() || c.facts.IsKeeper() {
		return false, false
	}
	if mine := c.facts.Pending().Get(e.ID); mine != nil && mine.Hash == e.Hash && mine.Plain != nil {
		e.Plain, e.ExpiresMs = mine.Plain, mine.ExpiresMs // a duplicate: its key was consumed on the first delivery
	}
	if e.Plain != nil {
		return false, false
	}
	if e.ID.Device == c.facts.Self() || wire.IsDropped(e) {
		return false, true // MLS does not let a sender open its own messages
	}
	if c.roster.LeftBefore(e) {
		return true, false // this device has keys until the commit that removes it, and does not use them
	}
	header, err := keys.Inspect(e.Payload)
	if err != nil {
		c.Save(e, Unreadable)
		return false, false
	}
	opened, known, err := c.keys.OpenContent(e.Payload, header.Epoch)
	if err != nil && c.keys.CatchUp(e) {
		opened, known, err = c.keys.OpenContent(e.Payload, header.Epoch)
	}
	mayBeLeftOut := err != nil && header.IsRestricted // other members may open it
	if !known || mayBeLeftOut {
		return c.keys.MayObtain(header.Epoch), !c.keys.MayObtain(header.Epoch)
	}
	// Other keys may be of another log's epoch with the same number.
	hasAuthorsKeys := func() bool {
		return header.Epoch == c.facts.State().Epoch && c.keys.Current() && !c.mayBeOfAnotherLog(e)
	}
	switch {
	case err != nil && !provesInvalid(err):
		return false, true
	case err != nil && c.keys.MayObtain(header.Epoch):
		return true, false
	case err != nil && !hasAuthorsKeys():
		return false, true
	}
	if err != nil || !c.matchesEvent(e, opened) {
		c.Save(e, Unreadable)
		return false, false
	}
	c.keys.Reached(e.ID.Device, header.Epoch)
	// The message key is deleted in the same transaction that stores the plaintext.
	c.Save(e, c.discardIfBlocked(e, opened.Data))
	return false, false
}

// mayBeOfAnotherLog reports whether the author of e had a head that the local log lacks. The author was then in
// another line or further ahead, or a host has told the two devices different orders.
func (c *Contents) mayBeOfAnotherLog(e *demes.Event) bool {
	head := c.facts.State().Head
	if e.Seen.Line != head.Line || e.Seen.Index > head.Index {
		return true
	}
	hash, isKnown := c.facts.HashAt(e.Seen.Index)
	return isKnown && hash != e.Seen.Hash
}

// messageErrors are the errors of MLS that depend only on a message and on the keys of its epoch.
var messageErrors = []error{
	mls.ErrTruncated, mls.ErrNotCanonical, mls.ErrTrailingBytes, mls.ErrTooLarge, mls.ErrMalformed,
	mls.ErrWrongGroup, mls.ErrDecrypt, mls.ErrSignature, mls.ErrLeaf, mls.ErrOwnMessage,
}

// provesInvalid reports whether an MLS decryption error proves that the author sent an invalid message.
func provesInvalid(err error) bool {
	// Any other error may be caused by this device's own ratchet, so the caller requests the plaintext from a member.
	return slices.ContainsFunc(messageErrors, func(one error) bool { return errors.Is(err, one) })
}

// matchesEvent reports whether a decrypted MLS message belongs to event e. The message must come from e's author,
// be bound to e by its authenticated data, and match the plaintext hash that the author signed.
func (c *Contents) matchesEvent(e *demes.Event, opened *mls.Received) bool {
	context, err := wire.Context(e)
	if err != nil || opened.Kind != mls.ContentApplication || string(opened.AuthenticatedData) != string(context[:]) {
		return false
	}
	isByAuthor := ledger.LeafDevice(opened.Leaf) == e.ID.Device
	if !isByAuthor && !c.facts.Config().Planted.Has(planted.Credulous) {
		return false
	}
	_, err = wire.OpenContent(e, opened.Data)
	return wire.IsStorable(err)
}
