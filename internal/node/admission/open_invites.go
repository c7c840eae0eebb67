package admission

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/wire"
)

// InviteID returns the id of the invite in an invite link, or "" if link is not one.
func (iv *Inviter) InviteID(link string) string {
	key, err := invites.Key(link)
	if err != nil {
		return ""
	}
	return invites.ID(key)
}

// Invites lists a chat's invites that can still be used, soonest expiry first.
func (iv *Inviter) Invites(ctx context.Context, id demes.ChatID) ([]demes.OpenInviteView, error) {
	named := iv.cfg.InviteeNames()
	return iv.cfg.Chats.Query(ctx, id, func(c *chat.Chat, now demes.Now) error {
		c.At(now) // an idle chat's clock may be stale
		return nil
	}, func(c *chat.Chat) (out []demes.OpenInviteView, _ error) {
		if c.Facts().Gone() {
			return nil, nil // this device no longer receives their updates
		}
		revocable := c.Membership().Invites()
		for at, i := range slices.Concat(revocable, c.Membership().OthersPendingInvites()) {
			if !c.Facts().State().IsHonoured(&i.Invite) {
				continue
			}
			out = append(out, demes.OpenInviteView{
				ID: invites.ID(i.Key), By: demes.Peer{Device: i.Author.String(), Name: c.Roster().Name(i.Author)}, UsesLeft: int(i.UsesLeft),
				ExpiresAt: time.UnixMilli(i.NotAfter).UTC(), History: !i.Keeper && c.Facts().State().SharesHistory(&i.Invite), Keeper: i.Keeper,
				For: cmp.Or(named[i.Key], wire.GetLine(i.GuestName)), CanCancel: at < len(revocable) && c.Membership().MayRevoke(c.Facts().Self(), &i.Invite),
				Lasting: i.Lasting, Approval: i.Approval,
			})
			if i.IsByName() {
				out[len(out)-1].Account = i.Guest.String()
			}
		}
		return out, nil
	})
}

// CancelInvite cancels an invite, so that nobody else can join with it. The cancellation takes effect on this
// device at once, and on other members when it reaches them.
func (iv *Inviter) CancelInvite(ctx context.Context, id demes.ChatID, invite string) error {
	return iv.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
		open := c.Membership().Invites()
		at := slices.IndexFunc(open, func(i membership.Invite) bool { return invites.ID(i.Key) == invite })
		if at < 0 {
			return demes.Problem(demes.CodeUnknownInvite, "There is no such open link",
				"It may be used up, expired or cancelled already. See the open links with: demes chat invites.")
		}
		return c.At(now).Membership().CancelInvite(open[at])
	})
}
