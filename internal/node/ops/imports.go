package ops

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/view"
)

// This file merges the messages that were imported from other messengers with a chat's own. Imports are read
// outside the chat's goroutine, because their files may have to be fetched.

// Past returns a page of a chat's imported messages, with the user's stars.
func (o *SearchOps) Past(ctx context.Context, id demes.ChatID, q demes.PastQuery) (demes.PastPage, error) {
	page, err := o.cfg.Imports.ImportedPast(ctx, id, q)
	if err != nil {
		return page, err
	}
	return page, o.markStarred(ctx, id, page.Messages)
}

// FindAnyMessage returns a chat's own or imported message by its id.
func (o *SearchOps) FindAnyMessage(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.MessageView, error) {
	v, err := o.cfg.MessageOps.FindMessage(ctx, id, message)
	if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
		return v, err
	}
	found, importErr := o.cfg.Imports.FindImported(ctx, id, message)
	if len(found) == 0 {
		return v, cmp.Or(importErr, err)
	}
	err = o.markStarred(ctx, id, found)
	return found[0], err
}

// markStarred sets the field Starred of imported messages.
func (o *SearchOps) markStarred(ctx context.Context, id demes.ChatID, messages []demes.MessageView) error {
	stars, err := o.importedStars(ctx, id)
	for i, v := range messages {
		messages[i].Starred = len(stars[v.ID]) > 0
	}
	return err
}

// importedStars returns the ids under which each imported message is starred, by the id that it is shown with.
func (o *SearchOps) importedStars(ctx context.Context, id demes.ChatID) (map[string][]demes.EventID, error) {
	stars, err := o.starredIDs(ctx, id)
	if err != nil || len(stars) == 0 {
		return nil, err
	}
	return o.cfg.Imports.GroupImportedIDs(ctx, id, stars)
}

// starredIDs returns the ids of a chat's starred messages, including imported ones.
func (o *SearchOps) starredIDs(ctx context.Context, id demes.ChatID) ([]demes.EventID, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, _ *chat.Chat) ([]demes.EventID, error) { return r.Feed.StarredIDs() })
}

// StarAnyMessage stars or unstars a chat's own or imported message.
func (o *SearchOps) StarAnyMessage(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	v, err := o.FindAnyMessage(ctx, id, message)
	if err != nil {
		return err
	}
	if v.Imported == nil {
		return o.cfg.MessageOps.Star(ctx, id, message, on)
	}
	stars, err := o.importedStars(ctx, id)
	if err != nil {
		return err
	}
	_, err = o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (_ bool, err error) {
		if len(stars[v.ID]) == 0 {
			return true, r.Feed.SetStar(c, v.ID, on)
		}
		for _, starred := range stars[v.ID] {
			err = cmp.Or(err, r.Feed.SetStar(c, starred.String(), on))
		}
		return true, err
	})
	return err
}

// StarredWithImports is like Starred, and includes imported messages.
func (o *SearchOps) StarredWithImports(ctx context.Context, id demes.ChatID) ([]demes.HitView, error) {
	hits, err := o.Starred(ctx, id)
	if err != nil {
		return nil, err
	}
	for _, r := range o.cfg.Chats.All() {
		if r.IsStopped() || !id.IsZero() && r.ID != id {
			continue
		}
		found, err := o.starredImports(ctx, r.ID)
		if err != nil && !runner.IsUnknownChat(err) {
			return nil, err
		}
		for _, v := range found {
			hits = append(hits, view.StarredHit(v))
		}
	}
	return newestHitsFirst(hits), nil
}

// starredImports returns the starred messages of a chat's imports.
func (o *SearchOps) starredImports(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	stars, err := o.starredIDs(ctx, id)
	if err != nil || len(stars) == 0 {
		return nil, err
	}
	found, err := o.cfg.Imports.FindImported(ctx, id, stars...)
	if errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
		return found, nil // like the chat's own messages, they are listed once they are here
	}
	return found, err
}

// SearchWithImports is like Search, and includes imported messages. It also returns what it has left out. While
// many messages are not indexed yet, it indexes some and returns only its progress, as a demes.CodeIndexing problem.
func (o *SearchOps) SearchWithImports(ctx context.Context, q demes.SearchQuery) ([]demes.HitView, []demes.Skipped, error) {
	if _, err := parseQuery(q); err != nil {
		return nil, nil, err
	}
	left := o.indexBacklog(ctx, batchesPerRequest)
	if left > 0 {
		return nil, []demes.Skipped{indexingProgress(q.Chat, left)}, nil
	}
	hits, err := o.Search(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	imported, skippedImports, err := o.cfg.Imports.SearchPast(ctx, q)
	hits = newestHitsFirst(append(hits, imported...))
	skipped := o.SkippedChats(q.Chat)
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
func (o *SearchOps) GalleryWithImports(ctx context.Context, id demes.ChatID, kind demes.GalleryKind, cursor uint64, limit int) (demes.GalleryPage, error) {
	if cursor >= imports.PastCursor {
		return o.cfg.Imports.PastGallery(ctx, id, kind, cursor, limit)
	}
	page, err := o.Gallery(ctx, id, kind, cursor, limit)
	page.Items = slices.DeleteFunc(page.Items, func(item demes.GalleryItem) bool { return item.File != nil && item.File.Type == demes.ImportType })
	if err != nil || page.Next != 0 {
		return page, err
	}
	past, err := o.cfg.Imports.PastGallery(ctx, id, kind, imports.PastCursor, limit)
	return demes.GalleryPage{Items: append(page.Items, past.Items...), Next: past.Next}, err
}
