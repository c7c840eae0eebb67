package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// The state says who is a member in one line. A device also knows of removals that are pending,
// and remembers those of any line (docs/protocol.md#removals).

// IsOut reports whether a device is no member, has left, or is being removed. It gets no contents.
func (s *Session) IsOut(d demes.DeviceID) bool {
	m := s.state.Members[d]
	return m == nil || m.Leaving || s.RemovalOf(m) != nil || s.IsRevoked(d) || s.IsDeparting(m.Account) ||
		slices.ContainsFunc(s.PendingRemovals(), func(r *wire.Removal) bool { return wire.Device(r.GetDevice()) == d })
}

// RemovalOf returns the remembered removal of a membership; nil: there is none.
func (s *Session) RemovalOf(m *ledger.Member) *wire.Removal {
	for _, r := range s.excluded.GetRemovals() {
		if m != nil && r.GetSinceIndex() == m.SinceIndex && wire.Device(r.GetDevice()) == m.Device {
			return r
		}
	}
	return nil
}

// WasRemoved reports whether a person was removed, and has not been invited again.
func (s *Session) WasRemoved(account demes.AccountID) bool {
	return slices.ContainsFunc(s.excluded.GetRemovals(), func(r *wire.Removal) bool { return IsOfPerson(r, account) })
}

// IsOfPerson reports whether a removal is that of a whole account.
func IsOfPerson(r *wire.Removal, account demes.AccountID) bool {
	return r.GetPerson() && demes.AccountID(wire.HashOf(r.GetAccount())) == account
}

// Removals returns the removal of a member; with person, those of all devices of its account.
func (s *Session) Removals(target *ledger.Member, person bool, by demes.DeviceID) (out []*wire.Removal) {
	for _, d := range demes.SortedDevices(s.state.Members) {
		if m := s.state.Members[d]; m == target || person && m.Account == target.Account {
			out = append(out, &wire.Removal{Device: d[:], Account: m.Account[:], SinceIndex: m.SinceIndex, Person: person, By: by[:]})
		}
	}
	return out
}

// PendingRemovals returns the removals in commits that have not settled. Those of people also
// concern a device that came in after their epoch: whoever let it in has missed them.
func (s *Session) PendingRemovals() (out []*wire.Removal) {
	for _, d := range demes.SortedDevices(s.pending.Commits) {
		for _, e := range s.pending.Logs[d] {
			out = append(out, s.removalsIn(e, true)...)
		}
	}
	return out
}

// Remover returns the earliest pending commit that removes a device; nil: there is none.
func (s *Session) Remover(d demes.DeviceID) (first *demes.Event) {
	for by, seq := range s.pending.Commits {
		e := s.pending.Get(demes.EventID{Device: by, Seq: seq})
		removes := slices.ContainsFunc(s.RemovalsIn(e), func(r *wire.Removal) bool { return wire.Device(r.GetDevice()) == d })
		if removes && (first == nil || e.Before(first)) {
			first = e
		}
	}
	return first
}

// RemovalsIn returns whom an event that has not been applied removes by right, whatever becomes of
// its MLS commit. Taking out a device that has left is no removal.
func (s *Session) RemovalsIn(e *demes.Event) []*wire.Removal { return s.removalsIn(e, false) }

func (s *Session) removalsIn(e *demes.Event, alsoLater bool) (out []*wire.Removal) {
	if e == nil || e.Kind != demes.KindCommit {
		return nil
	}
	author, commit := s.state.Members[e.ID.Device], &wire.Commit{}
	if author == nil || wire.Unmarshal(e.Payload, commit) != nil {
		return nil
	}
	named := map[demes.DeviceID]bool{}
	for _, change := range commit.GetChanges() {
		named[wire.Device(change.GetRemove())] = true
	}
	people := map[demes.AccountID]bool{}
	for _, d := range demes.SortedDevices(named) {
		m := s.state.Members[d]
		switch {
		case m == nil || m.SinceEpoch > commit.GetEpoch() && (!alsoLater || len(commit.GetNotes()) == 0) || s.hadLeft(m, e) || !ledger.MayRemove(author, m):
		case m.Account == author.Account && ledger.IsDeparture(e): // it leaves with its person
		case m.Account == author.Account:
			out = append(out, s.Removals(m, false, author.Device)...)
		case !people[m.Account] && s.namesAll(m.Account, named, e):
			people[m.Account] = true
			out = append(out, s.Removals(m, true, author.Device)...)
		}
	}
	return out
}

// hadLeft reports whether a member may have left in the log that the author of an event had.
func (s *Session) hadLeft(m *ledger.Member, e *demes.Event) bool {
	sawMore := e.Seen.Line != s.state.Head.Line || e.Seen.Index > s.state.Head.Index
	return m.Leaving || sawMore && slices.ContainsFunc(s.pending.Logs[m.Device], func(e *demes.Event) bool { return e.Kind == demes.KindLeave })
}

// namesAll reports whether named has all devices of an account that the author of an event knew.
func (s *Session) namesAll(account demes.AccountID, named map[demes.DeviceID]bool, e *demes.Event) bool {
	for d, m := range s.state.Members {
		if m.Account == account && !named[d] && !m.Leaving && m.SinceIndex <= s.SeenBy(e) {
			return false
		}
	}
	return true
}

// SeenBy returns the index up to which the author of an event had this device's log.
func (s *Session) SeenBy(e *demes.Event) uint64 {
	return min(e.Seen.Index, s.lines.SharedUpTo(e.Seen.Line, s.state.Head.Line))
}

// NotesFor returns the newest notes of removals that the log of a peer may lack: this device's own
// log lacks them, or the peer is in another line.
func (s *Session) NotesFor(p *Peer) (out []*wire.RemovalNote) {
	for _, r := range slices.Backward(s.excluded.GetRemovals()) {
		m := s.state.Members[wire.Device(r.GetDevice())]
		undone := m != nil && !m.Leaving && m.SinceIndex == r.GetSinceIndex()
		if r.GetNote() != nil && len(out) < wire.MaxNotes && (undone || p.line != s.state.Head.Line) {
			out = append(out, r.GetNote())
		}
	}
	return out
}

// SetRemovals replaces the remembered removals.
func (s *Session) SetRemovals(all []*wire.Removal) { s.excluded.Removals = all }

// SetCancelled replaces the remembered invites.
func (s *Session) SetCancelled(all []*wire.CancelledInvite) { s.excluded.Invites = all }
