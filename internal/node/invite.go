package node

import (
	"context"
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxLinkContacts limits the members in an invite link: with five, the newcomer can join while the inviter and
	// three others are offline.
	maxLinkContacts = 5
	// maxLinkAddresses bounds the addresses of each member, so that the link fits into a
	// QR code.
	maxLinkAddresses = 4
)

// Invite creates an invite link, which works as soon as the invite is committed to the chat's log. A maxUses of 0
// means 10, and a validFor of 0 means 7 days.
func (cs *chats) Invite(ctx context.Context, id demes.ChatID, maxUses int, validFor time.Duration) (link string, expires time.Time, err error) {
	if err := cs.checkInvitable(id); err != nil {
		return "", time.Time{}, err
	}
	if err := cs.acceptByManaging(ctx, id); err != nil {
		return "", time.Time{}, err
	}
	uses, validForMs := inviteLimits(maxUses, validFor)
	return cs.makeLink(ctx, id, newInviteSecret(), func(c *chat.Chat, now demes.Now, key ed25519.PublicKey) (int64, error) {
		return c.At(now).Outbox().Invite(key, uses, validForMs)
	})
}

// inviteByName creates an invite link with a given secret, which admits only one person.
func (cs *chats) inviteByName(ctx context.Context, id demes.ChatID, secret []byte, guest invites.Guest, validFor time.Duration) (string, error) {
	if err := cs.checkInvitable(id); err != nil {
		return "", err
	}
	link, _, err := cs.makeLink(ctx, id, secret, func(c *chat.Chat, now demes.Now, key ed25519.PublicKey) (int64, error) {
		return c.At(now).Outbox().InviteByName(key, uint32(guest.Devices), validFor.Milliseconds(), guest.Account, guest.Name, guest.AddedAt)
	})
	return link, err
}

func newInviteSecret() []byte {
	secret := randomNonce()
	return secret[:]
}

// inviteLimits applies the defaults to the limits of an invite.
func inviteLimits(maxUses int, validFor time.Duration) (uses uint32, validForMs int64) {
	if maxUses == 0 {
		maxUses = outbox.DefaultInviteUses
	}
	if validFor == 0 {
		validFor = outbox.DefaultInviteTTL * time.Millisecond
	}
	if maxUses < 0 || maxUses > ledger.MaxInviteUses {
		maxUses = ledger.MaxInviteUses + 1 // the chat rejects this value with an explanation
	}
	return uint32(maxUses), validFor.Milliseconds()
}

// InviteKeeper creates an invite link for one keeper (storage-only peer). The link cannot be used to become a
// member.
func (cs *chats) InviteKeeper(ctx context.Context, id demes.ChatID) (link string, expires time.Time, err error) {
	var tag string
	link, expires, err = cs.makeLink(ctx, id, newInviteSecret(), func(c *chat.Chat, now demes.Now, key ed25519.PublicKey) (int64, error) {
		tag = wire.ServerTag(c.Facts().State().Group.ID())
		return c.At(now).Outbox().InviteKeeper(key)
	})
	if err != nil {
		return "", time.Time{}, err
	}
	made, err := wire.GetLink(link)
	if err != nil {
		return "", time.Time{}, err
	}
	made.ServerTag = tag
	return wire.PutLink(made), expires, nil
}

// makeLink creates an invite link for a chat, and returns it with its expiry. It derives the invite's key pair
// from a secret, and passes the public key to the callback, which must write the invite to the chat's log.
func (cs *chats) makeLink(ctx context.Context, id demes.ChatID, secret []byte, invite func(*chat.Chat, demes.Now, ed25519.PublicKey) (notAfter int64, err error)) (link string, expires time.Time, err error) {
	if _, err := cs.find(id); err != nil {
		return "", time.Time{}, err
	}
	key, err := wire.InviteKey(id, secret)
	if err != nil {
		return "", time.Time{}, err
	}
	cs.expectGuest(ctx, id, key.Public().(ed25519.PublicKey))
	var notAfter int64 // only the chat's goroutine uses it
	made, err := submitToChat(ctx, cs, id, func(c *chat.Chat, now demes.Now) (err error) {
		notAfter, err = invite(c, now, key.Public().(ed25519.PublicKey))
		return err
	}, func(c *chat.Chat) (*wire.Link, error) {
		return cs.buildLink(c, secret, notAfter), nil
	})
	if err != nil {
		return "", time.Time{}, err
	}
	return wire.PutLink(made), time.UnixMilli(made.GetNotAfterMs()).UTC(), nil
}

