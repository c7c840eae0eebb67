package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that was away cannot tell who is still a member. So it only reads the box that a pointer names: a lead. It
// posts its letters there once its log has reached that box, and still has the sender (spec/mail.md#the-way-back).

// maxLeads bounds the leads, and the expulsions that wait to be judged.
const maxLeads = 4

// lead is a box that this device's log has not reached.
type lead struct {
	box
	From    demes.DeviceID
	Line    uint64 // of its sender
	Written int64  // Unix ms, by its sender's clock

	hailed, isHailPosted bool // in this run
}

// distinctLeads returns one lead for each box that can be read.
func (bs *Boxes) distinctLeads(week uint32) (out []*lead) {
	for _, l := range bs.stored.Leads {
		isSame := func(other *lead) bool {
			return other.secretIn(week) == l.secretIn(week) && slices.Equal(other.Relays, l.Relays)
		}
		if len(l.Relays) > 0 && !slices.ContainsFunc(out, isSame) {
			out = append(out, l)
		}
	}
	return out
}

// isLeftBehind reports whether a member says that the others have moved to a box that this device cannot post to yet.
func (bs *Boxes) isLeftBehind() bool {
	return slices.ContainsFunc(bs.stored.Leads, func(l *lead) bool { return bs.facts.Knows(l.From) })
}

// mayFollowStranger reports whether a box that an unknown device names may become a lead. That may be a member who
// joined later, or a former member with a new key. So it displaces no lead, and brings no new relay.
func (bs *Boxes) mayFollowStranger(info *wire.Mailbox) bool {
	known := union(bs.lastOpen().Relays, bs.sparesFor(bs.lastOpen()))
	isNew := func(relay string) bool { // a server's pass changes with each removal
		return !slices.ContainsFunc(known, func(old string) bool { return wire.WithoutPass(old) == wire.WithoutPass(relay) })
	}
	namesNewRelay := slices.ContainsFunc(union(info.GetRelays(), info.GetSpares()), isNew)
	return len(bs.stored.Leads) < maxLeads && !namesNewRelay
}

// putLead adds the box that a pointer names, in place of its sender's earlier one. It evicts the oldest beyond maxLeads.
func (bs *Boxes) putLead(from demes.DeviceID, pointer *wire.Slip) {
	l := &lead{box: *bs.newBox(pointer.GetPointer()), From: from, Line: pointer.GetHead().GetLine(), Written: pointer.GetWrittenMs()}
	l.deleteOldSecrets(weekOf(bs.confirmedTime()))
	bs.dropLeadOf(from)
	bs.stored.Leads = append(bs.stored.Leads[max(0, len(bs.stored.Leads)+1-maxLeads):], l)
}

// dropLeadOf deletes the lead that a device has named, and reports whether there was one.
func (bs *Boxes) dropLeadOf(d demes.DeviceID) bool {
	before := len(bs.stored.Leads)
	bs.stored.Leads = slices.DeleteFunc(bs.stored.Leads, func(l *lead) bool { return l.From == d })
	return len(bs.stored.Leads) < before
}

// keepLeads deletes all leads but the given ones.
func (bs *Boxes) keepLeads(rest []*lead) { bs.stored.Leads = rest }

// replaceRelays gives the newest box the relays that a pointer names.
func (bs *Boxes) replaceRelays(info *wire.Mailbox) {
	b := bs.newest()
	before := *b
	b.Relays, b.Spares = info.GetRelays(), wire.SparesOf(info)
	b.Renews, b.Position = false, Position{}
	bs.recordRelayChange(&before, b)
}
