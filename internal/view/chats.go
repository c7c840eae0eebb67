package view

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Chats gives a node's features access to its running chats.
type Chats interface {
	// Read calls read on the chat's goroutine, once all of the chat's changes are persisted. If ctx ends first, read
	// may still run.
	Read(ctx context.Context, id demes.ChatID, read func(*chat.Chat, *Feed) error) error
	// ChangeMessage calls do for a locally stored message that can be changed, and returns once the change is
	// persisted.
	ChangeMessage(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat, demes.Now, demes.MessageView) error) error
}

// Query calls answer on the chat's goroutine, once all of the chat's changes are persisted, and returns its
// result. If ctx ends first, answer may still run.
func Query[T any](ctx context.Context, chats Chats, id demes.ChatID, answer func(*chat.Chat, *Feed) (T, error)) (T, error) {
	var none T
	got := new(T) // separate from the result: the chat may still write it after ctx has ended
	err := chats.Read(ctx, id, func(c *chat.Chat, f *Feed) (err error) {
		*got, err = answer(c, f)
		return err
	})
	if err != nil {
		return none, err
	}
	return *got, nil
}
