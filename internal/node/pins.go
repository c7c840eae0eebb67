package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Pin pins a message for everybody, or unpins it.
func (cs operations) Pin(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	return cs.changeMessage(ctx, id, message, func(c *chat.Chat, now demes.Now, _ demes.MessageView) error {
		return c.At(now).Features().Pins.Set(message, on)
	})
}

// Pins returns the pinned messages of a chat that are on this device, the one that was pinned last first.
func (cs operations) Pins(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	r, err := cs.find(id)
	if err != nil {
		return nil, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) (pinned []demes.MessageView, _ error) {
		for _, message := range c.Features().Pins.List() {
			v, known, err := r.messages.Find(c, message)
			if err != nil {
				return nil, err
			}
			if known && !v.Deleted {
				pinned = append(pinned, v)
			}
		}
		return pinned, nil
	})
}
