// Package amends finds the edits, reactions, votes and pins that still affect a message, so that the 10,000th
// costs as much as the first.
//
// The store holds them all. For a message with few amends, they are read from the store each time. For a busy
// message, an Index caches a summary in memory and updates it from the batches that change the store. After any
// unusual change it invalidates the cache.
package amends

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// minCachedAmends is the number of amends from which a message's summary is cached.
	minCachedAmends = 8
	// maxCachedSummaries limits the cached summaries of a chat. The one that is cheapest to rebuild is evicted first.
	maxCachedSummaries = 64
)

// Amend is a decrypted change to a message, such as an edit, deletion or reaction. Its index is 0 until it has
// settled.
type Amend = feature.Change

// Open decodes the edits, deletions and reactions in entries. It skips entries whose plaintext is missing or
// invalid.
func Open(entries ...journal.Entry) (out []Amend) {
	for _, entry := range entries {
		if said, err := wire.OpenContent(entry.Event, entry.Event.Plain); wire.IsStorable(err) {
			out = append(out, Amend{Entry: entry, Says: said.GetAmend()})
		}
	}
	return out
}

// Chat holds the callbacks through which an Index reads its chat.
type Chat struct {
	// Stored returns all amends of a message, in the order in which they apply.
	Stored func(target demes.EventID) []journal.Entry
	// Pending returns an event that is pending, or nil.
	Pending func(demes.EventID) *demes.Event
	// Author returns the account that made a settled amend, and whether it had the right.
	Author func(a Amend, target demes.EventID) (demes.AccountID, bool)
	// Departure returns the first log index above after at which a person left or was removed, or 0.
	Departure func(person demes.AccountID, after uint64) uint64
	// Poll returns the initial state of the poll in a message, or nil if there is none.
	Poll func(demes.EventID) *activity.Poll
}

// Index looks up the amends of one chat's messages, and caches summaries for busy messages.
type Index struct {
	chat     Chat
	busy     map[demes.EventID]*summary
	unstored *journal.Batch            // the batch that is being stored; nil: the store is up to date
	applied  map[demes.EventID][]Amend // by message: see RecordApplied
}

// NewIndex returns an index for looking up the edits and reactions of a chat's messages. Its cache starts empty.
func NewIndex(chat Chat) *Index { return &Index{chat: chat, busy: map[demes.EventID]*summary{}} }

// Of returns the edits, deletions, reactions and votes that still affect a message, in the order in which they
// apply. It omits mini app updates, and committed changes whose authors were not authorized.
func (x *Index) Of(target demes.EventID) []Amend {
	if s := x.busy[target]; s != nil {
		return s.list()
	}
	stored := x.chat.Stored(target)
	if len(stored) == 0 {
		return nil
	}
	s := &summary{}
	for _, a := range Open(stored...) {
		s.add(x.chat, target, a)
	}
	list := s.list()
	s.stored = len(stored)
	if s.stored >= minCachedAmends {
		x.cacheSummary(target, s)
	}
	return list
}

// RecordApplied remembers a settled amend until the current batch is stored. Until then, Of may lack it.
func (x *Index) RecordApplied(a Amend) {
	if x.applied == nil {
		x.applied = map[demes.EventID][]Amend{}
	}
	x.applied[a.Target()] = append(x.applied[a.Target()], a)
}

// Applied returns the amends of a message that RecordApplied remembers.
func (x *Index) Applied(target demes.EventID) []Amend { return x.applied[target] }

// cacheSummary caches s, the edits and reactions that still affect message target. If the cache is full, it evicts
// the entry that is cheapest to rebuild.
func (x *Index) cacheSummary(target demes.EventID, s *summary) {
	if len(x.busy) >= maxCachedSummaries {
		delete(x.busy, slices.MinFunc(slices.Collect(maps.Keys(x.busy)), func(a, b demes.EventID) int {
			return cmp.Or(cmp.Compare(x.busy[a].stored, x.busy[b].stored), a.Compare(b))
		}))
	}
	fresh := map[demes.EventID]*summary{target: s}
	x.applyBatch(fresh, x.unstored)
	maps.Copy(x.busy, fresh)
}

// TrackBatch updates the cached edits and reactions with b, a write batch that is about to be stored. Call
// TrackBatch(nil) once b is stored.
func (x *Index) TrackBatch(b *journal.Batch) {
	x.unstored = b
	if b == nil {
		x.applied = nil
	}
	x.applyBatch(x.busy, b)
}

// Unstored returns the batch of the last TrackBatch, or nil.
func (x *Index) Unstored() *journal.Batch { return x.unstored }

// Invalidate empties the cache of edits and reactions. Call it when their order in the store has changed.
func (x *Index) Invalidate() { clear(x.busy) }

// applyBatch applies the write batch b to the given cache of each message's edits and reactions. Cache entries
// that cannot be updated are evicted. Applying the same batch twice is harmless.
func (x *Index) applyBatch(busy map[demes.EventID]*summary, b *journal.Batch) {
	if b == nil || len(busy) == 0 {
		return
	}
	if invalidatesSummaries(b) {
		clear(busy)
		return
	}
	settled, erased := map[demes.EventID]bool{}, map[demes.EventID]bool{}
	for _, entry := range b.Settled {
		if entry.Event != nil && entry.Event.Kind == demes.KindAmend {
			settled[entry.Event.ID] = true
			x.add(busy, entry)
		}
	}
	for _, content := range b.Contents {
		delete(busy, content.Event)
		switch pending := x.chat.Pending(content.Event); {
		case len(content.Plain) <= 1:
			erased[content.Event] = true
		case content.Target == nil || settled[content.Event]:
		case pending != nil:
			x.add(busy, journal.Entry{Event: pending})
		default: // it was decrypted late, and belongs between earlier amends
			delete(busy, *content.Target)
		}
	}
	if len(erased) > 0 {
		maps.DeleteFunc(busy, func(_ demes.EventID, s *summary) bool {
			return slices.ContainsFunc(s.list(), func(a Amend) bool { return erased[a.Event.ID] })
		})
	}
}

// add adds the edit, deletion or reaction in a log entry to the given per-message cache. It does nothing if the
// target message is not cached, or the cache already has the change.
func (x *Index) add(busy map[demes.EventID]*summary, entry journal.Entry) {
	for _, a := range Open(entry) {
		target := wire.GetRef(a.Says.GetTarget())
		if s := busy[target]; s != nil && (a.Index == 0 || a.Index > s.through) {
			s.add(x.chat, target, a)
		}
	}
}

// invalidatesSummaries reports whether write batch b makes the cached edits and reactions stale, because b
// reorders or removes events or may change members' rights.
func invalidatesSummaries(b *journal.Batch) bool {
	moves := b.Unsettle != nil || b.Adopt != 0
	removes := len(b.Drop)+len(b.Forget) > 0 || b.DeleteContents || b.DeleteAll
	return moves || removes || slices.ContainsFunc(b.Settled, func(entry journal.Entry) bool {
		e := entry.Event
		if e == nil {
			return false
		}
		changesRights := e.Kind == demes.KindRole || e.Kind == demes.KindCommit || e.Kind == demes.KindLeave
		return entry.Void != "" || changesRights
	})
}
