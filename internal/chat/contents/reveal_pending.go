package contents

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Two members who connect without a working host may be in different epochs, and neither can adopt the order from
// the other. So they request the plaintext of pending events from each other, by ID (spec/members.md#revealing).

// revealedValue is the storage key that is set while revealed pending events may have an unconsumed message key.
var revealedValue = storekey.NewChat("revealed-pending", storekey.OfChat, storekey.KeptOnRejoin)

const (
	// pendingIndex is the From and To of such a request and its response. No log reaches it.
	pendingIndex = math.MaxUint64 - 1
	// maxRequestedPending limits the events in one request.
	maxRequestedPending = 1024
	// maxPendingTries is how often a request is sent without any result.
	maxPendingTries = 3
)

// unopened is the state of the requests for the plaintext of pending events.
type unopened struct {
	tries       int   // remaining attempts
	since       int64 // Mono ms when this series of attempts began
	requestedAt int64 // Mono ms
	revealed    bool  // some were supplied: their message keys must be deleted on arrival
}

// retryPending resumes asking other members for the plaintext of uncommitted events, by resetting the attempt
// counter.
func (fr *Fetcher) retryPending() {
	if fr.unopened.tries < maxPendingTries {
		fr.unopened.since = fr.facts.Now().Mono
	}
	fr.unopened.tries = maxPendingTries
}

// requestPendingAt returns the time at which the next request for the plaintext of pending events is due, in
// monotonic ms, or 0 if none is.
func (fr *Fetcher) requestPendingAt() int64 {
	if fr.unopened.tries == 0 || fr.facts.IsKeeper() || !fr.peers.AnyMemberConnected() {
		return 0
	}
	at := max(fr.unopened.requestedAt+RevealTimeout, 1)
	if fr.facts.Mode() == demes.ModeProvisional {
		return at
	}
	// A host may be elected again and again, and settle nothing.
	sourcesAreBehind := !fr.noKeys.Empty() && len(fr.Sources()) == 0
	if fr.facts.Pending().Len() == 0 && !sourcesAreBehind {
		return 0
	}
	stalledAt := max(fr.unopened.since, fr.facts.Log().LastCommitAt()) + session.StallTimeout
	return max(at, stalledAt)
}

// requestPending asks all connected members for the plaintext of the newest pending events that this device cannot
// decrypt, if a request is due.
func (fr *Fetcher) requestPending() {
	u := &fr.unopened
	if u.revealed && fr.facts.Pending().Len() == 0 {
		u.revealed = false
		fr.out.Put(revealedValue, nil)
	}
	if at := fr.requestPendingAt(); at == 0 || at > fr.facts.Now().Mono {
		return
	}
	ask := &wire.RevealAsk{From: pendingIndex, To: pendingIndex, Pending: fr.MissingRefs()}
	if len(ask.Pending) == 0 {
		u.tries = 0
		return
	}
	u.tries, u.requestedAt = u.tries-1, fr.facts.Now().Mono
	for _, d := range fr.peers.ConnectedMembers() {
		fr.peers.Send(d, &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: ask}})
	}
}

// firstMissing returns the first batch of committed events whose plaintext is still missing.
func (fr *Fetcher) firstMissing() []journal.Entry {
	missing := fr.missing()
	if missing.Empty() {
		return nil
	}
	entries, _ := fr.facts.Store().Settled(fr.facts.ChatID(), missing.From, wire.MaxBatch) // an error ends the chat
	return fr.onlyMissing(entries)
}

// onlyMissing returns those of the entries whose plaintext is still to be fetched.
func (fr *Fetcher) onlyMissing(entries []journal.Entry) []journal.Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(at journal.Entry) bool {
		if at.Index > fr.missing().To || at.Void != "" {
			return true
		}
		return !fr.lacksContent(at.Event) || fr.contents.dueTombstone(&at) != nil
	})
}

// lacksContent reports whether this device is entitled to read e but lacks its plaintext. e may be nil.
func (fr *Fetcher) lacksContent(e *demes.Event) bool {
	hasContent := e != nil && e.Kind.HasContent()
	return hasContent && e.Plain == nil && !fr.roster.LeftBefore(e)
}

