package proof

import (
	"slices"
	"sort"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// maxBranch bounds the entries after a fork that are compared.
const maxBranch = 1 << 16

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
	from demes.DeviceID
	branch
	hasWon bool
}

// branch is the part of an order after a fork.
type branch struct {
	fork     demes.Head // the last shared head
	steps    []step
	evidence Evidence
}

type step struct {
	head   demes.Head
	term   uint64
	voters []demes.DeviceID // nil: the entry is no host record
}

func (b *branch) end() demes.Head {
	if len(b.steps) == 0 {
		return b.fork
	}
	return b.steps[len(b.steps)-1].head
}

// extend adds entries. Their stamps are log times already, or no ack matches.
func (b *branch) extend(offer Offer, entries ...*wire.SettledEntry) {
	for _, entry := range entries[:min(len(entries), maxBranch-len(b.steps))] {
		next := step{head: b.end()}
		next.head.Index++
		next.head.Hash = ledger.NextHash(next.head.Hash, entry.GetLogMs(), wire.EntryHash(entry))
		next.term, next.voters = wire.HostRecordIn(entry.GetRecord())
		next.voters = slices.Clone(next.voters[:min(len(next.voters), council.MaxVoters)])
		b.steps = append(b.steps, next)
		b.evidence.Extend(offer, next.head, nil)
	}
}

// Compare compares an order up to a signed head with the settled log, which must be durable. If the order outranks the
// log, Rollback says so from then on.
func (p *Proofs) Compare(from demes.DeviceID, m *wire.Settled, signed demes.Head) Verdict {
	r := p.rival
	if r != nil && r.hasWon {
		return Deferred
	}
	if isNextPart := r != nil && r.from == from && m.GetFrom() == r.end().Index+1; !isNextPart {
		fork, differs := p.findFork(m)
		if !differs {
			return Fits
		}
		r = &rival{from: from, branch: branch{fork: fork}}
	}
	r.extend(p.Offer(m.GetSigned()), m.GetEntries()[r.end().Index+1-m.GetFrom():]...)
	r.hasWon, p.rival = p.isOutrankedBy(&r.branch), r
	if r.hasWon {
		p.stored.Abandoned = max(p.stored.Abandoned, p.facts.State().Head.Index)
	}
	if r.hasWon || r.end().Index < signed.Index {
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

// isOutrankedBy reports whether this device has to leave its order for another.
func (p *Proofs) isOutrankedBy(other *branch) bool {
	var signers []demes.DeviceID
	for _, a := range other.evidence.acks {
		signers = append(signers, a.Signer)
	}
	if !p.areTwoPeople(signers) || p.facts.Config().Planted.Has(planted.Proud) {
		return false
	}
	atFork, err := p.stateAt(other.fork.Index)
	if err != nil || !p.stillCounts(atFork.Council, signers) { // the error: this device has joined since
		return false
	}
	own, isWhole := p.ownBranch(other.fork)
	return isWhole && p.provenPart(other, atFork).Outranks(p.provenPart(own, atFork))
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

// ownBranch returns the settled log after a fork. isWhole is false if that is too long to compare.
func (p *Proofs) ownBranch(fork demes.Head) (own *branch, isWhole bool) {
	p.SignLog()
	own, offer := &branch{fork: fork}, p.Offer(nil)
	for len(own.steps) < maxBranch {
		entries, _ := p.facts.Store().Settled(p.facts.ChatID(), own.end().Index+1, wire.MaxBatch) // an error ends the chat
		if len(entries) == 0 {
			break
		}
		for _, entry := range entries {
			own.extend(offer, session.PutEntry(entry, true))
		}
	}
	return own, own.end() == p.facts.State().Head
}

// provenPart returns the rank of a branch, as far as the acks of known devices prove it.
func (p *Proofs) provenPart(b *branch, atFork *ledger.State) (proven council.Branch) {
	acks := slices.DeleteFunc(p.signatures(b.evidence), func(a council.Ack) bool { return !p.facts.Knows(a.Signer) })
	term, voters := atFork.Term, atFork.Council
	for _, s := range b.steps {
		if !council.Proves(voters, acks, s.head.Index) {
			break
		}
		if len(s.voters) > 0 {
			term, voters = s.term, slices.Compact(slices.SortedFunc(slices.Values(s.voters), demes.DeviceID.Compare))
		}
		proven = council.Branch{Term: term, Head: s.head}
	}
	return proven
}

// Rollback returns the index to which the log has to be rolled back, because another order outranks it.
func (p *Proofs) Rollback() (to uint64, isDue bool) {
	if p.rival == nil || !p.rival.hasWon {
		return 0, false
	}
	return p.rival.fork.Index, true
}

// MayHaveAbandoned reports whether a head that this device has once named may be of an order that it has left on
// purpose. Such a head is no sign of an old copy.
func (p *Proofs) MayHaveAbandoned(head demes.Head) bool { return head.Index <= p.stored.Abandoned }
