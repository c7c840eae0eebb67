package admission

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// InviterConfig holds the dependencies of an Inviter.
type InviterConfig struct {
	Me           *profile.Profile
	Chats        *runner.Set
	Network      Network
	Links        *links.Table
	Mail         *courier.Mailboxes
	ChatOps      *ops.ChatOps
	Addresses    func() []string // that this device advertises
	Log          *slog.Logger
	InviteeNames func() map[[32]byte]string // by the key of their invite
}

// Inviter makes, lists and cancels invite links.
type Inviter struct {
	cfg InviterConfig
}

// NewInviter returns an Inviter with the given dependencies.
func NewInviter(cfg InviterConfig) *Inviter { return &Inviter{cfg: cfg} }

// checkInvitable returns a user-facing error if the chat is the user's notes to self, to which nobody can be
// invited.
func (iv *Inviter) checkInvitable(id demes.ChatID) error {
	if r := iv.cfg.Chats.Runner(id); r != nil && r.Summary().IsNotes {
		return demes.Problem(demes.CodeNotAllowed, "Nobody can be invited to your notes", "Create a chat, and forward what you want to share.")
	}
	return nil
}

// ExpectGuest prepares the transport for the holder of an invite, unless the chat's server is connected: the guest
// then joins through that, and the router is not asked.
func (iv *Inviter) ExpectGuest(ctx context.Context, id demes.ChatID, invite ed25519.PublicKey) {
	server, err := iv.cfg.Chats.Query(ctx, id, nil, func(c *chat.Chat) (demes.DeviceID, error) { return c.Servers().ActiveServer(), nil })
	if err != nil || !iv.cfg.Links.IsUp(server) {
		iv.cfg.Network.Expect(ctx, invite)
	}
}

// CancelUnused cancels an invite link of this device, if it is still open.
func (iv *Inviter) CancelUnused(ctx context.Context, id demes.ChatID, link string) {
	if err := iv.CancelInvite(ctx, id, iv.InviteID(link)); err != nil {
		iv.cfg.Log.Debug("the link of an offer is not cancelled", "chat", id.Short(), "err", err)
	}
}

// Invite creates an invite link, which works as soon as the invite is committed to the chat's log. A maxUses of 0
// means 10, and a validFor of 0 means 7 days.
func (iv *Inviter) Invite(ctx context.Context, id demes.ChatID, maxUses int, validFor time.Duration) (link string, expires time.Time, err error) {
	if err := iv.checkInvitable(id); err != nil {
		return "", time.Time{}, err
	}
	if err := iv.cfg.ChatOps.AcceptByManaging(ctx, id); err != nil {
		return "", time.Time{}, err
	}
	uses, validForMs := inviteLimits(maxUses, validFor)
	return iv.makeLink(ctx, id, newInviteSecret(), func(c *chat.Chat, now demes.Now, key ed25519.PublicKey) (int64, error) {
		return c.At(now).Outbox().Invite(key, uses, validForMs)
	})
}

// inviteByName creates an invite link that admits only one person.
func (iv *Inviter) inviteByName(ctx context.Context, id demes.ChatID, guest invites.Guest, validFor time.Duration) (string, error) {
	if err := iv.checkInvitable(id); err != nil {
		return "", err
	}
	link, _, err := iv.makeLink(ctx, id, newInviteSecret(), func(c *chat.Chat, now demes.Now, key ed25519.PublicKey) (int64, error) {
		return c.At(now).Outbox().InviteByName(key, uint32(guest.Devices), validFor.Milliseconds(), guest.Account, guest.Name, guest.AddedAt)
	})
	return link, err
}

