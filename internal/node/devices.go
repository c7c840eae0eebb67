package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// AddDevice creates a pairing URL with which one new device can join this account.
func (n *Node) AddDevice(ctx context.Context) (link string, expires time.Time, err error) {
	return n.linker.NewLink(ctx)
}

// AddDeviceByMail is like AddDevice for a device that is not online together with this one. The URL lasts a day.
func (n *Node) AddDeviceByMail(ctx context.Context) (link string, expires time.Time, err error) {
	return n.linker.NewLastingLink(ctx)
}

// ConfirmDevice completes pairing by adding the new device to the account. code is what the new device shows, so
// that nobody else who has used the link is added.
func (n *Node) ConfirmDevice(_ context.Context, code string) error {
	if err := n.linker.Confirm(code); err != nil {
		return err
	}
	if link, device, isConfirmed := n.linker.Confirmed(); isConfirmed {
		return n.mover.Confirmed(link, device)
	}
	return nil
}

// Devices lists the account's devices: this one, the others known from any chat, and any new device that awaits
// pairing confirmation.
func (n *Node) Devices(ctx context.Context) (demes.DevicesView, error) {
	known, err := n.ownDevices(ctx)
	if err != nil {
		return demes.DevicesView{}, err
	}
	v := demes.DevicesView{CanAdd: n.me.HasWords() && !n.isRevoked(), Devices: []demes.DeviceView{}, Pending: n.linker.Pending(), Awaited: n.linker.AwaitsConfirmedDevice()}
	v.CanMail, v.LinkUntil = n.linker.CanMail(), n.linker.LastingUntil()
	v.ConfirmedCode = n.linker.ConfirmedCode()
	v.Unmailed = n.countUnmailedRevocations(ctx)
	v.IncomingMove = n.mover.IncomingView()
	v.Move, err = n.mover.View(ctx)
	if err != nil {
		return demes.DevicesView{}, err
	}
	for d, one := range known {
		view := demes.DeviceView{
			Device: d.String(), Name: n.deviceNames.Of(d), This: d == n.me.Device, Online: one.online, AddedAt: certTime(one.cert),
			LastSeen: n.feeds.LastSeen(d), Chats: one.chats, Revoked: n.revocations.Has(n.me.Account, d),
			Unreachable: !one.online && n.isUnreachable(d),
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
func (n *Node) countUnmailedRevocations(ctx context.Context) int {
	all := n.revocations.All()
	if len(all) == 0 || !n.mail.MayUseAny() {
		return 0
	}
	count := n.joins.CountUnmailedRevocations()
	for _, r := range n.runners() {
		// A chat that has stopped posts nothing, and shows its own problem.
		isUnposted, _ := submitToRunner(ctx, r, nil, func(c *chat.Chat) (bool, error) { return c.Mailbox().Writer().HasUnpostedRevocations(all), nil })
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
func (n *Node) ownDevices(ctx context.Context) (map[demes.DeviceID]*ownDevice, error) {
	known := map[demes.DeviceID]*ownDevice{n.me.Device: {cert: n.me.Cert, online: true}}
	for _, r := range n.runners() {
		_, err := submitToChat(ctx, n.chats, r.id, nil, func(c *chat.Chat) (bool, error) { n.collectOwnDevices(c, known); return true, nil })
		if ctx.Err() != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
	}
	for _, cert := range n.deviceUpdates.ReportedDevices() {
		if d := wire.Device(cert.GetDevice()); known[d] == nil {
			known[d] = &ownDevice{cert: cert}
		}
	}
	for _, cert := range n.joins.OwnVoters() {
		if d := wire.Device(cert.GetDevice()); known[d] == nil {
			known[d] = &ownDevice{cert: cert, chats: 1}
		}
	}
	return known, nil
}

// collectOwnDevices finds the user's devices among a chat's members, and adds them to the given map. For each, it
// increments the chat count and records whether the device is online.
func (cs *chats) collectOwnDevices(c *chat.Chat, known map[demes.DeviceID]*ownDevice) {
	for d, m := range c.Facts().State().Members {
		if m.Account != cs.me.Account || m.Leaving {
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
func (n *Node) ownCert(ctx context.Context, device demes.DeviceID) (*wire.DeviceCert, error) {
	if n.isRevoked() {
		return nil, session.RevokedProblem()
	}
	known, err := n.ownDevices(ctx)
	if err != nil {
		return nil, err
	}
	if known[device] == nil && slices.ContainsFunc(n.runners(), func(r *runner) bool { return r.stopped.Load() }) {
		return nil, demes.Problem(demes.CodeUnknownDevice, "This device is in none of your chats that are running",
			"It may be in a chat that has stopped. See what to do about that with: demes status")
	}
	if known[device] == nil {
		return nil, demes.Problem(demes.CodeUnknownDevice, "You have no such device", "See your devices with: demes device list")
	}
	return known[device].cert, nil
}

// isRevoked reports whether another device has removed this one from the account.
func (s *services) isRevoked() bool { return s.revocations.Has(s.me.Account, s.me.Device) }

// RenameDevice renames one of the user's devices. The name is synchronized to all of them.
func (n *Node) RenameDevice(ctx context.Context, device demes.DeviceID, name string) error {
	name, err := profile.CleanName(name)
	if err != nil {
		return err
	}
	cert, err := n.ownCert(ctx, device)
	if err != nil {
		return err
	}
	if err := n.deviceNames.Set(cert, name, n.now()); err != nil {
		return storageError(err)
	}
	n.hub.Publish(demes.LiveEvent{Type: eventAccount})
	n.accountSync.Wake()
	return nil
}

// RevokeDevice permanently removes another device from this account. When it returns, the revocation is persisted
// and this device sends the revoked one nothing more. The members of all chats are notified in the background.
func (n *Node) RevokeDevice(ctx context.Context, device demes.DeviceID) error {
	if device == n.me.Device {
		return demes.Problem(demes.CodeBadInput, "This is the device that you use", "Revoke it from another one, or leave its chats.")
	}
	cert, err := n.ownCert(ctx, device)
	if err != nil {
		return err
	}
	if err := n.deviceUpdates.Revoke(cert); err != nil {
		return storageError(err)
	}
	return nil
}

// RenewDevice generates a new device key, which replaces the old key in every chat from the next start. It is
// needed after a profile was restored from an outdated copy, because the old key must then never sign again.
func (n *Node) RenewDevice(ctx context.Context) error {
	if n.isRevoked() {
		return session.RevokedProblem()
	}
	if !n.me.HasWords() {
		return demes.Problem(demes.CodeNoWords, "This device cannot renew itself",
			"Another device added it to the account. Start with a new --profile, add that one there with demes device add, and revoke this one.")
	}
	own, err := n.rejoinInfo(ctx, n.me.Device.String())
	if err == nil {
		err = n.returns.Add(own...)
	}
	if err != nil {
		return err
	}
	return n.me.RenewDevice()
}

// rejoinInfo returns, for each of the user's chats, the data that a new device of the user needs to join it.
// oldDeviceID is the device that the new one replaces, or "" if there is none.
func (cs *chats) rejoinInfo(ctx context.Context, oldDeviceID string) (all []profile.Return, _ error) {
	for _, r := range cs.runners() {
		one, err := cs.joinInfo(ctx, r.id, profile.MaxReturnContacts)
		if isUnknownChat(err) {
			continue
		}
		isTransient := journal.IsStorageError(err) || errors.Is(err, demes.ShuttingDown())
		if err != nil && (oldDeviceID == "" || !isTransient) { // the chat has stopped here, but another device may do better
			one, err = r.storedJoinInfo()
		}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case journal.IsStorageError(err) || errors.Is(err, demes.ShuttingDown()): // the chat may be intact, and must not be left out unnoticed
			return nil, err
		case err != nil: // the other chats are still added
			cs.log.Warn("another device cannot return to a chat", "chat", r.id.Short(), "err", err)
		case one != nil:
			now := profile.NewReturn(one)
			now.Replaces = oldDeviceID
			now.ShareSecrets(cs.me)
			all = append(all, now)
		}
	}
	return all, nil
}

// linkAddresses returns the network addresses to put in a device pairing URL. It may block for some seconds.
func (cs *chats) linkAddresses(ctx context.Context) []string {
	id, _ := cs.linkChat()
	cs.expectGuest(ctx, id, nil)
	return trimAddresses(cs.addresses())
}

// linkRelays returns the relays to put in a device pairing URL.
func (cs *chats) linkRelays() []string {
	_, relays := cs.linkChat()
	return relays
}

// linkChat returns the first chat whose mailbox this device uses, if any, with its relays.
func (cs *chats) linkChat() (demes.ChatID, []string) {
	for _, r := range cs.runners() {
		if relays := cs.mail.Relays(r.id); len(relays) > 0 {
			return r.id, relays
		}
	}
	return demes.ChatID{}, nil
}

// allJoinInfo returns what a newly paired device needs to join each of the user's chats: the id, the title and
// members to contact.
func (cs *chats) allJoinInfo(ctx context.Context) (all []profile.Return) {
	for _, r := range cs.runners() {
		if one, err := cs.joinInfo(ctx, r.id, maxLinkContacts); err == nil && one != nil {
			all = append(all, profile.NewReturn(one))
		}
	}
	return all
}

// joinInfo returns what another of the user's devices needs to join a chat: the id, the title and up to
// maxContacts members to contact. It returns nil if this device is not a member.
func (cs *chats) joinInfo(ctx context.Context, id demes.ChatID, maxContacts int) (*wire.AddedChat, error) {
	return readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (*wire.AddedChat, error) {
		if c.Facts().State().Members[r.me.Device] == nil || c.Facts().Phase() == demes.PhaseLeft {
			return nil, nil
		}
		contacts := r.linkContacts(c, maxContacts)
		contacts = append(contacts, requestedContacts(c, maxContacts-len(contacts))...)
		for _, one := range contacts {
			d := wire.Device(one.GetDevice())
			member := c.Facts().State().Members[d]
			one.Account = member.Cert.GetAccount()
			if !c.Roster().IsMine(d) {
				one.Name = member.Name
			}
		}
		added := &wire.AddedChat{Chat: r.id[:], Suite: uint32(c.Facts().State().Suite), Title: r.feed.Build(c).Title, Contacts: contacts}
		for _, person := range cs.offers.Of(r.id) {
			invitee, _ := demes.ParseAccountID(person.Account) // this device wrote it
			added.Invitee = append(added.Invitee, invitee[:]...)
		}
		if relays := cs.mail.ForOwnDevice(c.Mailbox().Boxes().Relays()); len(relays) > 0 {
			added.Relays, added.ReturnKey = relays, wire.ReturnKey(c.Facts().Found())
		}
		if server := c.PushNotes().Pusher(); !server.IsZero() {
			added.Server = server[:]
		}
		return added, nil
	})
}

// requestedContacts returns up to limit other members who have not accepted a chat with a mailbox. They have no
// addresses, but may be the only ones left to post a welcome.
func requestedContacts(c *chat.Chat, limit int) (contacts []*wire.Contact) {
	if len(c.Mailbox().Boxes().Relays()) == 0 {
		return nil
	}
	members := c.Facts().State().Members
	for _, d := range demes.SortedDevices(members) {
		mayWelcome := members[d].IsRequested() && !c.Roster().IsOut(d) && d != c.Facts().Self()
		if mayWelcome && len(contacts) < limit {
			contacts = append(contacts, &wire.Contact{Device: d[:]})
		}
	}
	return contacts
}

// storedJoinInfo reads a stopped chat's id, title and member addresses from the store, so that another of the
// user's devices can join it.
func (r *runner) storedJoinInfo() (*wire.AddedChat, error) {
	saved, err := r.store.Load(r.id)
	if err != nil {
		return nil, err
	}
	state, err := snapshots.StoredState(saved)
	if err != nil {
		return nil, err
	}
	one := &wire.AddedChat{Chat: r.id[:], Suite: state.GetSuite(), Title: r.feed.Last().Title}
	for _, m := range state.GetMembers()[:min(len(state.GetMembers()), profile.MaxReturnContacts)] {
		contact := &wire.Contact{Device: m.GetDevice(), Addresses: trimAddresses(m.GetAddresses())}
		if demes.AccountID(wire.HashOf(m.GetCert().GetAccount())) != r.me.Account {
			contact.Name = m.GetName()
		}
		one.Contacts = append(one.Contacts, contact)
	}
	return one, nil
}