// revealPending answers a member's request for the plaintext of the events in refs. It sends as many plaintexts as
// fit into one frame.
func (fr *Fetcher) revealPending(to demes.DeviceID, refs []*wire.EventRef) error {
	if len(refs) > maxRequestedPending {
		return fmt.Errorf("question for %d contents: %w", len(refs), wire.ErrTooLarge)
	}
	if fr.roster.IsOut(to) || !fr.peers.SameLine(to) {
		return nil
	}
	answer, size := &wire.Revealed{From: pendingIndex, To: pendingIndex}, 0
	for _, ref := range refs {
		if e := fr.revealable(wire.GetRef(ref), to); e != nil && len(fr.contents.timers.unexpiredContent(e)) > 1 {
			answer.Contents = append(answer.Contents, &wire.Content{Device: e.ID.Device[:], Seq: e.ID.Seq, Plain: e.Plain})
			size += len(e.Plain)
			if size >= wire.MaxBatch {
				break
			}
		}
	}
	if len(answer.Contents) > 0 {
		answer.Removals = fr.roster.RemovalProofsFor(fr.peers.Peer(to))
		fr.peers.Send(to, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: answer}})
	}
	return nil
}

// revealable returns the event with this ID if its plaintext may be sent to the given member, and nil otherwise.
func (fr *Fetcher) revealable(id demes.EventID, to demes.DeviceID) *demes.Event {
	state := fr.facts.State()
	if e := fr.facts.Pending().Get(id); e != nil {
		// Withhold another device's uncommitted event unless every current member has its keys: its author may
		// know that the requester was removed.
		header, err := keys.Inspect(e.Payload)
		isForAll := err == nil && header.Epoch != 0 && !header.IsRestricted
		sameKeys := isForAll && header.Epoch == state.Epoch
		if id.Device == fr.facts.Self() || sameKeys && e.Seen.Line == state.Head.Line {
			return e
		}
		return nil
	}
	if entry, known, _ := fr.facts.Store().Event(fr.facts.ChatID(), id); known && entry.Void == "" && entry.Index >= max(state.MayReadFrom(to), 1) {
		return entry.Event
	}
	return nil
}

// handleRevealedPending handles the response to a request for plaintext by event ID. It stores each missing
// content after verifying it against its author's signature.
func (fr *Fetcher) handleRevealedPending(from demes.DeviceID, m *wire.Revealed) error {
	settled := map[demes.EventID]journal.Entry{}
	for _, entry := range fr.firstMissing() {
		settled[entry.Event.ID] = entry
	}
	for _, one := range m.GetContents() {
		id, plain := demes.EventID{Device: wire.Device(one.GetDevice()), Seq: one.GetSeq()}, one.GetPlain()
		entry := settled[id]
		entry.Event = cmp.Or(entry.Event, fr.facts.Pending().Get(id))
		if !fr.lacksContent(entry.Event) {
			continue
		}
		if err := fr.storeRevealed(from, &entry, plain); err != nil {
			return err
		}
	}
	return nil
}

// storeRevealed stores the plaintext that another member has sent for an event, after verifying it against the
// hash that the author signed.
func (fr *Fetcher) storeRevealed(from demes.DeviceID, entry *journal.Entry, plain []byte) error {
	e := entry.Event
	if _, err := wire.OpenContent(e, plain); !wire.IsStorable(err) {
		return fmt.Errorf("%s revealed a wrong content of %s: %w", from.Short(), e.ID, err)
	}
	fr.keys.ConsumeKey(e.Payload)
	fr.contents.Save(e, fr.contents.discardIfBlocked(e, plain))
	if entry.Index != 0 {
		fr.contents.settleLate(entry)
	}
	fr.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
	fr.out.Put(revealedValue, []byte{1})
	fr.unopened = unopened{tries: maxPendingTries, revealed: true} // there may be more
	return nil
}
