package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Star stars or unstars a message. Only the user's own devices learn of it.
func (cs *chats) Star(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	_, err := readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (bool, error) { return true, r.feed.Star(c, message, on) })
	return err
}

// Starred lists the starred messages of a chat, newest first. With the zero id, it lists those of all chats.
func (cs *chats) Starred(ctx context.Context, id demes.ChatID) ([]demes.HitView, error) {
	return cs.collectHits(ctx, id, func(r *runner, c *chat.Chat) ([]demes.HitView, error) { return r.feed.Starred(c) })
}
