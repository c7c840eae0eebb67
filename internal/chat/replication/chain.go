package replication

import (
	"errors"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of an order that is not proven yet (spec/log.md#subscribe).
const (
	MaxChainBytes = 32 << 20                   // of its entries; of a longer chain only the heads of its parts are retained
	MaxChainParts = 1 << 16                    // 16 GiB of log in parts of wire.MaxBatch
	ChainTimeout  = 3 * session.RequestTimeout // ms without a new part after which another device's chain replaces it
)

// chain buffers unverified settled entries that a device other than the host sent. It is applied once it leads to
// a trusted head. If it is too long to buffer, its entries are fetched again, part by part, once the heads between
// the parts are verified.
type chain struct {
	from     demes.DeviceID
	base     demes.Head           // Invariant: the chain starts at the local settled head, or is discarded
	head     demes.Head           // where it leads
	logMs    int64                // at head
	entries  []*wire.SettledEntry // from base to head; nil once they are too many
	size     int
	tooLong  bool           // its entries were too many
	parts    []demes.Head   // where its parts end
	at       int64          // Mono ms of the newest part
	evidence proof.Evidence // up to head
}

// add appends an unverified log entry to the buffer, and computes the log hash that applying it would give.
func (w *chain) add(entry *wire.SettledEntry, offer proof.Offer) {
	w.logMs = ledger.NextLogMs(w.logMs, entry.GetLogMs())
	w.head.Index++
	w.head.Hash = ledger.NextHash(w.head.Hash, w.logMs, wire.EntryHash(entry))
	w.evidence.Extend(offer, w.head)
	w.size += len(entry.GetEvent().GetBody()) + len(entry.GetEvent().GetPayload()) + len(entry.GetRecord().GetBody())
	if w.size > MaxChainBytes {
		w.entries, w.tooLong = nil, true
	}
	if !w.tooLong {
		w.entries = append(w.entries, entry)
	}
}

// chainFrom returns the chain (buffer of unverified log entries) for the given sender, creating it if needed.
func (u *catchUp) chainFrom(from demes.DeviceID) *chain {
	w := u.chain
	if w != nil && w.base == u.facts.State().Head && w.from == from {
		return w
	}
	fresh := u.newChain(from)
	current := w != nil && w.base == u.facts.State().Head
	active := current && u.peers.IsConnected(w.from) && u.facts.Now().Mono-w.at < ChainTimeout
	// Only one chain is retained between calls. While it is in use, any other sender gets a temporary one.
	if !active {
		u.chain = fresh
	}
	return fresh
}

// newChain returns an empty buffer for a sender's unverified log entries, starting at the end of the committed
// log.
func (u *catchUp) newChain(from demes.DeviceID) *chain {
	return &chain{from: from, base: u.facts.State().Head, head: u.facts.State().Head, logMs: u.facts.State().LogMs}
}

// trustedHeads returns the log positions (index and hash) against which entries from untrusted peers can be
// verified. All of them lie beyond the end of the local log.
func (u *catchUp) trustedHeads() (out []demes.Head) {
	out = slices.Concat([]demes.Head{u.forkAhead()}, u.proven, []demes.Head{u.signed.head})
	return slices.DeleteFunc(out, func(h demes.Head) bool {
		return h.Line != u.facts.State().Head.Line || h.Index <= u.facts.State().Head.Index
	})
}

// forkAhead returns the head where the line begins to which this device moves, or the zero value.
func (u *catchUp) forkAhead() demes.Head {
	if next, ok := u.recovery.NextLine(u.facts.State().Head.Line); u.facts.IsSwitchingLine() && ok && next != nil {
		return next.Base
	}
	return demes.Head{}
}

// evidenceFor returns what has to prove a chain that has reached a trusted head, or nil if a continuation does.
func (u *catchUp) evidenceFor(w *chain) *proof.Evidence {
	switch {
	case w.head == u.forkAhead():
		return nil
	case slices.Contains(u.proven, w.head):
		return u.evidence
	}
	return &w.evidence
}

// extendChain buffers log entries from a device other than the Raft leader, and applies them once they lead to a
// trusted log hash. It ignores them if no such hash is known or the sender is distrusted.
func (u *catchUp) extendChain(from demes.DeviceID, m *wire.Settled) error {
	milestones := u.trustedHeads()
	if len(milestones) == 0 || u.progress.Of(from).distrusted {
		return nil
	}
	w := u.chainFrom(from)
	if err := u.replayChain(w, milestones); err != nil {
		return err
	}
	if m.GetFrom() > w.head.Index+1 {
		return nil
	}
	for skip := w.head.Index + 1 - m.GetFrom(); skip < uint64(len(m.GetEntries())) && w.head.Index < u.recovery.Limit(); skip++ {
		entry := m.GetEntries()[skip]
		if entry.GetLine() != u.facts.State().Head.Line {
			break // from here on, the sender's log is in another line
		}
		w.add(entry, u.signed.offer)
		if err := u.verifyChain(w, milestones); err != nil {
			return err
		}
	}
	w.at = u.facts.Now().Mono
	if n := len(w.parts); n == 0 || w.parts[n-1] != w.head {
		w.parts = append(w.parts, w.head)
	}
	if len(w.parts) > MaxChainParts {
		u.chain = nil
	}
	return nil
}

// replayChain rechecks a chain (buffer of unverified log entries) against the given trusted log hashes. The
// recheck is needed because a hash may become trusted only after its entries have arrived.
func (u *catchUp) replayChain(w *chain, milestones []demes.Head) error {
	// There is nothing to check until the buffer has reached a milestone.
	if !slices.ContainsFunc(milestones, func(t demes.Head) bool { return t.Index <= w.head.Index }) {
		return nil
	}
	entries := w.entries // none of a long one: its parts are fetched again
	at := w.at
	*w = *u.newChain(w.from)
	w.at = at
	for _, entry := range entries {
		if w.head.Index >= u.recovery.Limit() {
			return nil
		}
		w.add(entry, u.signed.offer)
		if err := u.verifyChain(w, milestones); err != nil {
			return err
		}
	}
	return nil
}

// verifyChain applies the log entries buffered in w once they lead to one of the trusted log hashes in milestones.
// On a hash mismatch, it distrusts their sender and returns an error.
func (u *catchUp) verifyChain(w *chain, milestones []demes.Head) error {
	for _, t := range milestones {
		if t.Index != w.head.Index {
			continue
		}
		if t.Hash != w.head.Hash {
			u.chain = nil
			u.progress.Of(w.from).distrusted = true
			u.RequestMore()
			return fmt.Errorf("the order that %s tells differs at %d: %w", w.from.Short(), t.Index, errOtherOrder)
		}
		return u.applyChain(w)
	}
	return nil
}

// applyChain applies a chain that has reached a trusted head. Entries that lack a proof stay in it.
func (u *catchUp) applyChain(w *chain) error {
	evidence, isOfMember := u.evidenceFor(w), w.from != Stranger
	if w.tooLong && !isOfMember {
		return errUnproven
	}
	// An overflowed buffer has dropped its entries. Record the verified hashes, so that the entries can be fetched
	// again.
	if w.tooLong {
		u.chain, u.proven, u.evidence = nil, append(w.parts, w.head), evidence
		return nil
	}
	err := u.applyProven(w.from, w.entries, evidence)
	head := u.facts.State().Head
	w.base, w.entries, w.parts = head, w.entries[head.Index-w.base.Index:], nil
	switch {
	case err == nil:
		w.entries, w.size = nil, 0
	case errors.Is(err, errUnproven) && isOfMember:
		u.proven = nil
		u.proofs.RecordStall(w.head)
	default:
		u.chain = nil
	}
	return err
}

// IsDistrusted reports whether a device has sent log entries that contradicted a trusted log hash.
func (u *catchUp) IsDistrusted(d demes.DeviceID) bool { return u.progress.Get(d).distrusted }

// TrustAgain accepts log entries from all peers again, after this device's own log turned out to be the one that
// diverged.
func (u *catchUp) TrustAgain() {
	for _, p := range u.progress.All() {
		p.distrusted = false
	}
}
