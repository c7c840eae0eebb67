package contents

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// This file determines the restrictions on an author, as input to package policy. A block applies when a content
// arrives, so that it is never stored. Rights can still change with the order, so they apply when it is read.

// discarded is the tombstone of a blocked person's content. It is never sent to other devices
// (spec/members.md#consent).
var discarded = []byte{4}

// IsDiscarded reports whether a stored content is the tombstone for a blocked person's content.
func IsDiscarded(plain []byte) bool { return isTombstone(plain, discarded) }

// discardIfBlocked returns the content to store for e: normally plain, but a tombstone if the user has blocked e's
// author and blocking suppresses this kind of event.
func (c *Contents) discardIfBlocked(e *demes.Event, plain []byte) []byte {
	if standing := c.roster.BlockOf(e.ID.Device); standing != 0 && !standing.Allows(c.effectOf(e, wire.AmendIn(plain))) {
		return discarded
	}
	return plain
}

// effectOf classifies event e for permission checks, for example as "posts a message". If e is an edit, deletion
// or reaction, pass its decoded content as a; otherwise pass nil.
func (c *Contents) effectOf(e *demes.Event, a *wire.Amend) policy.Effect {
	return policy.EffectOf(e.Kind, a, c.roster.SamePerson(e.ID.Device, wire.GetRef(a.GetTarget()).Device))
}

// Standing returns the restrictions that currently apply to device d in this chat. For example, d may be blocked
// by the user, barred from posting, or no longer a member.
func (c *Contents) Standing(d demes.DeviceID) policy.Standing {
	out := c.roster.IsOut(d)
	standing := c.roster.BlockOf(d) | policy.Unaccepted.If(c.roster.IsSilent()) | policy.ReadOnly.If(!c.metadata.MayPost(d, 0)) | policy.Absent.If(out)
	if !out {
		return standing
	}
	removed := c.roster.IsRevoked(d) || c.roster.WasRemoved(c.roster.PersonOf(d)) || c.roster.PendingRemovalOf(d) != nil
	return standing | policy.Removed.If(removed)
}

// standingAt returns the restrictions that applied to the author of e when e was sent: whether the author was
// barred from posting, or already removed from the chat. index is e's log index, or 0 if e is uncommitted.
func (c *Contents) standingAt(e *demes.Event, index uint64) policy.Standing {
	if index == 0 {
		index = c.aside.events.at[e.ID].index
	}
	standing := policy.ReadOnly.If(!c.mayPost(e, index))
	isPending := index == 0 && c.facts.Pending().Get(e.ID) != nil
	if isPending && !c.roster.IsMine(e.ID.Device) && !c.aside.HadSettled(e) {
		standing |= policy.Removed.If(c.roster.FollowsRemoval(e))
	}
	return standing
}

// mayPost reports whether the author of a message or an amend had the right to show new text.
func (c *Contents) mayPost(e *demes.Event, index uint64) bool {
	if e.Kind == demes.KindMessage {
		return c.metadata.MayPost(e.ID.Device, index)
	}
	return c.metadata.MayEdit(e.ID.Device, index)
}

// Refuses reports whether another person's message must be hidden because its author was not allowed to post.
// index is the message's log index, or 0 if the message is uncommitted.
func (c *Contents) Refuses(id demes.EventID, index uint64) bool {
	e := c.facts.Pending().Get(id)
	if e == nil {
		e = &demes.Event{ID: id, Kind: demes.KindMessage}
	}
	return !c.standingAt(e, index).Allows(policy.Post) && !c.roster.IsMine(id.Device)
}

// IsWithheld reports whether the UI must hide event e, for example because the user has blocked its author. index
// is e's log index.
func (c *Contents) IsWithheld(e *demes.Event, index uint64) bool {
	if IsDiscarded(e.Plain) {
		return true
	}
	// Hide unauthorized posts, and stored texts that only repeat a change of the board.
	if e.Kind == demes.KindMessage && (wire.IsFallback(e.Plain) || c.Refuses(e.ID, index)) {
		return true
	}
	if e.Plain != nil || c.facts.IsKeeper() {
		return false
	}
	// Hide an undecrypted event if this device has left the chat or may not read that far back.
	if c.roster.HasExited() {
		return true
	}
	return index != 0 && index < c.facts.State().MayReadFrom(c.facts.Self())
}

// IsAuthorizedEntry reports whether the author of a stored message, edit, deletion or reaction was allowed to send
// it. The result is the same on all members.
func (c *Contents) IsAuthorizedEntry(entry journal.Entry) bool {
	if entry.Event.Kind == demes.KindMessage {
		return c.standingAt(entry.Event, entry.Index).Allows(policy.Post)
	}
	said := amends.Open(entry)
	return len(said) > 0 && entry.Void == "" && c.isAuthorized(said[0], wire.GetRef(said[0].Says.GetTarget()))
}
