package servers

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// keptChats gives a server's admissions access to its chats. It implements Keeper.
type keptChats struct{ cfg *ServiceConfig }

// ChatsOf returns the chats in which a device is a member and not being removed, and its account.
func (k *keptChats) ChatsOf(ctx context.Context, d demes.DeviceID) (ids []demes.ChatID, account demes.AccountID) {
	for _, r := range k.cfg.Chats.All() {
		if s := r.Summary(); s.IsOpen() && !s.Lists(d) { // a chat that has just started has no summary yet
			continue
		}
		owner, _ := r.Query(ctx, nil, func(c *chat.Chat) (*demes.AccountID, error) { // nil if the chat has stopped
			m := c.Facts().State().Members[d]
			if m == nil || c.Roster().IsOut(d) || c.Facts().Gone() {
				return nil, nil
			}
			return new(m.Account), nil
		})
		if owner != nil {
			ids, account = append(ids, r.ID), *owner
		}
	}
	return ids, account
}

func (k *keptChats) Serves(id demes.ChatID) bool {
	r := k.cfg.Chats.Runner(id)
	return r != nil && !r.IsDeleted() && r.Summary().IsIn()
}

func (k *keptChats) Has(id demes.ChatID) bool { return k.cfg.Chats.Runner(id) != nil }

func (k *keptChats) Release(ctx context.Context, id demes.ChatID) bool {
	joins := k.cfg.Joins()
	if k.Serves(id) || joins == nil || joins.IsWaitingFor(id) {
		return false
	}
	if r := k.cfg.Chats.Runner(id); r != nil && r.Summary().Phase == demes.PhaseRemoved {
		_ = k.cfg.DeleteChat(ctx, id) // the next call retries
	}
	return k.cfg.Chats.Runner(id) == nil
}

func (k *keptChats) IsDeleted(id demes.ChatID) bool {
	r := k.cfg.Chats.Runner(id)
	return r != nil && r.IsDeleted()
}

func (k *keptChats) Join(ctx context.Context, from demes.DeviceID, link *wire.Link) error {
	return k.cfg.Joins().Serve(ctx, from, link)
}
