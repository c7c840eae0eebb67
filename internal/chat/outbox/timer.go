package outbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// A content includes the disappearing-message timer that its author saw, so nobody can remove the timer before the
// content settles (spec/contents.md#timers).

// timerFor returns the disappearing-message timer to embed in a new message, edit or reaction, in ms, or nil if it
// needs none.
func (o *Outbox) timerFor(content *wire.MessageContent) *int64 {
	if a := content.GetAmend(); a != nil {
		if a.GetBoard().GetMailbox() != nil {
			return new(int64(wire.SecretWeeks * wire.WeekMs))
		}
		if after := o.timerForAmend(wire.GetRef(a.GetTarget())); after > 0 && !wire.IsPermanent(a) {
			return &after
		}
		return nil
	}
	if after := o.effectiveTimer(); after > 0 || o.facts.State().Settings.DisappearAfter > 0 {
		return &after
	}
	return nil
}

// SetRequestedTimer sets the function that returns the timer of an open request, in ms.
func (o *Outbox) SetRequestedTimer(requested func() (int64, bool)) { o.requestedTimer = requested }

// effectiveTimer returns the chat's disappearing-message timer in ms, including the user's own uncommitted changes
// to it, and an open request.
func (o *Outbox) effectiveTimer() int64 {
	if o.requestedTimer != nil {
		if after, isRequested := o.requestedTimer(); isRequested {
			return after
		}
	}
	after := o.facts.State().Settings.DisappearAfter
	read := func(kind demes.Kind, payload []byte) {
		if set, isSet := timerSetBy(kind, payload); isSet {
			after = set
		}
	}
	for _, e := range o.facts.Pending().Logs[o.facts.Self()] {
		read(e.Kind, e.Payload)
	}
	for _, item := range o.unsigned {
		read(item.Kind, item.Payload)
	}
	return after
}

// timerForAmend returns how long an amend (edit or reaction) to the given message should live, in ms: at least as
// long as the message. It returns 0 if the message never expires.
func (o *Outbox) timerForAmend(message demes.EventID) int64 {
	// An amend needs its own timer, so that it also expires on devices that never receive the message.
	if at := o.find(message.Seq); at >= 0 && message.Device == o.facts.Self() {
		after, _ := wire.TimerIn(o.unsigned[at].Payload)
		return after
	}
	e := o.findSigned(message)
	if e == nil {
		return 0
	}
	if after, _ := wire.TimerIn(e.Plain); after > 0 || e.ExpiresMs == 0 {
		return after
	}
	return max(e.ExpiresMs-o.facts.Now().Wall, 1)
}

// findSigned returns the pending or stored event with this ID, or nil if there is none.
func (o *Outbox) findSigned(id demes.EventID) *demes.Event {
	if e := o.facts.Pending().Get(id); e != nil {
		return e
	}
	entry, _, _ := o.facts.Store().Event(o.facts.ChatID(), id)
	return entry.Event
}

// find returns the queue index of the item with sequence number seq, or -1.
func (o *Outbox) find(seq uint64) int {
	return slices.IndexFunc(o.unsigned, func(item journal.OutboxItem) bool { return item.Seq == seq })
}

// IsUnsigned reports whether this device's event with sequence number seq is still queued in the outbox, not yet
// signed.
func (o *Outbox) IsUnsigned(seq uint64) bool { return o.find(seq) >= 0 }

// IsClosed reports whether the queued items can never be sent, because this device is no longer in the chat or
// runs from an outdated copy of its data.
func (o *Outbox) IsClosed() bool {
	me := o.facts.State().Members[o.facts.Self()]
	if me == nil || me.Leaving || o.facts.Dismissed() {
		return true
	}
	return o.facts.FatalError() != nil && o.facts.FatalError().Code == demes.CodeStaleCopy
}

// Replace overwrites the payload of the queued item with sequence number seq, in memory and on disk.
func (o *Outbox) Replace(seq uint64, payload []byte) {
	at := o.find(seq)
	if at < 0 {
		return
	}
	o.unsigned[at].Payload = payload
	if seq <= o.persistedSeq {
		o.out.Batch().Outbox = append(o.out.Batch().Outbox, o.unsigned[at])
	}
}

// placeholderEmoji is the reaction whose removal serves as the no-op that replaces a withdrawn amend.
const placeholderEmoji = "⌛"

// Withdraw cancels the user's queued edits, reactions and other changes to a message, except deletions. Each
// cancelled item is replaced by a no-op, so that the sequence numbers have no gap.
func (o *Outbox) Withdraw(message demes.EventID) {
	for _, item := range o.unsigned {
		if item.Kind != demes.KindAmend {
			continue
		}
		if a := wire.AmendIn(item.Payload); wire.GetRef(a.GetTarget()) == message && !wire.IsPermanent(a) {
			a.Kind, a.Board = &wire.Amend_Unreact{Unreact: placeholderEmoji}, nil
			plain, _ := wire.PutContent(o.facts.Config().Salt(), &wire.MessageContent{Amend: a})
			o.Replace(item.Seq, plain)
		}
	}
}

// Disappears reports whether a message has a timer, or may get the chat's when it settles. That includes a timer
// that any member has set, and that may settle first.
func (o *Outbox) Disappears(message demes.EventID) bool {
	if o.timerForAmend(message) > 0 || o.effectiveTimer() > 0 || o.facts.State().Settings.DisappearAfter > 0 {
		return true
	}
	return slices.ContainsFunc(o.facts.Pending().InOrder(), func(e *demes.Event) bool {
		after, _ := timerSetBy(e.Kind, e.Payload)
		return after > 0
	})
}

// timerSetBy returns the timer in ms that an event sets. isSet is false if the event changes no settings.
func timerSetBy(kind demes.Kind, payload []byte) (after int64, isSet bool) {
	if kind != demes.KindSettings {
		return 0, false
	}
	settings := &wire.Settings{}
	err := wire.Unmarshal(payload, settings)
	return settings.GetDisappearAfterMs(), err == nil
}
