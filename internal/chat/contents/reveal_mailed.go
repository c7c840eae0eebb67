package contents

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// A response through the mailbox may arrive days after its request, so it identifies events by ID and must stay
// valid whatever has happened since (spec/mail.md#enclosures).

// MissingRefs returns the IDs of events that this device cannot decrypt, for a plaintext request. The newest
// uncommitted events come first, then the oldest committed ones, and then the newest, because nobody may have the oldest.
func (fr *Fetcher) MissingRefs() (refs []*wire.EventRef) {
	for _, e := range slices.Backward(fr.facts.Pending().InOrder()) {
		if fr.lacksContent(e) && len(refs) < maxRequestedPending {
			refs = append(refs, wire.PutRef(e.ID))
		}
	}
	for _, entry := range fr.missingAtBothEnds() { // they may still be pending on their author's device
		if len(refs) < maxRequestedPending {
			refs = append(refs, wire.PutRef(entry.Event.ID))
		}
	}
	return refs
}

// newestMissing is how many entries at the end of the missing range a request covers.
const newestMissing = 128

// missingAtBothEnds returns the events of firstMissing, and the newest ones whose plaintext is missing.
func (fr *Fetcher) missingAtBothEnds() []journal.Entry {
	oldest, end := fr.firstMissing(), fr.missing().To
	if len(oldest) == 0 || oldest[len(oldest)-1].Index == end {
		return oldest
	}
	from := max(oldest[len(oldest)-1].Index, end-min(end, newestMissing)) + 1
	entries, _ := fr.facts.Store().From(fr.facts.ChatID(), from, newestMissing) // an error ends the chat
	return append(oldest, fr.onlyMissing(entries)...)
}

// AwaitingKeys returns the IDs of up to limit settled events that wait for keys which this device has lost. Over a
// link it regains them within seconds, but by mail it may first need a mailbox's new secret from such an event.
func (fr *Fetcher) AwaitingKeys(limit int) (refs []*wire.EventRef) {
	if !fr.keys.NeedsKeys() || fr.contents.waitingFrom == 0 {
		return nil
	}
	entries, _ := fr.facts.Store().Settled(fr.facts.ChatID(), fr.contents.waitingFrom, wire.MaxBatch) // an error ends the chat
	for _, entry := range entries {
		if entry.Void == "" && fr.lacksContent(entry.Event) && len(refs) < limit {
			refs = append(refs, wire.PutRef(entry.Event.ID))
		}
	}
	return refs
}

// Supply returns the plaintexts of the events in refs, for the member that requested them. It includes only events
// that the member may read, up to maxBytes in total.
func (fr *Fetcher) Supply(to demes.DeviceID, refs []*wire.EventRef, maxBytes int) (out []*wire.Content) {
	if fr.roster.IsOut(to) {
		return nil
	}
	for _, ref := range refs {
		e := fr.revealable(wire.GetRef(ref), to)
		if e == nil {
			continue
		}
		one := &wire.Content{Device: e.ID.Device[:], Seq: e.ID.Seq, Plain: fr.contents.timers.unexpiredContent(e)}
		if len(one.Plain) <= 1 && !isSharedTombstone(one.Plain) {
			continue
		}
		maxBytes -= len(wire.Marshal(one))
		if maxBytes < 0 {
			break
		}
		out = append(out, one)
	}
	return out
}

