package mailbox

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// This file decides for how long the members repeat for a silent device: a month, or half a year if it has asked
// (spec/members.md#answers).

const (
	// absenceTimeout is how long a device may owe an answer and still have letters repeated without a request, in ms.
	absenceTimeout = 30 * day

	serviceTimeout = session.ServiceTimeout
	serviceBudget  = session.ServiceBudget
)

// service is what a device has requested, and not confirmed. It holds no answer: each is sealed anew from what may be
// revealed then. The zero value means none.
type service struct {
	Since int64  `json:",omitempty"` // Unix ms of the last request
	UpTo  uint64 `json:",omitempty"` // this device's head then
	Spent int    `json:",omitempty"` // bytes of the serviceBudget

	AwaitsKeys bool `json:",omitempty"` // its last letter asks to rejoin
}

// begin restarts the timeout and the budget for a request of a Unix time in ms.
func (s *service) begin(at int64, head uint64) { s.Since, s.UpTo, s.Spent = at, head, 0 }

func (s *service) charge(size int) {
	if s.Since != 0 {
		s.Spent = min(s.Spent+size, serviceBudget)
	}
}

func (s *service) isActive(now int64) bool {
	return s.Since != 0 && now-s.Since < serviceTimeout && s.Spent < serviceBudget
}

// updateService applies a device's newest letter, before a request for an enclosure in it is queued. A device writes
// only after it has read the box, so the letter confirms an enclosure that was posted in full.
func (m *Mailbox) updateService(l *letter, r *recipient) (isNewResend bool) {
	k, s, key := &m.stored, &r.Service, inventory.Key{Kind: inventory.Resent, Reader: l.from}
	s.AwaitsKeys = m.rejoins.keyless[l.from]
	if !k.isDue(inventory.Enclosure, l.from) && r.Rest == nil {
		k.Owed.Delete(inventory.Key{Kind: inventory.Enclosure, Reader: l.from})
	}
	if o := k.Owed.Find(key); l.GetResend() == 0 || m.roster.IsOut(l.from) {
		k.Owed.Delete(key)
	} else if o == nil || o.Version != l.GetResend() {
		isNewResend = true
		k.Owed.Put(inventory.Obligation{Key: key, Version: l.GetResend(), Ends: timing.Wall(r.WroteAt + serviceTimeout)})
	}
	switch {
	case isNewResend || s.AwaitsKeys:
		s.begin(r.WroteAt, m.facts.State().Head.Index)
	case l.GetResend() == 0 && k.owed(inventory.Enclosure, l.from) == nil && r.Index >= s.UpTo:
		*s = service{}
	}
	return isNewResend
}

// queueAsk stores a request for an enclosure, of a Unix time in ms.
func (m *Mailbox) queueAsk(d demes.DeviceID, ask *wire.EnclosureAsk, at int64) {
	r, key := m.readers.recipient(d), inventory.Key{Kind: inventory.Enclosure, Reader: d}
	m.stored.Owed.Put(inventory.Obligation{Key: key, Detail: wire.Marshal(ask), Ends: timing.Wall(at + serviceTimeout)})
	r.Rest = nil
	r.Service.begin(at, m.facts.State().Head.Index)
}

// queueGuestAsk is queueAsk for a welcome of some bytes. One that answers the same join request again restarts neither
// the timeout nor the budget.
func (m *Mailbox) queueGuestAsk(guest demes.DeviceID, ask *wire.EnclosureAsk, welcomeSize int) {
	r := m.readers.recipient(guest)
	before := r.Service
	m.queueAsk(guest, ask, cmp.Or(m.joinBoxes.RequestedAt(guest), m.wall()))
	if r.Service.Since == before.Since {
		r.Service.charge(before.Spent + welcomeSize)
	}
}

// mayServe reports whether answers may be repeated for a device: it is not out, and has not said farewell.
func (m *Mailbox) mayServe(d demes.DeviceID) bool {
	r := m.stored.Recipients[d]
	return !m.roster.IsOut(d) && (r == nil || r.OffAt == 0)
}

// endServices ends the services that are over.
func (m *Mailbox) endServices() {
	k := &m.stored
	for d, r := range k.Recipients {
		s := &r.Service
		if s.Spent >= serviceBudget {
			m.joinBoxes.Forget(d)
		}
		if s.Since != 0 && (!s.isActive(m.wall()) || !m.mayServe(d)) {
			*s, k.changed = service{}, true
		}
	}
}

// awaitsResend reports whether this device still repeats its own resend request.
func (m *Mailbox) awaitsResend() bool {
	return m.stored.Resend != 0 && m.wall()-m.stored.ResendAt < serviceTimeout
}

// recordOwed starts the absenceTimeout of each device that has to acknowledge a letter that this one has posted.
func (m *Mailbox) recordOwed(l *wire.LetterBody) {
	for d, r := range m.stored.Recipients {
		lacksRevocation := r.NamesBox && m.revocations.areUnconfirmedBy(r)
		lacksOrder := l.GetOrder() != nil && r.Index < m.facts.State().Head.Index
		if lacksRevocation || lacksOrder || m.readers.lacksPending(d, r) {
			r.owe(m.wall())
		}
	}
}

// recordOwedSince does the same for the backlog, which some member last posted at a Unix time in ms.
func (rs *readers) recordOwedSince(postedAt int64) {
	for d, r := range rs.stored.Recipients {
		isUnanswered := postedAt > max(r.OwedUntil, r.WroteAt)
		if isUnanswered && (r.Index < rs.stored.Settled || rs.lacksPending(d, r)) {
			r.OwedSince, r.OwedUntil = cmp.Or(r.OwedSince, postedAt), postedAt
			rs.stored.changed = true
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
