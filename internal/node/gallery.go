package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Gallery returns a page of a chat's media, voice messages, files or links: those of up to limit
// messages before a position. 0 asks for the newest.
func (cs operations) Gallery(ctx context.Context, id demes.ChatID, kind demes.GalleryKind, before uint64, limit int) (demes.GalleryPage, error) {
	r, err := cs.find(id)
	if err != nil {
		return demes.GalleryPage{}, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) (demes.GalleryPage, error) { return r.messages.Gallery(c, kind, before, limit) })
}
