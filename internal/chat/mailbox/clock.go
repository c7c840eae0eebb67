package mailbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// This file keeps a wrong date from cutting a device off (spec/members.md#wrong-dates). The confirmed time is the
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

// SetRelayTime records the latest time that the relays of the newest box tell, in Unix ms. Call it before SetRead.
func (m *Mailbox) SetRelayTime(at int64) {
	if len(m.stored.Boxes) == 0 {
		return
	}
	m.confirmTime(at)
	local, c := m.facts.Now().Wall, m.clock
	c.ahead, c.measuredAt = 0, local
	isCredible := at >= m.stored.ConfirmedAt-maxClockError
	if isCredible && local-at > maxClockError {
		c.ahead = local - at
	}
	m.reviewClock()
}

// confirmedTime returns the Unix ms by which secrets are deleted.
func (m *Mailbox) confirmedTime() int64 { return min(m.stored.ConfirmedAt, m.wall()) }

// confirmTime records that a Unix time in ms has come, by the word of a relay or of another device.
func (m *Mailbox) confirmTime(at int64) {
	k := &m.stored
	if k.ConfirmedAt == 0 {
		at = max(at, int64(k.newest().Week)*wire.WeekMs)
	}
	at = max(min(at, m.facts.Now().Wall), k.ConfirmedAt)
	k.changed = k.changed || at/day != k.ConfirmedAt/day
	k.ConfirmedAt = at
}

// reviewClock adds the running time to the confirmed time, and handles a clock that was set back.
func (m *Mailbox) reviewClock() {
	c, k := m.clock, &m.stored
	if c.reviewedAt == 0 {
		c.reviewedAt = m.now()
	}
	m.confirmTime(k.ConfirmedAt + m.now() - c.reviewedAt)
	now := max(m.wall(), k.ConfirmedAt) // a date that is behind must not age what is stored
	hasFutureState := max(k.ReadAt, k.Reposted) > now+maxClockError
	if hasFutureState {
		m.discardFuture(now)
	}
	if hasFutureState || weekOf(m.wall()) < c.week {
		m.reopenBoxes()
	}
	c.reviewedAt, c.week = m.now(), weekOf(m.wall())
}

// discardFuture takes back what this device has stored while its date was ahead. It has then read and posted under
// secrets that nobody else uses yet.
func (m *Mailbox) discardFuture(now int64) {
	k := &m.stored
	times := []*int64{&k.ReadAt, &k.StaleBefore, &k.AskedAt, &k.PartAt, &k.WantedSince, &k.LineAt, &k.ContestedAt, &k.LinkAt}
	for _, b := range k.allBoxes() {
		b.Position = Position{}
		times = append(times, &b.Since)
	}
	for _, r := range k.everybody() {
		times = append(times, &r.WroteAt, &r.OwedSince, &r.OwedUntil, &r.Service.Since)
	}
	for _, at := range times {
		*at = min(*at, now)
	}
	k.DrainsUntil = min(k.DrainsUntil, now+letterTTL)
	k.Reposted, k.ResendAt, k.Asked, k.InvitesRead = 0, 0, nil, invitesPosition{}
	k.OwesLetter, k.changed = true, true
	m.inbox.mayHaveMissed = true // the time of the last real read is lost
}

// reopenBoxes has the caller read from the stored cursors again, because its own have passed letters under secrets that
// were not in the Plan.
func (m *Mailbox) reopenBoxes() {
	k := &m.stored
	for _, b := range k.allBoxes() {
		id := journal.ReadNumber(m.newSecret())
		if k.Cut.Box == b.ID {
			k.Cut.Box = id
		}
		b.ID = id
	}
	m.read, m.schedule.due = false, false
	m.planChanged()
	m.publishStatus()
}

// allBoxes returns every box whose secret is stored.
func (k *storedState) allBoxes() []*box {
	all := slices.Clone(k.Boxes)
	for _, l := range k.Leads {
		all = append(all, &l.box)
	}
	if k.Deferred != nil {
		all = append(all, &k.Deferred.box)
	}
	return all
}
