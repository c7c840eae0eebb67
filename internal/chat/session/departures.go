package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A person leaves and returns with all their devices. The ledger state records only that a device is silenced or
// removed, so the roster tracks which devices left together with their owner (spec/members.md#leaving).

// FollowWindow is how long after a person rejoins their other devices may rejoin too, in ms.
const FollowWindow = 30 * 24 * 3_600_000

// RecordDeparture records that the author of event e has left the chat on all their devices, if e is a leave
// event. Call it right after applying e to the given state, which may be a past one. If e was rejected, pass the
// reason as void; otherwise pass "".
func (ro *Roster) RecordDeparture(e *demes.Event, void string, state *ledger.State) {
	if e != nil && e.Kind == demes.KindCommit && void == "" {
		ro.recordAddedWhileLeaving(state)
	}
	if void != "" && void != ledger.VoidEpoch || !ledger.LeavesAsPerson(e) {
		return
	}
	for _, d := range demes.SortedDevices(state.Members) {
		if m := state.Members[d]; m.Account == state.AccountOf(e.ID.Device) {
			ro.RecordDevice(&wire.KnownDevice{Cert: m.Cert, Name: m.Name, Addresses: m.Addresses, SinceIndex: m.SinceIndex, LeftAt: state.Head.Index})
		}
	}
}

// recordAddedWhileLeaving records a departure for each device that the last commit has added while its person was
// leaving. The commit's author did not know of the leave.
func (ro *Roster) recordAddedWhileLeaving(state *ledger.State) {
	leaving := map[demes.AccountID]bool{}
	for d := range ro.leavers {
		m, leftAt := state.Members[d], ro.LeftAt(d)
		isLeaving := m != nil && m.Leaving && m.SinceIndex < leftAt
		if isLeaving && leftAt < state.Head.Index {
			leaving[m.Account] = true
		}
	}
	if len(leaving) == 0 {
		return
	}
	for _, d := range demes.SortedDevices(state.Members) {
		if m := state.Members[d]; m.SinceIndex == state.Head.Index && leaving[m.Account] {
			ro.RecordDevice(&wire.KnownDevice{Cert: m.Cert, Name: m.Name, Addresses: m.Addresses, SinceIndex: m.SinceIndex, LeftAt: m.SinceIndex + 1})
		}
	}
}

// UnsettleDepartures forgets the joins and departures that a log rollback has undone.
func (ro *Roster) UnsettleDepartures() {
	for _, d := range demes.SortedDevices(ro.devices) {
		if known := ro.devices[d]; max(known.GetLeftAt(), known.GetSinceIndex()) > ro.facts.state.Head.Index {
			known.LeftAt, known.SinceIndex = 0, 0
			ro.out.Put(rosterName.With(d.String()), wire.Marshal(known))
		}
	}
}

// Departed reports whether the owner of device d has left the chat and d has not rejoined since. Only committed
// events count.
func (ro *Roster) Departed(d demes.DeviceID) bool {
	since, _ := ro.facts.state.JoinedAt(d)
	return ro.devices[d].GetLeftAt() > since
}

// LeftAt returns the log index at which the owner of departed device d left the chat.
func (ro *Roster) LeftAt(d demes.DeviceID) uint64 { return ro.devices[d].GetLeftAt() }

// HasLeftSince reports whether the given account left the chat after the given time and has not rejoined. A rejoin
// by the excepted device is ignored. The time is in Unix ms, by the clock of the person who left.
func (ro *Roster) HasLeftSince(account demes.AccountID, ms int64, except demes.DeviceID) bool {
	if leave := ro.PendingDeparture(account); leave != nil {
		return leave.SentAt > ms
	}
	for d, m := range ro.facts.state.Members {
		if m.Account == account && d != except && !ro.Departed(d) {
			return false
		}
	}
	var index uint64
	for d, known := range ro.devices {
		if ro.PersonOf(d) == account {
			index = max(index, known.GetLeftAt())
		}
	}
	if index == 0 {
		return false
	}
	entries, _ := ro.facts.Store().Settled(ro.facts.ChatID(), index, 1) // an error ends the chat
	if len(entries) != 1 || entries[0].Index != index {
		return false
	}
	return entries[0].Event != nil && entries[0].Event.SentAt > ms
}

// PendingDeparture returns account's earliest uncommitted event for leaving the chat, or nil if there is none.
func (ro *Roster) PendingDeparture(account demes.AccountID) (first *demes.Event) {
	for d, log := range ro.facts.pending.Logs {
		if !ro.hasPendingLeave(d) {
			continue
		}
		n := len(log)
		actsForAccount := ro.facts.state.AccountOf(d) == account && !ro.IsRevoked(d)
		if actsForAccount && ledger.LeavesAsPerson(log[n-1]) {
			if first == nil || log[n-1].Lamport < first.Lamport {
				first = log[n-1]
			}
		}
	}
	return first
}

// PendingDepartures returns the accounts whose leave has not settled yet.
func (ro *Roster) PendingDepartures() map[demes.AccountID]bool {
	accounts := map[demes.AccountID]bool{}
	for d := range ro.facts.pending.Logs {
		if account := ro.facts.state.AccountOf(d); ro.hasPendingLeave(d) {
			accounts[account] = ro.PendingDeparture(account) != nil
		}
	}
	return accounts
}

// IsDeparting reports whether account is in the process of leaving the chat. Either its leave event is
// uncommitted, or one of its devices still awaits removal.
func (ro *Roster) IsDeparting(account demes.AccountID) bool {
	for d := range ro.leavers {
		if m := ro.facts.state.Members[d]; m != nil && m.Account == account && ro.Departed(d) {
			return true
		}
	}
	return ro.PendingDeparture(account) != nil
}

// LeftBefore reports whether the local user had already left the chat when event e arrived.
func (ro *Roster) LeftBefore(e *demes.Event) bool {
	if ro.Departed(ro.facts.self) {
		return true
	}
	if ro.facts.phase != demes.PhaseLeft {
		return false
	}
	leave := ro.PendingDeparture(ro.PersonOf(ro.facts.self))
	return leave != nil && e.Lamport > leave.Lamport
}

// WasRevoked reports whether d, a current or former member, has been revoked by its account.
func (ro *Roster) WasRevoked(d demes.DeviceID) bool {
	return ro.facts.state.Gone[d].Revoked || ro.HasRevoked(wire.AccountDevice{Account: ro.PersonOf(d), Device: d})
}

// MayFollow reports whether device d may follow its owner back into the chat. When a person leaves and later
// rejoins on one device, their other devices may rejoin too, for the duration of FollowWindow.
func (ro *Roster) MayFollow(d demes.DeviceID) bool {
	_, was := ro.facts.state.Gone[d]
	// The device must have left together with its owner.
	if !was || !ro.Departed(d) || ro.WasRevoked(d) {
		return false
	}
	back := ro.facts.state.FirstDeviceOf(ro.PersonOf(d))
	hasReturned := back != nil && !back.Leaving && back.SinceIndex > ro.devices[d].GetLeftAt()
	if !hasReturned {
		return false
	}
	isRecent := ro.facts.now.Wall-back.SinceMs < FollowWindow
	return isRecent && !ro.IsDeparting(back.Account)
}
