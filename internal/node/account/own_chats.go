package account

import (
	"context"
	"crypto/ed25519"
	"errors"
	"log/slog"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// OwnChatsConfig holds the dependencies of an OwnChats.
type OwnChatsConfig struct {
	Me          *profile.Profile
	Returns     *profile.Returns
	Store       journal.Store
	Chats       *runner.Set
	Directory   *directory.Directory
	Network     Network
	Links       *links.Table
	Mail        *courier.Mailboxes
	Offers      *invites.Offers
	Joins       func() *join.Joins // returns nil while the node is opening
	Addresses   func() []string    // that this device advertises
	ExpectGuest func(context.Context, demes.ChatID, ed25519.PublicKey)
	Now         func() demes.Now
	Log         *slog.Logger
}

// OwnChats tells the user's other devices how to join this one's chats, and joins theirs.
type OwnChats struct {
	cfg  OwnChatsConfig
	sent timing.Repeats // when each follower was last notified; only NotifyFollowers uses it
}

// NewOwnChats returns an OwnChats with the given dependencies.
func NewOwnChats(cfg OwnChatsConfig) *OwnChats { return &OwnChats{cfg: cfg} }

// exportedRejoinInfo returns the data needed to rejoin each of the user's chats, for an account export or backup.
// It includes the chats that this device is itself still rejoining.
func (o *OwnChats) exportedRejoinInfo(ctx context.Context) ([]profile.Return, error) {
	chats, err := o.cfg.Returns.All()
	if err != nil {
		return nil, err
	}
	own, err := o.rejoinInfo(ctx, "")
	if err != nil {
		return nil, err
	}
	chats = profile.AddReturns(chats, own)
	for i := range chats {
		chats[i].Replaces = "" // the replacement applies only to this device
	}
	return chats, nil
}

// rejoinInfo returns, for each of the user's chats, the data that a new device of the user needs to join it.
// oldDeviceID is the device that the new one replaces, or "" if there is none.
func (o *OwnChats) rejoinInfo(ctx context.Context, oldDeviceID string) (all []profile.Return, _ error) {
	for _, r := range o.cfg.Chats.All() {
		one, err := o.joinInfo(ctx, r.ID, profile.MaxReturnContacts)
		if runner.IsUnknownChat(err) {
			continue
		}
		isTransient := journal.IsStorageError(err) || errors.Is(err, demes.ShuttingDown())
		if err != nil && (oldDeviceID == "" || !isTransient) { // the chat has stopped here, but another device may do better
			one, err = o.storedJoinInfo(r)
		}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case journal.IsStorageError(err) || errors.Is(err, demes.ShuttingDown()): // the chat may be intact, and must not be left out unnoticed
			return nil, err
		case err != nil: // the other chats are still added
			o.cfg.Log.Warn("another device cannot return to a chat", "chat", r.ID.Short(), "err", err)
		case one != nil:
			now := profile.NewReturn(one)
			now.Replaces = oldDeviceID
			now.ShareSecrets(o.cfg.Me)
			all = append(all, now)
		}
	}
	return all, nil
}

// LinkAddresses returns the network addresses to put in a device pairing URL. It may block for some seconds.
func (o *OwnChats) LinkAddresses(ctx context.Context) []string {
	id, _ := o.linkChat()
	o.cfg.ExpectGuest(ctx, id, nil)
	return links.TrimAddresses(o.cfg.Addresses())
}

// LinkRelays returns the relays to put in a device pairing URL.
func (o *OwnChats) LinkRelays() []string {
	_, relays := o.linkChat()
	return relays
}

// linkChat returns the first chat whose mailbox this device uses, if any, with its relays.
func (o *OwnChats) linkChat() (demes.ChatID, []string) {
	for _, r := range o.cfg.Chats.All() {
		if relays := o.cfg.Mail.Relays(r.ID); len(relays) > 0 {
			return r.ID, relays
		}
	}
	return demes.ChatID{}, nil
}

// AllJoinInfo returns what a newly paired device needs to join each of the user's chats: the id, the title and
// members to contact.
func (o *OwnChats) AllJoinInfo(ctx context.Context) (all []profile.Return) {
	for _, r := range o.cfg.Chats.All() {
		if one, err := o.joinInfo(ctx, r.ID, directory.MaxLinkContacts); err == nil && one != nil {
			all = append(all, profile.NewReturn(one))
		}
	}
	return all
}

