package node

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// offerer gives package invites access to the chats. It implements invites.Chats.
type offerer struct{ *chats }

// State returns what decides on a chat's offers.
func (o offerer) State(ctx context.Context, id demes.ChatID) (invites.Chat, error) {
	r := o.runner(id)
	if r == nil {
		return invites.Chat{IsOut: true}, nil
	}
	awaitsServer := o.serverRequests.IsRecent(id)
	return submitToRunner(ctx, r, nil, func(c *chat.Chat) (invites.Chat, error) {
		state := offeredChat(c)
		state.AwaitsServer, state.HasMessage = awaitsServer, c.HasMessage()
		state.IsRead, state.HasPostedAll = c.Mailbox().IsRead(), c.Mailbox().Writer().HasPostedAll()
		state.NextIndex = c.Facts().State().Head.Index + uint64(c.Facts().Pending().Len()+len(c.Outbox().Unsigned())) + 1
		return state, nil
	})
}

// InviteByName creates an invite link that admits only one person.
func (o offerer) InviteByName(ctx context.Context, id demes.ChatID, guest invites.Guest, validFor time.Duration) (string, error) {
	return o.inviteByName(ctx, id, newInviteSecret(), guest, validFor)
}

// offerProgress describes a chat's offers to package view.
func (s *services) offerProgress(id demes.ChatID) view.Offers {
	return view.Offers(s.offers.ProgressOf(id))
}

// hurryOffers starts a round of the announcer if the user has written in a chat whose offers may wait for that.
func (r *runner) hurryOffers() {
	isMessage := func(item journal.OutboxItem) bool { return item.Kind == demes.KindMessage }
	if slices.ContainsFunc(r.chat.Outbox().Unsigned(), isMessage) && r.offers.ProgressOf(r.id).IsPosting {
		r.rounds.request()
	}
}

// Admit submits the join requests for a prepared chat.
func (o offerer) Admit(ctx context.Context, link *wire.Link, requests [][]byte) {
	route, err := wire.InviteRoute(link)
	if err != nil {
		return
	}
	_ = o.mutate(ctx, route.Scope, func(c *chat.Chat, now demes.Now) error { // the next call retries
		for _, raw := range requests {
			c.At(now).Mailbox().JoinBoxes().Step(raw, route.Secrets(now.Wall)[0], timing.Wall(now.Wall))
		}
		return nil
	})
}

// Dismiss removes a person from a chat, if that is a member whom this device may remove.
func (o offerer) Dismiss(ctx context.Context, id demes.ChatID, account demes.AccountID) error {
	return o.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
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
func (o offerer) Status(ctx context.Context, id demes.ChatID, key [32]byte, invited demes.AccountID) (invites.Status, error) {
	r := o.runner(id)
	if r == nil {
		return invites.Cancelled, nil
	}
	return submitToRunner(ctx, r, nil, func(c *chat.Chat) (invites.Status, error) {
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
func (o offerer) InheritedStatus(ctx context.Context, id demes.ChatID, invited demes.AccountID) (invites.Status, error) {
	return readChat(ctx, o.chats, id, func(_ *runner, c *chat.Chat) (invites.Status, error) {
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

// CancelUnused cancels an invite link of this device, if it is still open.
func (o offerer) CancelUnused(ctx context.Context, id demes.ChatID, link string) {
	if err := o.CancelInvite(ctx, id, o.InviteID(link)); err != nil {
		o.log.Debug("the link of an offer is not cancelled", "chat", id.Short(), "err", err)
	}
}

// Show refreshes a chat and its member list in the UI.
func (o offerer) Show(ctx context.Context, id demes.ChatID) {
	o.publishMembers(ctx, id)
}

// Offer sends an encoded chat invitation to an account's online devices, one by one, and returns the first
// response. It returns nil if all are unreachable or busy.
func (o offerer) Offer(ctx context.Context, to demes.AccountID, question []byte) *wire.JoinAnswer {
	for _, r := range o.runners() { // a link that is requested now is up for the next attempt
		if in := r.inDrive.Load(); in != nil {
			for d := range o.indirectMembers(r.id) {
				if in.Peers[d].Account == to {
					o.links.Want(d)
				}
			}
		}
	}
	for _, device := range o.onlineDevicesOf(to) {
		raw, _, err := o.transport.Join(ctx, wire.Target{Device: device[:]}, question)
		answer := &wire.JoinAnswer{}
		if err == nil && wire.Unmarshal(raw, answer) == nil && answer.GetCode() != string(demes.CodeTooMany) {
			return answer // this device notifies the person's other devices
		}
	}
	return nil
}

// handleOffer starts joining a chat to which a member of another shared chat has invited the user. It refuses if the
// inviter is blocked or a stranger, or if the user has left or deleted the offered chat. See mailedOffer for leaver.
func (a *announcer) handleOffer(ctx context.Context, from demes.DeviceID, link *wire.Link, leaver demes.AccountID) error {
	id := demes.ChatID(wire.HashOf(link.GetChat()))
	r := a.chats.runner(id)
	by := demes.AccountID(wire.HashOf(link.GetAccount()))
	shared := 0
	for d := range a.chats.sharedDevices(by) {
		if d.id == from {
			shared++
		}
	}
	isKnown := shared > 0 && a.chats.mayBringChats(by) || leaver == by && by != demes.AccountID{}
	mayOffer := isKnown && shared < MaxBrought && !a.chats.consent.IsBlocked(by)
	wasLeft := r != nil && !r.isLive() || a.chats.isDeleted(id)
	if !mayOffer || wasLeft || a.chats.keeper {
		return errPromptRefused
	}
	joins := a.joins.Load()
	if joins == nil {
		return errPromptTooEarly
	}
	if err := a.recordChatRequest(id, by, joins); err != nil {
		return err
	}
	return joins.AcceptOffer(ctx, link)
}