// StoreSupplied verifies and stores requested plaintexts that a member has sent through the mailbox
// (store-and-forward queue). The committed log must be on disk.
func (fr *Fetcher) StoreSupplied(from demes.DeviceID, supplied []*wire.Content) {
	var entries []journal.Entry
	plains := map[demes.EventID][]byte{}
	for _, one := range supplied {
		id := demes.EventID{Device: wire.Device(one.GetDevice()), Seq: one.GetSeq()}
		entry := fr.contents.findEvent(id)
		isOwed := fr.facts.Pending().Get(id) != nil || entry.Void == "" && entry.Index >= fr.facts.State().MayReadFrom(fr.facts.Self())
		isNeeded := isOwed && fr.lacksContent(entry.Event)
		if isNeeded && plains[id] == nil && len(one.GetPlain()) > 0 {
			entries = append(entries, entry)
			plains[id] = one.GetPlain()
		}
	}
	rank := func(entry journal.Entry) uint64 { return cmp.Or(entry.Index, math.MaxUint64) }
	slices.SortStableFunc(entries, func(a, b journal.Entry) int { return cmp.Compare(rank(a), rank(b)) })
	var settled []journal.Entry
	for _, entry := range entries {
		if id := entry.Event.ID; !fr.storeSuppliedEntry(from, &entry, plains[id]) {
			delete(plains, id)
		} else if entry.Index != 0 {
			settled = append(settled, entry)
		}
	}
	fr.skipSupplied(plains)
	fr.notifyOpened(settled)
}

// storeSuppliedEntry stores the content (plaintext or tombstone) that another member has sent for a log entry. It
// reports whether anything was stored.
func (fr *Fetcher) storeSuppliedEntry(from demes.DeviceID, entry *journal.Entry, plain []byte) bool {
	if entry.Index != 0 {
		mark := fr.contents.tombstoneFor(entry, plain)
		// A tombstone cannot be verified, so accept it only if no member is connected to ask for the plaintext.
		if mark == nil && isCredibleTombstone(entry.Event, plain) && len(fr.peers.ConnectedMembers()) == 0 {
			mark = plain
		}
		if mark != nil {
			fr.contents.eraseEvent(entry.Event, mark)
			return true
		}
	}
	return fr.storeRevealed(from, entry, plain) == nil
}

// SkipUnneeded stops waiting for plaintexts that are here or have expired. Over a link the response to a request does
// that, but by mail they are never requested. The committed log must be on disk.
func (fr *Fetcher) SkipUnneeded() {
	if fr.missing().Empty() {
		return
	}
	fr.skipSupplied(nil)
	if fr.missing().Empty() {
		fr.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
}

// skipSupplied narrows the range of missing plaintext, from both ends, by the log entries whose plaintext has arrived.
// The given map holds new arrivals that may not be stored yet.
func (fr *Fetcher) skipSupplied(taken map[demes.EventID][]byte) {
	isAwaited := func(at journal.Entry) bool {
		isMissing := at.Void == "" && fr.lacksContent(at.Event) && taken[at.Event.ID] == nil
		return isMissing && !fr.eraseIfDue(&at)
	}
	fr.RetryDeferred()
	fr.trimStart(isAwaited)
	fr.trimEnd(isAwaited)
}

// trimEnd ends the range of missing plaintext at its last awaited entry.
func (fr *Fetcher) trimEnd(isAwaited func(journal.Entry) bool) {
	end := fr.noKeys.To
	for end > fr.noKeys.From {
		entries, _ := fr.facts.Store().Settled(fr.facts.ChatID(), end, 1) // an error ends the chat
		if len(entries) == 0 || isAwaited(entries[0]) {
			break
		}
		end--
	}
	if end != fr.noKeys.To {
		fr.noKeys.To = end
		fr.saveNoKeys()
		fr.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
}

// trimStart begins the range of missing plaintext at its first awaited entry.
func (fr *Fetcher) trimStart(isAwaited func(journal.Entry) bool) {
	for !fr.noKeys.Empty() {
		entries, _ := fr.facts.Store().Settled(fr.facts.ChatID(), fr.noKeys.From, wire.MaxBatch) // an error ends the chat
		lacks := slices.IndexFunc(entries, isAwaited)
		if lacks == 0 || len(entries) == 0 {
			return
		}
		if lacks < 0 {
			lacks = len(entries)
		}
		fr.skipNoKeys(entries[lacks-1].Index)
	}
}

// eraseIfDue stores the tombstone of an entry that has expired or was cleared, and reports whether it has.
func (fr *Fetcher) eraseIfDue(entry *journal.Entry) bool {
	mark := fr.contents.dueTombstone(entry)
	if mark != nil {
		fr.contents.eraseEvent(entry.Event, mark)
	}
	return mark != nil
}
