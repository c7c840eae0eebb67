package admission

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/wire"
)

// OffererConfig holds the dependencies of an Offerer.
type OffererConfig struct {
	Chats          *runner.Set
	Directory      *directory.Directory
	Network        Network
	Links          *links.Table
	Mail           *courier.Mailboxes
	Inviter        *Inviter
	Relays         *RelayChooser
	Prekeys        *Prekeys
	ServerRequests *servers.Requests
}

// Offerer gives package invites access to the chats. It implements invites.Chats.
type Offerer struct {
	cfg OffererConfig
}

// NewOfferer returns an Offerer with the given dependencies.
func NewOfferer(cfg OffererConfig) *Offerer { return &Offerer{cfg: cfg} }

// State returns what decides on a chat's offers.
func (o *Offerer) State(ctx context.Context, id demes.ChatID) (invites.Chat, error) {
	r := o.cfg.Chats.Runner(id)
	if r == nil {
		return invites.Chat{IsOut: true}, nil
	}
	awaitsServer := o.cfg.ServerRequests.IsRecent(id)
	return r.Query(ctx, nil, func(c *chat.Chat) (invites.Chat, error) {
		state := offeredChat(c)
		state.AwaitsServer, state.HasMessage = awaitsServer, c.HasMessage()
		state.IsRead, state.HasPostedAll = c.Mailbox().IsRead(), c.Mailbox().Writer().HasPostedAll()
		state.NextIndex = c.Facts().State().Head.Index + uint64(c.Facts().Pending().Len()+len(c.Outbox().Unsigned())) + 1
		return state, nil
	})
}

// InviteByName creates an invite link that admits only one person.
func (o *Offerer) InviteByName(ctx context.Context, id demes.ChatID, guest invites.Guest, validFor time.Duration) (string, error) {
	return o.cfg.Inviter.inviteByName(ctx, id, guest, validFor)
}

// Prekeys asks a server for a person's prekeys.
func (o *Offerer) Prekeys(ctx context.Context, of demes.AccountID) (invites.Prekeys, bool) {
	return o.cfg.Prekeys.Fetch(ctx, of)
}

// Admit submits prekeys as the join requests for an invite link.
func (o *Offerer) Admit(ctx context.Context, link *wire.Link, prekeys [][]byte) {
	id := demes.ChatID(wire.HashOf(link.GetChat()))
	invite, err := wire.InviteKey(id, link.GetSecret())
	if err != nil {
		return
	}
	_ = o.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error { // the next call retries
		for _, raw := range prekeys {
			c.At(now).Mailbox().JoinBoxes().AddPrekey(raw, invite)
		}
		return nil
	})
}

// Dismiss removes a person from a chat, if that is a member whom this device may remove.
func (o *Offerer) Dismiss(ctx context.Context, id demes.ChatID, account demes.AccountID) error {
	return o.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		for d, m := range c.Facts().State().Members {
			if m.Account == account && !c.Roster().IsOut(d) {
				_ = c.Remove(now, d) // otherwise the person is listed from now on, and an admin decides
				break
			}
		}
		return nil
	})
}

func offeredChat(c *chat.Chat) invites.Chat {
	phase := c.Facts().Phase()
	out := invites.Chat{
		IsOut: phase == demes.PhaseLeft || phase == demes.PhaseRemoved, IsUntitled: c.IsUntitled(),
		People: map[demes.AccountID]invites.Presence{},
	}
	for d, m := range c.Facts().State().Members {
		presence := invites.Admitted
		if m.LastSeq > 0 || c.HasHeardFrom(d) {
			presence = invites.Entered
		}
		out.People[m.Account] = max(out.People[m.Account], presence)
	}
	return out
}

// Status reports whether the invite with the given public key is valid, permanently cancelled, or cancelled but
// renewable by this device.
func (o *Offerer) Status(ctx context.Context, id demes.ChatID, key [32]byte, invited demes.AccountID) (invites.Status, error) {
	r := o.cfg.Chats.Runner(id)
	if r == nil {
		return invites.Cancelled, nil
	}
	return r.Query(ctx, nil, func(c *chat.Chat) (invites.Status, error) {
		switch why := c.Membership().Cancelled(key); {
		case c.Roster().HasLeftSince(invited, 0, demes.DeviceID{}):
			return invites.Cancelled, nil
		case why == nil:
			return invites.Valid, nil
			// Renewable: it was cancelled only because somebody else was removed, and this device may issue a new invite.
		case why.GetRemoval() && !c.Roster().WasRemoved(invited) && c.Facts().State().MayInvite(c.Facts().Self()):
			return invites.Renewable, nil
		}
		return invites.Cancelled, nil
	})
}

