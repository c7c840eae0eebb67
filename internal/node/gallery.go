package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Gallery returns one page of a chat's media, voice messages, files or links, as selected by kind. The page covers
// up to limit messages that precede log position beforePos. If beforePos is 0, it covers the newest messages.
func (cs *chats) Gallery(ctx context.Context, id demes.ChatID, kind demes.GalleryKind, beforePos uint64, limit int) (demes.GalleryPage, error) {
	if err := cs.awaitIndex(ctx); err != nil {
		return demes.GalleryPage{}, err
	}
	return readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (demes.GalleryPage, error) {
		return r.messages.Gallery(c, kind, beforePos, limit)
	})
}
