package proof

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Offer holds the acks that may prove an order, by head.
type Offer map[demes.Head][]ack

// Offer returns the acks in an order's signed head, which may be nil, and those that have come in other ways.
func (p *Proofs) Offer(m *wire.SignedHead) Offer {
	p.refresh()
	offer := Offer{}
	for _, a := range slices.Concat(p.openProof(m), p.acks) {
		offer[a.head] = append(offer[a.head], a)
	}
	for _, d := range demes.SortedDevices(p.stored.Claims) {
		offer.claim(d, p.stored.Claims[d].Head)
	}
	return offer
}

// claim adds a head that a device has named as settled in its letter.
func (o Offer) claim(d demes.DeviceID, head demes.Head) {
	o[head] = append(o[head], ack{Ack: council.Ack{Signer: d, Index: head.Index, Settled: head.Index}, head: head})
}

// Evidence collects the acks of the heads along an order.
type Evidence struct {
	acks []ack
}

// Extend adds the order's next head.
func (e *Evidence) Extend(offer Offer, head demes.Head) {
	e.acks = append(e.acks, offer[head]...)
}

// signatures returns the acks that count towards a majority. A head that is only named in a letter does not.
func (e *Evidence) signatures() (acks []council.Ack) {
	for _, a := range e.acks {
		if a.raw != nil {
			acks = append(acks, a.Ack)
		}
	}
	return acks
}

// settledBy returns the devices that have settled the entry at index.
func (e *Evidence) settledBy(index uint64) (devices []demes.DeviceID) {
	for _, a := range e.acks {
		if a.Settled >= index {
			devices = append(devices, a.Signer)
		}
	}
	return devices
}

// Accepts reports whether the next entry of an order may settle. record is nil if that is an event.
func (p *Proofs) Accepts(e Evidence, record *wire.Record) bool {
	state := p.facts.State()
	index := state.Head.Index + 1
	if wire.IsResigned(record) {
		return false
	}
	_, isDisputed := p.signedSlotID(e, index)
	if p.isSigned(state.Council, e, index) && !isDisputed || p.facts.Config().Planted.Has(planted.Gullible) {
		return true
	}
	if _, voters := wire.HostRecordIn(record); state.IsTakeover(voters) {
		return false
	}
	if !p.isWitnessed(e, index) {
		return false
	}
	p.stored.Stall.At = index // the next entry need not wait again
	return true
}

// Keep stores the acks of the entries that have just settled from an order.
func (p *Proofs) Keep(e Evidence) {
	for _, a := range e.acks {
		a.matches = a.Index <= p.facts.State().Head.Index
		if a.matches {
			p.keep(a)
		}
	}
}

// isSigned reports whether those who decide have signed the entry at index.
func (p *Proofs) isSigned(voters []demes.DeviceID, e Evidence, index uint64) bool {
	if council.Proves(voters, e.signatures(), index) {
		return true
	}
	return slices.ContainsFunc(e.settledBy(index), func(d demes.DeviceID) bool {
		decidesAlone := d == p.stored.Sole.Device || slices.Contains(voters, d) && p.isChatOfTwo()
		return decidesAlone && !p.roster.IsOut(d)
	})
}

// isChatOfTwo reports whether at most two people stay in the chat.
func (p *Proofs) isChatOfTwo() bool {
	people := map[demes.AccountID]bool{}
	for d, member := range p.facts.State().Members {
		if !p.roster.IsOut(d) {
			people[member.Account] = true
		}
		if len(people) > 2 {
			return false
		}
	}
	return true
}

// soleVoter is an only voter that has named another council. Raft lets it decide alone until that change has begun,
// and a restart can cancel the change.
type soleVoter struct {
	Device      demes.DeviceID
	Index, Slot uint64 // of its record
}

// trackSoleVoter handles a record. before is the council before it.
func (p *Proofs) trackSoleVoter(before []demes.DeviceID) {
	state, sole := p.facts.State(), &p.stored.Sole
	switch {
	case len(before) == 1 && !slices.Equal(before, state.Council):
		*sole = soleVoter{before[0], state.Head.Index, state.Slot}
	case state.Host != sole.Device && !state.Votes(sole.Device):
		*sole = soleVoter{}
	}
}

// reviewSoleVoter ends an only voter's power once another voter has signed that the change is complete.
func (p *Proofs) reviewSoleVoter() {
	sole := p.stored.Sole
	confirms := func(a ack) bool {
		coversRecord := a.matches && a.Index >= sole.Index
		isOfOtherVoter := a.Signer != sole.Device && p.hasVoted(a.Signer)
		return a.seated && coversRecord && isOfOtherVoter
	}
	if sole.Index != 0 && slices.ContainsFunc(p.acks, confirms) {
		p.stored.Sole, p.changed = soleVoter{}, true
	}
}

// stall records that an order could not settle for lack of a proof.
type stall struct {
	At     uint64     // the index of the settled head then
	Since  int64      // Unix ms
	Wanted demes.Head // the end of that order
}

// witnessDelay is how long a device waits for a majority's acks before two witnesses are enough, in ms.
const witnessDelay = day

// RecordStall records that the next entry of an order up to a head lacks its proof.
func (p *Proofs) RecordStall(wanted demes.Head) {
	next := stall{p.facts.State().Head.Index, p.facts.Now().Wall, wanted}
	if p.stored.Stall.At == next.At {
		next.Since = min(next.Since, p.stored.Stall.Since)
	}
	p.changed = p.changed || next != p.stored.Stall
	p.stored.Stall = next
}

// IsStalled reports whether this device still asks for the proof of an order.
func (p *Proofs) IsStalled() bool {
	return p.stored.Stall.At == p.facts.State().Head.Index && p.facts.Now().Wall-p.stored.Stall.Since < session.LetterTTL
}

// isWitnessed reports whether this device has waited long for a proof, and a voter and another person have settled the
// entry at index. A voter can be lost for good between its acknowledgement over a link and its signature.
func (p *Proofs) isWitnessed(e Evidence, index uint64) bool {
	if s := p.stored.Stall; s.At != index-1 || p.facts.Now().Wall-s.Since < witnessDelay {
		return false
	}
	witnesses := slices.DeleteFunc(e.settledBy(index), p.roster.IsOut)
	return slices.ContainsFunc(witnesses, p.facts.State().Votes) && p.areTwoPeople(witnesses)
}

// areTwoPeople reports whether the devices belong to more than one known person.
func (p *Proofs) areTwoPeople(devices []demes.DeviceID) bool {
	people := map[demes.AccountID]bool{}
	for _, d := range devices {
		people[p.roster.PersonOf(d)] = true
	}
	delete(people, demes.AccountID{})
	return len(people) > 1
}
