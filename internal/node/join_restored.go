package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Adopt implements join.Chats.
func (e *entrance) Adopt(ctx context.Context, id demes.ChatID) error {
	e.entering.Lock()
	defer e.entering.Unlock()
	r := e.runner(id)
	if r == nil || r.feed.Hidden() || r.stopped.Load() {
		return nil
	}
	next, err := ask(ctx, r, nil, func(c *chat.Chat) (*chat.Chat, error) {
		if !c.IsOrphaned() {
			return nil, nil
		}
		return c.Adopt(e.now(), e.me.Name(), e.addresses())
	})
	if err != nil || next == nil {
		return err
	}
	return e.replace(context.WithoutCancel(ctx), r, next, false)
}

// SetOut implements join.Chats.
func (e *entrance) SetOut(ctx context.Context, id demes.ChatID, out bool) {
	if r := e.runner(id); r != nil {
		_ = r.act(ctx, func(c *chat.Chat, now demes.Now) error { // after an error, the next round says it again
			c.At(now).SetOut(out)
			return nil
		})
	}
}
