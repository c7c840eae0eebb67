package node

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// joins gives the embedded field of Node a name that is not exported.
type joins = join.Joins

// joinChats gives package join access to this node's chats. It implements join.Chats.
type joinChats struct{ *chats }

// CheckCapacity returns a user-facing error if this profile cannot join another chat.
func (e *joinChats) CheckCapacity() error { return e.checkCanAdd() }

// IsMember reports whether this device is a member of a chat, as far as it knows.
func (e *joinChats) IsMember(ctx context.Context, id demes.ChatID) bool {
	return e.isMemberAnd(ctx, id, func(*chat.Chat) bool { return true })
}

// IsListed reports whether a chat is in the user's list, also one that they have left.
func (e *joinChats) IsListed(id demes.ChatID) bool {
	r := e.runner(id)
	return r != nil && !r.feed.Hidden()
}

// IsAlone reports whether this device is a member of an active chat but cut off from all other members, who may
// have continued without it.
func (e *joinChats) IsAlone(ctx context.Context, id demes.ChatID) bool {
	return e.isMemberAnd(ctx, id, func(c *chat.Chat) bool { return c.Facts().Phase() == demes.PhaseLive && c.IsAlone() })
}

// IsInTouchByMail reports whether this device is a member of a chat that has a mailbox, and knows of no members who
// continue without it. Unless invite is nil, the chat's log must also have the invite with that public key.
func (e *joinChats) IsInTouchByMail(ctx context.Context, id demes.ChatID, invite ed25519.PublicKey) bool {
	return e.isMemberAnd(ctx, id, func(c *chat.Chat) bool {
		knowsInvite := invite == nil || c.Facts().State().Invites[wire.HashOf(invite)] != nil
		// After a start, Apart knows nothing until the mailbox is read. A user's join must not end before that.
		isApart := c.Recovery().Apart() != nil || invite != nil && c.Mailbox().Sides().HasRival()
		return knowsInvite && len(c.Mailbox().Boxes().Relays()) > 0 && !isApart
	})
}

// FollowLink makes a chat look for its members at the relays of an invite link too.
func (e *joinChats) FollowLink(ctx context.Context, id demes.ChatID, relays []string) error {
	return e.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		c.At(now).Mailbox().Boxes().FollowLink(relays)
		return nil
	})
}

// Leave removes the user from a chat.
func (e *joinChats) Leave(ctx context.Context, id demes.ChatID) error {
	return e.mutate(ctx, id, (*chat.Chat).Leave)
}

// Delete leaves a chat that a join has just entered, and deletes it.
func (e *joinChats) Delete(ctx context.Context, id demes.ChatID) error {
	e.entering.Lock()
	defer e.entering.Unlock()
	r, err := e.find(id)
	if err != nil {
		return err
	}
	return e.delete(ctx, r)
}

// InheritOffer shares the duty to invite people to a chat to which this device has returned. Only the user's own devices
// can name them.
func (e *joinChats) InheritOffer(ctx context.Context, id demes.ChatID, one profile.Return) error {
	if len(one.Invitee) == 0 || one.Offered {
		return nil
	}
	defer e.publishMembers(ctx, id)
	for raw := range slices.Chunk(one.Invitee, len(demes.AccountID{})) {
		invitee := demes.PersonView{Account: demes.AccountID(wire.HashOf(raw)).String()}
		invitee.Name = cmp.Or(e.nameOf(invitee.Account), one.Title) // a private chat is named after its invitee
		if err := e.offers.Inherit(id, invitee); err != nil {
			return err
		}
	}
	return nil
}

// isMemberAnd reports whether this device is a member of the given chat and the chat satisfies the given
// predicate.
func (e *joinChats) isMemberAnd(ctx context.Context, id demes.ChatID, cond func(*chat.Chat) bool) bool {
	r := e.runner(id)
	if r == nil || r.feed.Hidden() {
		return false
	}
	yes, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (bool, error) {
		return (c.Facts().Phase() == demes.PhaseLobby || c.Facts().Phase() == demes.PhaseLive) && cond(c), nil
	})
	return err == nil && yes
}

// Enter completes joining a chat: it validates the snapshot received from a member, and then starts and persists
// the chat. Any earlier local copy of the chat is replaced. inviter is the account that made the invite, or nil.
// If keys is nil, this device joins as a storage-only peer.
func (e *joinChats) Enter(ctx context.Context, id demes.ChatID, from demes.DeviceID, base *wire.Base, inviter *demes.AccountID, keys *mls.KeyPackageSecrets, otherKeys ...*mls.KeyPackageSecrets) error {
	e.entering.Lock()
	defer e.entering.Unlock()
	if e.restoring.Load() {
		return errRestoring
	}
	c, err := chat.CheckAndEnter(e.chatConfig(), e.now(), base, id, inviter, keys, otherKeys...)
	if err != nil {
		return err
	}
	stayed := e.IsMember(ctx, id)
	if stayed {
		enters := false // only the chat's goroutine writes it
		moves, err := submitToRunner(ctx, e.runner(id), func(old *chat.Chat, now demes.Now) (err error) {
			enters, err = old.HandleInviteState(now, from, c)
			old.Mailbox().FollowWelcome(from, base.GetMailboxes())
			return err
		}, func(*chat.Chat) (bool, error) { return enters, nil })
		if !moves {
			return err
		}
	}
	if c.Facts().Phase() == demes.PhaseLeft || c.Facts().Phase() == demes.PhaseRemoved {
		return demes.Problem(demes.CodeWrongPhase, "You have just left this chat", "The members are still removing you, for which most of them have to be online. Use the link again in a few minutes.")
	}
	if e.isDeleted(id) {
		return e.enterDeleted(ctx, id, c)
	}
	if old := e.runner(id); old != nil { // this device was a member before
		// The error of a stopped chat is ignored, so that a join can replace it.
		isStale, _ := submitToRunner(ctx, old, nil, func(own *chat.Chat) (bool, error) { return own.WasRemovedSince(c), nil })
		if isStale {
			return join.ErrEarly
		}
		return e.replace(ctx, old, c, stayed)
	}
	_, err = e.startNew(ctx, c)
	return err
}

// IsDialled reports whether one of the user's chats connects to a device.
func (e *joinChats) IsDialled(device demes.DeviceID) bool { return e.links.IsDialled(device) }

// IsConnected reports whether a device has a link to this one.
func (e *joinChats) IsConnected(device demes.DeviceID) bool { return e.links.IsUp(device) }
