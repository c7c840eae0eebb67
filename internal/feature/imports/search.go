package imports

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/view"
)

const (
	// A search waits this long for indexes that are being built, and then returns what they have. SearchImports
	// waits longer, because its callers do not retry.
	shortIndexWait = time.Second
	longIndexWait  = 20 * time.Second

	// searchDepth caps the rows that a search reads at this multiple of its limit. Extra rows make up for those that
	// have the terms, but not the words.
	searchDepth = 4
)

// Found is the result of a search.
type Found struct {
	Hits    []demes.ImportedHit
	Skipped []demes.Skipped
}

// SearchImports searches the imports for words. It returns up to limit hits, newest first, and lists the imports
// that were not searched to the end. A zero chat id searches all chats.
func (im *Imports) SearchImports(ctx context.Context, chat demes.ChatID, words string, limit int) (Found, error) {
	hits, skipped, err := im.search(ctx, demes.SearchQuery{Text: words, Chat: chat, Limit: limit}, longIndexWait)
	found := Found{Hits: []demes.ImportedHit{}, Skipped: skipped}
	for _, hit := range hits {
		found.Hits = append(found.Hits, hit.AsImported())
	}
	return found, err
}

// SearchPast returns the imported messages that match a query, newest first, and the imports that were not
// searched to the end.
func (im *Imports) SearchPast(ctx context.Context, q demes.SearchQuery) ([]demes.HitView, []demes.Skipped, error) {
	return im.search(ctx, q, shortIndexWait)
}

func (im *Imports) search(ctx context.Context, q demes.SearchQuery, wait time.Duration) (hits []demes.HitView, skipped []demes.Skipped, err error) {
	words := tokenize.Parse(q.Text)
	if words.Empty() && q.From == "" && !q.Files {
		return nil, nil, nil
	}
	chats, err := im.chatsToSearch(ctx, q.Chat)
	if err != nil {
		return nil, nil, err
	}
	deadline := time.Now().Add(wait)
	for _, chat := range chats {
		all, err := im.list(ctx, chat)
		switch {
		case !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}):
			skipped = appendSkipped(skipped, chat, "", err)
		case !q.Chat.IsZero(): // otherwise it was deleted meanwhile
			return nil, nil, err
		}
		p, err := im.pastFrom(ctx, chat, all)
		if err != nil {
			skipped = appendSkipped(skipped, chat, "", err)
			continue
		}
		author := im.authorFilter(ctx, chat, q.From)
		for _, one := range all {
			incomplete := im.awaitIndex(ctx, chat, one, deadline)
			found, err := im.searchOne(p, p.sourceOf(one.ID), q, words, author)
			hits = append(hits, found...)
			skipped = appendSkipped(skipped, chat, one.ID, cmp.Or(err, incomplete))
		}
	}
	slices.SortStableFunc(hits, func(a, b demes.HitView) int { return b.SentAt.Compare(a.SentAt) })
	return hits[:min(len(hits), q.Limit)], skipped, ctx.Err()
}

// chatsToSearch returns the given chat, or all chats if it is zero.
func (im *Imports) chatsToSearch(ctx context.Context, chat demes.ChatID) (ids []demes.ChatID, err error) {
	if !chat.IsZero() {
		return []demes.ChatID{chat}, nil
	}
	chats, err := im.node.Chats(ctx)
	for _, c := range chats {
		id, _ := demes.ParseChatID(c.ID) // the node formatted it, so it parses
		ids = append(ids, id)
	}
	return ids, err
}

// authorFilter returns the beginnings of the names that a search for one person's messages accepts. For a member's
// account that is the member's name, because most members join after the import, and are matched to nobody.
func (im *Imports) authorFilter(ctx context.Context, chat demes.ChatID, from string) tokenize.Query {
	if from == "" {
		return tokenize.Query{}
	}
	current, _ := im.node.Chat(ctx, chat) // listing the imports has reported any error
	if at := slices.IndexFunc(current.Members, func(m demes.MemberView) bool { return m.Account == from }); at >= 0 {
		from = current.Members[at].Name
	}
	return tokenize.ParseBeginnings(from)
}

// searchOne returns the hits in the index of one import, newest first.
func (im *Imports) searchOne(p *past, source int, q demes.SearchQuery, words, author tokenize.Query) (hits []demes.HitView, err error) {
	if source < 0 {
		return nil, nil
	}
	one := p.sources[source]
	ask, canMatch := p.indexQuery(source, q, words, author)
	if !canMatch {
		return nil, nil
	}
	for range searchDepth {
		rows, err := im.store.SearchImport(p.chat, one.ID, ask)
		if err != nil {
			return hits, err
		}
		for _, row := range rows {
			v, isShown := p.viewRow(source, row)
			if hit, matches := view.Match(v, words); isShown && matches {
				hits = append(hits, hit)
			}
			ask.To = row.Key - 1
		}
		if len(hits) >= q.Limit || len(rows) < ask.Limit {
			break
		}
	}
	return hits, nil
}

// indexQuery translates a search for the index of an import. canMatch is false if nothing in the import can match.
func (p *past) indexQuery(source int, q demes.SearchQuery, words, name tokenize.Query) (ask journal.ImportQuery, canMatch bool) {
	ask = journal.ImportQuery{Terms: words.Terms(), From: firstKeyAt(q.Since), To: math.MaxInt64, Limit: q.Limit}
	if !q.Before.IsZero() {
		ask.To = firstKeyAt(q.Before) - 1
	}
	if q.Files {
		ask.Tags = append(ask.Tags, []string{galleryTag(demes.GalleryMedia), galleryTag(demes.GalleryVoice), galleryTag(demes.GalleryFiles)})
	}
	if q.From == "" {
		return ask, true
	}
	var authors []string
	for _, author := range p.sources[source].Whole.Authors {
		shown := p.nameOf(source, author.Name)
		isMember := p.accountOf(source, shown) == q.From
		if q.From == p.me {
			isMember = p.isMine(source, shown)
		}
		if isMember || len(name.Find(shown)) > 0 {
			authors = append(authors, authorTag(author.Name))
		}
	}
	ask.Tags = append(ask.Tags, authors)
	return ask, len(authors) > 0
}

// viewRow returns the message in a row of an import's index, unless another import's copy is shown in its place.
func (p *past) viewRow(source int, indexed journal.ImportRow) (_ demes.MessageView, isShown bool) {
	at, isShown := p.shown(source, int(indexed.Key&(1<<numberBits-1)))
	if !isShown {
		return demes.MessageView{}, false
	}
	var m demes.ImportedMessage
	_ = json.Unmarshal(indexed.Data, &m) // indexPage wrote it
	return p.view(at, m), true
}

func newestFirst(a, b journal.ImportRow) int { return cmp.Compare(b.Key, a.Key) }

// appendSkipped records that an import was not searched to the end because of err, unless that is nil. An empty id
// means all imports of the chat.
func appendSkipped(skipped []demes.Skipped, chat demes.ChatID, id string, err error) []demes.Skipped {
	if err == nil {
		return skipped
	}
	why := demes.Problem(demes.CodeInternal, "This import cannot be read", "Try again.")
	errors.As(err, &why)
	return append(skipped, demes.Skipped{Chat: chat.String(), Import: id, Problem: *why.View()})
}
