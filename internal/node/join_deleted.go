package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/join"
)

// enterDeleted is the end of Enter for a chat that the user had deleted. Nothing of the earlier
// membership shows in it.
func (e *entrance) enterDeleted(ctx context.Context, id demes.ChatID, sent *chat.Chat) error {
	if old := e.runner(id); old != nil {
		leaving, _ := ask(ctx, old, nil, func(c *chat.Chat) (bool, error) { // a chat that has stopped does not leave
			here, there := c.Facts().State().Members[c.Facts().Self()], sent.Facts().State().Members[c.Facts().Self()]
			return c.IsNeeded() && here != nil && there != nil && here.SinceIndex == there.SinceIndex, nil
		})
		if leaving { // the member who answered has not heard of it yet
			return join.ErrEarly
		}
		if err := e.purge(old); err != nil {
			return err
		}
	}
	saved, err := e.store.Load(id)
	if err != nil {
		return err
	}
	if err := sent.CheckRemnant(saved); err != nil {
		return err
	}
	if err := sent.Inherit(saved, false); err != nil {
		return err
	}
	_, err = e.begin(ctx, sent)
	return err
}
