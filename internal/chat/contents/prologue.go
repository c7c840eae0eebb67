package contents

import (
	"encoding/json"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Up to 0.0.8, a guest without the history got a prologue: the founder's first messages and the shared imports, with
// their amends. They are set aside, and this file reads what was stored about them (spec/formats.md#earlier-forms).

// prologueValue is the storage key of prologue.
var prologueValue = storekey.NewChat("prologue", storekey.OfChat, storekey.KeptOnRejoin)

// prologue is stored as JSON, and never changes.
type prologue struct {
	Received []demes.EventID
	States   struct {
		Below      uint64          // the log index at which the amends end
		Messages   []demes.EventID // those that came with all their amends
		Departures []struct {      // of those who acted on these messages
			Account demes.AccountID
			Index   uint64
		}
	}
}

func (p *prologue) restore(values journal.Values) {
	_ = json.Unmarshal(values[prologueValue], p) // most chats have none
}

// has reports whether a message came with the prologue.
func (p *prologue) has(id demes.EventID) bool { return slices.Contains(p.Received, id) }

// hasPrologueState reports whether the prologue has all amends of a message from before this device's log begins.
func (c *Contents) hasPrologueState(message demes.EventID) bool {
	states := &c.prologue.States
	return c.facts.Log().First() <= states.Below+1 && slices.Contains(states.Messages, message)
}

// prologueIndexOf returns the log index of an amend that came with the state of a message, and 0 for any other event.
func (c *Contents) prologueIndexOf(e *demes.Event) uint64 {
	index := c.aside.events.at[e.ID].index
	if index == 0 || index >= c.prologue.States.Below || !isPartOfState(wire.AmendIn(e.Plain)) {
		return 0
	}
	return index
}

// isPartOfState reports whether an amend, which may be nil, is of a kind that came with the state of its message.
func isPartOfState(a *wire.Amend) bool {
	isOfMessage := a.GetTarget() != nil && (a.GetBoard() == nil || wire.IsPin(a))
	return isOfMessage && !isEdit(a) && !wire.IsPermanent(a)
}

// departure returns the first log index above after at which a person left or was removed, or 0.
func (c *Contents) departure(person demes.AccountID, after uint64) uint64 {
	first := c.changes.Departure(person, after)
	for _, one := range c.prologue.States.Departures {
		isEarliest := first == 0 || one.Index < first
		if one.Account == person && one.Index > after && isEarliest {
			first = one.Index
		}
	}
	return first
}

// PrologueCount returns how many messages this device has only from the prologue.
func (c *Contents) PrologueCount() (n uint64) {
	for _, id := range c.prologue.Received {
		if c.aside.events.has(id) {
			n++
		}
	}
	return n
}
