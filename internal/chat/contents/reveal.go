package contents

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// lacksValue is the storage key of the range of the log whose contents are missing.
var lacksValue = storekey.NewChat("lacks", storekey.OfChat, storekey.DeletedOnRejoin)

// RevealTimeout is how long a member may take to supply contents before the request goes to the next member, in
// ms.
const RevealTimeout = 2_000

// Contents that nobody could supply are requested again, because a member does not announce that it has obtained
// them from others. That happens within minutes of connecting or not at all, so a few retries with exponential
// backoff are followed by rare ones. Each retry goes to all members.
const (
	minRefetchDelay   = 5_000 // ms
	maxQuickRefetches = 5
	maxRefetchDelay   = 3_600_000 // ms
)

// A device may have no keys for an event: it lost them, or was offline for too long. Then another member supplies
// the plaintext (a reveal). The author has signed a commitment to it, so nobody can alter it
// (spec/members.md#revealing).

// Fetcher requests the plaintext of events that this device cannot decrypt from other members, and serves their
// requests.
type Fetcher struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	out      *session.Turn
	keys     *keys.Keys
	contents *Contents

	noKeys           Span                    // settled events whose keys will never arrive
	deferred         Span                    // like noKeys, but no connected member can supply them
	retryAt          int64                   // Mono ms when deferred is requested again; 0: it is empty
	retries          int                     // retries since a content was last supplied
	unavailable      map[demes.DeviceID]bool // members that cannot supply the first event of noKeys
	lackedTo         uint64                  // index up to which all unavailable members lack every content
	claimedTombstone []byte                  // the tombstone that one of them sent instead; nil: none did
	nextSource       int                     // round-robin counter for choosing a source
	source           demes.DeviceID          // the member that supplied contents last; zero: choose the next
	awaited          demes.DeviceID          // the member whose response is outstanding; zero: none
	requestedAt      int64                   // Mono ms; 0: request at once
	noKeysTotal      uint64                  // initial length of noKeys, for the progress display
	supplied         int                     // how many contents members have supplied since the start
	unopened         unopened                // pending events without a content
	missed           missed                  // deletions from between two memberships
}

// RequestContents asks other members for the plaintext of events that this device cannot decrypt, if a request is
// due. For committed events it asks one member at a time, and tries the next after a timeout or a negative
// response.
func (fr *Fetcher) RequestContents() {
	fr.requestPending()
	if fr.retryAt != 0 && fr.retryAt <= fr.facts.Now().Mono {
		fr.retries++
		fr.RetryDeferred()
	}
	if fr.noKeys.Empty() || fr.requestedAt != 0 && fr.facts.Now().Mono-fr.requestedAt < RevealTimeout {
		return
	}
	switch here := !fr.noPeerCanSupply(); {
	case !here && len(fr.claimedTombstone) > 0:
		fr.acceptClaimedTombstone()
		return
	case !here: // it must not block the contents after it
		fr.deferUnavailable()
		return
	}
	there := fr.Sources()
	if len(there) == 0 {
		fr.requestHeads()
		return
	}
	if fr.awaited == fr.source || !slices.Contains(there, fr.source) {
		fr.source = there[fr.nextSource%len(there)] // the last source did not respond, or is offline
		fr.nextSource++
	}
	fr.awaited, fr.requestedAt = fr.source, fr.facts.Now().Mono
	fr.sendRequest()
}

// sendRequest asks the currently selected member for the plaintext of the log entries that this device cannot
// decrypt.
func (fr *Fetcher) sendRequest() {
	fr.peers.Send(fr.awaited, &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: fr.noKeys.From, To: fr.noKeys.To}}})
}

// Connected retries requests for missing plaintext when device d connects. It requeues the plaintexts that no
// member could supply so far, and resends any request that d has not answered.
func (fr *Fetcher) Connected(d demes.DeviceID) {
	fr.RetryDeferred()
	if fr.awaited == d && !fr.noKeys.Empty() && !fr.unavailable[d] {
		fr.sendRequest()
	}
	if fr.missed.requestedAt[d] >= 0 {
		delete(fr.missed.requestedAt, d)
	}
}

// deferUnavailable skips the log entries whose plaintext no connected member can supply, and schedules a later
// request for them.
func (fr *Fetcher) deferUnavailable() {
	index := fr.noKeys.From
	fr.deferred.add(index)
	if len(fr.unavailable) > 0 {
		index = max(index, fr.lackedTo)
	}
	fr.deferred.add(index)
	if fr.retryAt == 0 {
		fr.retryAt = fr.facts.Now().Mono + fr.backoff()
	}
	fr.skipNoKeys(index)
}

// refetchBackoff spaces the requests for contents that nobody could supply.
var refetchBackoff = timing.Backoff[int64]{Min: minRefetchDelay, Max: maxRefetchDelay}

