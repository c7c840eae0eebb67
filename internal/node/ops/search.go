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
	"github.com/demes-chat/demes/internal/wire"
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
	return (&search{ops: o, query: q, words: words}).run(ctx)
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

// chatsOf returns the given chat, or all chats if id is zero.
func (o *SearchOps) chatsOf(id demes.ChatID) ([]*runner.Runner, error) {
	if id.IsZero() {
		return o.cfg.Chats.All(), nil
	}
	r, err := o.cfg.Chats.Find(id)
	return []*runner.Runner{r}, err
}

// readOrSkip runs a callback in a chat. If the user has asked for all chats, one that is stopped or deleted is
// skipped, so that it does not hide the results of the others.
func (o *SearchOps) readOrSkip[T any](ctx context.Context, r *runner.Runner, asked demes.ChatID, read func(*runner.Runner, *chat.Chat) (T, error)) (T, error) {
	got, err := o.cfg.Chats.Read(ctx, r.ID, read)
	isGone := r.IsStopped() || runner.IsUnknownChat(err)
	if err != nil && asked.IsZero() && isGone {
		return got, nil
	}
	return got, err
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
	chats, err := o.chatsOf(id)
	if err != nil {
		return nil, err
	}
	var hits []demes.HitView
	for _, r := range chats {
		starred, err := o.readOrSkip(ctx, r, id, func(r *runner.Runner, c *chat.Chat) ([]demes.HitView, error) { return r.Feed.Starred(c) })
		if err != nil {
			return nil, err
		}
		hits = append(hits, starred...)
	}
	return newestHitsFirst(hits), ctx.Err()
}

// MessagesWithApps returns the ids of a chat's stored messages that have a mini app.
func (o *SearchOps) MessagesWithApps(ctx context.Context, id demes.ChatID) (messages []demes.EventID, err error) {
	if err := o.awaitIndex(ctx); err != nil {
		return nil, err
	}
	hits, err := o.cfg.Store.Search(journal.Query{Chat: id, Kind: wire.AppKind, Limit: math.MaxInt})
	for _, hit := range hits {
		messages = append(messages, hit.Message())
	}
	return messages, err
}
