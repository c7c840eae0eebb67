package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/wire"
)

// offerer gives package invites access to the chats. It implements invites.Chats.
type offerer struct{ *chats }

// View returns the latest snapshot of a chat's state as shown in the UI. runs is false if this device has no such
// chat.
func (o offerer) View(id demes.ChatID) (v demes.ChatView, runs bool) {
	if r := o.runner(id); r != nil {
		return r.feed.Last(), true
	}
	return v, false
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

// handleOffer starts joining a chat to which a member of another shared chat has invited the user, and returns the
// encoded response. It refuses if the inviter is blocked, or if the user has left or deleted the offered chat.
func (a *announcer) handleOffer(ctx context.Context, from demes.DeviceID, link *wire.Link) []byte {
	id := demes.ChatID(wire.HashOf(link.GetChat()))
	r := a.chats.runner(id)
	by := demes.AccountID(wire.HashOf(link.GetAccount()))
	shared := 0
	for d := range a.chats.sharedDevices(by) {
		if d.id == from {
			shared++
		}
	}
	mayOffer := shared > 0 && shared < MaxBrought && !a.chats.consent.IsBlocked(by)
	wasLeft := r != nil && !r.isLive() || a.chats.isDeleted(id)
	if !mayOffer || wasLeft {
		return refusal(demes.CodeRefused)
	}
	joins := a.joins.Load()
	if joins == nil || a.recordChatRequest(id, by, joins) != nil || joins.AcceptOffer(ctx, link) != nil {
		return refusal(demes.CodeTooMany)
	}
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
}