// backoff returns how long to wait before requesting missing plaintext again, in ms.
func (fr *Fetcher) backoff() int64 {
	if fr.retries >= maxQuickRefetches {
		return maxRefetchDelay
	}
	return refetchBackoff.Delay(int(fr.retries))
}

// HasDeferred reports whether this device lacks plaintext that no connected member could supply.
func (fr *Fetcher) HasDeferred() bool { return !fr.deferred.Empty() }

// RetryDeferred queues new requests for the missing plaintext that nobody could supply. It is called when the
// backoff ends or another member becomes available.
func (fr *Fetcher) RetryDeferred() {
	fr.retryPending()
	again := fr.deferred
	fr.deferred, fr.retryAt = (Span{}), 0
	if !again.Empty() {
		fr.AddNoKeysRange(again.From, again.To)
	}
}

// noPeerCanSupply reports whether every connected member is unable to supply the next plaintext that this device
// needs. It returns false if no member is connected.
func (fr *Fetcher) noPeerCanSupply() bool {
	here := fr.peers.ConnectedMembers()
	// A member whose log has forked from the local log cannot supply it.
	return len(here) > 0 && !slices.ContainsFunc(here, func(d demes.DeviceID) bool { return !fr.unavailable[d] && fr.peers.SameLine(d) })
}

// acceptClaimedTombstone gives up fetching the oldest missing message, and stores the unverified tombstone that a
// member sent for it. Call it when no connected member has the plaintext.
func (fr *Fetcher) acceptClaimedTombstone() {
	// Waiting for offline members instead could block all later messages for weeks.
	index := fr.noKeys.From
	entries, err := fr.facts.Store().Settled(fr.facts.ChatID(), index, 1)
	hasEvent := err == nil && len(entries) > 0 && entries[0].Event != nil
	if hasEvent && entries[0].Event.Plain == nil {
		fr.contents.eraseEvent(entries[0].Event, fr.claimedTombstone)
		fr.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: entries[0].Event.ID})
	}
	fr.skipNoKeys(index)
}

// requestHeads asks the connected members how far their committed logs reach. The known values may be stale, and
// in an idle chat nobody announces them.
func (fr *Fetcher) requestHeads() {
	fr.awaited, fr.requestedAt = demes.DeviceID{}, fr.facts.Now().Mono
	for _, d := range fr.peers.ConnectedMembers() {
		if !fr.unavailable[d] {
			fr.peers.SendHave(d, false)
		}
	}
}

// Sources returns the connected members that may have the plaintext of the first event that this device cannot
// decrypt.
func (fr *Fetcher) Sources() (out []demes.DeviceID) {
	for _, d := range fr.peers.ConnectedMembers() {
		if !fr.unavailable[d] && fr.peers.SettledBy(d) >= fr.noKeys.From {
			out = append(out, d)
		}
	}
	return out
}

// StepRevealAsk answers a member that cannot decrypt some events and has requested their plaintext. The response
// includes only events that the member may read. A member that has left or is being removed gets an empty
// response.
func (fr *Fetcher) StepRevealAsk(from demes.DeviceID, m *wire.RevealAsk) error {
	if m.GetFrom() == pendingIndex {
		return fr.revealPending(from, m.GetPending())
	}
	since := fr.facts.State().MayReadFrom(from)
	if m.GetFrom() == 0 || m.GetTo() < m.GetFrom() {
		return fmt.Errorf("contents %d to %d: %w", m.GetFrom(), m.GetTo(), wire.ErrInvalid)
	}
	if m.GetFrom() > fr.facts.Log().Durable() {
		return nil // this device is behind: an empty response would mean that it has nothing to supply
	}
	if fr.roster.IsOut(from) && !fr.facts.Config().Planted.Has(planted.Lenient) {
		fr.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{From: m.GetFrom(), To: m.GetFrom()}}})
		return nil
	}
	first := max(m.GetFrom(), since)
	answer := &wire.Revealed{From: m.GetFrom(), To: m.GetTo()}
	entries, err := fr.facts.Store().Settled(fr.facts.ChatID(), first, wire.MaxBatch)
	if err != nil {
		return fmt.Errorf("read contents to reveal: %w", err)
	}
	answer.To = m.GetFrom() // this device may have joined later: another one has it
	if len(entries) > 0 {
		answer.To = max(min(m.GetTo(), entries[len(entries)-1].Index), m.GetFrom())
	}
	for _, entry := range entries {
		e := entry.Event
		if e == nil || entry.Index > m.GetTo() {
			continue
		}
		isLocalTombstone := isTombstone(e.Plain, dropped) || IsDiscarded(e.Plain)
		if len(e.Plain) > 0 && !isLocalTombstone {
			answer.Contents = append(answer.Contents, &wire.Content{Device: e.ID.Device[:], Seq: e.ID.Seq, Plain: fr.contents.timers.unexpiredContent(e)})
		}
	}
	answer.Removals = fr.roster.RemovalProofsFor(fr.peers.Peer(from))
	fr.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: answer}})
	return nil
}

