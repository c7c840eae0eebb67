package imports

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

const (
	// These bound the memory and the time of a merge. Further imports are appended.
	maxMergedMessages = 2 * parse.MaxMessages
	maxMergedCopies   = 5 * parse.MaxMessages
	// minTextBudget is what a shared import may unpack to in any case, in bytes.
	minTextBudget = 16 << 20

	// mergeRetry is how long a layout is cached if an import was out of reach.
	mergeRetry = 15 * time.Second
)

// mergeSources reads and merges imports. isFinal is false if one could not be read, but may be later.
func (im *Imports) mergeSources(ctx context.Context, chat demes.ChatID, sources []item) (_ *layoutBuilder, isFinal bool) {
	builder := newLayoutBuilder(sources)
	isFinal = true
	copies := 0
	for source, one := range sources {
		count := one.Whole.Messages
		if len(builder.list.Order)+count > maxMergedMessages || copies+count > maxMergedCopies {
			continue
		}
		copies += count
		outline, err := im.outlineOf(ctx, chat, one)
		if err == nil {
			builder.add(source, outline)
			continue
		}
		isPermanent := errors.Is(err, errIndexLimit) || one.isHere && errors.Is(err, &demes.Error{Code: demes.CodeBadInput})
		isFinal = isFinal && isPermanent
	}
	return builder, isFinal
}

// outlineOf reads all pages of an import. It gives up if one of them cannot be fetched within fetchTimeout.
func (im *Imports) outlineOf(ctx context.Context, chat demes.ChatID, one item) (parse.Outline, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	progress := func() {}
	if !one.isHere {
		timeout := time.AfterFunc(fetchTimeout, cancel)
		defer timeout.Stop()
		progress = func() { timeout.Reset(fetchTimeout) }
	}
	b, err := im.open(ctx, chat, one)
	if err != nil {
		return parse.Outline{}, err
	}
	defer func() { _ = b.Close() }()
	if one.own == nil && b.TextSize() > max(one.textBudget(), minTextBudget) {
		return parse.Outline{}, errIndexLimit
	}
	return b.Outline(one.isHere, progress)
}

// layoutOf returns the layout of a chat's readable imports, from the cache if they have not changed.
func (im *Imports) layoutOf(ctx context.Context, chat demes.ChatID, sources []item) (*layout, error) {
	isTrivial := len(sources) == 0 || len(sources) == 1 && !sources[0].manifest.IsLater()
	if isTrivial {
		return newLayoutBuilder(sources).build(), nil
	}
	var ids []string
	for _, one := range sources {
		ids = append(ids, one.ID)
	}
	cached, isNew := im.layouts.get(chat, ids)
	if isNew { // in the background, so that a request that times out does not lose the work
		im.indexer.spawn(func(ctx context.Context) {
			builder, isFinal := im.mergeSources(ctx, chat, sources)
			cached.finish(builder.build(), isFinal)
		})
	}
	select {
	case <-cached.done:
		return cached.layout, nil
	case <-im.indexer.ctx.Done():
		return nil, context.Canceled
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// layouts caches the latest layout of each chat.
type layouts struct {
	mu  sync.Mutex
	all map[demes.ChatID]*cachedLayout
}

type cachedLayout struct {
	imports []string
	done    chan struct{} // closed once the following are set
	layout  *layout
	expires time.Time // zero: never
}

func (c *cachedLayout) finish(l *layout, isFinal bool) {
	c.layout = l
	if !isFinal {
		c.expires = time.Now().Add(mergeRetry)
	}
	close(c.done)
}

func (c *cachedLayout) hasExpired() bool {
	select {
	case <-c.done:
		return !c.expires.IsZero() && time.Now().After(c.expires)
	default:
		return false
	}
}

// get returns the cache entry for a chat's imports. If it is new, the caller has to finish it.
func (ls *layouts) get(chat demes.ChatID, imports []string) (_ *cachedLayout, isNew bool) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if c := ls.all[chat]; c != nil && slices.Equal(c.imports, imports) && !c.hasExpired() {
		return c, false
	}
	if ls.all == nil {
		ls.all = map[demes.ChatID]*cachedLayout{}
	}
	ls.all[chat] = &cachedLayout{imports: imports, done: make(chan struct{})}
	return ls.all[chat], true
}

// evict drops a chat's layout if one of its imports satisfies isGone.
func (ls *layouts) evict(chat demes.ChatID, isGone func(id string) bool) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if c := ls.all[chat]; c != nil && slices.ContainsFunc(c.imports, isGone) {
		delete(ls.all, chat)
	}
}
