package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Receipts returns who has got a message, and who has read it.
func (cs *chats) Receipts(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.ReceiptsView, error) {
	return readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (demes.ReceiptsView, error) { return r.messages.Receipts(c, message) })
}
