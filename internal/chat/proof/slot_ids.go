package proof

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// An entry's slot id is its slot and its term. The log's hash covers neither, so acks do (spec/log.md#slot-ids).

// maxRuns bounds the runs in an ack.
const maxRuns = 12

type slotID struct{ Slot, Term uint64 }

// run is the first of some entries that have consecutive slots and one term.
type run struct {
	Index uint64
	slotID
}

// runs describes the slot ids of a log's last entries, oldest first. The last run has no end.
type runs []run

// at returns the slot id of the entry at index. isKnown is false if that is before the first run.
func (rs runs) at(index uint64) (at slotID, isKnown bool) {
	for _, r := range slices.Backward(rs) {
		if r.Index <= index {
			return slotID{r.Slot + index - r.Index, r.Term}, true
		}
	}
	return at, false
}

// with returns the runs after the next entry. It does not modify rs.
func (rs runs) with(index uint64, next slotID) runs {
	if at, isKnown := rs.at(index); isKnown && at == next {
		return rs
	}
	return slices.Concat(rs[max(0, len(rs)+1-maxRuns):], runs{{index, next}})
}

// upTo returns the runs of the entries up to an index.
func (rs runs) upTo(index uint64) runs {
	for len(rs) > 0 && rs[len(rs)-1].Index > index {
		rs = rs[:len(rs)-1]
	}
	return rs
}

// encode returns the value of HeadBody.slot ids.
func (rs runs) encode() (numbers []uint64) {
	for _, r := range rs {
		numbers = append(numbers, r.Index, r.Slot, r.Term)
	}
	return numbers
}

func readRuns(numbers []uint64) (rs runs) {
	for ; len(numbers) >= 3; numbers = numbers[3:] {
		rs = append(rs, run{numbers[0], slotID{numbers[1], numbers[2]}})
	}
	return rs
}

// trackSlotID records the slot id of the entry that has just settled. lastSlot is the state's slot before it.
func (p *Proofs) trackSlotID(entry ledger.Entry, lastSlot uint64) {
	k, index := &p.stored, p.facts.State().Head.Index
	if last, _ := k.Runs.at(index - 1); last.Slot != lastSlot {
		k.Runs = nil // entries have settled while no proof was needed
	}
	k.Runs = k.Runs.with(index, slotID{entry.Slot, entry.Term})
	p.changed = p.changed || k.Runs[len(k.Runs)-1].Index == index
}

// runsUpTo returns the runs that this device can sign with a head of its settled log or its Raft log.
func (p *Proofs) runsUpTo(head demes.Head) runs {
	state, rs := p.facts.State(), p.stored.Runs
	if last, _ := rs.at(state.Head.Index); last.Slot != state.Slot || p.stored.Line != head.Line {
		rs = runs{{state.Head.Index, slotID{state.Slot, state.Term}}}
	}
	if head.Index <= state.Head.Index {
		return rs.upTo(head.Index)
	}
	for _, e := range p.currentProspect().entries {
		rs = rs.with(e.Index, slotID{e.Slot, e.Term})
		if e.head == head {
			return rs
		}
	}
	return nil
}

// seal signs an ack, with as many runs as fit into it.
func (p *Proofs) seal(body *wire.HeadBody) *wire.SignedHead {
	if p.IsNeeded() {
		body.Runs = p.runsUpTo(wire.GetHead(body.GetHead())).encode()
	}
	for len(body.Runs) > 0 && len(wire.Marshal(body)) > wire.MaxHeadBody {
		body.Runs = body.Runs[3:]
	}
	return wire.SealAck(p.facts.Config().Key, body)
}

// SignAsLeader returns the signature with which a host or leader names a head of its log.
func (p *Proofs) SignAsLeader(head demes.Head) *wire.SignedHead {
	return p.seal(&wire.HeadBody{Chat: p.facts.RawChatID(), Head: wire.PutHead(head)})
}

// signedSlotID returns the slot id of the entry at index that most voters have signed, or the zero value if none has.
// isDisputed reports whether as many have signed another.
func (p *Proofs) signedSlotID(e Evidence, index uint64) (best slotID, isDisputed bool) {
	var signers []demes.DeviceID
	votes := map[slotID]int{}
	for _, a := range e.acks {
		at, isKnown := a.runs.at(index)
		decides := p.facts.State().Votes(a.Signer) || a.Signer == p.stored.Sole.Device
		if !isKnown || a.Index < index || !decides || slices.Contains(signers, a.Signer) {
			continue
		}
		signers = append(signers, a.Signer)
		votes[at]++
		isDisputed = at != best && votes[at] == votes[best] || isDisputed && votes[at] < votes[best]
		if votes[at] > votes[best] {
			best = at
		}
	}
	return best, isDisputed
}

// ApplySignedID replaces the slot and term that an order's sender gives for the next entry by the signed ones. If no ack has
// them, it confines them to what is possible.
func (p *Proofs) ApplySignedID(e Evidence, entry *ledger.Entry) {
	state := p.facts.State()
	if p.facts.Config().Planted.Has(planted.Misplaced) {
		return
	}
	at, isDisputed := p.signedSlotID(e, state.Head.Index+1)
	if at.Slot == 0 || isDisputed {
		limit := p.slotIDLimit(e, state.Head.Index+1)
		at = slotID{max(min(entry.Slot, limit.Slot), state.Slot+1), max(min(entry.Term, limit.Term), state.Term)}
	}
	entry.Slot, entry.Term = at.Slot, at.Term
	if entry.Record != nil {
		entry.Term, _ = wire.HostRecordIn(entry.Record)
	}
}

// slotIDLimit returns the highest slot id that the signed slot ids of later entries leave for the entry at index.
func (p *Proofs) slotIDLimit(e Evidence, index uint64) (limit slotID) {
	for _, a := range e.acks {
		if len(a.runs) == 0 || a.runs[0].Index <= index || !p.facts.Knows(a.Signer) {
			continue
		}
		first := a.runs[0]
		limit = slotID{max(limit.Slot, first.Slot-min(first.Index-index, first.Slot)), max(limit.Term, first.Term)}
	}
	if limit.Slot == 0 {
		return slotID{math.MaxUint64, math.MaxUint64}
	}
	return limit
}
