package mailbox

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxLetterBytes is the approximate limit on log data in one letter. A short connection should be enough to upload
	// it, even to a relay that accepts few events.
	maxLetterBytes = 256 << 10
	// markBytes is the approximate size of a settled entry that only refers to its event.
	markBytes = 100
	// minResendDelay is the initial backoff between a device's requests to resend everything, in ms.
	minResendDelay = 60_000
)

// wantsResend reports whether this device should ask the members to post their data to the store-and-forward
// relays again. It asks when data is missing, or when it needs a member to confirm that the local state is not an
// outdated backup.
func (m *Mailbox) wantsResend() bool {
	s, facts := &m.schedule, m.facts
	isUnderWay := m.stored.Resend != 0 && m.wall()-m.stored.ResendAt < day
	backingOff := s.resendRequestedAt != 0 && m.now() < s.resendRequestedAt+s.resendDelay
	if facts.FatalError() != nil || len(facts.State().Members) == 1 || backingOff {
		return false
	}
	mayRequest := !isUnderWay || s.resendRequestedAt != 0
	needsConfirmation := !facts.Checked() && !isUnderWay // a request is answered once, and that answer may be lost
	return m.hasGap() && mayRequest || needsConfirmation
}

// Letter is a signed store-and-forward message that is ready to be posted to the relays.
type Letter struct {
	Box    uint64 // the ID of a box in the Plan
	Secret demes.Hash
	Raw    []byte

	body   *wire.LetterBody
	parcel parcel
	asked  []byte // hash of its enclosure request

	staleBefore int64 // as stored when it was composed
	dispatched  []inventory.Obligation
	side        sideNews
	onSpares    bool // only a spare relay has taken it
}

// resendBackoff spaces the requests to resend what is missing.
var resendBackoff = timing.Backoff[int64]{Min: minResendDelay, Max: day}

// Compose builds and signs the next letter (store-and-forward message), or returns nil if none is due. The caller
// must persist the chat's pending writes before posting the letter.
func (m *Mailbox) Compose() *Letter {
	facts, k, s := m.facts, &m.stored, &m.schedule
	if !m.IsDue() || !facts.IsDurable() || facts.Gone() {
		return nil
	}
	m.readers.updateRecipients()
	p := m.gather()
	if p.box == nil {
		m.publishStatus()
		return nil
	}
	if !s.urgent && p.oldest != 0 && len(m.peers.ConnectedMembers()) > 0 { // the delay of these events has not passed yet
		p = parcel{box: p.box, isOld: p.isOld, more: true}
	}
	earlier := m.boxOfAsker()
	if earlier != nil { // it gets only the responses, because a removed device may know its secret
		p = parcel{box: earlier, more: true}
	}
	k.Number, k.changed = max(k.Number+1, k.Began, uint64(max(m.wall(), 0))), true
	m.out.MakeStrict()
	if !p.isClosed && m.wantsResend() {
		k.Resend, k.ResendAt = facts.Config().Rand()>>1|1, m.wall()
		s.resendRequestedAt, s.resendDelay = m.now(), resendBackoff.Next(s.resendDelay)
		m.inbox.mayHaveMissed = false
		m.inbox.waiting.markRequested()
	}
	body := &wire.LetterBody{Chat: facts.RawChatID(), Number: k.Number, Have: m.have(), Held: facts.State().Position, Events: p.events, More: p.more, Resend: k.Resend}
	body.Read, body.Spares = m.outbox.ReadMarks().Receipt(), k.sparesMark()
	body.Box, body.Farewells = k.newest().Index, k.farewells()
	body.Revoked, body.Revocations = m.revocations.hash, m.unconfirmedRevocations()
	body.Accepted = m.joinBoxes.Accepted()
	body.Lacks = m.reads.OwnLacks().Wire()
	body.Early = receipts.PutEarly(m.receipts.Reporter().Early())
	body.Council, body.Proof = m.composeCouncil(), m.proofs.Compose()
	if isSuperseded := p.isOld || p.isClosed || earlier != nil; isSuperseded && p.box.isStale(facts.State()) {
		body.Council.Append, body.Council.Settled = nil, nil // a former member may read along
	}
	for _, e := range m.copyCheck.proofs {
		body.Events = append(body.Events, wire.PutEvent(e))
	}
	if signed := (&wire.SignedHead{}); len(p.order) > 0 && wire.Unmarshal(p.signed.Raw, signed) == nil {
		body.Order = &wire.Settled{From: p.from, Entries: p.order, Signed: m.proofs.Attach(signed, p.from)}
	}
	if earlier == nil && !p.isAhead {
		for _, o := range k.Owed.Due(inventory.Resent) {
			body.Resent = append(body.Resent, o.Version)
		}
	}
	l := &Letter{Box: p.box.ID, Secret: p.box.secretIn(weekOf(m.wall())), body: body, parcel: p, staleBefore: k.StaleBefore}
	offersKeys := m.HasRival() || k.anyRecipient(func(r *recipient) bool { return r.Service.AwaitsKeys })
	body.Side, body.Keys, l.side = m.recovery.SideForLetter(len(body.Resent) > 0), m.rejoins.keyFrameToPost(offersKeys), m.currentSideNews()
	if !p.isOld && !p.isAhead {
		body.Enclosures = m.sealEnclosures()
	}
	if !p.isOld && !p.isClosed && earlier == nil {
		body.Dispatches, l.dispatched = m.dispatches.Seal(maxLetterBytes)
		body.Ask, l.asked = m.requester.enclosureRequest()
	}
	l.Raw = wire.SealLetter(facts.Config().Key, body)
	return l
}

