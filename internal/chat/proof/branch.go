package proof

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of the entries after a fork that are compared.
const (
	maxBranch      = 1 << 16
	maxBranchBytes = 32 << 20 // of the records, and the events that change the state
)

// branch is the part of an order after a fork.
type branch struct {
	fork     demes.Head // the last shared head
	steps    []step
	size     int
	evidence Evidence
}

// step is an entry of a branch. Of an event that changes nothing but the order, it has only the mark.
type step struct {
	head   demes.Head
	logMs  int64
	record *wire.Record
	event  *demes.Event
	mark   demes.Mark
}

func (b *branch) end() demes.Head {
	if len(b.steps) == 0 {
		return b.fork
	}
	return b.steps[len(b.steps)-1].head
}

// extend adds entries. Their stamps are log times already, or no ack matches.
func (b *branch) extend(offer Offer, entries ...*wire.SettledEntry) {
	for _, entry := range entries {
		if len(b.steps) == maxBranch || b.size > maxBranchBytes {
			return
		}
		next := step{head: b.end(), logMs: entry.GetLogMs(), record: entry.GetRecord(), mark: wire.GetMark(entry.GetHeld())}
		next.head.Index++
		next.head.Hash = ledger.NextHash(next.head.Hash, entry.GetLogMs(), wire.EntryHash(entry))
		if raw := entry.GetEvent(); raw != nil {
			id := wire.GuessID(raw.GetBody())
			next.mark = demes.Mark{Device: id.Device, Seq: id.Seq, Hash: wire.EntryHash(entry)}
			if e, err := wire.ReadEvent(raw); err == nil && e.Kind.Decides() {
				next.event = e
				b.size += e.Size()
			}
		}
		b.size += len(next.record.GetBody())
		b.steps = append(b.steps, next)
		b.evidence.Extend(offer, next.head)
	}
}

// ownBranch returns the settled log after a fork. isWhole is false if that is too long to compare.
func (p *Proofs) ownBranch(fork demes.Head) (own *branch, isWhole bool) {
	p.SignLog()
	own, offer := &branch{fork: fork}, p.Offer(nil)
	for last := (demes.Head{}); last != own.end(); {
		last = own.end()
		entries, _ := p.facts.Store().Settled(p.facts.ChatID(), last.Index+1, wire.MaxBatch) // an error ends the chat
		for _, entry := range entries {
			own.extend(offer, session.PutEntry(entry, entry.Event != nil && !entry.Event.Kind.Decides()))
		}
	}
	return own, own.end() == p.facts.State().Head
}

// provenPart is a branch as far as its acks prove it.
type provenPart struct {
	council.Branch
	changes []rollback.Change
}

// replay applies a branch to the state at its fork, as far as it is proven. So the result depends on the branch alone,
// and not on whom this device knows.
func (p *Proofs) replay(b *branch, atFork *ledger.State) (proven provenPart) {
	acks, state := b.evidence.signatures(), atFork.Clone()
	for _, s := range b.steps {
		entry, voters := p.entryOf(s, state), state.Council
		if !council.Proves(voters, acks, s.head.Index) || wire.IsResigned(s.record) {
			break
		}
		before := rollback.Baseline(state, entry.Event)
		outcome, _ := state.Apply(entry)
		if outcome != ledger.Consumed {
			break
		}
		proven.changes = append(proven.changes, rollback.Between(before, state, entry.Event)...)
		proven.Term, proven.Head = state.Term, s.head
		if !slices.Equal(voters, state.Council) && council.Succeeds(atFork.Council, state.Council, acks, s.head.Index) {
			proven.HasSuccessors = true
		}
	}
	return proven
}

// entryOf returns the next entry for a state. An event that this device lacks counts as one without effect.
func (p *Proofs) entryOf(s step, state *ledger.State) ledger.Entry {
	entry := ledger.Entry{Line: s.head.Line, LogMs: s.logMs, Record: s.record, Event: s.event}
	if s.record != nil {
		entry.Term, _ = wire.HostRecordIn(s.record)
		return entry
	}
	if entry.Event == nil {
		entry.Event = p.heldEvent(s.mark)
	}
	if author := state.Members[s.mark.Device]; entry.Event == nil && author != nil {
		id := demes.EventID{Device: s.mark.Device, Seq: s.mark.Seq}
		entry.Event = &demes.Event{Chat: state.Chat, ID: id, Kind: demes.KindAmend, Prev: author.LastHash, Hash: s.mark.Hash}
	}
	return entry
}

// heldEvent returns the pending or settled event with a mark, or nil.
func (p *Proofs) heldEvent(mark demes.Mark) *demes.Event {
	id := demes.EventID{Device: mark.Device, Seq: mark.Seq}
	e := p.facts.Pending().Get(id)
	if e == nil {
		stored, _, _ := p.facts.Store().Event(p.facts.ChatID(), id) // an error ends the chat
		e = stored.Event
	}
	if e == nil || e.Hash != mark.Hash {
		return nil
	}
	return e
}
