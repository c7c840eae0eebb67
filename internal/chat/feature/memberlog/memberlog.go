// Package memberlog tracks a chat's membership through its settled log, and derives the changes that users see for
// each entry: who joined, left or was removed, and who has a new device, role or name.
//
// It validates nothing. The ledger has decided which entries are void, and a snapshot only follows that. So it
// needs no keys and no complete state, and can begin in the middle of a log, where a device joined
// (spec/members.md#changes).
package memberlog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
)

// Snapshot is the part of a chat's state from which changes are derived. The zero value is a chat before its first
// entry.
type Snapshot struct {
	Devices map[demes.DeviceID]Device `json:"devices,omitempty"` // members and keepers
	Rules

	farewells map[demes.DeviceID]bool // see RecordFarewell
}

// Rules are what a snapshot knows of the chat as a whole.
type Rules struct {
	TimerMs      int64 `json:"timer_ms,omitempty"`
	AdminsInvite bool  `json:"admins_invite,omitempty"`
	Copies       int   `json:"copies,omitempty"`        // 0: the default
	FirstRelease bool  `json:"first_release,omitempty"` // line 0 has the rules of the first release
}

// Device is a member's device, or a keeper. The zero value stands for one that is not in the chat.
type Device struct {
	Account    string     `json:"account,omitempty"`
	Name       string     `json:"name,omitempty"`
	Role       demes.Role `json:"role,omitempty"` // empty for a keeper
	SinceIndex uint64     `json:"since_index,omitempty"`
	SinceEpoch uint64     `json:"since_epoch,omitempty"`
	Leaving    bool       `json:"leaving,omitempty"` // it left or was silenced, and that change was reported
}

// Of returns the snapshot of a state.
func Of(s *ledger.State) *Snapshot {
	l := &Snapshot{
		Devices: make(map[demes.DeviceID]Device, len(s.Members)),
		Rules:   Rules{TimerMs: s.Settings.DisappearAfter, FirstRelease: s.FirstRelease()},
	}
	l.AdminsInvite, l.Copies = s.Settings.AdminsInvite, s.Settings.Copies
	for d, m := range s.Members {
		l.Devices[d] = Device{m.Account.String(), m.Name, m.Role, m.SinceIndex, m.SinceEpoch, m.Leaving}
	}
	for d, k := range s.Keepers {
		l.Devices[d] = Device{Name: k.Name, SinceIndex: k.SinceIndex}
	}
	return l
}

// Clone returns a copy that can be changed without changing l.
func (l *Snapshot) Clone() *Snapshot {
	return &Snapshot{Devices: maps.Clone(l.Devices), Rules: l.Rules}
}

// Undo is the record that rolls a snapshot back to an earlier one.
type Undo struct {
	Devices map[demes.DeviceID]Device `json:"devices,omitempty"` // those that differ, as they were
	Rules
}

// UndoTo returns the record that rolls l back to an earlier snapshot; nil if the two are equal.
func (l *Snapshot) UndoTo(earlier *Snapshot) *Undo {
	u := &Undo{Devices: map[demes.DeviceID]Device{}, Rules: earlier.Rules}
	for _, devices := range []map[demes.DeviceID]Device{l.Devices, earlier.Devices} {
		for d := range devices {
			if l.Devices[d] != earlier.Devices[d] {
				u.Devices[d] = earlier.Devices[d]
			}
		}
	}
	if len(u.Devices) == 0 && u.Rules == l.Rules {
		return nil
	}
	return u
}

// Undo rolls the snapshot back by applying u.
func (l *Snapshot) Undo(u *Undo) {
	l.Rules = u.Rules
	for d, was := range u.Devices {
		l.set(d, was)
	}
}

func (l *Snapshot) set(d demes.DeviceID, to Device) {
	if l.Devices == nil {
		l.Devices = map[demes.DeviceID]Device{}
	}
	l.Devices[d] = to
	if to == (Device{}) {
		delete(l.Devices, d)
	}
}

// devicesOf returns the devices of an account, the longest-standing first.
func (l *Snapshot) devicesOf(account string) (out []demes.DeviceID) {
	for d, m := range l.Devices {
		if m.Account == account && account != "" {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, l.bySeniority)
	return out
}

func (l *Snapshot) bySeniority(a, b demes.DeviceID) int {
	return cmp.Or(cmp.Compare(l.Devices[a].SinceIndex, l.Devices[b].SinceIndex), a.Compare(b))
}

// present returns the devices of an account that have not left, the longest-standing first.
func (l *Snapshot) present(account string) []demes.DeviceID {
	return slices.DeleteFunc(l.devicesOf(account), func(d demes.DeviceID) bool { return l.Devices[d].Leaving })
}

// person names a device as it is called now.
func (l *Snapshot) person(d demes.DeviceID) *demes.ChangePerson {
	m := l.Devices[d]
	return &demes.ChangePerson{Account: m.Account, Name: cmp.Or(m.Name, d.Short()), Device: d.String()}
}

// member returns as much of a device as the ledger's rules of removal look at.
func (l *Snapshot) member(d demes.DeviceID) *ledger.Member {
	m := l.Devices[d]
	account, _ := demes.ParseAccountID(m.Account) // zero if it is not known
	return &ledger.Member{Device: d, Account: account, Role: m.Role, Leaving: m.Leaving}
}