// InheritedStatus is like Status for the invites that other devices have made for a person. They are renewable once all
// have expired, or their devices are gone. That holds for a used one too, because its guest believes only the devices
// that the link names.
func (o *Offerer) InheritedStatus(ctx context.Context, id demes.ChatID, invited demes.AccountID) (invites.Status, error) {
	return o.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (invites.Status, error) {
		isByUser := func(why *wire.CancelledInvite) bool { return !why.GetRemoval() }
		wasMember := c.Roster().HasLeftSince(invited, 0, demes.DeviceID{}) || c.Roster().WasRemoved(invited)
		isStranded := slices.Contains(strandedGuests(c), invited)
		awaitsWelcome := isAdmitted(c, invited) && !hasRevokedDevice(c) && !isStranded
		switch {
		case wasMember || !c.Facts().State().MayInvite(c.Facts().Self()):
			return invites.Cancelled, nil
		case awaitsWelcome || hasInviteFor(c, invited):
			return invites.Valid, nil
		case !isStranded && slices.ContainsFunc(c.Roster().Excluded().GetInvites(), isByUser):
			return invites.Cancelled, nil
		}
		return invites.Renewable, nil
	})
}

// hasInviteFor reports whether a chat has an open invite that is meant for a person.
func hasInviteFor(c *chat.Chat, person demes.AccountID) bool {
	return slices.ContainsFunc(c.Membership().Invites(), func(i membership.Invite) bool {
		isUnnamed := i.Guest == demes.AccountID{} && !i.Keeper // a stored invite of a private chat names no guest
		return i.Guest == person || isUnnamed && c.IsUntitled()
	})
}

// isAdmitted reports whether an account has a device among a chat's members.
func isAdmitted(c *chat.Chat, account demes.AccountID) bool {
	for _, m := range c.Facts().State().Members {
		if m.Account == account {
			return true
		}
	}
	return false
}

// hasRevokedDevice reports whether a present or former member of a chat is revoked.
func hasRevokedDevice(c *chat.Chat) bool {
	for _, gone := range c.Facts().State().Gone {
		if gone.Revoked {
			return true
		}
	}
	return slices.ContainsFunc(demes.SortedDevices(c.Facts().State().Members), c.Roster().IsRevoked)
}

// Show refreshes a chat and its member list in the UI.
func (o *Offerer) Show(ctx context.Context, id demes.ChatID) {
	o.cfg.Chats.PublishMembers(ctx, id)
}

// Offer sends an encoded chat invitation to an account's online devices, one by one, and returns the first
// response. It returns nil if all are unreachable or busy.
func (o *Offerer) Offer(ctx context.Context, to demes.AccountID, question []byte) *wire.JoinAnswer {
	for _, r := range o.cfg.Chats.All() { // a link that is requested now is up for the next attempt
		for d := range o.cfg.Directory.IndirectMembers(r.ID) {
			if m := r.Summary().Find(d); m != nil && m.Account == to && !m.IsRevoked {
				o.cfg.Links.Want(d)
			}
		}
	}
	for _, device := range o.cfg.Directory.OnlineDevicesOf(to) {
		raw, _, err := o.cfg.Network.Join(ctx, wire.Target{Device: device[:]}, question)
		answer := &wire.JoinAnswer{}
		if err == nil && wire.Unmarshal(raw, answer) == nil && answer.GetCode() != string(demes.CodeTooMany) {
			return answer // this device notifies the person's other devices
		}
	}
	return nil
}

// CancelUnused cancels an invite link of this device, if it is still open.
func (o *Offerer) CancelUnused(ctx context.Context, id demes.ChatID, link string) {
	o.cfg.Inviter.CancelUnused(ctx, id, link)
}
