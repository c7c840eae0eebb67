package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The ledger state lists the members of one line (log branch). A device also knows the pending removals, and
// remembers removals made in any line (spec/members.md#removals).

// RemovalOf returns the record of member m's removal from the chat, or nil if m has not been removed since it last
// joined. Removals on other forks of the log count too.
func (ro *Roster) RemovalOf(m *ledger.Member) *wire.Removal {
	for _, r := range ro.excluded.GetRemovals() {
		if m != nil && r.GetSinceIndex() == m.SinceIndex && wire.Device(r.GetDevice()) == m.Device {
			return r
		}
	}
	return nil
}

// WasRemoved reports whether account was removed from the chat and has not been invited again.
func (ro *Roster) WasRemoved(account demes.AccountID) bool {
	return slices.ContainsFunc(ro.excluded.GetRemovals(), func(r *wire.Removal) bool { return IsOfPerson(r, account) })
}

// IsRemovedInLog reports whether the last membership of account in the current log ended by a removal. Unlike
// WasRemoved, it ignores an invitation on an abandoned fork, which other members may never have seen.
func (ro *Roster) IsRemovedInLog(account demes.AccountID) bool {
	state := ro.facts.state
	if account == (demes.AccountID{}) || state.DevicesOf(account) > 0 {
		return false
	}
	var removedAt, leftAt uint64
	for d, gone := range state.Gone {
		switch {
		case gone.Keeper || ro.PersonOf(d) != account:
		case ro.Departed(d) || ro.WasRevoked(d):
			leftAt = max(leftAt, gone.Index)
		default:
			removedAt = max(removedAt, gone.Index)
		}
	}
	return removedAt > leftAt
}

// IsOfPerson reports whether r removes the given account as a whole, rather than a single device.
func IsOfPerson(r *wire.Removal, account demes.AccountID) bool {
	return r.GetPerson() && demes.AccountID(wire.HashOf(r.GetAccount())) == account
}

// Removals returns records stating that the given device removes the target member from the chat. There is one
// record for the target device or, if person is true, one for each device of its account.
func (ro *Roster) Removals(target *ledger.Member, person bool, by demes.DeviceID) (out []*wire.Removal) {
	for _, d := range demes.SortedDevices(ro.facts.state.Members) {
		if m := ro.facts.state.Members[d]; m == target || person && m.Account == target.Account {
			out = append(out, &wire.Removal{Device: d[:], Account: m.Account[:], SinceIndex: m.SinceIndex, Person: person, By: by[:]})
		}
	}
	return out
}

// PendingRemovals returns the member removals that have been requested but are not yet in the committed log.
// Removing a person covers all their devices, including any added concurrently.
func (ro *Roster) PendingRemovals() (out []*wire.Removal) {
	for _, d := range demes.SortedDevices(ro.facts.pending.Commits) {
		for _, e := range ro.facts.pending.Logs[d] {
			out = append(out, ro.removalsIn(e, true)...)
		}
	}
	return out
}

// PendingRemovalOf returns the earliest pending MLS commit that removes device d, or nil if there is none.
func (ro *Roster) PendingRemovalOf(d demes.DeviceID) (first *demes.Event) {
	for by, seq := range ro.facts.pending.Commits {
		e := ro.facts.pending.Get(demes.EventID{Device: by, Seq: seq})
		removes := slices.ContainsFunc(ro.RemovalsIn(e), func(r *wire.Removal) bool { return wire.Device(r.GetDevice()) == d })
		if removes && (first == nil || e.Before(first)) {
			first = e
		}
	}
	return first
}

// RemovalsIn returns the authorized member removals in MLS commit e, omitting members that had already left. Call
// it before applying e, which may still turn out to be invalid.
func (ro *Roster) RemovalsIn(e *demes.Event) []*wire.Removal { return ro.removalsIn(e, false) }

