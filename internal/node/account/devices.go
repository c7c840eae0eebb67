package account

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/accountsync"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/move"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

// DeviceListConfig holds the dependencies of a DeviceList.
type DeviceListConfig struct {
	Me             *profile.Profile
	IsKeeper       bool
	Revocations    *profile.Revocations
	Returns        *profile.Returns
	DeviceNames    *profile.DeviceNames
	Chats          *runner.Set
	Rounds         *rounds.Rounds
	Hub            *live.Hub
	Network        Network
	Mail           *courier.Mailboxes
	ServerRequests *servers.Requests
	OwnChats       *OwnChats
	DeviceUpdates  *devices.Syncer
	AccountSync    *accountsync.Syncer
	Linker         *devices.Linker
	Mover          *move.Mover
	Joins          func() *join.Joins // returns nil while the node is opening
	WebApp         func() string      // this device's address of the browser app, or ""
	Now            func() demes.Now
	LastSeen       func(demes.DeviceID) *time.Time
}

// DeviceList lists, adds, renames and revokes the user's devices, and moves the account to a new one.
type DeviceList struct {
	cfg DeviceListConfig
}

// NewDeviceList returns a DeviceList with the given dependencies.
func NewDeviceList(cfg DeviceListConfig) *DeviceList { return &DeviceList{cfg: cfg} }

// AddDevice creates a pairing URL with which one new device can join this account.
func (l *DeviceList) AddDevice(ctx context.Context) (link string, expires time.Time, err error) {
	return l.cfg.Linker.NewLink(ctx)
}

// AddDeviceByMail is like AddDevice for a device that is not online together with this one. The URL lasts a day.
func (l *DeviceList) AddDeviceByMail(ctx context.Context) (link string, expires time.Time, err error) {
	return l.cfg.Linker.NewLastingLink(ctx)
}

// ConfirmDevice completes pairing by adding the new device to the account. code is what the new device shows, so
// that nobody else who has used the link is added.
func (l *DeviceList) ConfirmDevice(_ context.Context, code string) error {
	if err := l.cfg.Linker.Confirm(code); err != nil {
		return err
	}
	if link, device, isConfirmed := l.cfg.Linker.Confirmed(); isConfirmed {
		return l.cfg.Mover.Confirmed(link, device)
	}
	return nil
}

// Devices lists the account's devices: this one, the others known from any chat, and any new device that awaits
// pairing confirmation.
func (l *DeviceList) Devices(ctx context.Context) (demes.DevicesView, error) {
	known, err := l.ownDevices(ctx)
	if err != nil {
		return demes.DevicesView{}, err
	}
	v := demes.DevicesView{CanAdd: l.cfg.Me.HasWords() && !l.cfg.Revocations.Revokes(l.cfg.Me), Devices: []demes.DeviceView{}, Pending: l.cfg.Linker.Pending(), Awaited: l.cfg.Linker.AwaitsConfirmedDevice()}
	v.CanMail, v.LinkUntil = l.cfg.Linker.CanMail(), l.cfg.Linker.LastingUntil()
	v.ConfirmedCode = l.cfg.Linker.ConfirmedCode()
	v.Unmailed = l.countUnmailedRevocations(ctx)
	v.IncomingMove = l.cfg.Mover.IncomingView()
	v.Move, err = l.cfg.Mover.View(ctx)
	if err != nil {
		return demes.DevicesView{}, err
	}
	for d, one := range known {
		view := demes.DeviceView{
			Device: d.String(), Name: l.cfg.DeviceNames.Of(d), This: d == l.cfg.Me.Device, Online: one.online, AddedAt: certTime(one.cert),
			LastSeen: l.cfg.LastSeen(d), Chats: one.chats, Revoked: l.cfg.Revocations.Has(l.cfg.Me.Account, d),
			Unreachable: !one.online && l.cfg.Network.IsUnreachable(d),
		}
		if view.This || view.Chats > 0 || !view.Revoked {
			v.Devices = append(v.Devices, view)
		}
	}
	slices.SortFunc(v.Devices, func(a, b demes.DeviceView) int {
		if order := a.AddedAt.Compare(b.AddedAt); order != 0 {
			return order
		}
		return strings.Compare(a.Device, b.Device)
	})
	return v, nil
}

// countUnmailedRevocations returns the number of chats whose mailbox is in use, and still lacks a revocation.
func (l *DeviceList) countUnmailedRevocations(ctx context.Context) int {
	all := l.cfg.Revocations.All()
	if len(all) == 0 || !l.cfg.Mail.MayUseAny() {
		return 0
	}
	count := l.cfg.Joins().CountUnmailedRevocations()
	for _, r := range l.cfg.Chats.All() {
		// A chat that has stopped posts nothing, and shows its own problem.
		isUnposted, _ := r.Query(ctx, nil, func(c *chat.Chat) (bool, error) { return c.Mailbox().Writer().HasUnpostedRevocations(all), nil })
		if isUnposted {
			count++
		}
	}
	return count
}

