// Package reconcile keeps the state that is stored outside a chat's log consistent with that log.
//
// Such state is persisted in other transactions than the log. A decision can reach the log from another device,
// and a crash can occur between the two writes. So the state is compared with the log in a chat's first turn, and
// after each turn that may have made it stale. docs/design.md#state-beside-the-log lists all of it.
package reconcile

import (
	"errors"
	"log/slog"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/feature/schedule"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// Reconciler reconciles the scheduled messages and imports of one chat with its log. Only the chat's goroutine
// uses it.
type Reconciler struct {
	Feed    *view.Feed
	Imports *imports.Imports
	// FindKey returns the sequence number of the message that this device has stored for an idempotency key.
	FindKey func(key string) (seq uint64, known bool)
	// HasFile reports whether one of the chat's messages has a file.
	HasFile func(demes.Hash) bool
	Log     *slog.Logger

	hasQueued bool // the last Run has queued tombstones
	isCurrent bool
}

// Invalidate marks the chat's scheduled messages and imported history as possibly out of date, so that the next
// Run updates them.
func (r *Reconciler) Invalidate() { r.isCurrent = false }

// Observe calls Invalidate if the latest step of the chat's state machine, described by out, may affect scheduled
// messages or imported history.
func (r *Reconciler) Observe(out *session.Output) {
	// Examples are deleting a message, and sending or cancelling a scheduled one.
	clears := slices.ContainsFunc(out.Notices, func(n session.Notice) bool { return n.Kind == session.NoticeCleared })
	isRelevant := out.Batch != nil && (amendsOrErases(out.Batch) || slices.ContainsFunc(out.Batch.Settled, sharesImport))
	if clears || isRelevant {
		r.Invalidate()
	}
}

// sharesImport reports whether a log entry is the message of a shared import. Its place in the log decides whether
// its author was allowed to post it.
func sharesImport(entry journal.Entry) bool {
	return entry.Event != nil && wire.IsImport(entry.Event.Plain)
}

// amendsOrErases reports whether a write batch contains a message edit, deletion, reaction or tombstone.
func amendsOrErases(b *journal.Batch) bool {
	return len(b.Forget) > 0 || slices.ContainsFunc(b.Contents, func(c journal.Content) bool { return c.Amends || contents.IsGone(c.Plain) }) ||
		slices.ContainsFunc(b.Outbox, func(item journal.OutboxItem) bool { return item.Kind == demes.KindAmend })
}

// Run updates the chat's scheduled messages and imported history to reflect what the log shows as sent, cancelled
// or deleted. It does nothing unless they may be stale. Call it when all of the chat's writes are persisted. After
// an error, the next call retries. It reports whether it has queued events, which the caller must persist.
func (r *Reconciler) Run(c *chat.Chat) (queued bool) {
	if r.isCurrent || r.Feed.Hidden() {
		return false
	}
	queued, err := schedule.WriteOwedTombstones(c, r.Feed, !r.hasQueued)
	r.hasQueued = queued
	if queued {
		return true
	}
	sentWithKey := func(key string) (demes.EventID, bool) {
		seq, known := r.FindKey(key)
		return demes.EventID{Device: c.Facts().Self(), Seq: seq}, known
	}
	find := func(message demes.EventID) (demes.MessageView, error) {
		v, _, err := r.Feed.Messages().Find(c, message) // an unknown message may still arrive
		return v, err
	}
	err = errors.Join(
		err,
		schedule.Reconcile(c, r.Feed, sentWithKey),
		r.Imports.ReconcileImports(c.Facts().ChatID(), sentWithKey, find),
		r.Imports.DeleteStaleIndexes(c.Facts().ChatID(), r.HasFile),
	)
	r.isCurrent = err == nil
	if err != nil {
		r.Log.Debug("the state beside the log is stale", "chat", c.Facts().ChatID().Short(), "err", err)
	}
	return false
}
