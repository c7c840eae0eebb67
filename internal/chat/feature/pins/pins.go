// Package pins tracks the messages that are pinned for everybody in a chat.
//
// A pin is a change of its message, so it is seen by those who see the message, and is deleted with it. The list
// here only saves searching the log (spec/contents.md#the-board).
package pins

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var valueName = storekey.NewChat("pins", storekey.OfChat, storekey.KeptOnRejoin)

const pinSize = len(demes.DeviceID{}) + 16 // in that value: device, sequence number and index

// Pins are the pinned messages of one chat.
type Pins struct {
	feature.Base
	writer  feature.Writer
	log     feature.Log
	settled []pin // in index order
}

type pin struct {
	message demes.EventID
	index   uint64 // where the change settled
}

// New returns the pins of a chat that has none.
func New(writer feature.Writer, log feature.Log) *Pins { return &Pins{writer: writer, log: log} }

// Set pins a message, or unpins it. One too many unpins the oldest by a change of its own, so that it
// also stays unpinned for whoever reads the history after others were deleted.
func (p *Pins) Set(message demes.EventID, on bool) error {
	change := wire.PinAmend(message, on)
	if !p.writer.May(change) {
		return feature.AdminsOnly()
	}
	if all := p.List(); on && len(all) == demes.MaxPins && !slices.Contains(all, message) {
		if err := p.writer.Submit(wire.PinAmend(all[len(all)-1], false)); err != nil {
			return err
		}
	}
	return p.writer.Submit(change)
}

// List returns the pinned messages that this device shows, the one that was pinned last first.
func (p *Pins) List() []demes.EventID { return p.with(p.log.Unsettled()) }

// ShowChat adds the pinned messages.
func (p *Pins) ShowChat(v *demes.ChatView, unsettled []feature.Change) {
	for _, message := range p.with(unsettled) {
		v.Pins = append(v.Pins, message.String())
	}
}

// with returns the pinned messages, newest first, after applying the unsettled changes.
func (p *Pins) with(unsettled []feature.Change) (list []demes.EventID) {
	for _, one := range slices.Backward(p.settled) {
		if p.log.Shows(one.message) { // it may be hidden along with its author
			list = append(list, one.message)
		}
	}
	deleted := map[demes.EventID]bool{}
	for _, c := range unsettled {
		message := c.Target()
		if c.Deletes() {
			deleted[message] = true
		} else if !wire.IsPin(c.Says) {
			continue
		}
		list = slices.DeleteFunc(list, func(other demes.EventID) bool { return other == message })
		if c.Says.GetBoard().GetPin() && !deleted[message] && p.log.Shows(message) {
			list = slices.Insert(list[:min(len(list), demes.MaxPins-1)], 0, message)
		}
	}
	return list
}

// InForce returns the change that pins a message.
func (p *Pins) InForce(m feature.Message) (standing []feature.Change) {
	for _, c := range m.Changes {
		if c.Says.GetBoard().GetPin() && p.find(m.ID) >= 0 {
			standing = append(standing, c)
		}
	}
	return standing
}

// Settled pins or unpins a message, unless a later change has decided that already.
func (p *Pins) Settled(c feature.Change) {
	message := c.Target()
	isLater := func(other feature.Change) bool { return other.Index > c.Index && wire.IsPin(other.Says) }
	if !wire.IsPin(c.Says) || !p.log.MayHave(message) || slices.ContainsFunc(p.log.ChangesOf(message), isLater) {
		return
	}
	p.Deleted(message)
	if !c.Says.GetBoard().GetPin() {
		return
	}
	at := len(p.settled)
	for at > 0 && p.settled[at-1].index > c.Index {
		at--
	}
	p.settled = slices.Insert(p.settled, at, pin{message, c.Index})
	p.settled = p.settled[max(0, len(p.settled)-demes.MaxPins):]
	p.save()
}

// Deleted removes a message from the list of pins, if it is there.
func (p *Pins) Deleted(message demes.EventID) {
	if at := p.find(message); at >= 0 {
		p.settled = slices.Delete(p.settled, at, at+1)
		p.save()
	}
}

// Unsettle removes the pins that settled above a log index.
func (p *Pins) Unsettle(to uint64) {
	if at := slices.IndexFunc(p.settled, func(one pin) bool { return one.index > to }); at >= 0 {
		p.settled = p.settled[:at]
		p.save()
	}
}

// Restore reads the list, and unpins the messages that have expired while the chat did not run.
func (p *Pins) Restore(values journal.Values) {
	p.settled = nil
	for value := values[valueName]; len(value) >= pinSize; value = value[pinSize:] {
		message := demes.EventID{Device: demes.DeviceID(value[:32]), Seq: journal.ReadNumber(value[32:])}
		p.settled = append(p.settled, pin{message, journal.ReadNumber(value[40:])})
	}
	for _, one := range slices.Clone(p.settled) {
		if p.log.IsDeleted(one.message) {
			p.Deleted(one.message)
		}
	}
}

func (p *Pins) find(message demes.EventID) int {
	return slices.IndexFunc(p.settled, func(one pin) bool { return one.message == message })
}

func (p *Pins) save() {
	var value []byte
	for _, one := range p.settled {
		value = slices.Concat(value, one.message.Device[:], journal.Number(one.message.Seq), journal.Number(one.index))
	}
	p.writer.Persist(valueName, value)
}
