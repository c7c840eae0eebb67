package mailbox

import (
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// This file keeps a wrong date from cutting a device off (spec/mail.md#wrong-dates). The confirmed time is the
// latest that does not rest on the local wall clock alone. Secrets are deleted by it.

// maxClockError is how far clocks may differ without one counting as wrong, in ms.
const maxClockError = day

// clock is this run's correction of the local wall clock.
type clock struct {
	ahead      int64  // ms by which it is ahead of the relays; 0: it is taken as it is
	measuredAt int64  // its Unix ms then
	reviewedAt int64  // Mono ms of the last reviewClock; 0: none in this run
	week       uint32 // then
}

// correct returns the Unix ms to use for a reading of the local wall clock. Setting that back ends the correction.
func (c *clock) correct(local int64) int64 {
	if c == nil || local < c.measuredAt {
		return local
	}
	return local - c.ahead
}

// confirmedTime returns the Unix ms by which secrets are deleted.
func (bs *Boxes) confirmedTime() int64 { return min(bs.stored.ConfirmedAt, bs.wall()) }

// confirmTime records that a Unix time in ms has come, by the word of a relay or of another device.
func (bs *Boxes) confirmTime(at int64) {
	if bs.stored.ConfirmedAt == 0 {
		at = max(at, int64(bs.newest().Week)*wire.WeekMs)
	}
	at = max(min(at, bs.facts.Now().Wall), bs.stored.ConfirmedAt)
	if at/day != bs.stored.ConfirmedAt/day {
		bs.signals.markChanged()
	}
	bs.stored.ConfirmedAt = at
}

// correctClock confirms the time that the relays tell, in Unix ms, and measures by how much the local clock is ahead.
func (bs *Boxes) correctClock(at int64) {
	bs.confirmTime(at)
	local, c := bs.facts.Now().Wall, bs.clock
	c.ahead, c.measuredAt = 0, local
	isCredible := at >= bs.stored.ConfirmedAt-maxClockError
	if isCredible && local-at > maxClockError {
		c.ahead = local - at
	}
}

// confirmRunningTime adds the time since markClockReviewed to the confirmed time.
func (bs *Boxes) confirmRunningTime() {
	c := bs.clock
	if c.reviewedAt == 0 {
		c.reviewedAt = bs.now()
	}
	bs.confirmTime(bs.stored.ConfirmedAt + bs.now() - c.reviewedAt)
}

func (bs *Boxes) markClockReviewed() {
	bs.clock.reviewedAt, bs.clock.week = bs.now(), weekOf(bs.wall())
}

// discardFuture caps the stored times at now, and forgets how far the boxes were read.
func (bs *Boxes) discardFuture(now int64) {
	for _, b := range bs.allBoxes() {
		b.Position, b.Since = Position{}, min(b.Since, now)
	}
	bs.stored.InvitesRead = invitesPosition{}
	bs.stored.LinkAt = min(bs.stored.LinkAt, now)
	bs.stored.DrainsUntil = min(bs.stored.DrainsUntil, now+letterTTL)
}

// renewID makes a box look new to the caller, who then reads it from its stored position.
func (bs *Boxes) renewID(b *box) { b.ID = journal.ReadNumber(bs.newSecret()) }
