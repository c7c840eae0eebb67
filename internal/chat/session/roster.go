package session

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// The state forgets to whom a device belonged once it is gone, but what the device wrote stays its
// person's. So this device keeps a roster of all devices that it has seen in the log. Whatever asks
// about the author of an event asks here, not the members of today (docs/protocol.md#people).

// rosterName and a device name its stored entry.
const rosterName = "roster:"

// NoteMembers adds the members of a state to the roster. Call it before the state changes or is
// replaced by another. It may be a state of the past.
func (s *Session) NoteMembers(state *wire.State) {
	for _, m := range state.GetMembers() {
		known := &wire.KnownDevice{Cert: m.GetCert(), Name: m.GetName(), Addresses: m.GetAddresses(), SinceIndex: m.GetSinceIndex()}
		if m.GetRole() != ledger.RoleNumber(demes.RoleMember) {
			known.LedUntil = state.GetIndex()
		}
		s.NoteDevice(known)
	}
}

// NoteBefore does the same if an event that is about to be applied to a state may remove members or
// take a role away.
func (s *Session) NoteBefore(e *demes.Event, state *ledger.State) {
	if e != nil && (e.Kind == demes.KindCommit || e.Kind == demes.KindRole) {
		s.NoteMembers(state.WireMembers())
	}
}

// NoteDevice adds a device to the roster, or updates its entry. Its certificate has been checked.
func (s *Session) NoteDevice(known *wire.KnownDevice) {
	d := wire.Device(known.GetCert().GetDevice())
	old := s.roster[d]
	known.LedUntil = max(known.GetLedUntil(), old.GetLedUntil())
	known.SinceIndex = max(known.GetSinceIndex(), old.GetSinceIndex())
	if known.LeftAt = max(known.GetLeftAt(), old.GetLeftAt()); known.LeftAt <= known.SinceIndex {
		known.LeftAt = 0 // it has come back
	}
	if s.IsKeeper() || proto.Equal(known, old) {
		return
	}
	s.roster[d] = known
	s.Put(rosterName+d.String(), wire.Marshal(known))
}

// RestoreRoster reads the roster from saved values, with the names, and whether the chat was blocked.
func (s *Session) RestoreRoster(values map[string][]byte) error {
	s.blocked = values[blockedValue]
	s.restoreNames(values)
	for name, value := range values {
		if !strings.HasPrefix(name, rosterName) {
			continue
		}
		known := &wire.KnownDevice{}
		if err := wire.Unmarshal(value, known); err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
		s.roster[wire.Device(known.GetCert().GetDevice())] = known
	}
	return nil
}

// Devices returns all devices that are or were members, as far as this device knows, sorted.
func (s *Session) Devices() []demes.DeviceID {
	all := map[demes.DeviceID]bool{}
	for d := range s.roster {
		all[d] = true
	}
	for d := range s.state.Members {
		all[d] = true
	}
	for d := range s.state.Gone {
		all[d] = true
	}
	return demes.SortedDevices(all)
}

// CertOf returns the certificate of a device that is or was a member; nil: it is not known.
func (s *Session) CertOf(d demes.DeviceID) *wire.DeviceCert {
	if m := s.state.Members[d]; m != nil {
		return m.Cert
	}
	if d == s.self {
		return s.config.Cert
	}
	return s.roster[d].GetCert()
}

// LastAddresses returns where a former member could be dialled.
func (s *Session) LastAddresses(d demes.DeviceID) []string { return s.roster[d].GetAddresses() }

// PersonOf returns the account of a device that is or was a member; zero: it is not known.
func (s *Session) PersonOf(d demes.DeviceID) demes.AccountID {
	return demes.AccountID(wire.HashOf(s.CertOf(d).GetAccount()))
}

// SamePerson reports whether two devices belong to one account.
func (s *Session) SamePerson(a, b demes.DeviceID) bool {
	account := s.PersonOf(a)
	return a == b || account != demes.AccountID{} && account == s.PersonOf(b)
}

// IsMine reports whether a device is or was one of this device's user.
func (s *Session) IsMine(d demes.DeviceID) bool { return s.SamePerson(s.self, d) }

// PersonName returns what the person of a device is called. For a former device, that is the name
// with which the person goes on.
func (s *Session) PersonName(d demes.DeviceID) string {
	if s.state.Includes(d) || s.frozenName(d) != "" {
		return s.Name(d)
	}
	if m := s.state.FirstDeviceOf(s.PersonOf(d)); m != nil {
		return s.nameOf(m)
	}
	return cmp.Or(s.state.Gone[d].Name, s.roster[d].GetName(), d.Short())
}

// MayAmend reports whether by may make an amend to what of wrote. The author's account may edit
// and delete, the founder and admins may delete and change the title, and everybody may react.
// index is where the amend settled; 0: it has not. It stays valid when by loses its role.
func (s *Session) MayAmend(by, of demes.DeviceID, a *wire.Amend, index uint64) bool {
	if a.GetBoard() != nil {
		return s.mayChangeBoard(by, a, index)
	}
	leads := s.Leads(by, index)
	switch a.GetKind().(type) {
	case *wire.Amend_Edit:
		return s.SamePerson(by, of)
	case *wire.Amend_Delete:
		return leads || s.SamePerson(by, of)
	case *wire.Amend_Title:
		return leads
	case *wire.Amend_React:
		return !wire.ClosesPoll(a) || leads || s.SamePerson(by, of)
	}
	return true
}
