package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/wire"
)

// The caller passes each letter once. So a letter of which some part cannot be used yet waits, whatever the reason,
// until it is used, expires or is evicted for lack of room (spec/members.md#letters).

// MaxWaiting bounds the letters that wait, in bytes. Dropped letters are requested again.
const MaxWaiting = 16 << 20

// waitlist holds the letters that are not completely applied.
type waitlist struct {
	letters []*letter // oldest first
	size    int
	triedAt retryState // zero: a retry is due
}

// retryState is what a waiting letter may depend on.
type retryState struct {
	progress
	proofs proof.Version
	hosted bool // a host is known
	moving bool // this device is moving to another line
}

// add appends a letter if there is room. Letters that need no resend are evicted for it, oldest first.
func (w *waitlist) add(l *letter) {
	w.remove(func(old *letter) bool { return !w.hasRoomFor(l) && !old.needsResend() })
	if w.hasRoomFor(l) {
		w.letters, w.size, w.triedAt = append(w.letters, l), w.size+l.size, retryState{}
	}
}

func (w *waitlist) hasRoomFor(l *letter) bool { return w.size+l.size <= MaxWaiting }

// remove calls which once for each letter, oldest first, and removes those for which it returns true.
func (w *waitlist) remove(which func(*letter) bool) {
	w.letters = slices.DeleteFunc(w.letters, func(l *letter) bool {
		isRemoved := which(l)
		if isRemoved {
			w.size -= l.size
		}
		return isRemoved
	})
}

// markRequested records that a resend request covers all letters. They stay, because the response may take days.
func (w *waitlist) markRequested() {
	for _, l := range w.letters {
		l.isRequested = true
	}
}

// parts returns the orders in the letters, and those of them that have come since the last resend request. It
// omits a stranger's letter unless counts holds for it.
func (w *waitlist) parts(counts func(*letter) bool) (all, fresh []replication.Part) {
	for _, l := range w.letters {
		if l.Order == nil {
			continue
		}
		part := replication.Part{From: l.from, Order: l.Order}
		if !l.recorded {
			if !counts(l) {
				continue
			}
			part.From = replication.Stranger
		}
		all = append(all, part)
		if !l.isRequested {
			fresh = append(fresh, part)
		}
	}
	return all, fresh
}

// needsResend reports whether a waiting letter shows a gap that no resend request covers.
func (l *letter) needsResend() bool {
	hasOrder := l.Order != nil && !l.isOfLeftLine
	return !l.isRequested && (!l.recorded || len(l.Events) > 0 || hasOrder)
}

// retryState returns the current state of all that a waiting letter may depend on.
func (m *Mailbox) retryState() retryState {
	_, hosted := m.hosts.CurrentHost()
	return retryState{m.progress(), m.proofs.Version(), hosted, m.facts.Moving()}
}

// retryWaiting retries the waiting letters until they make no more progress, and drops those that have expired.
func (m *Mailbox) retryWaiting() {
	w := &m.inbox.waiting
	for len(w.letters) > 0 && !m.facts.Gone() && w.triedAt != m.retryState() {
		w.triedAt = m.retryState()
		w.remove(func(l *letter) bool { return m.apply(l) || m.now()-l.readAt > letterTTL })
		m.joinParts()
	}
}

// acceptStrangersEvents handles the events that a stranger's order may name. Their authors have signed them. It
// ignores this device's own, so that no stranger can make it stop as an old copy.
func (m *Mailbox) acceptStrangersEvents(l *letter) {
	if l.recorded || l.Order == nil {
		return
	}
	self := m.facts.Self()
	isIgnored := func(raw *wire.Event) bool {
		author := wire.GuessID(raw.GetBody()).Device
		return !m.lacks(raw) || author == self || !m.maySpeakFor(l.from, author)
	}
	fresh := slices.DeleteFunc(slices.Clone(l.Events), isIgnored)
	_ = m.stepEvents(self, &wire.Events{Events: fresh}) // it has accepted the valid ones
}

// maySpeakFor reports whether a stranger may pass on what a device has signed. Anybody can make a key, so a revoked
// device could pose as a stranger. Only one that has revoked it may, as the new phone after a move.
func (m *Mailbox) maySpeakFor(stranger, signer demes.DeviceID) bool {
	if !m.roster.IsRevoked(signer) {
		return true
	}
	account := m.facts.State().AccountOf(signer)
	by := wire.AccountDevice{Account: account, Device: stranger}
	isByStranger := func(one *wire.Revocation) bool { return wire.Certified(one.GetBy()) == by }
	return !m.roster.HasRevoked(by) && slices.ContainsFunc(m.revocations.of(signer), isByStranger)
}

// mayTakeOrder reports whether a stranger may pass on all the signatures that prove its letter's order.
func (m *Mailbox) mayTakeOrder(l *letter) bool {
	isBarred := func(ack *wire.SignedHead) bool { return !m.maySpeakFor(l.from, wire.Device(ack.GetDevice())) }
	signed := l.Order.GetSigned()
	return !isBarred(signed) && !slices.ContainsFunc(signed.GetAcks(), isBarred)
}

// joinParts applies the order that the waiting letters add up to.
func (m *Mailbox) joinParts() {
	all, fresh := m.inbox.waiting.parts(m.mayTakeOrder)
	if len(fresh) < len(all) { // no outdated part may block the response to a resend request
		m.replication.JoinParts(fresh)
	}
	if len(all) > 0 {
		m.replication.JoinParts(all)
	}
}

// awaitsKeys reports whether a letter has dispatches that a commit which this device lacks may let it open.
func (m *Mailbox) awaitsKeys(l *letter) bool {
	head, own := l.GetHave().GetHead(), m.facts.State().Head
	isAhead := head.GetLine() == own.Line && head.GetIndex() > own.Index
	return isAhead && len(l.Dispatches) > 0 && l.from != m.facts.Self()
}
