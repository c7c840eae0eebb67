package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A person leaves with all devices, and comes back with them. The state only says that a device is
// silenced or gone, so the roster notes which ones left with their person
// (docs/protocol.md#leaving).

// FollowWithin is how long after a person has come back their other devices may follow, in ms.
const FollowWithin = 30 * 24 * 3_600_000

// NoteAfter notes who leaves by an event that has just been applied to a state. It may be a state
// of the past.
func (s *Session) NoteAfter(e *demes.Event, void string, state *ledger.State) {
	if void != "" && void != ledger.VoidEpoch || !ledger.LeavesAsPerson(e) {
		return
	}
	for _, d := range demes.SortedDevices(state.Members) {
		if m := state.Members[d]; m.Account == state.AccountOf(e.ID.Device) {
			s.NoteDevice(&wire.KnownDevice{Cert: m.Cert, Name: m.Name, Addresses: m.Addresses, SinceIndex: m.SinceIndex, LeftAt: state.Head.Index})
		}
	}
}

// UnsettleDepartures forgets the departures and memberships that the log has no more.
func (s *Session) UnsettleDepartures() {
	for _, d := range demes.SortedDevices(s.roster) {
		if known := s.roster[d]; max(known.GetLeftAt(), known.GetSinceIndex()) > s.state.Head.Index {
			known.LeftAt, known.SinceIndex = 0, 0
			s.Put(rosterName+d.String(), wire.Marshal(known))
		}
	}
}

// Departed reports whether the settled log says that the person of a device has left, and the
// device has not come back since.
func (s *Session) Departed(d demes.DeviceID) bool {
	since, _ := s.state.CameAt(d)
	return s.roster[d].GetLeftAt() > since
}

// LeftAt returns the index at which the person of a device that has departed left.
func (s *Session) LeftAt(d demes.DeviceID) uint64 { return s.roster[d].GetLeftAt() }

// PendingDeparture returns the pending event with which an account leaves; nil: there is none.
func (s *Session) PendingDeparture(account demes.AccountID) (first *demes.Event) {
	for d, log := range s.pending.Logs {
		if n := len(log); n > 0 && log[n-1].Kind == demes.KindLeave && s.state.AccountOf(d) == account && !s.IsRevoked(d) && ledger.LeavesAsPerson(log[n-1]) {
			if first == nil || log[n-1].Lamport < first.Lamport {
				first = log[n-1]
			}
		}
	}
	return first
}

// IsDeparting reports whether a person has left, and still has a device that is to be taken out.
func (s *Session) IsDeparting(account demes.AccountID) bool {
	for d, m := range s.state.Members {
		if m.Account == account && s.Departed(d) {
			return true
		}
	}
	return s.PendingDeparture(account) != nil
}

// LeftBefore reports whether this device's user had left when an event came.
func (s *Session) LeftBefore(e *demes.Event) bool {
	if s.Departed(s.self) {
		return true
	}
	if s.phase != demes.PhaseLeft {
		return false
	}
	leave := s.PendingDeparture(s.PersonOf(s.self))
	return leave != nil && e.Lamport > leave.Lamport
}

// WasRevoked reports whether the account of a device that is or was a member has given it up.
func (s *Session) WasRevoked(d demes.DeviceID) bool {
	return s.state.Gone[d].Revoked || s.HasRevoked(wire.AccountDevice{Account: s.PersonOf(d), Device: d})
}

// MayFollow reports whether a device has left with its person, who has just come back without it.
func (s *Session) MayFollow(d demes.DeviceID) bool {
	_, was := s.state.Gone[d]
	if !was || !s.Departed(d) || s.WasRevoked(d) {
		return false
	}
	back := s.state.FirstDeviceOf(s.PersonOf(d))
	return back != nil && !back.Leaving && back.SinceIndex > s.roster[d].GetLeftAt() && s.now.Wall-back.SinceMs < FollowWithin && !s.IsDeparting(back.Account)
}
