package mailbox

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// One member repeats a backlog for all (spec/members.md#repetition). Members who come together take turns, and one that
// returns or is new relies on those who were there.

const (
	// turnDelay separates the first repetitions of two members after a start, in ms. It is the time to post a letter.
	turnDelay = 600
	turns     = 6
	// yieldDelay is how long a device leaves a repetition to a member who has just posted a part of it, in ms.
	yieldDelay = 10_000
)

// yielding decides whether this device leaves a repetition to another member for now.
type yielding struct {
	until      timing.Mono
	repeatedAt timing.Mono // when it last posted a part of one itself
}

// awaitTurn delays a repetition by this device's place among the members.
func (y *yielding) awaitTurn(lg localLog) {
	place := slices.Index(demes.SortedDevices(lg.facts.State().Members), lg.facts.Self())
	y.until = timing.Mono(lg.now()) + timing.Mono(max(place, 0)%turns*turnDelay)
}

// recordRepeater records that a member is posting a repetition. If this device is too, the one with the lower id goes on.
func (y *yielding) recordRepeater(lg localLog, d demes.DeviceID) {
	now := timing.Mono(lg.now())
	isRepeating := y.repeatedAt != 0 && now-y.repeatedAt < yieldDelay
	switch {
	case d == lg.facts.Self():
		y.repeatedAt = now
	case !isRepeating || d.Compare(lg.facts.Self()) < 0:
		y.until = now + yieldDelay
	}
}

// presumeReceipts raises the progress of the readers whose receipts have expired while this device was away. A member
// who has written within a week has left copies of all that they lack, if its log reaches back so far. A reader that
// lacks more asks for it.
func (rs *readers) presumeReceipts() {
	k, now, members := rs.stored, rs.wall(), rs.facts.State().Members
	confirmedAfter := func(index uint64) (confirmed uint64) {
		for d, r := range k.Recipients {
			if now-r.WroteAt < minLifeLeft && !rs.roster.IsOut(d) && members[d].SinceIndex <= index {
				confirmed = max(confirmed, r.Index)
			}
		}
		return confirmed
	}
	firstCopy := uint64(math.MaxUint64)
	for _, held := range k.Inventory.Order {
		if held.Until > now {
			firstCopy = min(firstCopy, held.First)
		}
	}
	for _, r := range k.Recipients {
		if r.Number != 0 && now-r.WroteAt > newCopyLife && !k.looksElsewhere(r) {
			r.Index = max(r.Index, min(confirmedAfter(r.Index), firstCopy-1))
		}
	}
}

// hearsOlderMember reports whether a member who joined before this device has written within a week.
func (rs *readers) hearsOlderMember() bool {
	members := rs.facts.State().Members
	me := members[rs.facts.Self()]
	for d, r := range rs.stored.Recipients {
		isOlder := me != nil && members[d] != nil && members[d].SinceIndex < me.SinceIndex
		if isOlder && rs.wall()-r.WroteAt < minLifeLeft && !rs.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// isLeftToOlder reports whether this device leaves a member whom it has never heard to the older ones. Only they know
// for how long that member has been silent.
func (rs *readers) isLeftToOlder(d demes.DeviceID, r *recipient) bool {
	members := rs.facts.State().Members
	member, me := members[d], members[rs.facts.Self()]
	if !rs.hasOlder || member == nil || me == nil {
		return false
	}
	return me.SinceMs-member.SinceMs > absenceTimeout && !r.hasUsedMail() && !rs.hasArrived(d)
}
