package proof

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxAcks bounds the acks that are read from one proof.
	maxAcks = 64
	// maxOpenAcks bounds one device's acks beyond the proven head.
	maxOpenAcks = 8
)

// ack is a verified signature of a head.
type ack struct {
	council.Ack
	head    demes.Head
	seated  bool
	runs    runs
	raw     *wire.SignedHead // nil: the head is only named in the signer's letter
	matches bool             // the settled log has the head
}

func newAck(m *wire.SignedHead, body *wire.HeadBody) ack {
	head := wire.GetHead(body.GetHead())
	return ack{
		Ack: council.Ack{
			Signer: wire.Device(m.GetDevice()), Index: head.Index, Term: body.GetTerm(), Settled: head.Index - body.GetUnsettled(),
		},
		head: head, seated: body.GetSeated(), runs: readRuns(body.GetRuns()),
		raw: &wire.SignedHead{Body: m.GetBody(), Device: m.GetDevice(), Signature: m.GetSignature()},
	}
}

// compareAcks sorts the acks that say more to the front.
func compareAcks(a, b ack) int {
	order := cmp.Or(cmp.Compare(b.Index, a.Index), cmp.Compare(b.Settled, a.Settled), cmp.Compare(b.Term, a.Term))
	switch {
	case order != 0 || a.seated == b.seated:
		return order
	case a.seated:
		return -1
	}
	return 1
}

// open returns the valid acks of this line.
func (p *Proofs) open(raws []*wire.SignedHead) (acks []ack) {
	for _, m := range raws[:min(len(raws), maxAcks)] {
		body, err := p.facts.Checker().OpenAck(m, p.facts.ChatID())
		if err == nil && body.GetHead().GetLine() == p.facts.State().Head.Line {
			acks = append(acks, newAck(m, body))
		}
	}
	return acks
}

// openProof returns the valid acks in a signed head, which is one of them.
func (p *Proofs) openProof(m *wire.SignedHead) []ack {
	return p.open(append([]*wire.SignedHead{m}, m.GetAcks()...))
}

// Add keeps the acks of a signed head.
func (p *Proofs) Add(m *wire.SignedHead) {
	if m != nil && p.IsNeeded() {
		p.keep(p.openProof(m)...)
	}
}

// keep stores the acks that say something new.
func (p *Proofs) keep(acks ...ack) {
	p.followLine()
	for _, a := range acks {
		if a.raw == nil || !p.facts.Knows(a.Signer) {
			continue
		}
		if slices.ContainsFunc(p.acks, func(known ack) bool { return p.supersedes(known, a) }) {
			continue
		}
		p.acks = slices.DeleteFunc(p.acks, func(known ack) bool { return p.supersedes(a, known) })
		at, _ := slices.BinarySearchFunc(p.acks, a, compareAcks)
		p.acks = slices.Insert(p.acks, at, a)
		p.matchAcks()
		p.pruneAcks()
		if slices.ContainsFunc(p.acks, func(kept ack) bool { return kept.raw == a.raw }) { // or retries would never end
			p.changed = true
			p.version.news++
		}
	}
}

// supersedes reports whether one ack makes another needless. Up to the proven head, a device's best is enough.
func (p *Proofs) supersedes(a, other ack) bool {
	isInProof := a.matches && a.Index <= p.stored.Proven
	saysMore := (isInProof || a.head == other.head) && compareAcks(a, other) <= 0
	mayBeOverwritten := a.Term > other.Term && !other.matches && other.Settled < other.Index
	return a.Signer == other.Signer && (saysMore || mayBeOverwritten)
}

// matchAcks marks the acks whose heads the log has reached, and drops those of another order.
func (p *Proofs) matchAcks() {
	kept := p.acks[:0]
	for _, a := range p.acks {
		isOpen := false
		if !a.matches {
			hash, isHere := p.facts.HashAt(a.Index)
			a.matches = isHere && hash == a.head.Hash
			isOpen = !isHere && a.Index >= p.facts.Log().First()
		}
		if a.matches || isOpen {
			kept = append(kept, a)
		}
	}
	p.acks = kept
}

