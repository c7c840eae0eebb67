package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// A pin is an amend of its message, so it is seen by those who see the message, and goes with it.
// The list here only saves searching the log (docs/protocol.md#the-board).

const (
	pinsValue = "pins"
	pinSize   = len(demes.DeviceID{}) + 16 // in that value: device, sequence number and index
)

// pin is a pinned message.
type pin struct {
	message demes.EventID
	index   uint64 // where the amend settled
}

// settledPins returns the messages that the settled log has pinned, the one that was pinned last first.
func (c *Contents) settledPins() (messages []demes.EventID) {
	for _, p := range slices.Backward(c.pins) {
		messages = append(messages, p.message)
	}
	return messages
}

// applyPin pins or unpins a message, unless a later amend has decided that already.
func (c *Contents) applyPin(e *demes.Event, a *wire.Amend, index uint64) {
	message := wire.GetRef(a.GetTarget())
	isLater := func(about amend) bool { return about.Index > index && wire.IsPin(about.Says) }
	if c.followTarget(e, message) || !c.mayHave(message) || slices.ContainsFunc(c.index.Of(message), isLater) {
		return
	}
	c.unpin(message)
	if a.GetBoard().GetPin() {
		at := len(c.pins)
		for at > 0 && c.pins[at-1].index > index {
			at--
		}
		c.pins = slices.Insert(c.pins, at, pin{message, index})
		c.pins = c.pins[max(0, len(c.pins)-demes.MaxPins):]
		c.savePins()
	}
}

// mayHave reports whether a message is on this device, or may come with the history.
func (c *Contents) mayHave(message demes.EventID) bool {
	isIt := func(entry journal.Entry) bool { return entry.Event != nil && entry.Event.ID == message }
	if c.s.State().MayReadFrom(c.s.Self()) <= 1 || c.s.Pending().Get(message) != nil || slices.ContainsFunc(c.s.Batch().Settled, isIt) {
		return true
	}
	_, known, _ := c.s.Store().Event(c.s.ChatID(), message)
	return known
}

// unpin takes a message off the list, if it is there.
func (c *Contents) unpin(message demes.EventID) {
	if at := slices.IndexFunc(c.pins, func(p pin) bool { return p.message == message }); at >= 0 {
		c.pins = slices.Delete(c.pins, at, at+1)
		c.savePins()
		c.s.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// lowerPins follows a log that ends at an index. A pin above it returns if it settles again.
func (c *Contents) lowerPins(to uint64) {
	if at := slices.IndexFunc(c.pins, func(p pin) bool { return p.index > to }); at >= 0 {
		c.pins = c.pins[:at]
		c.savePins()
	}
}

// unpinGone unpins the messages that have expired while the chat did not run.
func (c *Contents) unpinGone() {
	for _, message := range c.settledPins() {
		if entry, known, _ := c.s.Store().Event(c.s.ChatID(), message); known && IsGone(entry.Event.Plain) {
			c.unpin(message)
		}
	}
}

func (c *Contents) savePins() {
	var value []byte
	for _, p := range c.pins {
		value = slices.Concat(value, p.message.Device[:], journal.Number(p.message.Seq), journal.Number(p.index))
	}
	c.s.Put(pinsValue, value)
}

func (c *Contents) restorePins(value []byte) {
	c.pins = nil
	for ; len(value) >= pinSize; value = value[pinSize:] {
		message := demes.EventID{Device: demes.DeviceID(value[:32]), Seq: journal.ReadNumber(value[32:])}
		c.pins = append(c.pins, pin{message, journal.ReadNumber(value[40:])})
	}
}
