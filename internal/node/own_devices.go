package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// joinInfoFor returns the data that another of the user's devices needs to join a chat. It returns nil if that
// device should not be prompted to join.
func (cs *chats) joinInfoFor(ctx context.Context, id demes.ChatID, device demes.DeviceID) *wire.AddedChat {
	one, _ := cs.joinInfo(ctx, id, maxLinkContacts) // an error leaves it nil
	if one == nil {
		return nil
	}
	one, _ = submitToChat(ctx, cs, id, nil, func(c *chat.Chat) (*wire.AddedChat, error) {
		gone, wasMember := c.Facts().State().Gone[device]
		me := c.Facts().State().Members[c.Facts().Self()]
		cameLately := me != nil && cs.now().Wall-me.SinceMs < session.FollowWindow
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

// handleOwnChat starts joining a chat at the prompting of another of the user's devices.
func (a *announcer) handleOwnChat(ctx context.Context, from demes.DeviceID, one profile.Return) error {
	id, err := demes.ParseChatID(one.Chat)
	if err != nil {
		return errPromptRefused
	}
	wanted := slices.Contains(a.chats.devicesOf(a.chats.me.Account), from)
	if r := a.chats.runner(id); r != nil {
		wanted = one.Again && r.acceptsRejoinFrom(ctx, from, wanted)
	}
	joins := a.joins.Load()
	if !wanted || joins == nil || a.chats.isDeleted(id) {
		return errPromptRefused
	}
	if err := joins.Return(one); err != nil {
		a.chats.log.Warn("a chat of another device cannot be joined", "err", err)
		return err
	}
	return nil
}
