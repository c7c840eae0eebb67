package ops

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/view"
)

// Access lets a feature read and change the chats. It implements view.Chats.
type Access struct{ Chats *runner.Set }

// Read calls read on the chat's goroutine, once all of the chat's changes are persisted.
func (a Access) Read(ctx context.Context, id demes.ChatID, read func(*chat.Chat, *view.Feed) error) error {
	_, err := a.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (bool, error) { return true, read(c, r.Feed) })
	return err
}

// Submit is runner.Runner.Submit for the chat with the given id.
func (a Access) Submit(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error, read func(*chat.Chat) error) error {
	_, err := a.Chats.With(id, func(r *runner.Runner) (bool, error) { return true, r.Submit(ctx, do, read) })
	return err
}

// ChangeMessage calls do for a message that can be changed, and returns once the change is persisted.
func (a Access) ChangeMessage(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat, demes.Now, demes.MessageView) error) error {
	return a.Chats.ChangeMessage(ctx, id, target, do)
}

// Change calls change on the chat's goroutine, and returns once the change is persisted.
func (a Access) Change(ctx context.Context, id demes.ChatID, change func(*chat.Chat, *view.Feed) error) error {
	return a.Chats.Change(ctx, id, func(r *runner.Runner, c *chat.Chat, now demes.Now) error { return change(c.At(now), r.Feed) })
}

// Send has write create a message, unless the idempotency key was used before.
func (a Access) Send(ctx context.Context, id demes.ChatID, key string, write func(*chat.Chat, *view.Feed) (demes.EventID, error)) error {
	_, err := a.Chats.With(id, func(r *runner.Runner) (demes.MessageView, error) {
		return r.Write(ctx, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) { return write(c.At(now), r.Feed) })
	})
	return err
}
