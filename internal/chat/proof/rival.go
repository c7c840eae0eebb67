package proof

import (
	"slices"
	"sort"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Verdict says how an order relates to the settled log.
type Verdict int

// The verdicts on an order.
const (
	Fits     Verdict = iota // nothing speaks against it
	Deferred                // it needs earlier entries or events first
	Doubted                 // it lacks a proof, or contradicts the log and may yet replace it
	Refused
)

// rival is an order that contradicts the settled log. It may come in several letters.
type rival struct {
	from   demes.DeviceID
	signed demes.Head // where its sender says that it ends
	branch

	rankedAt Version           // when it was last compared with the log
	changes  []rollback.Change // in its proven part
}

// Compare compares an order up to a signed head with the settled log, which must be durable. If the order outranks the
// log, Winner says so from then on.
func (p *Proofs) Compare(from demes.DeviceID, m *wire.Settled, signed demes.Head) Verdict {
	last := m.GetFrom() + uint64(len(m.GetEntries())) - 1
	if w := p.winner; w != nil && w.from == from && w.signed == signed && last <= w.end().Index {
		return Doubted
	}
	r := p.rival
	if isNextPart := r != nil && r.from == from && m.GetFrom() == r.end().Index+1; !isNextPart {
		fork, differs := p.findFork(m)
		if !differs {
			return Fits
		}
		r = &rival{from: from, branch: branch{fork: fork}}
	}
	r.extend(p.Offer(m.GetSigned()), m.GetEntries()[r.end().Index+1-m.GetFrom():]...)
	r.signed, p.rival = signed, r
	if p.isOutrankedBy(r) {
		p.winner = r
		return Doubted
	}
	if r.end().Index < signed.Index {
		return Doubted
	}
	p.rival = nil
	return Refused
}

// findFork returns the head after which an order's entries differ from those of the log.
func (p *Proofs) findFork(m *wire.Settled) (fork demes.Head, differs bool) {
	start := max(m.GetFrom(), p.facts.Log().First(), 2)
	end := min(m.GetFrom()+uint64(len(m.GetEntries())), p.facts.State().Head.Index+1)
	base, isHere := p.headAt(start - 1)
	if !isHere || start >= end {
		return fork, false
	}
	overlap := branch{fork: base}
	overlap.extend(nil, m.GetEntries()[start-m.GetFrom():end-m.GetFrom()]...)
	if p.HasSettled(overlap.end()) {
		return fork, false
	}
	shared := sort.Search(len(overlap.steps), func(i int) bool { return !p.HasSettled(overlap.steps[i].head) })
	overlap.steps = overlap.steps[:shared]
	return overlap.end(), true
}

// signers returns the devices that have signed or named a head of a branch, sorted.
func (b *branch) signers() []demes.DeviceID {
	all := map[demes.DeviceID]bool{}
	for _, a := range b.evidence.acks {
		all[a.Signer] = true
	}
	return demes.SortedDevices(all)
}

// isOutrankedBy reports whether another order is higher than this device's.
func (p *Proofs) isOutrankedBy(other *rival) bool {
	signers, bugs := other.signers(), p.facts.Config().Planted
	if !p.areTwoPeople(signers) || bugs.Has(planted.Proud) {
		return false
	}
	atFork, err := p.stateAt(other.fork.Index)
	if err != nil || !p.stillCounts(atFork.Council, signers) { // the error: this device has joined since
		return false
	}
	own, isWhole := p.ownBranch(other.fork)
	if !isWhole {
		return false
	}
	ours, theirs := p.replay(own, atFork), p.replay(&other.branch, atFork)
	ours.changes, theirs.changes = rollback.Uncontested(ours.changes, theirs.changes), rollback.Uncontested(theirs.changes, ours.changes)
	ours.KeepsChanges = len(rollback.Missing(theirs.changes, ours.changes)) == 0
	theirs.KeepsChanges = len(rollback.Missing(ours.changes, theirs.changes)) == 0
	if bugs.Has(planted.Nostalgic) {
		ours.HasSuccessors = theirs.HasSuccessors
	}
	other.rankedAt, other.changes = p.Version(), theirs.changes
	return theirs.Outranks(ours.Branch)
}

// stillCounts reports whether the signers of a branch can speak for the council at its fork. Former members cannot,
// nor can a former only voter: every founder is one.
func (p *Proofs) stillCounts(voters, signers []demes.DeviceID) bool {
	state := p.facts.State()
	if len(voters) == 1 {
		return slices.Equal(voters, state.Council)
	}
	return slices.ContainsFunc(signers, func(d demes.DeviceID) bool { return state.IsMember(d) && slices.Contains(voters, d) })
}

// Winner describes an order that outranks the settled log.
type Winner struct {
	Fork    uint64 // the last index that both share
	With    []demes.DeviceID
	Changes []rollback.Change // that it is proven to have
}

// Winner returns the order that outranks the settled log, or nil. The log must be durable.
func (p *Proofs) Winner() *Winner {
	w := p.winner
	if w != nil && w.rankedAt != p.Version() && !p.isOutrankedBy(w) {
		p.winner = nil
	}
	if p.winner == nil {
		return nil
	}
	isNoPeer := func(d demes.DeviceID) bool { return d == p.facts.Self() || !p.facts.Knows(d) }
	return &Winner{Fork: w.fork.Index, With: slices.DeleteFunc(w.signers(), isNoPeer), Changes: w.changes}
}

// Abandon records that this device is about to leave its order for the Winner.
func (p *Proofs) Abandon() {
	p.stored.Abandoned = max(p.stored.Abandoned, p.facts.State().Head.Index)
}

// MayHaveAbandoned reports whether a head that this device has once named may be of an order that it has left on
// purpose. Such a head is no sign of an old copy.
func (p *Proofs) MayHaveAbandoned(head demes.Head) bool { return head.Index <= p.stored.Abandoned }
