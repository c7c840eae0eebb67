package admission

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/wire"
)

// LastingLink is a group's one link for a poster (spec/members.md#the-lasting-link).
type LastingLink struct {
	Link     string
	Expires  time.Time
	Approval bool // an admin has to approve each guest
}

// LastingOptions says which lasting link the user wants.
type LastingOptions struct {
	Approval *bool // nil: as the present link has it, and otherwise true
	Reset    bool  // replace the present link, which then admits nobody
}

// LastingLink returns the group's lasting link, or a problem with CodeUnknownInvite if it has none. Only the founder
// and admins get it.
func (iv *Inviter) LastingLink(ctx context.Context, id demes.ChatID) (LastingLink, error) {
	return iv.queryLasting(ctx, id, func(*chat.Chat) error { return nil })
}

// InviteLasting returns the group's lasting link, and makes one if it has none. A link never changes, so another choice
// of approval needs Reset.
func (iv *Inviter) InviteLasting(ctx context.Context, id demes.ChatID, options LastingOptions) (LastingLink, error) {
	if err := iv.checkInvitable(id); err != nil {
		return LastingLink{}, err
	}
	if err := iv.cfg.ChatOps.AcceptByManaging(ctx, id); err != nil {
		return LastingLink{}, err
	}
	return iv.queryLasting(ctx, id, func(c *chat.Chat) error {
		open := lastingInvites(c)
		hasApproval := len(open) == 0 || open[len(open)-1].Approval
		wantsApproval := *cmp.Or(options.Approval, &hasApproval)
		switch {
		case len(open) == 0 || options.Reset:
			return replaceLasting(c, wantsApproval)
		case wantsApproval != hasApproval:
			return demes.Problem(demes.CodeBadInput, "The group's link has another setting for approval", "To change that, reset the link. The old one then stops working.")
		}
		return nil
	})
}

// queryLasting lets an admin change the chat, and then returns its lasting link.
func (iv *Inviter) queryLasting(ctx context.Context, id demes.ChatID, change func(*chat.Chat) error) (LastingLink, error) {
	link, err := iv.cfg.Chats.Query(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if !c.Roster().HasAdminRights(c.Facts().Self(), 0) || c.Facts().Gone() {
			return feature.AdminsOnly()
		}
		return change(c.At(now))
	}, iv.buildLastingLink)
	if err != nil {
		return LastingLink{}, err
	}
	key, err := wire.InviteKey(id, link.GetSecret())
	if err != nil {
		return LastingLink{}, err
	}
	if len(link.GetContacts()[0].GetRelays()) == 0 {
		iv.ExpectGuest(ctx, id, key.Public().(ed25519.PublicKey))
	}
	return LastingLink{Link: wire.PutLink(link), Expires: time.UnixMilli(link.GetNotAfterMs()).UTC(), Approval: link.GetContacts()[0].GetApproval()}, nil
}

// lastingInvites returns the usable lasting invites. There are several only while one that replaces another is pending.
func lastingInvites(c *chat.Chat) []membership.Invite {
	all := slices.Concat(c.Membership().Invites(), c.Membership().OthersPendingInvites())
	return slices.DeleteFunc(all, func(i membership.Invite) bool { return !i.Lasting })
}

// replaceLasting queues a new lasting invite and its secret. It cancels the earlier ones, so that they end at once.
func replaceLasting(c *chat.Chat, needsApproval bool) error {
	earlier, secret := lastingInvites(c), newInviteSecret()
	key, err := wire.InviteKey(c.Facts().ChatID(), secret)
	if err != nil {
		return err
	}
	if err := c.Outbox().CheckCurrent(); err != nil {
		return err
	}
	for _, old := range earlier {
		if err := c.Membership().CancelInvite(old); err != nil {
			return err
		}
	}
	if _, err := c.Outbox().InviteLasting(key.Public().(ed25519.PublicKey), needsApproval); err != nil {
		return err
	}
	return c.Metadata().SetLinkSecret(secret)
}

// buildLastingLink returns the link of the lasting invite whose secret is on the board.
func (iv *Inviter) buildLastingLink(c *chat.Chat) (*wire.Link, error) {
	open, secret := lastingInvites(c), c.Contents().Views().Provisional().LinkSecret()
	if len(open) == 0 {
		return nil, demes.Problem(demes.CodeUnknownInvite, "This group has no lasting link", "Create a new one.")
	}
	key, err := wire.InviteKey(c.Facts().ChatID(), secret)
	at := slices.IndexFunc(open, func(i membership.Invite) bool {
		return err == nil && key.Public().(ed25519.PublicKey).Equal(ed25519.PublicKey(i.Key[:]))
	})
	if at < 0 {
		return nil, demes.Problem(demes.CodeWrongPhase, "The group's link has not reached this device", "Try again later, or reset the link.")
	}
	if !c.Roster().HasAdminRights(c.Facts().Self(), 0) { // the turn may have taken the role
		return nil, feature.AdminsOnly()
	}
	contacts := iv.lastingContacts(c)
	contacts[0].Approval = open[at].Approval
	return &wire.Link{
		Chat: c.Facts().RawChatID(), Account: contacts[0].GetAccount(), Secret: secret, NotAfterMs: open[at].NotAfter, Contacts: contacts,
		Suite: uint32(c.Facts().State().Suite),
	}, nil
}

// lastingContacts returns the people whom a guest believes, and the keepers. Anybody may read a poster. So with a
// mailbox it has no member's address, and never the pass of a server.
func (iv *Inviter) lastingContacts(c *chat.Chat) (contacts []*wire.Contact) {
	var relays []string
	if chosen := courier.Chosen(c); iv.cfg.Mail.MayUse(chosen) {
		for _, relay := range chosen {
			relays = append(relays, wire.WithoutPass(relay))
		}
	}
	isListed := map[demes.AccountID]bool{}
	for _, m := range welcomers(c) {
		if len(contacts) == directory.MaxLinkContacts || len(relays) > 0 && isListed[m.Account] {
			continue
		}
		isListed[m.Account] = true
		one := &wire.Contact{Device: m.Device[:], Account: m.Account[:], Name: nameInLink(c, m.Device)}
		switch {
		case len(relays) > 0:
		case m.Device == c.Facts().Self():
			one.Addresses = links.TrimAddresses(iv.cfg.Addresses())
		default:
			one.Addresses = links.TrimAddresses(m.Addresses)
		}
		contacts = append(contacts, one)
	}
	contacts[0].Relays = relays
	if hasForeignServer(c, relays) {
		return contacts
	}
	return iv.appendKeepers(c, contacts)
}

// welcomers returns the devices of the only voter's person, the founder and the admins, in this order. This device is one.
func welcomers(c *chat.Chat) (all []*ledger.Member) {
	state := c.Facts().State()
	rank := func(m *ledger.Member) uint32 {
		if len(state.Council) == 1 && m.Account == state.AccountOf(state.Council[0]) {
			return ledger.RoleNumber(demes.RoleFounder) + 1
		}
		return ledger.RoleNumber(m.Role)
	}
	for _, d := range demes.SortedDevices(state.Members) {
		isPresent := d == c.Facts().Self() || !c.Roster().IsOut(d)
		if m := state.Members[d]; rank(m) > 0 && isPresent {
			all = append(all, m)
		}
	}
	slices.SortStableFunc(all, func(a, b *ledger.Member) int {
		return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(a.SinceIndex, b.SinceIndex))
	})
	return all
}
