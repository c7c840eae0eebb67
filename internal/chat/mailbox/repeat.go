package mailbox

import (
	"cmp"
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Relays lose letters, and let them expire. So whatever a device has not confirmed is repeated, by whoever finds in
// its inventory that the copy at the relays is running out (spec/members.md#repetition).

const (
	// minLifeLeft is the time before its expiry at which a copy is replaced, in ms.
	minLifeLeft = inventory.MinLifeLeft
	// newCopyLife is the time to live above which a copy is too new to be replaced, in ms.
	newCopyLife = letterTTL - day
	// smallBacklog is the size up to which the backlog goes along with each day's first event, in bytes.
	smallBacklog = 32 << 10
)

// backlog describes what has been posted, and an expected device has not confirmed.
type backlog struct {
	size         int
	until        int64  // Unix ms when the first of its copies expires; 0: one is gone
	newest       int64  // and the last
	firstOld     uint64 // the index of the first entry without a new copy
	firstExpires uint64 // the same for a copy that is running out
}

// surveyBacklog looks the backlog up in the inventory. The copies that expire up to horizon are running out.
func (m *Mailbox) surveyBacklog(horizon int64) backlog {
	k, now := &m.stored, m.wall()
	b := backlog{until: now + letterTTL, firstOld: math.MaxUint64, firstExpires: math.MaxUint64}
	add := func(until int64, index uint64, size int) {
		b.size += size
		b.until, b.newest = min(b.until, until), max(b.newest, until)
		if until <= now+newCopyLife {
			b.firstOld = min(b.firstOld, index)
		}
		if until <= horizon {
			b.firstExpires = min(b.firstExpires, index)
		}
	}
	addEvent := func(e *demes.Event, index uint64) {
		isPostable := e != nil && (index == 0 || !wire.IsDropped(e))
		if isPostable && m.readers.isLacked(e.ID, index, m.readers.isServed) {
			add(k.Inventory.Event(e.ID).Until, cmp.Or(index, math.MaxUint64), e.Size())
		}
	}
	first := max(m.readers.acknowledgedIndex()+1, m.facts.Log().First())
	for entry := range m.entries(first, k.Settled) {
		if entry.Index <= k.Order {
			add(k.Inventory.Order.Find(entry.Index).Until, entry.Index, markBytes)
		}
		addEvent(entry.Event, entry.Index)
	}
	// Events that were posted while pending can have settled just now, so that the cursor has not reached them.
	firstUnposted := max(first, k.Settled+1, k.Inventory.Order.Last()+1)
	for entry := range m.entries(firstUnposted, m.facts.State().Head.Index) {
		if entry.Event != nil && !k.Inventory.IsNew(entry.Event.ID) {
			addEvent(entry.Event, entry.Index)
		}
	}
	for _, e := range m.facts.Pending().InOrder() {
		if !k.Inventory.IsNew(e.ID) {
			addEvent(e, 0)
		}
	}
	return b
}

// repeatIfDue schedules new copies of what is running out at the relays. It looks when the box has been read, when a
// copy is due, and daily.
func (m *Mailbox) repeatIfDue() {
	k, s, now := &m.stored, &m.schedule, m.wall()
	if k.Reposted == 0 {
		m.repostUnacknowledged()
	}
	// A new event is of no use once those before it have expired.
	hasNewEvent := m.lastSeqOf(m.facts.Self()) > k.Marked
	goesAlong := func(b backlog) bool { return hasNewEvent && b.size <= smallBacklog && b.until <= now+newCopyLife }
	if isEarly := now < s.surveyAt && s.surveyAt < now+2*day; isEarly && !goesAlong(s.backlog) {
		return
	}
	m.readers.updateRecipients()
	k.Inventory.Retain(now, now+letterTTL+day) // later times are from a wrong clock
	horizon := int64(inventory.Horizon(m.facts.Self(), timing.Wall(now)))
	b := m.surveyBacklog(horizon)
	m.readers.recordOwedSince(b.newest - letterTTL)
	switch {
	case goesAlong(b):
		m.renewFrom(b.firstOld, &b)
	case b.until <= horizon:
		m.renewFrom(b.firstExpires, &b)
	case now-k.Reposted >= letterTTL-minLifeLeft || now < k.Reposted-day:
		m.repeatOwn()
	}
	s.backlog, s.surveyAt = b, min(now+day, now+b.until-horizon, k.Reposted+letterTTL-minLifeLeft)
}

// renewFrom schedules new copies of the backlog from a log index on. It takes along all but the newest, so that the
// order is posted once a week, and not daily.
func (m *Mailbox) renewFrom(index uint64, b *backlog) {
	k := &m.stored
	k.Inventory.MarkStale(m.wall() + newCopyLife)
	k.StaleBefore = max(min(k.StaleBefore, m.wall()), m.wall()+newCopyLife-letterTTL)
	k.Refilling = k.Refilling || b.until == 0
	b.until = m.wall() + letterTTL
	m.repeatOwn()
	m.postAfter(index - 1)
}

// repeatOwn schedules what no other member can repeat: this device's pointers, revocations, Raft state and request,
// and its expired dispatches for those who wait for a resend.
func (m *Mailbox) repeatOwn() {
	k := &m.stored
	k.Reposted, k.changed = m.wall(), true
	for _, o := range k.Owed.Of(inventory.Resent) {
		m.dispatches.Renew(o.Reader)
	}
	m.stragglers.markAll()
	m.skipsOldBoxes = true
	for d, r := range k.Recipients {
		if !m.readers.isServed(d, r) {
			continue
		}
		getsPointer := r.NamesBox && m.joinBoxes.ReadsAll() && !m.roster.IsOut(d)
		followsPointer := getsPointer && m.readers.knowsSelf(r)
		m.skipsOldBoxes = m.skipsOldBoxes && (followsPointer || r.reads(k.newest()))
		k.OwesLetter = k.OwesLetter || r.NamesBox && m.revocations.areUnconfirmedBy(r)
	}
	if k.anyRecipient(func(r *recipient) bool { return m.wall()-r.WroteAt < serviceTimeout || !r.hasLapsed() }) {
		m.council.Repost()
	}
	k.OwesLetter = k.OwesLetter || m.awaitsResend() && m.wall()-k.ResendAt > day
	m.schedule.scheduleScan(m.now(), batchDelay, allEvents)
}

// repostUnacknowledged records that no copy at the relays can be relied on, and schedules the whole backlog.
func (m *Mailbox) repostUnacknowledged() {
	m.readers.updateRecipients()
	m.stored.Inventory.MarkLost()
	m.stragglers.forget()
	m.stored.Owed.MarkLost()
	m.scheduleDispatches()
	m.repeatOwn()
	m.repostAfter(m.readers.acknowledgedIndex())
}

// repostFor schedules everything that one device lacks to be posted again, at its request.
func (m *Mailbox) repostFor(d demes.DeviceID, r *recipient) {
	m.skipsOldBoxes = r.NamesBox
	if !r.reads(m.stored.newest()) {
		m.stragglers.mark(d)
	}
	m.repostAfter(r.Index)
	m.dispatches.Renew(d)
}

// repostAfter schedules everything beyond a log index, for a reader who cannot use the copies at the relays.
func (m *Mailbox) repostAfter(after uint64) {
	k := &m.stored
	k.Inventory.MarkStale(math.MaxInt64)
	k.StaleBefore, k.Refilling = m.wall(), true
	m.council.Repost()
	m.postAfter(after)
}

// postAfter schedules what lacks a fresh copy, beyond a log index.
func (m *Mailbox) postAfter(after uint64) {
	m.stored.rewind(max(after+1, m.facts.Log().First()) - 1)
	m.stored.changed = true
	m.publishStatus()
	m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages may no longer be shown as mailed
	m.schedule.scheduleScan(m.now(), batchDelay, allEvents)
}

// endRefill records that the relays hold all that this device can post.
func (m *Mailbox) endRefill() {
	if k := &m.stored; k.Refilling {
		k.Refilling, k.changed = false, true
		m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are shown as mailed again
	}
}
