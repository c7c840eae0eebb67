package ops

import (
	"context"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// SearchOpsConfig holds the dependencies of a SearchOps.
type SearchOpsConfig struct {
	Store      journal.Store
	Chats      *runner.Set
	Imports    *imports.Imports
	MessageOps *MessageOps
}

// SearchOps finds messages, among a chat's own and its imported ones.
type SearchOps struct {
	cfg SearchOpsConfig
}

// NewSearchOps returns a SearchOps with the given dependencies.
func NewSearchOps(cfg SearchOpsConfig) *SearchOps { return &SearchOps{cfg: cfg} }

const (
	// maxUnindexed is how many texts a search may leave for the chat's goroutine to index, in some tens of
	// milliseconds.
	maxUnindexed = 256
	// batchesPerRequest is how many batches a search indexes before it reports its progress, in about a second.
	batchesPerRequest = 16
)

// parseQuery returns the words of q, or a user-facing error if q names nothing to search for.
func parseQuery(q demes.SearchQuery) (tokenize.Query, error) {
	words := tokenize.Parse(q.Text)
	if words.Empty() && q.From == "" && !q.Files {
		return words, demes.Problem(demes.CodeBadInput, "There is no word to search for", "Use letters or numbers, or choose a person or files.")
	}
	return words, nil
}

// indexBacklog adds up to maxBatches of queued texts to the search index. It runs on the caller's goroutine, so
// that no chat waits for it. It returns how many texts are left, or 0 if a search can proceed.
func (o *SearchOps) indexBacklog(ctx context.Context, maxBatches int) (left int) {
	for range maxBatches {
		var err error
		left, err = o.cfg.Store.IndexQueued()
		if err != nil || left <= maxUnindexed { // on a full disk, the store still searches what it has indexed
			return 0
		}
		if ctx.Err() != nil {
			break
		}
	}
	return left
}

// awaitIndex indexes queued texts until a search can proceed, or ctx ends.
func (o *SearchOps) awaitIndex(ctx context.Context) error {
	o.indexBacklog(ctx, math.MaxInt)
	return ctx.Err()
}

// indexingProgress reports that a search of chat id, or of all chats if id is zero, waits for the index.
func indexingProgress(id demes.ChatID, left int) demes.Skipped {
	problem := demes.ProblemOf(demes.CodeIndexing, "The search is being prepared", demes.Wordsf("%d messages are left.", left))
	skipped := demes.Skipped{Problem: *problem.View()}
	if !id.IsZero() {
		skipped.Chat = id.String()
	}
	return skipped
}

// Search returns the messages whose current text matches a full-text query, newest first. It waits until new
// messages are indexed.
func (o *SearchOps) Search(ctx context.Context, q demes.SearchQuery) ([]demes.HitView, error) {
	words, err := parseQuery(q)
	if err != nil {
		return nil, err
	}
	if err := o.awaitIndex(ctx); err != nil {
		return nil, err
	}
	hits, err := o.collectHits(ctx, q.Chat, func(r *runner.Runner, c *chat.Chat) ([]demes.HitView, error) { return r.Messages.Search(c, q, words) })
	return hits[:min(len(hits), q.Limit)], err
}

// SkippedChats returns the chats that a search skips because an error has stopped them. id is the chat being
// searched, or zero for all chats. Only a search of all chats skips any.
func (o *SearchOps) SkippedChats(id demes.ChatID) (skipped []demes.Skipped) {
	// A search of a single chat fails instead of skipping it.
	for _, r := range o.cfg.Chats.All() {
		if why := r.Feed.Last().Problem; id.IsZero() && r.IsStopped() && why != nil {
			skipped = append(skipped, demes.Skipped{Chat: r.ID.String(), Problem: *why})
		}
	}
	return skipped
}

// collectHits runs the search callback in one chat, or in all chats if id is zero, and returns the merged results,
// newest first.
func (o *SearchOps) collectHits(ctx context.Context, id demes.ChatID, find func(*runner.Runner, *chat.Chat) ([]demes.HitView, error)) ([]demes.HitView, error) {
	chats := o.cfg.Chats.All()
	if id != (demes.ChatID{}) {
		r, err := o.cfg.Chats.Find(id)
		if err != nil {
			return nil, err
		}
		chats = []*runner.Runner{r}
	}
	var hits []demes.HitView
	for _, r := range chats {
		found, err := o.cfg.Chats.Read(ctx, r.ID, find) // each chat has members of its own
		if err != nil {
			// A stopped or deleted chat must not hide the results of the others.
			isSkipped := id == (demes.ChatID{}) && (r.IsStopped() || runner.IsUnknownChat(err))
			if !isSkipped {
				return nil, err
			}
		}
		hits = append(hits, found...)
	}
	return newestHitsFirst(hits), ctx.Err()
}

// newestHitsFirst sorts hits by time, and returns them.
func newestHitsFirst(hits []demes.HitView) []demes.HitView {
	slices.SortStableFunc(hits, func(a, b demes.HitView) int { return b.SentAt.Compare(a.SentAt) })
	return hits
}

// Gallery returns one page of a chat's media, voice messages, files or links, as selected by kind. The page covers
// up to limit messages that precede log position beforePos. If beforePos is 0, it covers the newest messages.
func (o *SearchOps) Gallery(ctx context.Context, id demes.ChatID, kind demes.GalleryKind, beforePos uint64, limit int) (demes.GalleryPage, error) {
	if err := o.awaitIndex(ctx); err != nil {
		return demes.GalleryPage{}, err
	}
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (demes.GalleryPage, error) {
		return r.Messages.Gallery(c, kind, beforePos, limit)
	})
}

// Starred lists the starred messages of a chat, newest first. With the zero id, it lists those of all chats.
func (o *SearchOps) Starred(ctx context.Context, id demes.ChatID) ([]demes.HitView, error) {
	return o.collectHits(ctx, id, func(r *runner.Runner, c *chat.Chat) ([]demes.HitView, error) { return r.Feed.Starred(c) })
}
