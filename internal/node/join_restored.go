package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Adopt makes this device the only member of a notes-to-self chat that was restored from a backup. It does nothing
// unless the chat's previous devices are all revoked, which leaves nobody to admit this device.
func (e *joinChats) Adopt(ctx context.Context, id demes.ChatID) error {
	e.entering.Lock()
	defer e.entering.Unlock()
	r := e.runner(id)
	if r == nil || r.feed.Hidden() || r.stopped.Load() {
		return nil
	}
	next, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (*chat.Chat, error) {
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

// SetOut records whether the user is "out" of a chat, meaning no longer a member. A device restored from a backup
// calls it once the chat's members have said whether the user still belongs.
func (e *joinChats) SetOut(ctx context.Context, id demes.ChatID, out bool) {
	if r := e.runner(id); r != nil {
		_ = r.mutate(ctx, func(c *chat.Chat, now demes.Now) error { // after an error, the next round repeats the call
			c.At(now).SetOut(out)
			return nil
		})
	}
}

// ExplainReturn sets the advice that a chat restored from a backup shows until this device is admitted. It does
// nothing for any other chat.
func (e *joinChats) ExplainReturn(ctx context.Context, id demes.ChatID, detail demes.Words) {
	if r := e.runner(id); r != nil {
		_ = r.mutate(ctx, func(c *chat.Chat, now demes.Now) error { // nothing is persisted, so it fails only when the chat stops
			c.At(now).ExplainReturn(detail)
			return nil
		})
	}
}