// InviteAgain returns a copy of an existing invite link, updated with the devices through which the chat can
// currently be joined. The invite must still be valid, and must have been created by this device.
func (cs *chats) InviteAgain(ctx context.Context, id demes.ChatID, old string) (link string, expires time.Time, err error) {
	if _, err := cs.find(id); err != nil {
		return "", time.Time{}, err
	}
	key, err := invites.Key(old)
	if err != nil {
		return "", time.Time{}, err
	}
	open, err := cs.Invites(ctx, id)
	if err != nil {
		return "", time.Time{}, err
	}
	at := slices.IndexFunc(open, func(i demes.OpenInviteView) bool {
		return i.ID == invites.ID(key) && i.By.Device == cs.me.Device.String()
	})
	if at < 0 {
		return "", time.Time{}, demes.Problem(demes.CodeUnknownInvite, "This device has no such open link", "Create a new one.")
	}
	cs.expectGuest(ctx, id, key[:])
	was, _ := wire.GetLink(old) // parsed successfully above
	link, err = submitToChat(ctx, cs, id, nil, func(c *chat.Chat) (string, error) {
		again := cs.buildLink(c, was.GetSecret(), open[at].ExpiresAt.UnixMilli())
		again.ServerTag = was.GetServerTag()
		return wire.PutLink(again), nil
	})
	return link, open[at].ExpiresAt, err
}

// buildLink returns an invite link that holds the secret and the devices to contact for joining. notAfter is its
// expiry in Unix ms.
func (s *services) buildLink(c *chat.Chat, secret []byte, notAfter int64) *wire.Link {
	contacts := s.guestContacts(c, maxLinkContacts)
	if relays := courier.Chosen(c); s.mail.MayUse(relays) {
		contacts[0].Relays = relays
	}
	if hasForeignServer(c, contacts[0].GetRelays()) {
		contacts = slices.DeleteFunc(contacts, (*wire.Contact).GetKeeper)
	}
	return &wire.Link{
		Chat: c.Facts().RawChatID(), Account: s.me.Account[:], Secret: secret, NotAfterMs: notAfter, Contacts: contacts,
		Suite: uint32(c.Facts().State().Suite),
	}
}

// hasForeignServer reports whether a relay is spelled like a server's, but is at none of a chat. A keeper in a link
// would vouch for it (spec/server.md#consent).
func hasForeignServer(c *chat.Chat, relays []string) bool {
	return slices.ContainsFunc(relays, func(relay string) bool { return demes.IsServerRelay(relay) && !c.Servers().Endpoints().Has(relay) })
}

// linkContacts returns up to limit members to which an invitee can send a join request. This device comes first,
// then the Raft leader, in a chat with a mailbox the other voters, then the online members by election priority, then
// the rest.
func (s *services) linkContacts(c *chat.Chat, limit int) []*wire.Contact {
	view := c.View()
	order := []string{}
	if view.Host != nil {
		order = append(order, view.Host.Device)
	}
	// By mail, a joiner believes only the devices that are listed, and waits for the voters.
	var voters []demes.DeviceID
	if len(courier.Chosen(c)) > 0 {
		voters = c.Facts().State().Council
	}
	for _, d := range voters {
		if !slices.Contains(order, d.String()) {
			order = append(order, d.String())
		}
	}
	online := map[string]bool{}
	for _, m := range view.Members {
		online[m.Device] = m.Online
	}
	for _, there := range []bool{true, false} {
		for _, rank := range view.Succession {
			if online[rank.Device] == there && !slices.Contains(order, rank.Device) {
				order = append(order, rank.Device)
			}
		}
	}
	for _, m := range view.Members { // members that are not ranked yet
		if !slices.Contains(order, m.Device) {
			order = append(order, m.Device)
		}
	}
	contacts := []*wire.Contact{{Device: s.me.Device[:], Addresses: trimAddresses(s.addresses())}}
	for _, text := range order {
		d, err := demes.ParseDeviceID(text)
		m := c.Facts().State().Members[d]
		isMember := err == nil && m.IsEligible()
		isContact := isMember && !c.Roster().IsRevoked(d) && d != s.me.Device
		if !isContact || len(contacts) >= limit {
			continue
		}
		contacts = append(contacts, &wire.Contact{Device: d[:], Addresses: trimAddresses(m.Addresses)})
	}
	for _, one := range contacts {
		one.Votes = slices.Contains(voters, wire.Device(one.GetDevice()))
	}
	return contacts
}

// trimAddresses shortens an address list to maxLinkAddresses. It keeps the best addresses and the last one, which
// is the loopback address, so that profiles on the same machine can connect. A browser has none, nor has a request.
func trimAddresses(all []string) []string {
	if wire.IsBrowser(all) || wire.IsRequest(all) {
		return nil
	}
	all = wire.WithoutPipes(all) // a browser joins by mail
	if len(all) <= maxLinkAddresses {
		return all
	}
	return append(slices.Clone(all[:maxLinkAddresses-1]), all[len(all)-1])
}
