package session

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The ledger state forgets a device's account once the device is removed, but its events still belong to that
// person. This device therefore persists a roster of every device that it has seen in the log. Look up the author
// of an event here, not among the current members (spec/contents.md#people).

// Roster tracks the current and former people of a chat and their devices: their names and rights, who has left or
// was removed or revoked, and whom the user has blocked.
type Roster struct {
	facts *Facts
	out   *Turn

	devices  map[demes.DeviceID]*wire.KnownDevice // current and former members
	leavers  map[demes.DeviceID]bool              // those of devices that have ever had a LeftAt, so that no check visits all members
	names    map[demes.AccountID]*wire.Profile    // the name that each person chose last
	excluded *wire.Exclusions                     // removals and cancelled invites, from any line
	blocked  []byte                               // see blockedValue

	isDeleted bool // see MarkDeleted
}

// rosterName is the storage key prefix of a roster entry. The device ID follows it.
var rosterName = storekey.NewChatPrefix("roster:", storekey.OfChat, storekey.KeptOnRejoin)

// RecordMembers adds the members of the given chat state, which may be a past one, to the persistent list of
// current and former members. Call it before the chat's state is modified or replaced.
func (ro *Roster) RecordMembers(state *wire.State) {
	for _, m := range state.GetMembers() {
		known := &wire.KnownDevice{Cert: m.GetCert(), Name: m.GetName(), Addresses: m.GetAddresses(), SinceIndex: m.GetSinceIndex()}
		known.VisibleFrom = max(m.GetShownFrom(), 1)
		if m.GetRole() != ledger.RoleNumber(demes.RoleMember) {
			known.LedUntil = state.GetIndex()
		}
		ro.RecordDevice(known)
	}
}

// RecordMembersBefore saves the current members in the roster if event e could remove a member or take away a
// role. Call it before applying e to the given state, so that former members and roles are remembered.
func (ro *Roster) RecordMembersBefore(e *demes.Event, state *ledger.State) {
	if e != nil && (e.Kind == demes.KindCommit || e.Kind == demes.KindRole) {
		ro.RecordMembers(state.WireMembers())
	}
}

// RecordDevice adds or updates a device's roster entry and persists it. The caller must have verified its
// certificate.
func (ro *Roster) RecordDevice(known *wire.KnownDevice) {
	d := wire.Device(known.GetCert().GetDevice())
	old := ro.devices[d]
	known.LedUntil = max(known.GetLedUntil(), old.GetLedUntil())
	if known.GetSinceIndex() < old.GetSinceIndex() || known.GetVisibleFrom() == 0 {
		known.VisibleFrom = old.GetVisibleFrom()
	}
	known.SinceIndex = max(known.GetSinceIndex(), old.GetSinceIndex())
	known.LeftAt = max(known.GetLeftAt(), old.GetLeftAt())
	if known.LeftAt <= known.SinceIndex {
		known.LeftAt = 0 // it has rejoined
	}
	if ro.facts.IsKeeper() || proto.Equal(known, old) {
		return
	}
	ro.setDevice(known)
	ro.out.Put(rosterName.With(d.String()), wire.Marshal(known))
}

// VisibleFrom returns the log index from which a former member could read, or 0 if that is unknown.
func (ro *Roster) VisibleFrom(d demes.DeviceID) uint64 { return ro.devices[d].GetVisibleFrom() }

// setDevice replaces the record of a device in memory.
func (ro *Roster) setDevice(known *wire.KnownDevice) {
	d := wire.Device(known.GetCert().GetDevice())
	ro.devices[d] = known
	if known.GetLeftAt() != 0 {
		ro.leavers[d] = true
	}
}

// RestoreRoster loads the roster, people's chosen names and the chat's blocked state from the persisted values.
func (ro *Roster) RestoreRoster(values journal.Values) error {
	ro.blocked = values[blockedValue]
	ro.restoreNames(values)
	for name, value := range values {
		if !rosterName.Has(name) {
			continue
		}
		known := &wire.KnownDevice{}
		if err := wire.Unmarshal(value, known); err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
		ro.setDevice(known)
	}
	return nil
}

