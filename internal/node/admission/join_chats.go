package admission

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// JoinChatsConfig holds the dependencies of a JoinChats.
type JoinChatsConfig struct {
	Chats     *runner.Set
	Directory *directory.Directory
	Links     *links.Table
	Offers    *invites.Offers
	Addresses func() []string // that this device advertises
}

// JoinChats gives package join access to this node's chats. It implements join.Chats.
type JoinChats struct {
	cfg JoinChatsConfig
}

// NewJoinChats returns a JoinChats with the given dependencies.
func NewJoinChats(cfg JoinChatsConfig) *JoinChats { return &JoinChats{cfg: cfg} }

// CheckCapacity returns a user-facing error if this profile cannot join another chat.
func (e *JoinChats) CheckCapacity() error { return e.cfg.Chats.CheckCanAdd() }

// IsMember reports whether this device is a member of a chat, as far as it knows.
func (e *JoinChats) IsMember(ctx context.Context, id demes.ChatID) bool {
	return e.cfg.Chats.IsMemberAnd(ctx, id, func(*chat.Chat) bool { return true })
}

// IsListed reports whether a chat is in the user's list, also one that they have left.
func (e *JoinChats) IsListed(id demes.ChatID) bool {
	r := e.cfg.Chats.Runner(id)
	return r != nil && !r.IsDeleted()
}

// IsAlone reports whether this device is a member of an active chat but cut off from all other members, who may
// have continued without it.
func (e *JoinChats) IsAlone(ctx context.Context, id demes.ChatID) bool {
	return e.cfg.Chats.IsMemberAnd(ctx, id, func(c *chat.Chat) bool { return c.Facts().Phase() == demes.PhaseLive && c.IsAlone() })
}

// IsInTouchByMail reports whether this device is a member of a chat that has a mailbox, and knows of no members who
// continue without it. Unless invite is nil, the chat's log must also have the invite with that public key.
func (e *JoinChats) IsInTouchByMail(ctx context.Context, id demes.ChatID, invite ed25519.PublicKey) bool {
	return e.cfg.Chats.IsMemberAnd(ctx, id, func(c *chat.Chat) bool {
		knowsInvite := invite == nil || c.Facts().State().Invites[wire.HashOf(invite)] != nil
		// After a start, Apart knows nothing until the mailbox is read. A user's join must not end before that.
		isApart := c.Recovery().Apart() != nil || invite != nil && c.Mailbox().Sides().HasRival()
		return knowsInvite && len(c.Mailbox().Boxes().Relays()) > 0 && !isApart
	})
}

// FollowLink makes a chat look for its members at the relays of an invite link too.
func (e *JoinChats) FollowLink(ctx context.Context, id demes.ChatID, relays []string) error {
	return e.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		c.At(now).Mailbox().Boxes().FollowLink(relays)
		return nil
	})
}

// Leave removes the user from a chat.
func (e *JoinChats) Leave(ctx context.Context, id demes.ChatID) error {
	return e.cfg.Chats.Mutate(ctx, id, (*chat.Chat).Leave)
}

// Enter completes joining a chat; see runner.Set.Enter.
func (e *JoinChats) Enter(ctx context.Context, id demes.ChatID, from demes.DeviceID, base *wire.Base, inviter *demes.AccountID, keys *mls.KeyPackageSecrets, otherKeys ...*mls.KeyPackageSecrets) error {
	return e.cfg.Chats.Enter(ctx, id, from, base, inviter, keys, otherKeys...)
}

// Adopt takes over restored notes whose devices are all revoked; see runner.Set.Adopt.
func (e *JoinChats) Adopt(ctx context.Context, id demes.ChatID) error {
	return e.cfg.Chats.Adopt(ctx, id, e.cfg.Addresses())
}

// Delete leaves a chat that a join has just entered, and deletes it.
func (e *JoinChats) Delete(ctx context.Context, id demes.ChatID) error {
	return e.cfg.Chats.Delete(ctx, id, false)
}

// InheritOffer shares the duty to invite people to a chat to which this device has returned. Only the user's own devices
// can name them.
func (e *JoinChats) InheritOffer(ctx context.Context, id demes.ChatID, one profile.Return) error {
	if len(one.Invitee) == 0 || one.Offered {
		return nil
	}
	defer e.cfg.Chats.PublishMembers(ctx, id)
	for raw := range slices.Chunk(one.Invitee, len(demes.AccountID{})) {
		account := demes.AccountID(wire.HashOf(raw))
		invitee := demes.PersonView{Account: account.String()}
		invitee.Name = cmp.Or(e.cfg.Directory.NameOf(account), one.Title) // a private chat is named after its invitee
		if err := e.cfg.Offers.Inherit(id, invitee); err != nil {
			return err
		}
	}
	return nil
}

// IsDialled reports whether one of the user's chats connects to a device.
func (e *JoinChats) IsDialled(device demes.DeviceID) bool { return e.cfg.Links.IsDialled(device) }

// IsConnected reports whether a device has a link to this one.
func (e *JoinChats) IsConnected(device demes.DeviceID) bool { return e.cfg.Links.IsUp(device) }

// SetOut records whether the user is "out" of a chat, meaning no longer a member. A device restored from a backup
// calls it once the chat's members have said whether the user still belongs.
func (e *JoinChats) SetOut(ctx context.Context, id demes.ChatID, out bool) {
	if r := e.cfg.Chats.Runner(id); r != nil {
		_ = r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error { // after an error, the next round repeats the call
			c.At(now).SetOut(out)
			return nil
		})
	}
}

// ExplainReturn sets the advice that a chat restored from a backup shows until this device is admitted. It does
// nothing for any other chat.
func (e *JoinChats) ExplainReturn(ctx context.Context, id demes.ChatID, detail demes.Words) {
	if r := e.cfg.Chats.Runner(id); r != nil {
		_ = r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error { // nothing is persisted, so it fails only when the chat stops
			c.At(now).ExplainReturn(detail)
			return nil
		})
	}
}
