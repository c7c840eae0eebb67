package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// ClosePoll closes the poll in a message: choices that settle later do not count.
func (cs operations) ClosePoll(ctx context.Context, id demes.ChatID, target demes.EventID) error {
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		return c.At(now).Features().Polls.Close(target, v.Poll)
	})
}