// joinInfo returns what another of the user's devices needs to join a chat: the id, the title and up to
// maxContacts members to contact. It returns nil if this device is not a member.
func (o *OwnChats) joinInfo(ctx context.Context, id demes.ChatID, maxContacts int) (*wire.AddedChat, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (*wire.AddedChat, error) {
		if c.Facts().State().Members[o.cfg.Me.Device] == nil || c.Facts().Phase() == demes.PhaseLeft {
			return nil, nil
		}
		contacts := directory.Contacts(c, o.cfg.Addresses(), maxContacts)
		contacts = append(contacts, requestedContacts(c, maxContacts-len(contacts))...)
		for _, one := range contacts {
			d := wire.Device(one.GetDevice())
			member := c.Facts().State().Members[d]
			one.Account = member.Cert.GetAccount()
			if !c.Roster().IsMine(d) {
				one.Name = member.Name
			}
		}
		added := &wire.AddedChat{Chat: r.ID[:], Suite: uint32(c.Facts().State().Suite), Title: r.Feed.Build(c).Title, Contacts: contacts}
		for _, person := range o.cfg.Offers.Of(r.ID) {
			invitee, err := demes.ParseAccountID(person.Account)
			if err != nil {
				return nil, err
			}
			added.Invitee = append(added.Invitee, invitee[:]...)
		}
		if relays := o.cfg.Mail.ForOwnDevice(c.Mailbox().Boxes().Relays()); len(relays) > 0 {
			added.Relays, added.ReturnKey = relays, wire.ReturnKey(c.Facts().Found())
		}
		if server := c.PushMemos().Pusher(); !server.IsZero() {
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
func (o *OwnChats) storedJoinInfo(r *runner.Runner) (*wire.AddedChat, error) {
	saved, err := o.cfg.Store.Load(r.ID)
	if err != nil {
		return nil, err
	}
	state, err := snapshots.StoredState(saved)
	if err != nil {
		return nil, err
	}
	one := &wire.AddedChat{Chat: r.ID[:], Suite: state.GetSuite(), Title: r.Feed.Last().Title}
	for _, m := range state.GetMembers()[:min(len(state.GetMembers()), profile.MaxReturnContacts)] {
		contact := &wire.Contact{Device: m.GetDevice(), Addresses: links.TrimAddresses(m.GetAddresses())}
		if demes.AccountID(wire.HashOf(m.GetCert().GetAccount())) != o.cfg.Me.Account {
			contact.Name = m.GetName()
		}
		one.Contacts = append(one.Contacts, contact)
	}
	return one, nil
}

// joinInfoFor returns the data that another of the user's devices needs to join a chat. It returns nil if that
// device should not be prompted to join.
func (o *OwnChats) joinInfoFor(ctx context.Context, id demes.ChatID, device demes.DeviceID) *wire.AddedChat {
	one, _ := o.joinInfo(ctx, id, directory.MaxLinkContacts) // an error leaves it nil
	if one == nil {
		return nil
	}
	one, _ = o.cfg.Chats.Query(ctx, id, nil, func(c *chat.Chat) (*wire.AddedChat, error) {
		gone, wasMember := c.Facts().State().Gone[device]
		me := c.Facts().State().Members[c.Facts().Self()]
		cameLately := me != nil && o.cfg.Now().Wall-me.SinceMs < session.FollowWindow
		// A device that has left the chat is prompted only if it is not revoked, it left before the local device first
		// joined, and the local device joined recently.
		if wasMember {
			mayRejoin := !gone.Revoked && !c.Roster().IsMine(device) && cameLately
			if !mayRejoin {
				return nil, nil
			}
		}
		one.Again = wasMember
		return one, nil
	})
	return one
}

// HandleOwnChat starts joining a chat at the prompting of another of the user's devices.
func (o *OwnChats) HandleOwnChat(ctx context.Context, from demes.DeviceID, one profile.Return) error {
	id, err := demes.ParseChatID(one.Chat)
	if err != nil {
		return join.ErrPromptRefused
	}
	wanted := slices.Contains(o.cfg.Directory.DevicesOf(o.cfg.Me.Account), from)
	if r := o.cfg.Chats.Runner(id); r != nil {
		wanted = one.Again && acceptsRejoinFrom(ctx, r, from, wanted)
	}
	joins := o.cfg.Joins()
	if !wanted || joins == nil || o.cfg.Chats.IsDeleted(id) {
		return join.ErrPromptRefused
	}
	if err := joins.Return(one); err != nil {
		o.cfg.Log.Warn("a chat of another device cannot be joined", "err", err)
		return err
	}
	return nil
}
