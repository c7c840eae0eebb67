package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// WatchChat records that the user looks at a chat, so that a failure of its host is noticed soon even if nobody
// writes. The effect expires unless it is renewed (spec/log.md#watching).
func (cs *chats) WatchChat(ctx context.Context, id demes.ChatID) error {
	return cs.change(ctx, id, func(_ *runner, c *chat.Chat, now demes.Now) error {
		c.Links().Watch(now)
		return nil
	})
}
