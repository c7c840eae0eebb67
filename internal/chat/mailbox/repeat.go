package mailbox

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Relays lose letters, and let them expire. So whatever a device has not confirmed is repeated
// (spec/members.md#repetition).

// isExpected reports whether letters are repeated for a device without its request.
func (m *Mailbox) isExpected(d demes.DeviceID, r *recipient) bool {
	return !r.hasLapsed() && r.OffAt == 0 && !m.isExpelled(d)
}

// recordOwed starts the absenceTimeout of each device that has to acknowledge a posted letter.
func (m *Mailbox) recordOwed(l *wire.LetterBody) {
	for d, r := range m.stored.Recipients {
		lacksRevocation := r.NamesBox && m.revocations.areUnconfirmedBy(r)
		lacksOrder := l.GetOrder() != nil && r.Index < m.facts.State().Head.Index
		if lacksRevocation || lacksOrder || m.lacksPending(d, r) {
			r.owe(m.wall())
		}
	}
}

// owe records a post that the device has to answer. Only time in which it was repeated counts as its absence.
func (r *recipient) owe(now int64) {
	if pause := now - r.OwedUntil; r.OwedSince != 0 && pause > letterTTL && !r.hasLapsed() {
		r.OwedSince += pause - letterTTL
	}
	r.OwedSince, r.OwedUntil = cmp.Or(r.OwedSince, now), now
}

func (r *recipient) hasLapsed() bool {
	return r.OwedSince != 0 && r.OwedUntil-r.OwedSince >= absenceTimeout
}

// lacksPending reports whether a device has not acknowledged some pending event.
func (m *Mailbox) lacksPending(d demes.DeviceID, r *recipient) bool {
	for author, log := range m.facts.Pending().Logs {
		if len(log) > 0 && !m.holds(d, r, log[len(log)-1].ID, 0) && author != d {
			return true
		}
	}
	return false
}

// repeatIfDue repeats what is not acknowledged each week. A new event is of no use once those before it have expired,
// so with one it does so after a day, if they fit into a letter.
func (m *Mailbox) repeatIfDue() {
	s, since := &m.schedule, m.wall()-m.stored.Reposted
	if since >= wire.WeekMs || since < -day {
		m.repostUnacknowledged()
		return
	}
	own := m.lastSeqOf(m.facts.Self())
	if since < day || own <= max(m.stored.Marked, s.measured) {
		return
	}
	s.measured = own
	m.updateRecipients()
	if m.backlogFitsLetter() {
		m.repostUnacknowledged()
	}
}

func (m *Mailbox) backlogFitsLetter() bool {
	size := 0
	for _, e := range m.facts.Pending().InOrder() {
		size += e.Size()
	}
	for entry := range m.entries(max(m.acknowledgedIndex()+1, m.facts.Log().First()), m.facts.Log().Durable()) {
		size += markBytes
		if entry.Event != nil {
			size += entry.Event.Size()
		}
		if size > maxLetterBytes {
			break
		}
	}
	return size <= maxLetterBytes
}

// acknowledgedIndex returns the log index up to which nothing has to be repeated. A device that has never used the
// mailbox gets nothing from before the oldest box.
func (m *Mailbox) acknowledgedIndex() uint64 {
	index := m.facts.Log().Durable()
	for d, r := range m.stored.Recipients {
		switch {
		case !m.isExpected(d, r) && m.facts.State().Members[d] != nil:
		case r.hasUsedMail():
			index = min(index, r.Index)
		default:
			index = min(index, max(r.Index, m.stored.Boxes[0].Index))
		}
	}
	return index
}

// repostUnacknowledged schedules everything that expected devices have not confirmed to be posted again.
func (m *Mailbox) repostUnacknowledged() {
	k := &m.stored
	m.updateRecipients()
	k.Reposted = m.wall()
	m.dispatches.Repost()
	m.markStragglers()
	m.skipsOldBoxes = true
	for d, r := range k.Recipients {
		if !m.isExpected(d, r) && m.facts.State().Members[d] != nil {
			continue
		}
		getsPointer := r.NamesBox && m.joinBoxes.ReadsAll() && !m.roster.IsOut(d)
		m.skipsOldBoxes = m.skipsOldBoxes && (getsPointer || r.reads(k.newest()))
		k.OwesLetter = k.OwesLetter || r.NamesBox && m.revocations.areUnconfirmedBy(r)
	}
	m.repostAfter(m.acknowledgedIndex())
}

// repostFor schedules everything that one device lacks to be posted again, at its request.
func (m *Mailbox) repostFor(d demes.DeviceID, r *recipient) {
	m.skipsOldBoxes = r.NamesBox
	if !r.reads(m.stored.newest()) {
		m.markUntold(d)
	}
	m.repostAfter(r.Index)
	m.dispatches.Renew(d)
}

// repostAfter schedules everything beyond a log index to be posted to the relays again.
func (m *Mailbox) repostAfter(after uint64) {
	k, after := &m.stored, max(after+1, m.facts.Log().First())-1
	k.Order, k.Settled, k.Posted, m.changed = min(k.Order, after), min(k.Settled, after), nil, true
	m.council.Repost()
	m.publishStatus()
	m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are no longer shown as mailed
	m.schedule.scheduleScan(m.now(), batchDelay, allEvents)
}
