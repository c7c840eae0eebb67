package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/all"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// This file implements the interfaces of package feature. Features can reach nothing else of a chat.

// writer lets features such as polls and pins send messages and persist their state. It implements feature.Writer.
type writer struct {
	facts  *session.Facts
	roster *session.Roster
	out    *session.Turn
	outbox *outbox.Outbox
}

// Post queues a message of the user. key is an idempotency key, or empty.
func (w writer) Post(content *wire.MessageContent, key string) (demes.EventID, error) {
	return w.outbox.SubmitContent(demes.KindMessage, content, key)
}

// May reports whether the user is allowed to make a change to a message, such as an edit, pin or vote.
func (w writer) May(change *wire.Amend) bool {
	return w.roster.MayAmend(w.facts.Self(), wire.GetRef(change.GetTarget()).Device, change, 0)
}

// Submit queues the user's change to a message, such as a pin or poll vote, for sending.
func (w writer) Submit(change *wire.Amend) error {
	// Poll votes and other interactive actions carry this device's certificate.
	if action := change.GetAction(); action != nil {
		action.Cert = w.facts.Config().Cert
	}
	return w.outbox.SubmitAmend(change)
}

// Persist stores value under name and has the UI refresh the chat. An empty value deletes the entry.
func (w writer) Persist(name storekey.Chat, value []byte) {
	w.out.Put(name, value)
	w.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// reader gives features such as polls and pins read access to a chat's messages and members. It implements
// feature.Log and feature.People.
type reader struct{ c *Contents }

func (r reader) ChatID() demes.ChatID        { return r.c.facts.ChatID() }
func (r reader) Generation() uint64          { return r.c.facts.State().Head.Line }
func (r reader) Now() demes.Now              { return r.c.facts.Now() }
func (r reader) IsDurable() bool             { return r.c.facts.IsDurable() }
func (r reader) Unsettled() []feature.Change { return r.c.views.Provisional().Unsettled }

// ChangesOf returns the edits, reactions, poll votes and similar changes to a message, omitting superseded ones.
// The pins and unpins of this turn follow, which the store lacks.
func (r reader) ChangesOf(message demes.EventID) []feature.Change {
	return slices.Concat(r.c.index.Of(message), r.c.index.Applied(message))
}

// ActionsOf reads the committed, authorized actions on a message, such as poll votes, from the store.
func (r reader) ActionsOf(message demes.EventID) []feature.Change {
	return slices.DeleteFunc(amends.Open(r.c.amendsOf(message)...), func(a amend) bool {
		return a.Index == 0 || a.Says.GetAction() == nil || !r.c.roster.MayAmend(a.Event.ID.Device, message.Device, a.Says, a.Index)
	})
}

// Stored reads an event from the store, and reports whether it was found.
func (r reader) Stored(id demes.EventID) (journal.Entry, bool) {
	entry, known, err := r.c.facts.Store().Event(r.ChatID(), id)
	if known && entry.Index == 0 {
		entry.Index = r.c.prologueIndexOf(entry.Event)
	}
	return entry, known && err == nil
}

// IsDeleted reports whether a stored message was deleted or has expired.
func (r reader) IsDeleted(message demes.EventID) bool {
	entry, known := r.Stored(message)
	return known && IsGone(entry.Event.Plain)
}

// MayHave reports whether this device has the message or might still fetch it from another member.
func (r reader) MayHave(message demes.EventID) bool {
	facts := r.c.facts
	isIt := func(entry journal.Entry) bool { return entry.Event != nil && entry.Event.ID == message }
	if r.mayFetchAny() || facts.Pending().Get(message) != nil || slices.ContainsFunc(r.c.out.Batch().Settled, isIt) {
		return true
	}
	_, known := r.Stored(message)
	return known || r.c.aside.events.has(message)
}

// mayFetchAny reports whether an unknown message may come with a history: this device is entitled to the whole log,
// or has not stored the part that its person's earlier devices have seen.
func (r reader) mayFetchAny() bool {
	facts := r.c.facts
	from := facts.State().MayReadFrom(facts.Self())
	member := facts.State().Members[facts.Self()]
	hasHistory := member != nil && from < member.SinceIndex
	isIncomplete := from < facts.Log().First() || r.c.out.Batch().Adopt != 0
	return from <= 1 || hasHistory && isIncomplete
}

// Shows reports whether the UI displays a message: it is stored on this device, is not deleted, and is not hidden,
// as a blocked person's message is.
func (r reader) Shows(message demes.EventID) bool {
	if message.Device == r.c.facts.Self() && r.c.outbox.IsUnsigned(message.Seq) {
		return true
	}
	entry := r.c.findEvent(message)
	e := entry.Event
	if e == nil || e.Kind != demes.KindMessage || IsGone(e.Plain) {
		return false
	}
	if e.Plain == nil { // its content may still come
		return !r.c.Refuses(e.ID, entry.Index)
	}
	return !r.c.IsWithheld(e, entry.Index)
}

func (r reader) Author(d demes.DeviceID) demes.Peer        { return r.c.aside.author(d) }
func (r reader) PersonName(d demes.DeviceID) string        { return r.c.roster.PersonName(d) }
func (r reader) PersonOf(d demes.DeviceID) demes.AccountID { return r.c.roster.PersonOf(d) }
func (r reader) IsMine(d demes.DeviceID) bool              { return r.c.roster.IsMine(d) }

// Departure returns the log index at which a person first left or was removed after the given index, or 0 if that
// has not happened.
func (r reader) Departure(person demes.AccountID, after uint64) uint64 {
	return r.c.departure(person, after)
}

// Certified returns the account that issued cert, and reports whether cert is valid and certifies device d.
func (r reader) Certified(cert *wire.DeviceCert, d demes.DeviceID) (demes.AccountID, bool) {
	return r.c.verifyCert(cert, d)
}

// Features returns the chat's features, such as pins, polls and mini apps.
func (c *Contents) Features() *all.Features { return c.features }
