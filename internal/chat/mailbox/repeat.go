package mailbox

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Relays lose letters, and let them expire. So whatever a device has not confirmed is repeated
// (spec/members.md#repetition).

// recordOwed starts the absenceTimeout of each device that has to acknowledge a posted letter.
func (m *Mailbox) recordOwed(l *wire.LetterBody) {
	for d, r := range m.stored.Recipients {
		lacksRevocation := r.NamesBox && m.revocations.areUnconfirmedBy(r)
		lacksOrder := l.GetOrder() != nil && r.Index < m.facts.State().Head.Index
		if lacksRevocation || lacksOrder || m.readers.lacksPending(d, r) {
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
	m.readers.updateRecipients()
	if m.readers.backlogFitsLetter() {
		m.repostUnacknowledged()
	}
}

// repostUnacknowledged schedules everything that expected devices have not confirmed to be posted again.
func (m *Mailbox) repostUnacknowledged() {
	k := &m.stored
	m.readers.updateRecipients()
	k.Reposted = m.wall()
	m.dispatches.Repost()
	m.stragglers.markAll()
	m.skipsOldBoxes = true
	for d, r := range k.Recipients {
		if !m.readers.isExpected(d, r) && m.facts.State().Members[d] != nil {
			continue
		}
		getsPointer := r.NamesBox && m.joinBoxes.ReadsAll() && !m.roster.IsOut(d)
		m.skipsOldBoxes = m.skipsOldBoxes && (getsPointer || r.reads(k.newest()))
		k.OwesLetter = k.OwesLetter || r.NamesBox && m.revocations.areUnconfirmedBy(r)
	}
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

// repostAfter schedules everything beyond a log index to be posted to the relays again.
func (m *Mailbox) repostAfter(after uint64) {
	k, after := &m.stored, max(after+1, m.facts.Log().First())-1
	k.Order, k.Settled, k.Posted, k.changed = min(k.Order, after), min(k.Settled, after), nil, true
	m.council.Repost()
	m.publishStatus()
	m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are no longer shown as mailed
	m.schedule.scheduleScan(m.now(), batchDelay, allEvents)
}
