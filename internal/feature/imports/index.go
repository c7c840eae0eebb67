package imports

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// An import is indexed in the background when it is first listed or searched: page by page, the newest first. The
// store counts the pages, so a restart resumes. Of a shared import, only the pages of text are fetched.

const (
	// numberBits holds parse.MaxMessages. A row's key is its time in seconds followed by its number.
	numberBits = 20
	maxSeconds = 1<<32 - 1

	// maxExpansion limits the index of a shared import to this multiple of its file, so that a member cannot fill the
	// others' disks with a small archive. Real chats unpack to about ten times their size.
	maxExpansion = 100
)

var errIndexLimit = demes.Problem(demes.CodeFileTooLarge, "This import has too much text to be searched", "Only its latest messages are found.")

// indexer runs the jobs that index imports.
type indexer struct {
	ctx       context.Context
	stop      context.CancelFunc
	running   sync.WaitGroup
	semaphore chan struct{} // one page is indexed at a time

	mu   sync.Mutex
	jobs map[importKey]*job
}

// importKey identifies an import.
type importKey struct {
	chat demes.ChatID
	id   string
}

// job indexes one import.
type job struct {
	done chan struct{}
	err  error // valid once done is closed
}

func newIndexer() *indexer {
	x := &indexer{semaphore: make(chan struct{}, 1), jobs: map[importKey]*job{}}
	x.ctx, x.stop = context.WithCancel(context.Background())
	return x
}

// close cancels the jobs, and waits for them.
func (x *indexer) close() {
	x.mu.Lock()
	x.stop()
	x.mu.Unlock()
	x.running.Wait()
}

// spawn runs work in the background, unless the indexer is closed.
func (x *indexer) spawn(work func(context.Context)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.ctx.Err() == nil {
		x.running.Go(func() { work(x.ctx) })
	}
}

// start runs work in the background, unless a job for the import is running. It returns the job.
func (x *indexer) start(key importKey, work func(context.Context) error) *job {
	x.mu.Lock()
	defer x.mu.Unlock()
	if running := x.jobs[key]; running != nil {
		return running
	}
	j := &job{done: make(chan struct{}), err: x.ctx.Err()}
	if j.err != nil {
		close(j.done)
		return j
	}
	x.jobs[key] = j
	x.running.Go(func() {
		j.err = work(x.ctx)
		x.mu.Lock()
		delete(x.jobs, key)
		x.mu.Unlock()
		close(j.done)
	})
	return j
}

// indexState returns how much of an import is indexed.
func (im *Imports) indexState(chat demes.ChatID, id string) (journal.ImportIndex, error) {
	all, err := im.store.ImportIndexes(chat)
	at := slices.IndexFunc(all, func(x journal.ImportIndex) bool { return x.Import == id })
	if at < 0 {
		return journal.ImportIndex{}, err
	}
	return all[at], err
}

// startIndexing starts or resumes the indexing of a readable import. It returns nil if the index is complete.
func (im *Imports) startIndexing(chat demes.ChatID, one item) (*job, error) {
	state, err := im.indexState(chat, one.ID)
	if err != nil || state.Pages >= one.manifest.PageCount() {
		return nil, err
	}
	return im.indexer.start(importKey{chat, one.ID}, func(ctx context.Context) error { return im.buildIndex(ctx, chat, one) }), nil
}

// awaitIndex starts the indexing of an import, and waits for it until the deadline. If the index is incomplete
// then, the error says why.
func (im *Imports) awaitIndex(ctx context.Context, chat demes.ChatID, one item, deadline time.Time) error {
	if why := one.Problem; why != nil {
		return demes.Problem(why.Code, why.Title, why.Detail)
	}
	j, err := im.startIndexing(chat, one)
	if j == nil {
		return err
	}
	timeout := time.NewTimer(time.Until(deadline))
	defer timeout.Stop()
	select {
	case <-j.done:
		return j.err
	case <-ctx.Done():
		return ctx.Err()
	case <-timeout.C:
	}
	state, err := im.indexState(chat, one.ID)
	if err != nil {
		return err
	}
	return demes.ProblemOf(demes.CodeIndexing, "Its older messages are still being read", demes.Wordsf("%d%% are done.", 100*state.Pages/one.manifest.PageCount()))
}

