package ops

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/view"
)

// Pin pins a message, or unpins it.
func (o *MessageOps) Pin(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	return o.cfg.Chats.ChangeMessage(ctx, id, message, func(c *chat.Chat, now demes.Now, _ demes.MessageView) error {
		return c.At(now).Features().Pins.Set(message, on)
	})
}

// Pins returns a chat's pinned messages that are stored locally, most recently pinned first.
func (o *MessageOps) Pins(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	return view.Query(ctx, Access{o.cfg.Chats}, id, func(c *chat.Chat, f *view.Feed) (pinned []demes.MessageView, _ error) {
		for _, message := range c.Features().Pins.List() {
			v, known, err := f.Messages().Find(c, message)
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
