package contents

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// A history proves itself only when its whole log has arrived, which by mail can take days. So its newest messages
// come first, signed by their authors, and are set aside until then (spec/mail.md#enclosures).

// newestEntries is how many entries before a member's join are searched for them.
const newestEntries = 200

// Newest sends and receives those messages.
type Newest struct {
	facts    *session.Facts
	out      *session.Turn
	contents *Contents
}

// Newest returns the component that passes on the newest messages of a history.
func (c *Contents) Newest() Newest { return Newest{c.facts, c.out, c} }

// For returns the last messages up to an index that a member may read, oldest first, in at most maxBytes.
func (n Newest) For(to demes.DeviceID, last uint64, maxBytes int) (out []*wire.EarlierEvent) {
	first := max(n.facts.State().MayReadFrom(to), last-min(last, newestEntries)+1)
	entries, _ := n.facts.Store().From(n.facts.ChatID(), first, newestEntries) // an error ends the chat
	for _, entry := range slices.Backward(entries) {
		if entry.Index > last || !isPlainMessage(entry.Event) || !n.mayPassOn(entry) {
			continue
		}
		events := n.withLastEdit(entry.Event, last+1)
		maxBytes -= proto.Size(&wire.Enclosed{Newest: events})
		if maxBytes < 0 {
			break
		}
		out = append(events, out...)
	}
	return out
}

// Store sets aside the valid events of a result of For that this device lacks.
func (n Newest) Store(events []*wire.EarlierEvent) {
	if len(events) == 0 || len(events) > newestEntries || n.contents.ClearedIndex() != 0 {
		return
	}
	at := anchor{index: 1, position: n.positionAtJoin()}
	for _, one := range events {
		e := n.verify(one)
		switch {
		case e == nil || n.contents.aside.events.has(e.ID):
		case isPlainMessage(e):
			n.storeAside(e, at, one.GetExpiresMs())
		case isEdit(wire.AmendIn(e.Plain)):
			n.storeAside(e, anchor{index: max(1, min(one.GetIndex(), n.facts.Log().First()-1))}, one.GetExpiresMs())
		}
	}
}

// isPlainMessage reports whether e, which may be nil, is a message that can be shown without the log around it.
func isPlainMessage(e *demes.Event) bool {
	if e == nil || e.Kind != demes.KindMessage || wire.IsImport(e.Plain) {
		return false
	}
	content, err := wire.OpenContent(e, e.Plain)
	return err == nil && content.GetActivity() == nil
}

// mayPassOn reports whether a message is readable, shown to all members, and not deleted. The message of a call is
// left out.
func (n Newest) mayPassOn(entry journal.Entry) bool {
	c, e := n.contents, entry.Event
	content, err := wire.OpenContent(e, c.timers.unexpiredContent(e))
	if !wire.IsStorable(err) || content.GetActivity().GetCall() != nil || content.GetFallback() {
		return false
	}
	isDeleted := c.IsCleared(entry.Index) || c.views.HasDeletion(e.ID)
	return entry.Void == "" && c.IsAuthorizedEntry(entry) && !isDeleted
}

// withLastEdit encodes a message, followed by its last edit that settled below an index, if it has one.
func (n Newest) withLastEdit(message *demes.Event, below uint64) []*wire.EarlierEvent {
	events := []*wire.EarlierEvent{encodeEarlier(journal.Entry{Event: message}, message)}
	for _, about := range slices.Backward(amends.Open(n.contents.amendsOf(message.ID)...)) {
		isEarlier := about.Index != 0 && about.Index < below
		if isEarlier && about.Says.GetEdit() != "" && n.contents.isAuthorized(about, message.ID) {
			return append(events, encodeEarlier(about.Entry, message))
		}
	}
	return events
}

// encodeEarlier encodes a message or one of its amends, which expires with the message at the latest.
func encodeEarlier(entry journal.Entry, message *demes.Event) *wire.EarlierEvent {
	e := entry.Event
	return &wire.EarlierEvent{
		Event: &wire.Event{Body: e.Body, Signature: e.Signature}, Plain: e.Plain, Index: entry.Index,
		ExpiresMs: session.Earlier(e.ExpiresMs, message.ExpiresMs),
	}
}

// positionAtJoin returns the position of the last message from before this device's person joined.
func (n Newest) positionAtJoin() uint64 {
	for from := n.facts.State().MayReadFrom(n.facts.Self()); ; {
		entries, _ := n.facts.Store().From(n.facts.ChatID(), from, ExpireBatch) // an error ends the chat
		if len(entries) == 0 {
			return n.facts.State().Position
		}
		for _, entry := range entries {
			if entry.Position != 0 {
				return entry.Position - 1
			}
			from = entry.Index + 1
		}
	}
}

// verify returns the event with its plaintext, or nil unless it is a genuine, settled event of this chat.
func (n Newest) verify(one *wire.EarlierEvent) *demes.Event {
	e, err := wire.OpenBody(one.GetEvent().GetBody(), one.GetEvent().GetSignature())
	if err != nil || len(one.GetPlain()) > demes.MaxMessagePayload {
		return nil
	}
	if e.Chat != n.facts.ChatID() || !e.Kind.HasContent() || !n.hasSettled(e.ID) {
		return nil
	}
	_, err = wire.OpenContent(e, one.GetPlain())
	if !wire.IsStorable(err) {
		return nil
	}
	e.Plain = one.GetPlain()
	return e
}

// hasSettled reports whether the state says that an event with this id has settled.
func (n Newest) hasSettled(id demes.EventID) bool {
	if member := n.facts.State().Members[id.Device]; member != nil {
		return id.Seq <= member.LastSeq
	}
	return id.Seq <= n.facts.State().Gone[id.Device].LastSeq
}

// lacks reports whether the content of e is new to this device, and neither deleted since nor by a blocked person.
func (n Newest) lacks(e *demes.Event) bool {
	c := n.contents
	// The log of an earlier membership may have the event from after the user left, without its content.
	stored := c.findEvent(e.ID).Event
	isNew := stored == nil || stored.Plain == nil && stored.Hash == e.Hash
	if c.aside.events.has(e.ID) || !isNew {
		return false
	}
	return c.tombstoneOf(e.ID) == nil && !IsDiscarded(c.discardIfBlocked(e, e.Plain))
}

// storeAside stores a verified event outside the log.
func (n Newest) storeAside(e *demes.Event, at anchor, expiresMs int64) {
	c, b := n.contents, n.out.Batch()
	if !n.lacks(e) {
		return
	}
	if c.findEvent(e.ID).Event == nil {
		b.Events = append(b.Events, e)
		c.aside.events.add(e.ID, at, nil)
		c.aside.events.changed = true
	}
	c.Save(e, e.Plain)
	c.timers.expire(e, expiresMs)
	if target := targetOf(e); target != nil && isEdit(wire.AmendIn(e.Plain)) {
		c.unindexReplacedText(*target, version{e.ID, at.index})
	}
	if e.Kind != demes.KindMessage {
		return
	}
	if c.currentText(e.ID).event != e.ID { // it was edited after this device joined
		b.Outdated = append(b.Outdated, e.ID)
	}
	n.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
}

func isEdit(a *wire.Amend) bool { return a.GetEdit() != "" && a.GetBoard() == nil }
