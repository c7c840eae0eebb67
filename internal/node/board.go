package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// SetDescription changes a chat's description. An empty one removes it.
func (cs calls) SetDescription(ctx context.Context, id demes.ChatID, text string) error {
	return cs.actIn(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Outbox().Describe(text) })
}

// SetChatPicture makes a chat's picture from a photo. Without one, it removes the picture.
func (cs calls) SetChatPicture(ctx context.Context, id demes.ChatID, photo []byte) error {
	small, err := cs.portraits.shrink(photo)
	if err != nil {
		return err
	}
	return cs.actIn(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Outbox().SetPicture(small) })
}

// Picture returns the JPEG that a view names: of the user, a chat or a member.
func (cs calls) Picture(ctx context.Context, id string) ([]byte, error) {
	if own, _ := cs.portraits.Get(); id != "" && demes.PictureID(own) == id {
		return own, nil
	}
	for _, r := range cs.runners() {
		v := r.feed.Last()
		if v.Picture != id && !slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Picture == id }) {
			continue
		}
		if found, _ := ask(ctx, r, nil, func(c *chat.Chat) ([]byte, error) { return c.Contents().Provisional().Picture(id), nil }); len(found) > 0 {
			return found, nil
		}
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return nil, demes.Problem(demes.CodeUnknownFile, "There is no such picture", "It may have been changed. Open the chat again.")
}

// Pin pins a message for everybody, or unpins it. One too many unpins the oldest by an amend, so
// that it also stays unpinned for whoever reads the history after others were deleted.
func (cs calls) Pin(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	return cs.changeMessage(ctx, id, message, func(c *chat.Chat, now demes.Now, _ demes.MessageView) error {
		if pins := c.Contents().Provisional().Pins; on && len(pins) == demes.MaxPins && !slices.Contains(pins, message) {
			if err := c.At(now).Outbox().Pin(pins[len(pins)-1], false); err != nil {
				return err
			}
		}
		return c.At(now).Outbox().Pin(message, on)
	})
}

// Pins returns the pinned messages of a chat that are on this device, the one that was pinned last first.
func (cs calls) Pins(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	r, err := cs.find(id)
	if err != nil {
		return nil, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) (pinned []demes.MessageView, _ error) {
		for _, message := range c.Contents().Provisional().Pins {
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
