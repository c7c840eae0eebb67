// Package directory answers questions about people across all chats: which devices they have, what they are called, and
// which chat's mailbox reaches them. It reads the chats' summaries, and has no state.
package directory

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/feature/multihop"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
)

// Config holds the dependencies of a Directory.
type Config struct {
	Me       *profile.Profile
	Consent  *profile.Consent
	Chats    *runner.Set
	Links    *links.Table
	Power    func() demes.Power
	Log      *slog.Logger
	RelaysOf func(demes.ChatID) []string // of a mailbox that this device uses
}

// Directory answers those questions. It is safe for concurrent use. During a gradual start, its methods block until all
// chats run, unless they say otherwise.
type Directory struct{ cfg Config }

// New returns a Directory with the given dependencies.
func New(cfg Config) *Directory { return &Directory{cfg: cfg} }

// everybody yields the devices of the people in this device's chats, once for each chat.
func (d *Directory) everybody(yield func(summary.Member) bool) {
	for _, r := range d.cfg.Chats.All() {
		for m := range r.Summary().People {
			if !yield(m) {
				return
			}
		}
	}
}

// SharedDevices returns an account's devices that share a chat with this device, once for each chat. It skips revoked
// devices and keepers.
func (d *Directory) SharedDevices(account demes.AccountID) (shared []summary.Member) {
	for m := range d.everybody {
		if m.Account == account {
			shared = append(shared, m)
		}
	}
	return shared
}

// DevicesOf returns an account's devices that share a chat with this device.
func (d *Directory) DevicesOf(account demes.AccountID) (out []demes.DeviceID) {
	for _, m := range d.SharedDevices(account) {
		if !slices.Contains(out, m.Device) {
			out = append(out, m.Device)
		}
	}
	return out
}

// OnlineDevicesOf returns an account's devices that share a chat with this device and are connected.
func (d *Directory) OnlineDevicesOf(account demes.AccountID) []demes.DeviceID {
	return slices.DeleteFunc(d.DevicesOf(account), func(device demes.DeviceID) bool { return !d.cfg.Links.IsUp(device) })
}

// AccountOf returns the account of a device that shares a chat with this one, and is neither revoked nor leaving.
func (d *Directory) AccountOf(device demes.DeviceID) (account demes.AccountID, known bool) {
	for m := range d.everybody {
		if m.Device == device && !m.IsLeaving {
			return m.Account, true
		}
	}
	return account, false
}

// NameOf returns an account's display name in the chats that this device shares with it, or "" if there are none.
func (d *Directory) NameOf(account demes.AccountID) (name string) {
	for _, m := range d.SharedDevices(account) {
		name = m.Name
	}
	return name
}

// LastNameOf is like NameOf, and also looks into the chats that the user is no longer in.
func (d *Directory) LastNameOf(account demes.AccountID) string {
	name := d.NameOf(account)
	for _, r := range d.cfg.Chats.All() {
		for _, m := range r.Summary().Members {
			if m.Account == account {
				name = cmp.Or(name, m.Name)
			}
		}
	}
	return name
}

// MemberLists returns the devices of each of the user's chats.
func (d *Directory) MemberLists() (all []devices.Members) {
	for _, r := range d.cfg.Chats.All() {
		s := r.Summary()
		if !s.KnowsMembers {
			continue
		}
		list := devices.Members{}
		for _, m := range s.Members {
			list[m.Device] = m.Cert
		}
		all = append(all, list)
	}
	return all
}

// SleepCheck returns a function that reports whether this device or a peer is in low-power sleep. id is the peer's
// demes.DeviceID or demes.AccountID.
func (d *Directory) SleepCheck(id fmt.Stringer) func() bool {
	return func() bool {
		for m := range d.everybody {
			if m.IsAsleep && (id == m.Device || id == m.Account) {
				return true
			}
		}
		return d.cfg.Power().IsAsleep()
	}
}

// IndirectMembers returns a chat's members who are online and awake but not directly connected to this device. Such
// members are dialed only on demand. It does not block.
func (d *Directory) IndirectMembers(id demes.ChatID) map[demes.DeviceID]bool {
	if r := d.cfg.Chats.Lookup(id); r != nil {
		return multihop.Members(r.Summary().Members, d.cfg.Me.Device, d.cfg.Links.IsUp)
	}
	return nil
}
