package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// A person who has revoked a device may not know all of its chats: the 24 words bring none. So the members of
// such a chat offer the revoked device's place to the person's other devices (spec/members.md#revocations).

// offerVacancies keeps other people from losing a chat when one of their devices is revoked. For each such
// "vacancy" in a chat, it prompts the owner's other online devices to join as a replacement.
func (a *announcer) offerVacancies(ctx context.Context) {
	if len(a.chats.revocations.Devices()) == 0 {
		return
	}
	for _, r := range a.chats.runners() {
		in := r.members.Load()
		if in == nil {
			continue
		}
		for _, account := range in.vacant {
			for _, device := range a.chats.onlineDevicesOf(account) {
				if _, there := in.devices[device]; !there && account != a.chats.me.Account {
					a.offerVacancy(ctx, r, wire.AccountDevice{Account: account, Device: device})
				}
			}
		}
	}
}

// offerVacancy prompts a device to join r's chat as the replacement for a revoked device of the same account. It
// skips a device that was prompted recently.
func (a *announcer) offerVacancy(ctx context.Context, r *runner, to wire.AccountDevice) {
	name := r.id.String() + " " + to.Device.String()
	if !a.isDue(name, to.Device, reannounceInterval) {
		return
	}
	a.sent.Sent(name, a.chats.now().Mono)
	place, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (*wire.AddedChat, error) { return r.vacancyFor(c, to), nil })
	if err == nil && place != nil {
		// If the request is lost, the offer is repeated.
		_, _, _ = a.chats.transport.Join(ctx, wire.Target{Device: to.Device[:]}, wire.Marshal(&wire.JoinAsk{Place: place}))
	}
}

// vacancyFor returns the chat's id, title and members to contact, so that the given device can join in place of a
// revoked device of its account. It returns nil if the place cannot be offered.
func (r *runner) vacancyFor(c *chat.Chat, to wire.AccountDevice) *wire.AddedChat {
	// The given device must be neither an ex-member nor revoked, and the local device must still be a member.
	if _, was := c.Facts().State().Gone[to.Device]; was || c.Facts().Gone() || c.Roster().HasRevoked(to) {
		return nil
	}
	view := c.View()
	place := &wire.AddedChat{Chat: r.id[:], Suite: uint32(c.Facts().State().Suite), Title: view.Title, Contacts: r.linkContacts(c, maxLinkContacts)}
	if relays := c.Mailbox().Boxes().Relays(); len(relays) > 0 {
		place.Relays, place.ReturnKey = relays, wire.ReturnKey(c.Facts().Found())
	}
	if server := c.PushNotes().Pusher(); !server.IsZero() {
		place.Server = server[:]
	}
	var others []demes.PersonView
	for _, one := range place.Contacts {
		m := c.Facts().State().Members[wire.Device(one.GetDevice())]
		one.Account = m.Cert.GetAccount()
		if m.Account == to.Account {
			continue
		}
		one.Name = m.Name
		if person := (demes.PersonView{Account: m.Account.String(), Name: m.Name}); !slices.Contains(others, person) {
			others = append(others, person)
		}
	}
	if view.Untitled {
		place.Title = demes.NamesTitle(others)
	}
	return place
}

// handleVacancy starts joining a chat when a peer reports a "vacancy": one of the user's devices was a member and
// has been revoked, so this device may replace it.
func (a *announcer) handleVacancy(from demes.DeviceID, place *wire.AddedChat) error {
	// The peer must share another chat with this device. It cannot trick the user into a new chat, because the join
	// succeeds only if the revoked device was a member.
	joins := a.joins.Load()
	sender, known := a.chats.accountOfMember(from)
	id := demes.ChatID(wire.HashOf(place.GetChat()))
	mayAccept := known && a.chats.mayBringChats(sender) && joins != nil && a.chats.hasRevokedOwn()
	if !mayAccept || a.chats.runner(id) != nil || a.chats.isDeleted(id) {
		return errPromptRefused
	}
	waiting, err := a.chats.returns.All()
	if err != nil {
		return err
	}
	waiting = slices.DeleteFunc(waiting, func(r profile.Return) bool { return !r.Offered })
	if len(waiting) >= MaxBrought || a.chats.checkCanAdd() != nil {
		return errPromptTooEarly
	}
	one := profile.NewReturn(place)
	one.Offered = true
	if a.chats.consent.IsBlocked(sender) { // its relays would see this device's address
		one.Relays = nil
	}
	if err := joins.Return(one); err != nil {
		a.chats.log.Warn("a chat of a revoked device cannot be joined", "err", err)
		return err
	}
	return nil
}

// hasRevokedOwn reports whether this account has revoked a device.
func (s *services) hasRevokedOwn() bool {
	for who := range s.revocations.Devices() {
		if who.Account == s.me.Account {
			return true
		}
	}
	return false
}
