package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// pushBoxesVersion changes whenever a chat's push boxes may.
type pushBoxesVersion struct {
	head            demes.Head
	pending, pushes int
	week            int64 // of the return box
}

// updatePushBoxes gives the node's server the push boxes of a chat, if they may have changed.
func updatePushBoxes(r *runner) {
	facts := r.chat.Facts()
	version := pushBoxesVersion{facts.State().Head, facts.Pending().Len(), r.chat.Pushes().Version(), facts.Now().Wall / wire.WeekMs}
	if r.server == nil || r.pushBoxesAt == version {
		return
	}
	r.pushBoxesAt = version
	r.server.SetPushBoxes(r.id, r.chat.PushBoxes(), func(ctx context.Context, box demes.Hash, note []byte) error {
		return r.submit(ctx, func(c *chat.Chat, now demes.Now) error {
			c.At(now).HandlePushBox(box, note)
			return nil
		}, nil)
	})
}