// OwnRoster returns the persisted roster entries of all devices that belong to the same account as self. It
// returns nil if the account has no other device.
func OwnRoster(values journal.Values, self demes.DeviceID) (own []journal.Put) {
	accountIn := func(value []byte) []byte {
		known := &wire.KnownDevice{}
		_ = wire.Unmarshal(value, known) // a damaged entry has no account
		return known.GetCert().GetAccount()
	}
	account := accountIn(values[rosterName.With(self.String())])
	for _, name := range slices.SortedFunc(maps.Keys(values), storekey.Chat.Compare) {
		if rosterName.Has(name) && len(account) > 0 && bytes.Equal(accountIn(values[name]), account) {
			own = append(own, journal.Put{Key: name, Data: values[name]})
		}
	}
	if len(own) == 1 {
		return nil
	}
	return own
}

// Devices returns all devices that are or were members, as far as this device knows, sorted.
func (ro *Roster) Devices() []demes.DeviceID {
	all := map[demes.DeviceID]bool{}
	for d := range ro.devices {
		all[d] = true
	}
	for d := range ro.facts.state.Members {
		all[d] = true
	}
	for d := range ro.facts.state.Gone {
		all[d] = true
	}
	return demes.SortedDevices(all)
}

// CertOf returns the certificate of a current or former member, or nil if it is unknown.
func (ro *Roster) CertOf(d demes.DeviceID) *wire.DeviceCert {
	if m := ro.facts.state.Members[d]; m != nil {
		return m.Cert
	}
	if d == ro.facts.self {
		return ro.facts.config.Cert
	}
	return ro.devices[d].GetCert()
}

// LastAddresses returns the last known network addresses of former member d.
func (ro *Roster) LastAddresses(d demes.DeviceID) []string { return ro.devices[d].GetAddresses() }

// PersonOf returns the account of a current or former member, or the zero ID if it is unknown.
func (ro *Roster) PersonOf(d demes.DeviceID) demes.AccountID {
	return demes.AccountID(wire.HashOf(ro.CertOf(d).GetAccount()))
}

// SamePerson reports whether two devices belong to one account.
func (ro *Roster) SamePerson(a, b demes.DeviceID) bool {
	account := ro.PersonOf(a)
	return a == b || account != demes.AccountID{} && account == ro.PersonOf(b)
}

// IsMine reports whether d is a current or former device of the local user.
func (ro *Roster) IsMine(d demes.DeviceID) bool { return ro.SamePerson(ro.facts.self, d) }

// PersonName returns the display name of the owner of d. For a former device, it prefers the name that the person
// uses on a device still in the chat.
func (ro *Roster) PersonName(d demes.DeviceID) string {
	if ro.facts.state.Includes(d) || ro.frozenName(d) != "" {
		return ro.Name(d)
	}
	if m := ro.facts.state.FirstDeviceOf(ro.PersonOf(d)); m != nil {
		return ro.nameOf(m)
	}
	return cmp.Or(ro.facts.state.Gone[d].Name, ro.devices[d].GetName(), d.Short())
}

// MayAmend reports whether the first device may make the given change, such as an edit, deletion or reaction, to a
// message written by the second device. Rights are checked as of the change's log index; pass 0 if it is
// uncommitted.
func (ro *Roster) MayAmend(by, of demes.DeviceID, a *wire.Amend, index uint64) bool {
	if a.GetBoard() != nil {
		return ro.mayChangeBoard(by, a, index)
	}
	// The author's account may edit and delete, the founder and admins may delete and change the title, and anyone may
	// react. A committed change stays valid when its author loses the role.
	leads := ro.HasAdminRights(by, index)
	switch a.GetKind().(type) {
	case *wire.Amend_Edit:
		return ro.SamePerson(by, of)
	case *wire.Amend_Delete:
		return leads || ro.SamePerson(by, of)
	case *wire.Amend_Title:
		return leads
	case *wire.Amend_React:
		return !wire.ClosesPoll(a) || leads || ro.SamePerson(by, of)
	}
	return true
}
