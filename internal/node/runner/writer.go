package runner

import (
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/inspect/histogram"
	"github.com/demes-chat/demes/internal/journal"
)

// maxMerge bounds the batches in one transaction: with more, the first of them would wait too
// long.
const maxMerge = 64

// Deleted data stays readable for anybody with the profile's key until the store erases it,
// which costs about as much as a few commits.
const (
	// eraseIdleDelay is how long the writer must be idle before it erases: long enough not to
	// interrupt a burst of messages.
	eraseIdleDelay = time.Second

	// maxEraseDelay is how long deleted data may remain if the writer is never idle. Old keys are retained for hours
	// anyway, for late messages.
	maxEraseDelay = 30 * time.Second
)

// writer persists batches with group commit: batches that several chats queue at the same time share one
// transaction, and so one disk sync. It erases deleted data when it is idle, and on close.
type writer struct {
	store journal.Store

	commitMu      sync.Mutex // held while committing or erasing
	closed        bool       // guarded by commitMu
	eraser        *time.Timer
	eraseDeadline time.Time // guarded by commitMu: when deleted data must be erased; zero: nothing was written

	mu         sync.Mutex
	queue      []*write
	commits    uint64
	failures   uint64
	times      histogram.Histogram
	seconds    float64
	maxSeconds float64
}

// write is a queued batch and its result, which the writer's commitMu guards.
type write struct {
	batch *journal.Batch
	done  bool
	err   error
}

func newWriter(store journal.Store) *writer {
	w := &writer{store: store}
	w.commitMu.Lock() // the timer's goroutine reads eraser, too
	defer w.commitMu.Unlock()
	w.eraser = time.AfterFunc(eraseIdleDelay, w.eraseNow) // an earlier start may have left something to erase
	return w
}

// commit persists a batch, and blocks until that has succeeded or failed. The first caller also commits the
// batches that others have queued (group commit), so no separate goroutine is needed.
func (w *writer) commit(b *journal.Batch) error {
	mine := &write{batch: b}
	w.mu.Lock()
	w.queue = append(w.queue, mine)
	w.mu.Unlock()
	w.commitMu.Lock()
	defer w.commitMu.Unlock()
	for !mine.done {
		w.commitAll(w.dequeue())
	}
	return mine.err
}

// dequeue removes and returns up to maxMerge of the oldest queued batches.
func (w *writer) dequeue() []*write {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := w.queue
	w.queue = nil
	if len(all) > maxMerge {
		w.queue = all[maxMerge:]
		all = all[:maxMerge:maxMerge]
	}
	return all
}

// close stops the erase timer and erases deleted data one last time. commit must not be called afterwards.
func (w *writer) close() {
	w.commitMu.Lock()
	defer w.commitMu.Unlock()
	w.closed = true
	w.eraser.Stop()
	_ = w.erase()
}

// eraseNow physically erases deleted data from the store. After a failure, it schedules a retry.
func (w *writer) eraseNow() {
	w.commitMu.Lock()
	defer w.commitMu.Unlock()
	if w.closed {
		return
	}
	w.eraseDeadline = time.Time{}
	if w.erase() != nil {
		w.eraser.Reset(maxEraseDelay)
	}
}

// eraseSoon schedules the physical erasure of deleted data from the store. The erasure runs once the writer is
// idle, or after maxEraseDelay at the latest.
func (w *writer) eraseSoon() {
	now := time.Now()
	if w.eraseDeadline.IsZero() {
		w.eraseDeadline = now.Add(maxEraseDelay)
	}
	w.eraser.Reset(min(eraseIdleDelay, w.eraseDeadline.Sub(now)))
}

// erase physically erases deleted data from the store. An error may be ignored: a failing disk surfaces at the
// next commit.
func (w *writer) erase() error { return guarded(w.store.Erase) }

// guarded runs a callback that accesses the store, and converts a panic to an error.
func guarded(call func() error) (err error) {
	defer func() {
		if fault := recover(); fault != nil {
			err = fmt.Errorf("panic in the store: %v\n%s", fault, debug.Stack())
		}
	}()
	return call()
}

// commitAll persists all batches in one transaction. If that fails, each batch is retried alone, so that a defect
// in one chat does not stop the others.
func (w *writer) commitAll(all []*write) {
	batches := make([]*journal.Batch, 0, len(all))
	for _, wait := range all {
		batches = append(batches, wait.batch)
	}
	err := w.transact(batches)
	for _, wait := range all {
		wait.done, wait.err = true, err
		if err != nil && len(all) > 1 {
			wait.err = w.transact([]*journal.Batch{wait.batch})
		}
	}
	w.eraseSoon()
}

// transact commits batches in one transaction, and records its duration and outcome in the metrics.
func (w *writer) transact(batches []*journal.Batch) error {
	start := time.Now()
	err := guarded(func() error { return w.store.Commit(batches) })
	took := time.Since(start)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.commits++
	if err != nil {
		w.failures++
	}
	w.times.Add(took)
	w.seconds += took.Seconds()
	w.maxSeconds = max(w.maxSeconds, took.Seconds())
	return err
}

// fillStats copies the writer's queue length and transaction metrics into s.
func (w *writer) fillStats(s *Stats) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s.StoreBatches, s.Commits, s.CommitErrors = len(w.queue), w.commits, w.failures
	s.CommitSeconds, s.CommitSecondsMost, s.CommitTimes = w.seconds, w.maxSeconds, w.times.Read()
}