// WithholdFromRemoved cancels queued responses that would send plaintext to a removed device. The removal may have
// become known after the response was queued.
func (fr *Fetcher) WithholdFromRemoved() {
	if !fr.facts.Config().Planted.Has(planted.Lenient) {
		fr.out.Unsend(func(f session.Outgoing) bool {
			return len(f.Frame.GetRevealed().GetContents()) > 0 && fr.roster.IsOut(f.To)
		})
	}
}

// StepRevealed stores the plaintexts that a member has sent in response to a request. It verifies each against the
// hash that its author signed.
func (fr *Fetcher) StepRevealed(from demes.DeviceID, m *wire.Revealed) error {
	if m.GetFrom() == pendingIndex {
		return fr.handleRevealedPending(from, m)
	}
	isAwaited := fr.awaited == from && !fr.noKeys.Empty()
	coversFirstMissing := m.GetFrom() <= fr.noKeys.From && fr.noKeys.From <= m.GetTo()
	if !isAwaited || !coversFirstMissing || fr.facts.Log().Durable() < m.GetTo() {
		return nil
	}
	shown := map[demes.EventID][]byte{}
	for _, one := range m.GetContents() {
		shown[demes.EventID{Device: wire.Device(one.GetDevice()), Seq: one.GetSeq()}] = one.GetPlain()
	}
	entries, err := fr.facts.Store().Settled(fr.facts.ChatID(), fr.noKeys.From, wire.MaxBatch)
	if err != nil {
		return fmt.Errorf("read events of revealed contents: %w", err)
	}
	var opened []journal.Entry
	for i := range entries {
		entry := &entries[i]
		if entry.Index > min(m.GetTo(), fr.noKeys.To) {
			break
		}
		e := entry.Event
		hasContent := e != nil && e.Kind.HasContent() && entry.Void == ""
		if hasContent && e.Plain == nil {
			if mark := fr.contents.tombstoneFor(entry, shown[e.ID]); mark != nil {
				fr.contents.eraseEvent(e, mark)
				opened = append(opened, *entry)
				continue
			}
			plain := shown[e.ID]
			if len(plain) <= 1 {
				fr.markUnavailable(from, Span{entry.Index, fr.lacksUpTo(entries[i:], shown, m.GetTo())}, opened)
				if isCredibleTombstone(e, plain) {
					fr.claimedTombstone = plain
				}
				return nil
			}
			if _, err := wire.OpenContent(e, plain); !wire.IsStorable(err) {
				fr.markUnavailable(from, Span{entry.Index, entry.Index}, opened)
				return fmt.Errorf("%s revealed a wrong content of %s: %w", from.Short(), e.ID, err)
			}
			if !fr.roster.IsMine(from) { // the user's other device has it from before any block
				plain = fr.contents.discardIfBlocked(e, plain)
			}
			fr.keys.ConsumeKey(e.Payload)
			fr.contents.Save(e, plain)
			fr.contents.settleLate(entry)
			opened = append(opened, *entry)
		}
	}
	fr.skipNoKeys(min(m.GetTo(), fr.noKeys.To))
	fr.notifyOpened(opened)
	return nil
}

// lacksUpTo returns the log index at which a run of entries without plaintext ends in a member's response. The run
// starts at entries[0]. The map holds the plaintexts that the member did send.
func (fr *Fetcher) lacksUpTo(entries []journal.Entry, shown map[demes.EventID][]byte, limit uint64) uint64 {
	index := entries[0].Index
	// The gap may be thousands of entries long if the member has cleared its history. The search stops below limit.
	for _, entry := range entries {
		if entry.Index >= min(limit, fr.noKeys.To) {
			break
		}
		if e := entry.Event; e != nil && (shown[e.ID] != nil || fr.contents.dueTombstone(&entry) != nil) {
			break
		}
		index = entry.Index
	}
	return index
}

// markUnavailable records that a member lacks the plaintext of the given log range, so that the next request goes
// to another member.
//
// opened holds the messages that the member did supply; the UI is notified of them.
func (fr *Fetcher) markUnavailable(from demes.DeviceID, lacks Span, opened []journal.Entry) {
	if lacks.From > fr.noKeys.From {
		fr.skipNoKeys(lacks.From - 1)
	}
	if fr.unavailable == nil {
		fr.unavailable, fr.lackedTo = map[demes.DeviceID]bool{}, lacks.To
	}
	fr.lackedTo = min(fr.lackedTo, lacks.To)
	fr.unavailable[from], fr.requestedAt = true, 0
	fr.notifyOpened(opened)
}

