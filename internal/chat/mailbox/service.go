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
// (spec/mail.md#answers).

const (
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

func (s *service) setAwaitsKeys(awaits bool) { s.AwaitsKeys = awaits }

func (s *service) discardFuture(now int64) { s.Since = min(s.Since, now) }

func (s *service) end() { *s = service{} }

// updateService applies a device's newest letter, before a request for an enclosure in it is queued. A device writes
// only after it has read the box, so the letter confirms an enclosure that was posted in full.
func (an *answers) updateService(l *letter, r *recipient) (isNewResend bool) {
	s, key := &r.Service, inventory.Key{Kind: inventory.Resent, Reader: l.from}
	s.setAwaitsKeys(an.rejoins.keyless[l.from])
	if !an.obligations.isDue(inventory.Enclosure, l.from) && r.Rest == nil {
		an.obligations.Owed.Delete(inventory.Key{Kind: inventory.Enclosure, Reader: l.from})
	}
	if o := an.obligations.Owed.Find(key); l.GetResend() == 0 || an.roster.IsOut(l.from) {
		an.obligations.Owed.Delete(key)
	} else if o == nil || o.Version != l.GetResend() {
		isNewResend = true
		an.obligations.Owed.Put(inventory.Obligation{Key: key, Version: l.GetResend(), Ends: timing.Wall(r.WroteAt + serviceTimeout)})
	}
	switch {
	case isNewResend || s.AwaitsKeys:
		s.begin(r.WroteAt, an.facts.State().Head.Index)
	case l.GetResend() == 0 && an.obligations.owed(inventory.Enclosure, l.from) == nil && r.Index >= s.UpTo:
		s.end()
	}
	return isNewResend
}

// queueAsk stores a request for an enclosure, of a Unix time in ms.
func (an *answers) queueAsk(d demes.DeviceID, ask *wire.EnclosureAsk, at int64) {
	r, key := an.readers.recipient(d), inventory.Key{Kind: inventory.Enclosure, Reader: d}
	an.obligations.Owed.Put(inventory.Obligation{Key: key, Detail: wire.Marshal(ask), Ends: timing.Wall(at + serviceTimeout)})
	r.Rest = nil
	an.beginService(r, at)
}

// queueGuestAsk is queueAsk for a welcome of some bytes. One that answers the same join request again restarts neither
// the timeout nor the budget.
func (an *answers) queueGuestAsk(guest demes.DeviceID, ask *wire.EnclosureAsk, welcomeSize int) {
	r := an.readers.recipient(guest)
	before := r.Service
	an.queueAsk(guest, ask, cmp.Or(an.joinBoxes.RequestedAt(guest), an.wall()))
	if r.Service.Since == before.Since {
		r.Service.charge(before.Spent + welcomeSize)
	}
	r.OwnBefore = an.facts.State().Members[an.facts.Self()].LastSeq
}

// endServices ends the services that are over.
func (an *answers) endServices() {
	for d, r := range an.readers.stored.Recipients {
		s := &r.Service
		if s.Spent >= serviceBudget {
			an.joinBoxes.Forget(d)
		}
		if s.Since != 0 && (!s.isActive(an.wall()) || !an.readers.mayServe(d)) {
			s.end()
			an.signals.markChanged()
		}
	}
}

// beginService serves a device that has made a request at a Unix time in ms.
func (an *answers) beginService(r *recipient, at int64) {
	r.Service.begin(at, an.facts.State().Head.Index)
}

// discardFuture caps the times of the requests at now.
func (an *answers) discardFuture(now int64) {
	for _, r := range an.readers.everybody() {
		r.Service.discardFuture(now)
	}
}
