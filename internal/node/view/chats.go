package view

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Chats is how the features of a node reach the chats that it runs.
type Chats interface {
	// Read runs a function on a chat's goroutine, when all that the chat has done is stored. If the context
	// ends first, the function may still run.
	Read(ctx context.Context, id demes.ChatID, read func(*chat.Chat, *Feed) error) error
	// ChangeMessage changes a message that is here and can be changed, and returns when the change is stored.
	ChangeMessage(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat, demes.Now, demes.MessageView) error) error
}

// Ask is Chats.Read for a function with a result.
func Ask[T any](ctx context.Context, chats Chats, id demes.ChatID, answer func(*chat.Chat, *Feed) (T, error)) (T, error) {
	var none T
	got := new(T) // not a variable of this call: the chat may still write it after the context has ended
	err := chats.Read(ctx, id, func(c *chat.Chat, f *Feed) (err error) {
		*got, err = answer(c, f)
		return err
	})
	if err != nil {
		return none, err
	}
	return *got, nil
}
