package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// updatePushBoxes gives the node's server the push boxes of a chat whose log has changed.
func updatePushBoxes(r *runner) {
	head := r.chat.Facts().State().Head
	if r.server == nil || r.pushBoxesAt == head {
		return
	}
	r.pushBoxesAt = head
	r.server.SetPushBoxes(r.id, r.chat.Pushes().Boxes(), func(ctx context.Context, box demes.Hash, note []byte) error {
		return r.submit(ctx, func(c *chat.Chat, now demes.Now) error {
			c.At(now).HandlePushBox(box, note)
			return nil
		}, nil)
	})
}