// pruneAcks drops the acks that no proof needs.
func (p *Proofs) pruneAcks() {
	open, isComplete := map[demes.DeviceID]int{}, map[demes.DeviceID]bool{}
	p.acks = slices.DeleteFunc(p.acks, func(a ack) bool {
		open[a.Signer]++
		switch {
		case !p.hasVoted(a.Signer): // it may get a vote in the entries that are missing
			return a.matches || open[a.Signer] > 1
		case !a.matches || a.Index > p.stored.Proven:
			return open[a.Signer] > maxOpenAcks
		case isComplete[a.Signer]:
			return true
		}
		isComplete[a.Signer] = true
		return false
	})
}

func (p *Proofs) hasVoted(d demes.DeviceID) bool {
	state := p.facts.State()
	votesNow := d == state.Host || state.Votes(d)
	return d == p.facts.Self() || votesNow || slices.Contains(p.stored.Former, d)
}

// matching returns the acks of the settled log's heads in a range of indices, the best first.
func (p *Proofs) matching(from, to uint64) (acks []ack) {
	for _, a := range p.acks {
		if a.matches && from <= a.Index && a.Index <= to {
			acks = append(acks, a)
		}
	}
	return acks
}

// advanceProven moves the proven head to the last one that a majority has signed.
func (p *Proofs) advanceProven() {
	k, state := &p.stored, p.facts.State()
	for _, a := range p.matching(k.Proven+1, state.Head.Index) {
		voters := state.Council
		if a.Index <= k.ChangedAt {
			voters = k.previous()
		}
		evidence := Evidence{acks: p.matching(a.Index, a.Index)}
		if p.isSigned(voters, evidence, a.Index) {
			k.Proven, p.changed = a.Index, true
			return
		}
	}
}

// Proven returns the index up to which this device can prove its log.
func (p *Proofs) Proven() uint64 {
	p.refresh()
	return p.stored.Proven
}

// IsIncomplete reports whether this device is a voter that cannot prove a settled event.
func (p *Proofs) IsIncomplete() bool {
	return p.Proven() < p.stored.EventAt && p.facts.State().Votes(p.facts.Self())
}

// Newest returns the last proven head with its whole proof, or nil.
func (p *Proofs) Newest() *wire.SignedHead {
	head, isHere := p.headAt(p.Proven())
	if !isHere || head.Index == 0 {
		return nil
	}
	own := p.sign(head)
	if p.maySign() {
		p.keep(own)
	}
	return p.Attach(own.raw, 0)
}

// Attach returns a signed head of the settled log with the proof of the entries from an index on. m may be nil.
func (p *Proofs) Attach(m *wire.SignedHead, from uint64) *wire.SignedHead {
	p.refresh()
	acks := p.openProof(m)
	if len(acks) == 0 {
		return m
	}
	outer := acks[0]
	acks = append(acks, p.matching(from, outer.Index)...)
	slices.SortStableFunc(acks, compareAcks)
	isIncluded := map[demes.DeviceID]bool{outer.Signer: true}
	for _, a := range acks {
		if a.Index >= from && !isIncluded[a.Signer] {
			isIncluded[a.Signer] = true
			outer.raw.Acks = append(outer.raw.Acks, a.raw)
		}
	}
	return outer.raw
}

func (p *Proofs) headAt(index uint64) (head demes.Head, isHere bool) {
	head = demes.Head{Line: p.facts.State().Head.Line, Index: index}
	if base := p.facts.Log().Base(); index == base.Index && index != 0 {
		head.Hash = base.Hash
		return head, true
	}
	head.Hash, isHere = p.facts.HashAt(index)
	return head, isHere
}

// HasSettled reports whether the settled log has a head.
func (p *Proofs) HasSettled(head demes.Head) bool {
	own, isHere := p.headAt(head.Index)
	return isHere && own == head
}

func (p *Proofs) encodeAcks() []byte {
	all := &wire.ProofLetter{}
	for _, a := range p.acks {
		all.Acks = append(all.Acks, a.raw)
	}
	return wire.Marshal(all)
}

func (p *Proofs) restoreAcks() error {
	all := &wire.ProofLetter{}
	if err := wire.Unmarshal(p.stored.Acks, all); err != nil {
		return err
	}
	for _, m := range all.GetAcks() {
		body := &wire.HeadBody{}
		if err := wire.Unmarshal(m.GetBody(), body); err != nil {
			return err
		}
		p.acks = append(p.acks, newAck(m, body))
	}
	return nil
}