func newInviteSecret() []byte {
	secret := ops.RandomNonce()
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
func (iv *Inviter) InviteKeeper(ctx context.Context, id demes.ChatID) (link string, expires time.Time, err error) {
	var tag string
	link, expires, err = iv.makeLink(ctx, id, newInviteSecret(), func(c *chat.Chat, now demes.Now, key ed25519.PublicKey) (int64, error) {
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
func (iv *Inviter) makeLink(ctx context.Context, id demes.ChatID, secret []byte, invite func(*chat.Chat, demes.Now, ed25519.PublicKey) (notAfter int64, err error)) (link string, expires time.Time, err error) {
	if _, err := iv.cfg.Chats.Find(id); err != nil {
		return "", time.Time{}, err
	}
	key, err := wire.InviteKey(id, secret)
	if err != nil {
		return "", time.Time{}, err
	}
	iv.ExpectGuest(ctx, id, key.Public().(ed25519.PublicKey))
	var notAfter int64 // only the chat's goroutine uses it
	made, err := iv.cfg.Chats.Query(ctx, id, func(c *chat.Chat, now demes.Now) (err error) {
		notAfter, err = invite(c, now, key.Public().(ed25519.PublicKey))
		return err
	}, func(c *chat.Chat) (*wire.Link, error) {
		return iv.buildLink(c, secret, notAfter), nil
	})
	if err != nil {
		return "", time.Time{}, err
	}
	return wire.PutLink(made), time.UnixMilli(made.GetNotAfterMs()).UTC(), nil
}

// InviteAgain returns a copy of an existing invite link, updated with the devices through which the chat can
// currently be joined. The invite must still be valid, and must have been created by this device.
func (iv *Inviter) InviteAgain(ctx context.Context, id demes.ChatID, old string) (link string, expires time.Time, err error) {
	if _, err := iv.cfg.Chats.Find(id); err != nil {
		return "", time.Time{}, err
	}
	key, err := invites.Key(old)
	if err != nil {
		return "", time.Time{}, err
	}
	open, err := iv.Invites(ctx, id)
	if err != nil {
		return "", time.Time{}, err
	}
	at := slices.IndexFunc(open, func(i demes.OpenInviteView) bool {
		return i.ID == invites.ID(key) && i.By.Device == iv.cfg.Me.Device.String() && !i.Lasting
	})
	if at < 0 {
		return "", time.Time{}, demes.Problem(demes.CodeUnknownInvite, "This device has no such open link", "Create a new one.")
	}
	iv.ExpectGuest(ctx, id, key[:])
	was, _ := wire.GetLink(old) // parsed successfully above
	link, err = iv.cfg.Chats.Query(ctx, id, nil, func(c *chat.Chat) (string, error) {
		again := iv.buildLink(c, was.GetSecret(), open[at].ExpiresAt.UnixMilli())
		again.ServerTag = was.GetServerTag()
		return wire.PutLink(again), nil
	})
	return link, open[at].ExpiresAt, err
}

// buildLink returns an invite link that holds the secret and the devices to contact for joining. notAfter is its
// expiry in Unix ms.
func (iv *Inviter) buildLink(c *chat.Chat, secret []byte, notAfter int64) *wire.Link {
	contacts := iv.guestContacts(c, directory.MaxLinkContacts)
	if relays := courier.Chosen(c); iv.cfg.Mail.MayUse(relays) {
		contacts[0].Relays = relays
	}
	if hasForeignServer(c, contacts[0].GetRelays()) {
		contacts = slices.DeleteFunc(contacts, (*wire.Contact).GetKeeper)
	}
	return &wire.Link{
		Chat: c.Facts().RawChatID(), Account: iv.cfg.Me.Account[:], Secret: secret, NotAfterMs: notAfter, Contacts: contacts,
		Suite: uint32(c.Facts().State().Suite),
	}
}

// hasForeignServer reports whether a relay is spelled like a server's, but is at none of a chat. A keeper in a link
// would vouch for it (spec/server.md#known-servers).
func hasForeignServer(c *chat.Chat, relays []string) bool {
	return slices.ContainsFunc(relays, func(relay string) bool { return demes.IsServerRelay(relay) && !c.Servers().Endpoints().Has(relay) })
}
