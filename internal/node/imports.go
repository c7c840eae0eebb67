package node

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/view"
)

// This file merges the messages that were imported from other messengers with a chat's own. Imports are read
// outside the chat's goroutine, because their files may have to be fetched.

// SharedImports returns the messages in which members have shared an import, newest first.
func (cs *chats) SharedImports(ctx context.Context, id demes.ChatID) (shared []demes.MessageView, err error) {
	for isComplete := false; !isComplete && err == nil; {
		shared, err = readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (found []demes.MessageView, err error) {
			find := func(event demes.EventID) (demes.MessageView, bool, error) { return r.messages.Find(c, event) }
			found, isComplete, err = r.files.imports.list(find)
			return found, err
		})
	}
	slices.SortFunc(shared, func(a, b demes.MessageView) int { return cmp.Or(b.SentAt.Compare(a.SentAt), cmp.Compare(b.ID, a.ID)) })
	return shared, err
}

// Past returns a page of a chat's imported messages, with the user's stars.
func (n *Node) Past(ctx context.Context, id demes.ChatID, q demes.PastQuery) (demes.PastPage, error) {
	page, err := n.ImportedPast(ctx, id, q)
	if err != nil {
		return page, err
	}
	return page, n.markStarred(ctx, id, page.Messages)
}

// FindAnyMessage returns a chat's own or imported message by its id.
func (n *Node) FindAnyMessage(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.MessageView, error) {
	v, err := n.FindMessage(ctx, id, message)
	if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
		return v, err
	}
	found, importErr := n.FindImported(ctx, id, message)
	if len(found) == 0 {
		return v, cmp.Or(importErr, err)
	}
	err = n.markStarred(ctx, id, found)
	return found[0], err
}

// markStarred sets the field Starred of imported messages.
func (n *Node) markStarred(ctx context.Context, id demes.ChatID, messages []demes.MessageView) error {
	stars, err := n.importedStars(ctx, id)
	for i, v := range messages {
		messages[i].Starred = len(stars[v.ID]) > 0
	}
	return err
}

// importedStars returns the ids under which each imported message is starred, by the id that it is shown with.
func (n *Node) importedStars(ctx context.Context, id demes.ChatID) (map[string][]demes.EventID, error) {
	stars, err := n.starredIDs(ctx, id)
	if err != nil || len(stars) == 0 {
		return nil, err
	}
	return n.GroupImportedIDs(ctx, id, stars)
}

// starredIDs returns the ids of a chat's starred messages, including imported ones.
func (cs *chats) starredIDs(ctx context.Context, id demes.ChatID) ([]demes.EventID, error) {
	return readChat(ctx, cs, id, func(r *runner, _ *chat.Chat) ([]demes.EventID, error) { return r.feed.StarredIDs() })
}

// StarAnyMessage stars or unstars a chat's own or imported message.
func (n *Node) StarAnyMessage(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	v, err := n.FindAnyMessage(ctx, id, message)
	if err != nil {
		return err
	}
	if v.Imported == nil {
		return n.Star(ctx, id, message, on)
	}
	stars, err := n.importedStars(ctx, id)
	if err != nil {
		return err
	}
	_, err = readChat(ctx, n.chats, id, func(r *runner, c *chat.Chat) (_ bool, err error) {
		if len(stars[v.ID]) == 0 {
			return true, r.feed.SetStar(c, v.ID, on)
		}
		for _, starred := range stars[v.ID] {
			err = cmp.Or(err, r.feed.SetStar(c, starred.String(), on))
		}
		return true, err
	})
	return err
}

// StarredWithImports is like Starred, and includes imported messages.
func (n *Node) StarredWithImports(ctx context.Context, id demes.ChatID) ([]demes.HitView, error) {
	hits, err := n.Starred(ctx, id)
	if err != nil {
		return nil, err
	}
	for _, r := range n.runners() {
		if r.stopped.Load() || !id.IsZero() && r.id != id {
			continue
		}
		found, err := n.starredImports(ctx, r.id)
		if err != nil && !isUnknownChat(err) {
			return nil, err
		}
		for _, v := range found {
			hits = append(hits, view.StarredHit(v))
		}
	}
	return newestHitsFirst(hits), nil
}

// starredImports returns the starred messages of a chat's imports.
func (n *Node) starredImports(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	stars, err := n.starredIDs(ctx, id)
	if err != nil || len(stars) == 0 {
		return nil, err
	}
	found, err := n.FindImported(ctx, id, stars...)
	if errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
		return found, nil // like the chat's own messages, they are listed once they are here
	}
	return found, err
}

// SearchWithImports is like Search, and includes imported messages. It also returns what it has left out. While
// many messages are not indexed yet, it indexes some and returns only its progress, as a demes.CodeIndexing problem.
func (n *Node) SearchWithImports(ctx context.Context, q demes.SearchQuery) ([]demes.HitView, []demes.Skipped, error) {
	if _, err := parseQuery(q); err != nil {
		return nil, nil, err
	}
	left := n.indexBacklog(ctx, batchesPerRequest)
	if left > 0 {
		return nil, []demes.Skipped{indexingProgress(q.Chat, left)}, nil
	}
	hits, err := n.Search(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	imported, skippedImports, err := n.SearchPast(ctx, q)
	hits = newestHitsFirst(append(hits, imported...))
	skipped := n.SkippedChats(q.Chat)
	for _, one := range skippedImports {
		isListed := slices.ContainsFunc(skipped, func(s demes.Skipped) bool { return s.Chat == one.Chat && s.Import == "" })
		if !isListed {
			skipped = append(skipped, one)
		}
	}
	return hits[:min(len(hits), q.Limit)], skipped, err
}

// GalleryWithImports is like Gallery, and continues with the imported messages after the chat's own. It leaves out
// the files in which imports are shared. cursor is 0, or the Next of the previous page.
func (n *Node) GalleryWithImports(ctx context.Context, id demes.ChatID, kind demes.GalleryKind, cursor uint64, limit int) (demes.GalleryPage, error) {
	if cursor >= imports.PastCursor {
		return n.PastGallery(ctx, id, kind, cursor, limit)
	}
	page, err := n.Gallery(ctx, id, kind, cursor, limit)
	page.Items = slices.DeleteFunc(page.Items, func(item demes.GalleryItem) bool { return item.File != nil && item.File.Type == demes.ImportType })
	if err != nil || page.Next != 0 {
		return page, err
	}
	past, err := n.PastGallery(ctx, id, kind, imports.PastCursor, limit)
	return demes.GalleryPage{Items: append(page.Items, past.Items...), Next: past.Next}, err
}
