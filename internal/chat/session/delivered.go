package session

import (
	"bytes"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A device can hold a position of the log without the message's content, so each report also names a range that it
// lacks. The rest is added to what was delivered to its person. That set only grows, so reports may arrive in any
// order, and a new device takes back no receipt (spec/contents.md#receipts).

// SetOwnLacks sets the callback that returns the range of messages whose contents this device lacks.
func (rs *Reads) SetOwnLacks(lacks func() Lacks) { rs.ownLacks = lacks }

// OwnLacks returns a range that covers the messages whose contents this device may see, and lacks.
func (rs *Reads) OwnLacks() Lacks {
	if rs.ownLacks == nil {
		return Lacks{}
	}
	return rs.ownLacks()
}

// LacksOf returns a range that covers the messages up to HeldBy(d) that are not known to have reached d's person.
func (rs *Reads) LacksOf(d demes.DeviceID) Lacks {
	return rs.DeliveredTo(rs.roster.PersonOf(d)).lacksUpTo(rs.HeldBy(d))
}

// DeliveredTo returns the messages whose contents a device of a person has reported. It means nothing for those from
// before the person may read.
func (rs *Reads) DeliveredTo(person demes.AccountID) PositionSet { return rs.marks.delivered[person] }

// DeliveredToUser returns the messages whose contents have reached this or another device of the user.
func (rs *Reads) DeliveredToUser() PositionSet {
	return rs.DeliveredTo(rs.roster.PersonOf(rs.facts.self)).withReport(rs.facts.state.Position, rs.OwnLacks())
}

// recordDelivered adds a device's report to what was delivered to its person.
func (rs *Reads) recordDelivered(person demes.AccountID, held uint64, lacks Lacks) {
	before := rs.marks.delivered[person]
	after := before.withReport(held, lacks)
	rs.marks.delivered[person] = after
	if !slices.Equal(before, after) {
		rs.marks.markDirty(rs.facts.now)
	}
}

// encodeDelivered returns the sets that do not follow from the highest positions of the people's devices.
func (rs *Reads) encodeDelivered() (out []*wire.Delivered) {
	held := map[demes.AccountID]uint64{}
	for d := range rs.facts.state.Gone { // their receipts stay, although their positions are not stored
		held[rs.roster.PersonOf(d)] = 0
	}
	delete(held, demes.AccountID{}) // former keepers
	for d, m := range rs.facts.state.Members {
		held[m.Account] = max(held[m.Account], rs.marks.held[d])
	}
	for _, person := range slices.SortedFunc(maps.Keys(held), func(a, b demes.AccountID) int { return bytes.Compare(a[:], b[:]) }) {
		set := rs.marks.delivered[person]
		if slices.Equal(set, PositionSet{}.With(Positions{1, held[person]})) {
			continue
		}
		one := &wire.Delivered{Account: person[:]}
		for _, part := range set {
			one.Ranges = append(one.Ranges, part.Wire())
		}
		out = append(out, one)
	}
	return out
}

// restoreDelivered loads what was delivered to each person.
func (rs *Reads) restoreDelivered(all *wire.KnownMarks) {
	delivered := rs.marks.delivered
	for _, one := range all.GetDevices() {
		person := rs.roster.PersonOf(wire.Device(one.GetDevice()))
		delivered[person] = delivered[person].With(Positions{1, one.GetHeld()})
	}
	for _, one := range all.GetPeople() {
		var set PositionSet
		for _, part := range one.GetRanges() {
			set = set.With(ReadPositions(part))
		}
		delivered[demes.AccountID(wire.HashOf(one.GetAccount()))] = set
	}
}