// buildIndex adds the pages of an import that its index lacks.
func (im *Imports) buildIndex(ctx context.Context, chat demes.ChatID, one item) error {
	if err := im.store.CreateImportIndex(chat, one.ID); err != nil {
		return err
	}
	// A deletion before the line above has found no index to delete.
	sources, err := im.sources(ctx, chat)
	_, err = findByID(sources, one.ID, err)
	if errors.Is(err, errUnknown) || errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) {
		return errors.Join(err, im.store.DeleteImportIndex(chat, one.ID))
	}
	b, err := im.open(ctx, chat, one)
	if err != nil {
		return err
	}
	defer func() { _ = b.Close() }()
	for {
		state, err := im.indexState(chat, one.ID)
		switch {
		case err != nil || state.Pages >= b.PageCount():
			return err
		case one.own == nil && state.Bytes > one.textBudget():
			return errIndexLimit
		}
		messages, err := b.Page(nextPage(b.Manifest, state.Pages))
		if err == nil {
			err = im.indexPage(ctx, chat, one, messages)
		}
		if err != nil {
			return err
		}
	}
}

// textBudget returns how many bytes the pages of a shared import may unpack to.
func (one item) textBudget() int64 { return min(maxExpansion*one.size, 2*parse.MaxText) }

// nextPage returns the page to index after some are done. The repeats come last, because an earlier release may have
// begun the index.
func nextPage(m parse.Manifest, done int) int {
	if done < len(m.Pages) {
		return len(m.Pages) - 1 - done
	}
	return m.PageCount() - 1 - (done - len(m.Pages))
}

// indexPage adds one page of an import to its index.
func (im *Imports) indexPage(ctx context.Context, chat demes.ChatID, one item, messages []demes.ImportedMessage) error {
	select {
	case im.indexer.semaphore <- struct{}{}:
		defer func() { <-im.indexer.semaphore }()
	case <-ctx.Done():
		return ctx.Err()
	}
	rows := make([]journal.ImportRow, len(messages))
	for i, m := range messages {
		data, err := json.Marshal(m)
		if err != nil {
			return err
		}
		rows[i] = journal.ImportRow{Key: firstKeyAt(m.SentAt) | int64(m.Number), Terms: one.termsOf(m), Data: data}
	}
	slices.SortFunc(rows, func(a, b journal.ImportRow) int { return cmp.Compare(a.Key, b.Key) })
	return im.store.IndexImportPage(chat, one.ID, rows)
}

// firstKeyAt returns the lowest key of a message that was sent in the second of t.
func firstKeyAt(t time.Time) int64 { return min(max(t.Unix(), 0), maxSeconds) << numberBits }

// termsOf returns the words and tags under which a message is indexed. Spoilers are left out.
func (one item) termsOf(m demes.ImportedMessage) []string {
	text := richtext.Masked(one.shownText(m))
	terms := append(tokenize.Of(text), authorTag(m.Name))
	if tokenize.MayLink(text) {
		terms = append(terms, galleryTag(demes.GalleryLinks))
	}
	if m.File != nil {
		terms = append(terms, tokenize.Of(m.File.Name)...)
		terms = append(terms, galleryTag(fileView(*m.File).Gallery()))
	}
	return terms
}

func authorTag(name string) string {
	id := authorID(name)
	return journal.Tag(fmt.Sprintf("a%x", id[:8]))
}

func galleryTag(kind demes.GalleryKind) string { return journal.Tag("g" + string(kind)) }

// DeleteStaleIndexes erases the search indexes and cached summaries of a chat's deleted imports. hasFile reports
// whether one of the chat's messages has a file.
func (im *Imports) DeleteStaleIndexes(chat demes.ChatID, hasFile func(demes.Hash) bool) error {
	if im.local == nil {
		return nil
	}
	own, _ := im.local.filesOf(chat) // a damaged list has no files, and listing the imports reports it
	return im.deleteIndexes(chat, func(id string) bool {
		hash, _ := demes.ParseHash(id)
		return !hasFile(hash) && !slices.ContainsFunc(own, func(f file) bool { return f.ID == hash })
	})
}

// deleteIndexes erases the search indexes and cached summaries of those imports of a chat whose id satisfies isGone.
func (im *Imports) deleteIndexes(chat demes.ChatID, isGone func(id string) bool) error {
	im.summaries.evict(chat, isGone)
	im.layouts.evict(chat, isGone)
	all, err := im.store.ImportIndexes(chat)
	all = slices.DeleteFunc(all, func(x journal.ImportIndex) bool { return !isGone(x.Import) })
	if len(all) == 0 {
		return err
	}
	for _, x := range all {
		if err := im.store.DeleteImportIndex(chat, x.Import); err != nil {
			return err
		}
	}
	return im.store.Erase()
}