func certTime(cert *wire.DeviceCert) time.Time { return time.Unix(int64(cert.GetN()), 0).UTC() }

// ownDevice aggregates what the chats know about a device of this account.
type ownDevice struct {
	cert   *wire.DeviceCert
	chats  int
	online bool
}

// ownDevices returns all known devices of the user's account. Besides this device, these are the ones found in its
// chats and the ones that peers have reported.
func (l *DeviceList) ownDevices(ctx context.Context) (map[demes.DeviceID]*ownDevice, error) {
	known := map[demes.DeviceID]*ownDevice{l.cfg.Me.Device: {cert: l.cfg.Me.Cert, online: true}}
	for _, r := range l.cfg.Chats.All() {
		_, err := l.cfg.Chats.Query(ctx, r.ID, nil, func(c *chat.Chat) (bool, error) { l.collectOwnDevices(c, known); return true, nil })
		if ctx.Err() != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
	}
	for _, cert := range l.cfg.DeviceUpdates.ReportedDevices() {
		if d := wire.Device(cert.GetDevice()); known[d] == nil {
			known[d] = &ownDevice{cert: cert}
		}
	}
	for _, cert := range l.cfg.Joins().OwnVoters() {
		if d := wire.Device(cert.GetDevice()); known[d] == nil {
			known[d] = &ownDevice{cert: cert, chats: 1}
		}
	}
	return known, nil
}

// collectOwnDevices finds the user's devices among a chat's members, and adds them to the given map. For each, it
// increments the chat count and records whether the device is online.
func (l *DeviceList) collectOwnDevices(c *chat.Chat, known map[demes.DeviceID]*ownDevice) {
	for d, m := range c.Facts().State().Members {
		if m.Account != l.cfg.Me.Account || m.Leaving {
			continue
		}
		if known[d] == nil {
			known[d] = &ownDevice{cert: m.Cert}
		}
		online, _ := c.Links().Seen(d)
		known[d].chats++
		known[d].online = known[d].online || online
	}
}

// ownCert returns the certificate of one of the user's devices. It returns a user-facing error if the requested
// device is unknown, or if the local device has been revoked.
func (l *DeviceList) ownCert(ctx context.Context, device demes.DeviceID) (*wire.DeviceCert, error) {
	if l.cfg.Revocations.Revokes(l.cfg.Me) {
		return nil, session.RevokedProblem()
	}
	known, err := l.ownDevices(ctx)
	if err != nil {
		return nil, err
	}
	if known[device] == nil && slices.ContainsFunc(l.cfg.Chats.All(), func(r *runner.Runner) bool { return r.IsStopped() }) {
		return nil, demes.Problem(demes.CodeUnknownDevice, "This device is in none of your chats that are running",
			"It may be in a chat that has stopped. See what to do about that with: demes status")
	}
	if known[device] == nil {
		return nil, demes.Problem(demes.CodeUnknownDevice, "You have no such device", "See your devices with: demes device list")
	}
	return known[device].cert, nil
}

// RenameDevice renames one of the user's devices. The name is synchronized to all of them.
func (l *DeviceList) RenameDevice(ctx context.Context, device demes.DeviceID, name string) error {
	name, err := profile.CleanName(name)
	if err != nil {
		return err
	}
	cert, err := l.ownCert(ctx, device)
	if err != nil {
		return err
	}
	if err := l.cfg.DeviceNames.Set(cert, name, l.cfg.Now()); err != nil {
		return runner.StorageError(err)
	}
	l.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventAccount})
	l.cfg.AccountSync.Wake()
	return nil
}

// RevokeDevice permanently removes another device from this account. When it returns, the revocation is persisted
// and this device sends the revoked one nothing more. The members of all chats are notified in the background.
func (l *DeviceList) RevokeDevice(ctx context.Context, device demes.DeviceID) error {
	if device == l.cfg.Me.Device {
		return demes.Problem(demes.CodeBadInput, "This is the device that you use", "Revoke it from another one, or leave its chats.")
	}
	cert, err := l.ownCert(ctx, device)
	if err != nil {
		return err
	}
	if err := l.cfg.DeviceUpdates.Revoke(cert); err != nil {
		return runner.StorageError(err)
	}
	return nil
}

// RenewDevice generates a new device key, which replaces the old key in every chat from the next start. It is
// needed after a profile was restored from an outdated copy, because the old key must then never sign again.
func (l *DeviceList) RenewDevice(ctx context.Context) error {
	if l.cfg.Revocations.Revokes(l.cfg.Me) {
		return session.RevokedProblem()
	}
	if !l.cfg.Me.HasWords() {
		return demes.Problem(demes.CodeNoWords, "This device cannot renew itself",
			"Another device added it to the account. Start with a new --profile, add that one there with demes device add, and revoke this one.")
	}
	own, err := l.cfg.OwnChats.rejoinInfo(ctx, l.cfg.Me.Device.String())
	if err == nil {
		err = l.cfg.Returns.Add(own...)
	}
	if err != nil {
		return err
	}
	return l.cfg.Me.RenewDevice()
}
