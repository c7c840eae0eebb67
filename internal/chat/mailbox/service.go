package mailbox

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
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
	Ask   []byte `json:",omitempty"` // the encoded EnclosureAsk

	AwaitsResent bool `json:",omitempty"` // its last letter has a resend request
	AwaitsKeys   bool `json:",omitempty"` // its last letter asks to rejoin

	// Unix ms until which the relays hold the answer to the resend request, and the first one to Ask.
	ResentUntil, EnclosedUntil int64 `json:",omitempty"`
	// The same for this device's renewed dispatches, which the answer of another member lacks.
	DispatchedUntil int64 `json:",omitempty"`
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

// updateService applies a device's newest letter, before the requests in it are queued. A device writes only after it
// has read the box, so the letter confirms an enclosure that was posted in full.
func (m *Mailbox) updateService(l *letter, r *recipient) {
	s := &r.Service
	s.AwaitsResent, s.AwaitsKeys = l.GetResend() != 0, m.rejoins.keyless[l.from]
	if r.Ask == nil && r.Rest == nil {
		s.Ask = nil
	}
	isNewResend := s.AwaitsResent && l.GetResend() != r.Resend
	switch {
	case isNewResend || s.AwaitsKeys:
		s.begin(r.WroteAt, m.facts.State().Head.Index)
	case !s.AwaitsResent && s.Ask == nil && r.Index >= s.UpTo:
		*s = service{}
	}
}

// queueAsk stores a request for an enclosure, of a Unix time in ms.
func (m *Mailbox) queueAsk(r *recipient, ask *wire.EnclosureAsk, at int64) {
	r.Ask, r.Rest = wire.Marshal(ask), nil
	r.Service.begin(at, m.facts.State().Head.Index)
	r.Service.Ask, r.Service.EnclosedUntil = r.Ask, 0
}

// queueGuestAsk is queueAsk for a welcome of some bytes. One that answers the same join request again restarts neither
// the timeout nor the budget.
func (m *Mailbox) queueGuestAsk(guest demes.DeviceID, ask *wire.EnclosureAsk, welcomeSize int) {
	r := m.readers.recipient(guest)
	before := r.Service
	m.queueAsk(r, ask, cmp.Or(m.joinBoxes.RequestedAt(guest), m.wall()))
	if r.Service.Since == before.Since {
		r.Service.charge(before.Spent + welcomeSize)
	}
}

// MayServe reports whether answers may be repeated for a device: it is not out, and has not said farewell.
func (m *Mailbox) MayServe(d demes.DeviceID) bool {
	r := m.stored.Recipients[d]
	return !m.roster.IsOut(d) && (r == nil || r.OffAt == 0)
}

// renewAnswers reopens the requests whose answers are running out at the relays, and ends the services that are over.
func (m *Mailbox) renewAnswers() {
	k, horizon := &m.stored, m.wall()+minLifeLeft
	for d, r := range k.Recipients {
		s := &r.Service
		if s.Since == 0 || !m.IsOn() {
			continue
		}
		k.changed = true
		if s.Spent >= serviceBudget {
			m.joinBoxes.Forget(d)
		}
		if !s.isActive(m.wall()) || !m.MayServe(d) {
			*s = service{}
			continue
		}
		if s.AwaitsResent && s.ResentUntil <= horizon {
			r.Answered = false
		}
		if s.AwaitsResent && max(s.DispatchedUntil, s.Since+letterTTL) <= horizon {
			s.DispatchedUntil = m.wall() + letterTTL
			m.dispatches.Renew(d)
		}
		if s.Ask != nil && s.EnclosedUntil <= horizon {
			r.Ask, r.Rest = s.Ask, nil
		}
	}
	if k.hasOpenRequests() {
		m.schedule.scheduleScan(m.now(), batchDelay, allEvents)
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
