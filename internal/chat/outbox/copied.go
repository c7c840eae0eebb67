package outbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// A backup or a move copies a chat with the pending events of its device. On the new device, they are another
// author's. So the copy records how far they had come, or it would show them all as sent (P2).

// copiedValue is the storage key of a Delivery. A device that enters the chat forwards the events like any others.
var copiedValue = storekey.NewChat("copied delivery", storekey.OfChat, storekey.DeletedOnRejoin)

// Delivery is how far a device's pending events have come, by sequence number.
type Delivery struct {
	Device demes.DeviceID
	Held   uint64 // a member or a keeper has them up to here
	Sent   uint64 // the same, or a relay has them
}

// Delivery returns how far this device's pending events have come.
func (o *Outbox) Delivery() Delivery {
	d := Delivery{Device: o.facts.Self()}
	for _, e := range o.facts.Pending().Logs[d.Device] {
		if o.IsHeld(e.ID.Seq) {
			d.Held = e.ID.Seq
		}
		if o.IsSent(e.ID.Seq) {
			d.Sent = e.ID.Seq
		}
	}
	return d
}

// AddTo adds d to the values of a chat's copy. A copy of a copy keeps the first device's.
func (d Delivery) AddTo(values journal.Values) {
	if len(values[copiedValue]) == 0 {
		values[copiedValue] = slices.Concat(journal.Number(d.Held), journal.Number(d.Sent), d.Device[:])
	}
}

// RestoreCopied loads what AddTo has stored.
func (o *Outbox) RestoreCopied(values journal.Values) {
	if value := values[copiedValue]; len(value) == 16+len(demes.DeviceID{}) {
		o.copied = Delivery{Held: journal.ReadNumber(value), Sent: journal.ReadNumber(value[8:]), Device: demes.DeviceID(value[16:])}
	}
}

// IsOwnOrCopied reports whether d is this device, or the one from which the chat was copied.
func (o *Outbox) IsOwnOrCopied(d demes.DeviceID) bool {
	return d == o.facts.Self() || d == o.copied.Device
}

// Progress reports whether a pending event is known to have reached anybody, and whether that is only a relay. An event
// of another device has reached this one, unless it came in a copy.
func (o *Outbox) Progress(id demes.EventID) (isSent, isOnlyMailed bool) {
	switch id.Device {
	case o.facts.Self():
		return o.IsSent(id.Seq), o.facts.Mail().Has(id.Seq) && !o.IsHeld(id.Seq)
	case o.copied.Device:
		return id.Seq <= o.copied.Sent, id.Seq <= o.copied.Sent && id.Seq > o.copied.Held
	}
	return true, false
}