// Posted records that a relay has accepted a letter (store-and-forward message), and schedules the next one if
// needed.
func (m *Mailbox) Posted(l *Letter) {
	facts, k, s := m.facts, &m.stored, &m.schedule
	if len(k.Boxes) == 0 {
		return
	}
	m.recordPosted(&letter{LetterBody: l.body, from: facts.Self(), isPartial: l.parcel.isAhead && l.parcel.repeats, expiry: m.wall() + letterTTL})
	m.recordOwed(l.body)
	if k.Order >= facts.State().Head.Index {
		k.CouncilPosted = m.councilHash()
	}
	k.recordRemovalPosted(l)
	m.updateOwesLetter(l)
	if !l.parcel.more && l.staleBefore == k.StaleBefore {
		m.endRefill()
	}
	if l.asked != nil {
		m.requester.recordPosted(l.asked)
	}
	k.Last, k.Marked, k.ReadAt, k.changed = l.body.GetNumber(), markOf(&letter{LetterBody: l.body}, facts.Self()).Seq, m.wall(), true
	k.LastRelease = wire.Release
	s.due, s.postedAt, s.failures, s.receiptAt, s.lastHave, m.copyCheck.proofs = false, m.now(), 0, 0, wire.Marshal(l.body.GetHave()), nil
	if l.body.GetHave().GetHead().GetLine() == facts.State().Head.Line && l.parcel.to <= facts.State().Head.Index {
		m.markCleared(l.parcel)
	}
	for _, raw := range l.body.GetEvents() {
		if id := wire.GuessID(raw.GetBody()); id.Device == facts.Self() {
			m.notifyMailed(id)
		}
	}
	if s.urgent && l.parcel.more || m.stored.hasOpenRequests() {
		s.scanAt, s.upTo = m.now(), allEvents
	} else if s.urgent || s.scanAt == 0 {
		s.scanAt, s.own = 0, min(s.own, k.Marked)
		m.scheduleScanForNew()
	}
	k.RevokedPosted = l.body.GetRevoked()
	k.ReadPosted, k.SidePosted = l.body.GetRead(), l.side
	k.EarlyPosted = receipts.GetEarly(l.body.GetEarly())
	k.LacksPosted = session.ReadLacks(l.body.GetLacks())
	if f := l.body.GetKeys(); f != nil && !l.parcel.isOld {
		m.rejoins.posted = demes.Sum(wire.Marshal(f))
	}
	m.dispatches.Posted(l.dispatched, timing.Wall(m.wall()+letterTTL))
	m.council.Posted(l.body.GetCouncil())
	m.proofs.Posted(l.body.GetProof())
	m.recordWherePosted(l)
	s.urgent, s.hasNewMessage = false, s.hasNewMessage && !bytes.Equal(s.lastHave, wire.Marshal(m.have()))
	s.scheduleGapCheck(m.now())
	m.publishStatus()
}

// updateOwesLetter records whether the others need a further letter after one that was posted.
func (m *Mailbox) updateOwesLetter(l *Letter) {
	k := &m.stored
	isOrderCut := l.body.GetOrder() != nil && l.parcel.to < l.parcel.signed.Index // it counts only with the rest
	if isOrderCut && l.parcel.isOld {
		k.Cut = cutOrder{l.Box, l.parcel.signed.Index}
	}
	confirmsBox := !l.parcel.isOld && l.body.GetBox() == k.newest().Index
	hasRevocations := bytes.Equal(l.body.GetRevoked(), m.revocations.hash)
	hasAcceptances := len(l.body.GetAccepted()) >= len(m.joinBoxes.Accepted())
	hasExclusions := hasRevocations && k.RemovalFrom == 0
	saysAll := confirmsBox && hasExclusions && hasAcceptances
	k.OwesLetter = isOrderCut || k.OwesLetter && !saysAll
}

// Failed records that no relay accepted a letter (store-and-forward message), and schedules a retry with backoff.
// If the chat has since moved to other relays, its contents go there instead, because the old relays may be gone
// and would block all later letters.
func (m *Mailbox) Failed(l *Letter) {
	k, s := &m.stored, &m.schedule
	s.due, s.urgent, s.postedAt, s.scanAt = false, false, m.now(), 0
	s.failures++
	if l.parcel.isOld && len(k.Boxes) > 0 && !slices.Equal(l.parcel.box.Relays, m.Relays()) {
		if len(m.Relays()) == 0 {
			k.Order, k.Settled = max(k.Order, l.parcel.to), max(k.Settled, l.parcel.to)
		}
		m.skipsOldBoxes, s.failures, k.changed = true, 0, true
		m.stragglers.forget()
		m.stragglers.markAll()
		k.Unheard = k.RelaysAt // the others may not find the new relays
		m.publishStatus()
	}
	s.scheduleScan(m.now(), 0, allEvents)
	m.scheduleDispatches()
	s.received, s.lastHave = true, nil
	s.scheduleGapCheck(m.now())
}
