// Package janitor reclaims the disk space of contents that are deleted for everybody, or have expired
// (spec/wire.md#dropped-payloads). It runs between a chat's turns, and does not change the chat's in-memory state.
package janitor

import (
	"log/slog"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
)

// Times in milliseconds.
const (
	// sweepDelay is how long deletions are batched before a sweep. Meanwhile, members report what they hold.
	sweepDelay = 10_000
	// sweepInterval is the minimum time until payloads that had to be retained are checked again. The chat is not
	// woken for it.
	sweepInterval = 600_000
	// batchInterval is the pause between two batches, which leaves time for the chat's own work.
	batchInterval = 20
	// maxRetention is how long a payload is retained for a device that is not known to hold it.
	maxRetention = 30 * 24 * 3_600_000
)

// Janitor reclaims the disk space of one chat. Only the chat's goroutine uses it. The zero value is ready.
type Janitor struct {
	due  int64 // Mono ms; 0: no sweep is scheduled
	last int64 // Mono ms of the last sweep; 0: there was none
}

// Due returns the time of the next sweep that frees the disk space of deleted messages, in monotonic ms. It
// returns 0 if none is scheduled.
func (j *Janitor) Due() int64 { return j.due }

// Observe schedules a sweep to free disk space if the persisted write batch b contains a deleted or expired
// message. b may be nil.
func (j *Janitor) Observe(b *journal.Batch, now demes.Now) {
	if j.due == 0 && b != nil && slices.ContainsFunc(b.Contents, func(c journal.Content) bool { return journal.IsSpent(c.Plain) }) {
		j.due = now.Mono + sweepDelay
	}
}

// Sweep frees disk space by dropping one batch of deleted or expired messages' payloads from the store. It does
// nothing before the next scheduled or periodic sweep time. Call it when all of the chat's writes are persisted.
func (j *Janitor) Sweep(c *chat.Chat, store journal.Store, now demes.Now, log *slog.Logger) {
	if j.last == 0 {
		j.last = now.Mono - sweepInterval + sweepDelay // a start has more urgent work
	}
	if (j.due == 0 || now.Mono < j.due) && now.Mono < j.last+sweepInterval {
		return
	}
	j.due, j.last = 0, now.Mono
	more, err := store.DropPayloads(c.Facts().ChatID(), dropLimits(c, now))
	if err != nil {
		log.Warn("the space of deleted messages is given back later", "chat", c.Facts().ChatID().Short(), "err", err)
	}
	if more {
		j.due = now.Mono + batchInterval
	}
}

// dropLimits returns the log position and the time up to which the payloads of deleted messages may be dropped
// from the store. A payload is retained until every device has replicated it, or until maxRetention has passed.
func dropLimits(c *chat.Chat, now demes.Now) journal.Reach {
	state := c.Facts().State()
	reach := journal.Reach{Position: state.Position, BeforeMs: now.Wall - maxRetention, Below: c.Contents().KeysUsedBelow()}
	for d := range state.Members {
		reach.Position = min(reach.Position, c.Reads().HeldBy(d))
	}
	for d := range state.Keepers {
		reach.Position = min(reach.Position, c.Reads().HeldBy(d))
	}
	if len(state.Members)+len(state.Keepers) == 1 {
		reach.BeforeMs = math.MaxInt64
	}
	return reach
}
