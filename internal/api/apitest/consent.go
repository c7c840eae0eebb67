package apitest

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
)

// DeleteChat implements api.Node.
func (f *Node) DeleteChat(ctx context.Context, id demes.ChatID) error {
	if err := f.LeaveChat(ctx, id); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.chats = slices.DeleteFunc(f.chats, func(c *room) bool { return c.view.ID == id.String() })
	return nil
}