// notifyOpened notifies the UI that the given messages have become readable. Unless there are none, it also resets
// the backoff for plaintext requests.
func (fr *Fetcher) notifyOpened(opened []journal.Entry) {
	if len(opened) > 0 {
		fr.retries = 0
		fr.supplied += len(opened)
	}
	fr.out.NotifyOpened(opened)
	fr.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// skipNoKeys stops requesting the plaintext of undecryptable log entries, up to and including the given index.
func (fr *Fetcher) skipNoKeys(through uint64) {
	fr.noKeys.From = through + 1
	if fr.noKeys.From > fr.noKeys.To {
		fr.noKeys, fr.noKeysTotal = Span{}, 0
	}
	// Requests for later entries can start at once, to any member.
	fr.unavailable, fr.claimedTombstone, fr.awaited, fr.requestedAt = nil, nil, demes.DeviceID{}, 0
	fr.saveNoKeys()
}

// RequestAt returns the time at which the next request for missing plaintext is due, in monotonic ms, or 0 if none
// is.
func (fr *Fetcher) RequestAt() int64 {
	if !fr.noKeys.Empty() && len(fr.Sources()) > 0 {
		return session.Earlier(max(fr.requestedAt+RevealTimeout, 1), fr.requestPendingAt())
	}
	return session.Earlier(fr.retryAt, fr.requestPendingAt())
}

// Progress reports how much of the missing plaintext has been fetched from other members. It returns nil if none
// remains to be requested.
func (fr *Fetcher) Progress() *demes.Progress {
	if fr.noKeys.Empty() {
		return nil
	}
	left := fr.noKeys.To - fr.noKeys.From + 1
	return &demes.Progress{Done: fr.noKeysTotal - left, Total: fr.noKeysTotal}
}

// addNoKeys queues a request to other members for the plaintext of the log entry at index. It is called when this
// device will never get the keys to decrypt that entry.
func (fr *Fetcher) addNoKeys(index uint64) {
	fr.noKeys.add(index)
	fr.noKeysTotal = max(fr.noKeysTotal, fr.noKeys.To-fr.noKeys.From+1)
	fr.saveNoKeys()
}

// missing returns an index range that covers all committed events whose plaintext is missing.
func (fr *Fetcher) missing() Span { return fr.noKeys.union(fr.deferred) }

// AddNoKeysRange queues requests to other members for the plaintext of the log entries in the range [first, last].
// Call it for entries whose keys will never arrive, such as history from before this device joined.
func (fr *Fetcher) AddNoKeysRange(first, last uint64) {
	fr.noKeys.add(first)
	fr.noKeys.add(last)
	fr.noKeysTotal = fr.noKeys.To - fr.noKeys.From + 1
	fr.unavailable, fr.claimedTombstone, fr.awaited, fr.requestedAt = nil, nil, demes.DeviceID{}, 0
	fr.saveNoKeys()
}

// saveNoKeys persists the index range of the events whose plaintext is missing.
func (fr *Fetcher) saveNoKeys() {
	var value []byte
	if missing := fr.missing(); !missing.Empty() {
		value = append(journal.Number(missing.From), journal.Number(missing.To)...)
	}
	fr.out.Put(lacksValue, value)
}

// InheritMissing resumes fetching missing plaintext, up to log index upTo, after this device has rejoined the
// chat. values is the chat's stored state from before the rejoin.
func (fr *Fetcher) InheritMissing(values journal.Values, upTo uint64) {
	from := journal.ReadNumber(values[unreadValue])
	if lacks := values[lacksValue]; len(lacks) == 16 && (from == 0 || journal.ReadNumber(lacks) < from) {
		from = journal.ReadNumber(lacks)
	}
	if from != 0 && from <= upTo {
		fr.AddNoKeysRange(from, upTo)
	}
}

// NoKeys returns the index range of the committed events that this device cannot decrypt and is requesting from
// other members.
func (fr *Fetcher) NoKeys() Span { return fr.noKeys }

// unsettle stops requesting missing plaintext above the given index, after the log was rolled back to it.
func (fr *Fetcher) unsettle(to uint64) {
	fr.noKeys.truncate(to)
	fr.deferred.truncate(to)
	fr.unavailable, fr.claimedTombstone, fr.awaited, fr.requestedAt = nil, nil, demes.DeviceID{}, 0 // others may be able to supply it in the other line
	fr.saveNoKeys()
}

// restore loads the index range of the events whose plaintext is missing, after a restart.
func (fr *Fetcher) restore(values journal.Values) {
	if lacks := values[lacksValue]; len(lacks) == 16 {
		fr.noKeys = Span{journal.ReadNumber(lacks), journal.ReadNumber(lacks[8:])}
		fr.noKeysTotal = fr.noKeys.To - fr.noKeys.From + 1
	}
}
