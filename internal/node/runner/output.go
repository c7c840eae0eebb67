package runner

import (
	"runtime"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
)

// A runner carries out its chat's output here: it persists, then sends, then notifies, and retries a failed write.

// storageRetryInterval is the delay before a failed batch is retried, in milliseconds.
const storageRetryInterval = 1_000

// unstored holds an output that could not be persisted yet. The chat makes no progress until it is.
type unstored struct {
	output  *session.Output // nil: everything is stored
	why     *demes.Error
	retryAt int64 // Mono ms
}

// flush performs the I/O that the chat's state machine has requested: disk writes, sends and UI updates. It
// returns false if the store failed. Operations may complete only after flush.
func (r *Runner) flush(out *session.Output) bool {
	// Repeat for any further output that was waiting for a disk sync.
	for r.handleOutput(out) {
		r.chat.Advance()
		if !r.chat.Syncing() {
			return true
		}
		*out, _ = r.chat.Output()
	}
	return false
}

// handleOutput persists the chat's writes, then sends its frames, then updates the UI, which is the only safe
// order. It returns false if the store failed. In that case no write has been acknowledged to anybody, and the
// writes are retried before any further input (promise D1).
func (r *Runner) handleOutput(out *session.Output) bool {
	if out.Err != nil {
		r.cfg.Log.Error("a chat cannot be read, and is opened again", "chat", r.ID.Short(), "err", out.Err)
		r.fail(unreadableError(out.Err))
		r.reopener.schedule(r)
		return false
	}
	if out.Batch != nil {
		if slices.ContainsFunc(r.operations, func(op *operation) bool { return op.do != nil }) {
			out.Batch.Relaxed = false // the callers are promised durability
		}
		r.sendEarly(out)
		r.keys.addTo(out.Batch)
		r.files.addTo(out.Batch)
		if err := r.save(out.Batch); err != nil {
			r.handleStorageError(out, err)
			return false
		}
		if out.Batch.DeleteContents {
			r.finishDelete() // first, so that the drive withdraws no file from the keepers
		}
		r.files.commitChanges()
	}
	r.observeOutput(out)
	r.reconciler.Observe(out)
	for _, f := range out.Frames {
		r.send(f)
	}
	if len(out.Frames) > 0 {
		runtime.Gosched() // let the transport write them first
	}
	r.recordShown(out.Notices)
	r.recordSettled(out.Batch)
	r.janitor.Observe(out.Batch, r.cfg.Now())
	r.Feed.Publish(r.chat, out)
	return true
}

// sendEarly reduces latency by sending frames and UI updates before the accompanying disk write, where that is
// safe. It removes them from the given pending I/O, so that they are not sent twice.
func (r *Runner) sendEarly(out *session.Output) {
	before := len(out.Frames) + len(out.Notices)
	out.Frames = slices.DeleteFunc(out.Frames, func(f session.Outgoing) bool {
		// A frame must wait only if it claims that something is persisted.
		early := out.Batch.Relaxed || f.When == session.Unstored
		if early {
			r.send(f)
		}
		return early
	})
	// A new message can be displayed at once if other devices have a copy.
	if out.Batch.Relaxed {
		if slices.ContainsFunc(out.Notices, r.isUnshownMessage) {
			r.recordShown(out.Notices)
		}
		r.Feed.ShowNew(r.chat, out)
	}
	if len(out.Frames)+len(out.Notices) < before {
		runtime.Gosched() // otherwise the socket writers would wait behind the store
	}
}

// minAsyncSettled is the number of settled entries from which it pays to persist a batch in another goroutine.
const minAsyncSettled = 64

// save persists a write batch and waits for the result. While a large batch is being written, as in a catch-up,
// save uses the wait to verify the next queued frames.
func (r *Runner) save(b *journal.Batch) error {
	if len(b.Settled) < minAsyncSettled || r.prefetched != nil {
		return r.writer.commit(b)
	}
	stored := make(chan error, 1)
	go func() { stored <- r.writer.commit(b) }()
	r.prefetched = r.inbox.drainFrames()
	if r.prefetched != nil {
		r.chat.VerifyAhead(r.prefetched.senders)
	}
	return <-stored
}

// observeOutput reacts to the membership and Raft leader changes that the chat's state machine has reported. A
// membership change schedules an update of the chat's connections, and wakes the goroutines that watch the
// members. A new leader is counted in the metrics.
func (r *Runner) observeOutput(out *session.Output) {
	if b := out.Batch; b != nil {
		for i := range b.Settled {
			if e := b.Settled[i].Event; e != nil && e.Kind != demes.KindMessage {
				r.contacts.stale = true
			}
		}
	}
	for _, notice := range out.Notices {
		switch notice.Kind {
		case session.NoticeMembers, session.NoticeKnock:
			r.notifyWatchers()
		case session.NoticeRemoved:
			r.contacts.stale = true
			r.notifyWatchers()
		case session.NoticeHost:
			if !notice.Peer.IsZero() {
				r.stats.elections.Add(1)
			}
		}
	}
}

// handleStorageError handles a failed disk write. It holds back the write, along with the frames and UI updates
// that depend on it, schedules a retry, and reports the error to the UI.
func (r *Runner) handleStorageError(out *session.Output, err error) {
	now := r.cfg.Now()
	first := r.unstored.output == nil
	r.Feed.SetProblem(StorageError(err).View())
	r.unstored = unstored{output: out, why: StorageError(err), retryAt: now.Mono + storageRetryInterval}
	if first {
		r.cfg.Log.Error("a chat cannot be stored, and waits", "chat", r.ID.Short(), "err", err)
		r.Feed.ShowMembers(r.chat)
		r.notifyWatchers()
	}
}

// retryStore retries the chat's failed write to the store if a retry is due, and reports whether the write
// succeeded.
func (r *Runner) retryStore() bool {
	// A change by the user that is waiting to be saved does not wait for the retry delay.
	isDue := r.cfg.Now().Mono >= r.unstored.retryAt || slices.ContainsFunc(r.operations, func(op *operation) bool { return op.do != nil })
	if !isDue || !r.flush(r.unstored.output) {
		return false
	}
	r.unstored = unstored{}
	r.owesGreeting = true
	r.Feed.SetProblem(nil)
	r.cfg.Log.Info("a chat can be stored again", "chat", r.ID.Short())
	r.Feed.ShowMembers(r.chat)
	return true
}

// stall answers the callers that are waiting on the chat while the store cannot be written. Reads succeed, and
// changes fail with the given error.
func (r *Runner) stall(why *demes.Error) {
	// Only local operations need an answer: after the retry, the peers are asked for what their dropped frames had.
	for _, op := range r.operations {
		if op.do != nil && op.err == nil {
			op.err = why
		}
	}
	r.finishOperations()
	r.Feed.Update(r.chat)
}
