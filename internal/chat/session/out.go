package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A device is out from the moment that this one knows of it, which may be long before the log says so. IsOut is the
// rule, and this file derives from it what such a device may still read and write (spec/members.md#who-is-out).

// IsOut reports whether d is not a member, has left, is revoked or is being removed. Such a device is sent no
// message contents.
func (ro *Roster) IsOut(d demes.DeviceID) bool {
	m := ro.facts.state.Members[d]
	hasLeft := m == nil || m.Leaving
	if hasLeft || ro.RemovalOf(m) != nil || ro.IsRevoked(d) {
		return true
	}
	return ro.IsDeparting(m.Account) ||
		slices.ContainsFunc(ro.PendingRemovals(), func(r *wire.Removal) bool { return wire.Device(r.GetDevice()) == d })
}

// HasExited reports whether this device has left or was removed. Its own log may still list it.
func (ro *Roster) HasExited() bool {
	self, phase := ro.facts.self, ro.facts.phase
	return !ro.facts.state.IsMember(self) || ro.Departed(self) || phase == demes.PhaseLeft || phase == demes.PhaseRemoved
}

// HasLeftFreely reports whether d is out only because its person has left. An offer that it has posted still counts.
func (ro *Roster) HasLeftFreely(d demes.DeviceID) bool {
	person := ro.PersonOf(d)
	hasLeft := ro.Departed(d) || ro.facts.state.IsMember(d) && ro.IsDeparting(person)
	return hasLeft && !ro.IsRevoked(d) && !ro.WasRemoved(person)
}

// OutHasKeys reports whether another device is out and still a member, so that it has the current keys.
func (ro *Roster) OutHasKeys() bool {
	return slices.ContainsFunc(ro.possiblyOut(), func(d demes.DeviceID) bool {
		return d != ro.facts.self && ro.facts.state.IsMember(d) && ro.IsOut(d)
	})
}

// possiblyOut returns devices among which one is out if any member is. IsOut is too slow to call for each member of a
// large chat at each message.
func (ro *Roster) possiblyOut() []demes.DeviceID {
	devices := ro.RevokedMembers()
	for _, r := range slices.Concat(ro.excluded.GetRemovals(), ro.PendingRemovals()) {
		devices = append(devices, wire.Device(r.GetDevice()))
	}
	for d, m := range ro.facts.state.Members {
		if m.Leaving || ro.hasPendingLeave(d) {
			devices = append(devices, d)
		}
	}
	for d := range ro.leavers {
		devices = append(devices, d)
	}
	return devices
}

func (ro *Roster) hasPendingLeave(d demes.DeviceID) bool {
	log := ro.facts.pending.Logs[d]
	return len(log) > 0 && log[len(log)-1].Kind == demes.KindLeave
}

// LastBeforeRemoval returns the sequence number of the last event that d's remover held. isKnown is false unless this
// device has the proof of that removal.
func (ro *Roster) LastBeforeRemoval(d demes.DeviceID) (seq uint64, isKnown bool) {
	return ro.lastSeqIn(ro.RemovalOf(ro.facts.state.Members[d]).GetProof(), d)
}

// lastSeqIn returns the last event that a proof allows d. isKnown is false if the proof is nil, or about another device.
func (ro *Roster) lastSeqIn(proof *wire.RemovalProof, d demes.DeviceID) (seq uint64, isKnown bool) {
	if proof == nil || ro.facts.config.Planted.Has(planted.Unheeding) {
		return 0, false
	}
	body, err := wire.ReadRemoval(proof, ro.facts.chatID)
	return body.GetLastSeq(), err == nil && wire.Device(body.GetDevice()) == d
}

// FollowsRemoval reports whether a pending event comes after its author's removal, by the proof or by the provisional
// order of the commit. A commit can wait behind another for days, and the proof does not.
func (ro *Roster) FollowsRemoval(e *demes.Event) bool {
	author := e.ID.Device
	excludes := func(proof *wire.RemovalProof) bool {
		last, isKnown := ro.lastSeqIn(proof, author)
		return isKnown && e.ID.Seq > last
	}
	if excludes(ro.RemovalOf(ro.facts.state.Members[author]).GetProof()) {
		return true
	}
	removal := ro.PendingRemovalOf(author)
	if removal == nil {
		return false
	}
	commit := &wire.Commit{}
	_ = wire.UnmarshalChanges(removal.Payload, commit) // PendingRemovalOf has read it
	return removal.Before(e) || slices.ContainsFunc(commit.GetRemovalProofs(), excludes)
}

// MayOrder reports whether a leader may give a pending event its place. One that the remover of its author did not hold
// gets none, unless it would block another: an event of somebody who had not heard of the removal, or the author's leave.
func (ro *Roster) MayOrder(e *demes.Event) bool {
	author := e.ID.Device
	last, isKnown := ro.LastBeforeRemoval(author)
	if !isKnown || e.ID.Seq <= last || ro.hasPendingLeave(author) {
		return true
	}
	namesIt := func(m demes.Mark) bool { return m.Device == author && m.Seq >= e.ID.Seq }
	dependsOnIt := func(other *demes.Event) bool { return slices.ContainsFunc(other.After, namesIt) }
	for _, log := range ro.facts.pending.Logs {
		if slices.ContainsFunc(log, dependsOnIt) {
			return true
		}
	}
	return false
}

// Successor returns the id of the chat that replaces this one, or "" unless the user has accepted one
// (spec/members.md#starting-anew). The left-out are members here, so the user is the one who goes.
func (ro *Roster) Successor() string {
	find := ro.facts.config.Successor
	if find == nil {
		return ""
	}
	return find(ro.facts.chatID.String(), func(founder demes.AccountID) bool {
		return ro.facts.state.DevicesOf(founder) > 0 || ro.HasLeftSince(founder, 0, demes.DeviceID{}) && !ro.WasRemoved(founder)
	})
}