// removalsIn returns the member removals that MLS commit e makes and is authorized to make. Call it before
// applying e. Devices that joined after e was written are omitted unless alsoLater is true.
func (ro *Roster) removalsIn(e *demes.Event, alsoLater bool) (out []*wire.Removal) {
	if e == nil || e.Kind != demes.KindCommit {
		return nil
	}
	author, commit := ro.facts.state.Members[e.ID.Device], &wire.Commit{}
	if author == nil || wire.UnmarshalChanges(e.Payload, commit) != nil {
		return nil
	}
	named := map[demes.DeviceID]bool{}
	for _, change := range commit.GetChanges() {
		named[wire.Device(change.GetRemove())] = true
	}
	people := map[demes.AccountID]bool{}
	for _, d := range demes.SortedDevices(named) {
		m := ro.facts.state.Members[d]
		if m == nil {
			continue
		}
		// A device that joined after e was written is covered only if e includes signed removal notices.
		joinedLater := m.SinceEpoch > commit.GetEpoch()
		coversLater := alsoLater && len(commit.GetRemovalProofs()) > 0
		if joinedLater && !coversLater {
			continue
		}
		switch {
		case ro.hadLeft(m, e) || !ledger.MayRemove(author, m):
		case m.Account == author.Account && ledger.IsDeparture(e): // the device leaves together with its owner
		case m.Account == author.Account:
			out = append(out, ro.Removals(m, false, author.Device)...)
		case !people[m.Account] && ro.namesAll(m.Account, named, e):
			people[m.Account] = true
			out = append(out, ro.Removals(m, true, author.Device)...)
		}
	}
	return out
}

// hadLeft reports whether member m may already have left the chat when event e was written.
func (ro *Roster) hadLeft(m *ledger.Member, e *demes.Event) bool {
	// If e's author had seen log entries that this device lacks, they may include a leave event that is still
	// uncommitted here.
	sawMore := e.Seen.Line != ro.facts.state.Head.Line || e.Seen.Index > ro.facts.state.Head.Index
	return m.Leaving || sawMore && slices.ContainsFunc(ro.facts.pending.Logs[m.Device], func(e *demes.Event) bool { return e.Kind == demes.KindLeave })
}

// namesAll reports whether a removal covers all of an account's devices in the chat. e is the removal event, and
// the map holds the devices that it names.
func (ro *Roster) namesAll(account demes.AccountID, named map[demes.DeviceID]bool, e *demes.Event) bool {
	for d, m := range ro.facts.state.Members {
		// Ignore devices that are leaving, or that joined too late for e's author to know them.
		isOmitted := m.Account == account && !named[d] && !m.Leaving
		if isOmitted && m.SinceIndex <= ro.SeenBy(e) {
			return false
		}
	}
	return true
}

// SeenBy returns the last index of the local log that the author of event e had seen when writing it.
func (ro *Roster) SeenBy(e *demes.Event) uint64 {
	return min(e.Seen.Index, ro.facts.lines.SharedUpTo(e.Seen.Line, ro.facts.state.Head.Line))
}

// RemovalProofsFor returns signed notices of the most recent member removals, to be sent to peer p. It omits
// removals that p will learn of from its own log.
func (ro *Roster) RemovalProofsFor(p *Peer) (out []*wire.RemovalProof) {
	for _, r := range slices.Backward(ro.excluded.GetRemovals()) {
		m := ro.facts.state.Members[wire.Device(r.GetDevice())]
		undone := m != nil && !m.Leaving && m.SinceIndex == r.GetSinceIndex()
		mayLack := undone || p.line != ro.facts.state.Head.Line
		if r.GetProof() != nil && len(out) < wire.MaxRemovalProofs && mayLack {
			out = append(out, r.GetProof())
		}
	}
	return out
}

// SetRemovals replaces the in-memory list of members that were removed from the chat, on any fork of its log.
func (ro *Roster) SetRemovals(all []*wire.Removal) { ro.excluded.Removals = all }

// SetCancelled replaces the in-memory list of cancelled invites.
func (ro *Roster) SetCancelled(all []*wire.CancelledInvite) { ro.excluded.Invites = all }

// Excluded returns the chat's removed members and cancelled invites, including those from other forks of its log.
func (ro *Roster) Excluded() *wire.Exclusions { return ro.excluded }

// ValueExcluded is the storage key of the removals and cancelled invites.
var ValueExcluded = storekey.NewChat("excluded", storekey.OfChat, storekey.KeptOnRejoin)

// SaveExcluded queues a write of the chat's member removals and cancelled invites.
func (ro *Roster) SaveExcluded() { ro.out.Put(ValueExcluded, wire.Marshal(ro.excluded)) }
