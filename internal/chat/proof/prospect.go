package proof

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// prospect caches what would settle if Raft committed this device's whole log.
type prospect struct {
	base  demes.Head
	last  *wire.Entry // of the Raft log
	count int

	entries   []appended
	refusedAt uint64 // the Raft index of a record that no voter may sign; the entries end before it
}

type appended struct {
	journal.Entry
	head   demes.Head
	voters []demes.DeviceID // the council before it
}

func (p *Proofs) currentProspect() *prospect {
	logged, cache, base := p.hosts.Raft().Logged(), &p.prospect, p.facts.State().Head
	if len(logged) == 0 {
		*cache = prospect{refusedAt: math.MaxUint64}
		return cache
	}
	last := logged[len(logged)-1].Entry
	if cache.base == base && cache.last == last && cache.count == len(logged) {
		return cache
	}
	*cache = prospect{base: base, last: last, count: len(logged), refusedAt: math.MaxUint64}
	future := p.facts.State().Clone()
	for _, in := range logged {
		if in.IsCoveredBy(future) {
			continue
		}
		entry, voters := in.AsEntry(base.Line), future.Council
		if !future.Admits(entry.Record, p.facts.Config().Rules) {
			cache.refusedAt = in.Index
			break
		}
		if outcome, void := future.Apply(entry); outcome == ledger.Consumed {
			cache.entries = append(cache.entries, appended{session.EntryOf(future, entry, void), future.Head, voters})
		}
	}
	return cache
}

// ProvenUpTo lowers an index of the leader's log to before the first entry that would settle without a proof. The
// leader counts as a signer.
func (p *Proofs) ProvenUpTo(slot uint64) uint64 {
	future, offer, self := p.currentProspect(), p.Offer(nil), p.facts.Self()
	own := ack{Ack: council.Ack{Signer: self, Index: math.MaxUint64, Settled: math.MaxUint64}, raw: &wire.SignedHead{}}
	evidence := Evidence{acks: []ack{own}}
	for _, e := range future.entries {
		evidence.Extend(offer, e.head)
	}
	for _, e := range future.entries {
		if !p.isSigned(e.voters, evidence, e.Index) {
			return min(slot, e.Slot-1)
		}
	}
	return min(slot, future.refusedAt-1)
}

// maxUnsigned bounds the entries that AddUnsigned adds.
const maxUnsigned = 1024

// AddUnsigned extends the leader's settled entries, which may be nil, by those that a quorum has acknowledged up to a
// Raft index. Voters can then sign them without the same Raft log.
func (p *Proofs) AddUnsigned(m *wire.Settled, slot uint64) *wire.Settled {
	entries := p.currentProspect().entries
	if len(entries) == 0 || entries[0].Slot > slot {
		return m
	}
	if m == nil {
		m = &wire.Settled{From: entries[0].Index}
	}
	if isCut := m.From+uint64(len(m.Entries)) != entries[0].Index; isCut {
		return m
	}
	var end demes.Head
	for _, e := range entries[:min(len(entries), maxUnsigned)] {
		if e.Slot <= slot {
			m.Entries, end = append(m.Entries, session.PutEntry(e.Entry, e.Void == "")), e.head
		}
	}
	m.Signed = p.Attach(p.SignAsLeader(end), m.From)
	return m
}
