package ops

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/view"
)

// searchDepth caps the hits that one read of the index takes at this multiple of a search's limit. Extra hits make up
// for hidden ones, but a member can write any number of spoilers.
const searchDepth = 4

// search is one search of the chats' own messages. It reads the index once for all chats, and builds results only
// for the newest hits.
type search struct {
	ops   *SearchOps
	query demes.SearchQuery
	words tokenize.Query
}

// searchedChat is a chat that a search covers.
type searchedChat struct {
	runner  *runner.Runner
	authors []demes.DeviceID // empty: everybody
}

func (s *search) run(ctx context.Context) ([]demes.HitView, error) {
	chats, unsent, err := s.start(ctx) // first, since a message moves from the outbox to the index
	if err != nil {
		return nil, err
	}
	stored, err := s.findStored(ctx, chats)
	if err != nil {
		return nil, err
	}
	hits := newestHitsFirst(withoutRepeats(append(stored, unsent...)))
	return hits[:min(len(hits), s.query.Limit)], ctx.Err()
}

// start returns the chats that can have results, and the results in their outboxes.
func (s *search) start(ctx context.Context) (chats []searchedChat, unsent []demes.HitView, err error) {
	all, err := s.ops.chatsOf(s.query.Chat)
	if err != nil {
		return nil, nil, err
	}
	for _, r := range all {
		start, err := s.ops.readOrSkip(ctx, r, s.query.Chat, func(r *runner.Runner, c *chat.Chat) (view.SearchStart, error) {
			return r.Messages.StartSearch(c, s.query, s.words)
		})
		if err != nil {
			return nil, nil, err
		}
		if s.query.From == "" || len(start.Authors) > 0 {
			chats = append(chats, searchedChat{r, start.Authors})
			unsent = append(unsent, start.Unsent...)
		}
	}
	return chats, unsent, nil
}

// findStored returns the newest results in the index. If hidden hits crowd them out, it searches each chat alone, so
// that one chat's spoilers hide nothing in another.
func (s *search) findStored(ctx context.Context, chats []searchedChat) (results []demes.HitView, err error) {
	if len(chats) == 0 {
		return nil, nil
	}
	for ask := s.indexQuery(chats); ask.Limit <= searchDepth*s.query.Limit; ask.Limit *= 2 {
		hits, err := s.ops.cfg.Store.Search(ask)
		if err != nil {
			return nil, err
		}
		results, err = s.visibleHits(ctx, chats, hits)
		if err != nil || len(results) >= s.query.Limit || len(hits) < ask.Limit {
			return results, err
		}
	}
	if len(chats) == 1 {
		return results, nil
	}
	results = nil
	for one := range slices.Chunk(chats, 1) {
		found, err := s.findStored(ctx, one)
		if err != nil {
			return nil, err
		}
		results = append(results, found...)
	}
	return results, nil
}

func (s *search) indexQuery(chats []searchedChat) journal.Query {
	ask := journal.Query{Terms: s.words.Terms(), Files: s.query.Files, Limit: s.query.Limit}
	if len(chats) == 1 {
		ask.Chat = chats[0].runner.ID
	}
	for _, one := range chats {
		ask.Authors = append(ask.Authors, one.authors...)
	}
	slices.SortFunc(ask.Authors, demes.DeviceID.Compare)
	ask.Authors = slices.Compact(ask.Authors)
	if !s.query.Since.IsZero() {
		ask.FromMs = s.query.Since.UnixMilli()
	}
	if !s.query.Before.IsZero() {
		ask.ToMs = s.query.Before.UnixMilli()
	}
	return ask
}

// visibleHits has each chat build the results for its hits.
func (s *search) visibleHits(ctx context.Context, chats []searchedChat, hits []journal.Hit) (results []demes.HitView, err error) {
	byChat := map[demes.ChatID][]journal.Hit{}
	for _, hit := range hits {
		byChat[hit.Chat] = append(byChat[hit.Chat], hit)
	}
	for _, one := range chats {
		own := slices.DeleteFunc(byChat[one.runner.ID], func(hit journal.Hit) bool {
			return len(one.authors) > 0 && !slices.Contains(one.authors, hit.Event.Device) // it has that name in another chat
		})
		if len(own) == 0 {
			continue
		}
		found, err := s.ops.readOrSkip(ctx, one.runner, s.query.Chat, func(r *runner.Runner, c *chat.Chat) ([]demes.HitView, error) {
			return r.Messages.VisibleHits(c, own, s.query, s.words)
		})
		if err != nil {
			return nil, err
		}
		results = append(results, found...)
	}
	return results, nil
}

// withoutRepeats keeps the first result for each message.
func withoutRepeats(hits []demes.HitView) []demes.HitView {
	seen := map[[2]string]bool{}
	return slices.DeleteFunc(hits, func(hit demes.HitView) bool {
		key := [2]string{hit.Chat, hit.Message}
		isRepeat := seen[key]
		seen[key] = true
		return isRepeat
	})
}
