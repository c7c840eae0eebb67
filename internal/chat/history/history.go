// Package history fetches the part of the settled log from before this device joined,
// as far as it may see it.
//
// The log is self-verifying. It is fetched from the first entry on and replayed into a separate state, which
// checks each signature, right and order again. It is accepted only if it leads to exactly the state with which
// this device joined. Until then, none of it is shown or forwarded (spec/members.md#history).
//
// The caller calls Begin when the device joins, Restore after a restart, and Continue
// in each turn.
package history

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Limits of fetching; durations are in ms.
const (
	BatchInterval  = 50        // between two batches, so that new messages get through
	RequestTimeout = 5_000     // for a response, before the request goes to another member
	RetryMaxDelay  = 3_600_000 // longest backoff for a member that had nothing or did not respond
	AdoptBatch     = 2_000     // entries that are moved into the settled log in one turn
)

// History fetches the log from before this device joined. It has three phases: nothing to fetch (target is nil);
// fetching and replaying; and proven, in which the entries are moved into the settled log in batches.
type History struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	verifier *session.Verifier
	status   *session.Status
	out      *session.Turn

	contents *contents.Contents
	changes  *changes.Changes
	visible  visible

	origin   *wire.Origin     // see origin.go; not proven while there is a target
	target   *wire.HistoryEnd // the head and state with which this device joined; nil: there is nothing to fetch
	replayed *ledger.State    // the state after the fetched entries; nil: none yet
	tree     *mls.Observer    // the group whose tree was saved last
	proven   bool             // replayed has reached the target

	awaited     demes.DeviceID // the device whose response is outstanding; zero: none
	requestedAt int64          // Mono ms when the request was sent
	nextAt      int64          // Mono ms of the next request or batch
	// senders are the devices that sent the entries fetched so far. If entries from several devices do not fit
	// together, the faulty one cannot be identified; oneSource then restricts the next attempt to a single device.
	senders     map[demes.DeviceID]bool
	oneSource   bool
	skipped     map[demes.DeviceID]int64 // devices that get no request until the given time, in Mono ms
	retryDelays map[demes.DeviceID]int64 // the last backoff of each device, in ms
	distrusted  map[demes.DeviceID]bool  // devices that have sent an invalid history
}

// New returns the component that fetches a chat's log from before this device joined, and serves such history to
// others.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, verifier *session.Verifier, status *session.Status, out *session.Turn,
	reading *contents.Contents, changes *changes.Changes,
) *History {
	return &History{
		facts: facts, roster: roster, peers: peers, verifier: verifier, status: status, out: out, contents: reading, changes: changes,
	}
}

// mayReadEarlier reports whether member d may read any of the log from before d joined. That is allowed if another
// device of the same user was already a member, or if d's invite shared the history.
func (h *History) mayReadEarlier(d demes.DeviceID) bool {
	m := h.facts.State().Members[d]
	return m != nil && h.facts.State().MayReadFrom(d) < m.SinceIndex
}

// Begin starts fetching the log from before this device joined the chat, if the device may read any of that
// history. Call it right after joining.
func (h *History) Begin() {
	h.Cancel()
	if !h.mayReadEarlier(h.facts.Self()) {
		if !h.facts.IsKeeper() {
			h.setOrigin(originOf(h.facts.State()))
		}
		return
	}
	h.setOrigin(nil)
	state := h.facts.State().Hash()
	h.target = &wire.HistoryEnd{Head: wire.PutHead(h.facts.State().Head), StateHash: state[:]}
	h.out.Put(ValueTarget, wire.Marshal(h.target))
	h.out.Batch().DropPast = true // the same
}

// Cancel abandons the history fetch and deletes its stored progress, including any from before this device
// rejoined the chat.
func (h *History) Cancel() {
	if h.target != nil {
		h.setOrigin(nil)
	}
	h.target = nil
	for _, key := range []storekey.Chat{ValueTarget, ValueProven, ValueState, ValueTree, valueMembers} {
		h.out.Put(key, nil)
	}
}

// Restore loads the progress of an unfinished history fetch after a restart.
func (h *History) Restore(values journal.Values) error {
	if raw := values[valueOrigin]; len(raw) > 0 {
		h.origin = &wire.Origin{}
		if err := wire.Unmarshal(raw, h.origin); err != nil {
			return err
		}
	}
	if len(values[ValueTarget]) == 0 {
		return nil
	}
	h.target = &wire.HistoryEnd{}
	if err := wire.Unmarshal(values[ValueTarget], h.target); err != nil {
		return err
	}
	h.visible.restore(values)
	h.proven = len(values[ValueProven]) > 0
	if h.proven || len(values[ValueState]) == 0 {
		return nil
	}
	state := &wire.State{}
	err := wire.Unmarshal(values[ValueState], state)
	if err == nil {
		h.replayed, err = ledger.DecodeWith(h.facts.Checker(), state, values[ValueTree], true)
	}
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	h.tree = h.replayed.Group
	return nil
}

// next returns the index of the next entry to fetch.
func (h *History) next() uint64 {
	if h.replayed == nil {
		return 1
	}
	return h.replayed.Head.Index + 1
}

// Continue advances the history fetch, if work is due. It requests entries from a member or, once all are
// verified, moves a batch of them into the committed log.
func (h *History) Continue() {
	if h.target == nil || h.facts.FatalError() != nil || h.facts.Now().Mono < h.nextAt {
		return
	}
	if h.proven {
		h.adopt()
		return
	}
	if !h.awaited.IsZero() {
		if h.peers.IsConnected(h.awaited) && h.facts.Now().Mono-h.requestedAt < RequestTimeout {
			return
		}
		h.backOff(h.awaited)
	}
	if h.oneSource && len(h.senders) > 0 && !slices.ContainsFunc(h.sources(), func(d demes.DeviceID) bool { return h.senders[d] }) {
		h.reset() // the senders so far are unavailable: start over with another member
	}
	for _, d := range h.sources() {
		if h.oneSource && len(h.senders) > 0 && !h.senders[d] {
			continue
		}
		h.awaited, h.requestedAt = d, h.facts.Now().Mono
		h.sendRequest()
		return
	}
}

// sendRequest requests the next batch of history entries from the chosen member.
func (h *History) sendRequest() {
	h.peers.Send(h.awaited, &wire.Frame{Kind: &wire.Frame_Fetch{Fetch: &wire.Fetch{From: h.next(), History: true}}})
}

// peerBackoff spaces the requests to a member that did not supply the history.
var peerBackoff = timing.Backoff[int64]{Min: RequestTimeout, Max: RetryMaxDelay}

// backOff suspends history requests to device d, with exponential backoff. The device may still be fetching the
// history itself, or not know yet that this device was added.
func (h *History) backOff(d demes.DeviceID) {
	if h.skipped == nil {
		h.skipped, h.retryDelays = map[demes.DeviceID]int64{}, map[demes.DeviceID]int64{}
	}
	h.retryDelays[d] = peerBackoff.Next(h.retryDelays[d])
	h.skipped[d] = h.facts.Now().Mono + h.retryDelays[d]
	h.awaited = demes.DeviceID{}
}

// Connected clears the backoff of history requests for member d, which has just connected, and resends any request
// that d has not answered. The request keeps its original deadline, so that a member that keeps reconnecting
// cannot stall the fetch.
func (h *History) Connected(d demes.DeviceID) {
	delete(h.skipped, d)
	if h.target != nil && h.awaited == d {
		h.sendRequest()
	}
}

// sources returns the connected members to request the history from, best first: the user's own devices, then
// those that joined earliest and so have the most.
func (h *History) sources() []demes.DeviceID {
	me := h.facts.State().Members[h.facts.Self()]
	out := slices.DeleteFunc(h.peers.ConnectedMembers(), func(d demes.DeviceID) bool { return h.distrusted[d] || h.skipped[d] > h.facts.Now().Mono })
	slices.SortStableFunc(out, func(a, b demes.DeviceID) int {
		x, y := h.facts.State().Members[a], h.facts.State().Members[b]
		if own := x.Account == me.Account; own != (y.Account == me.Account) {
			if own {
				return -1
			}
			return 1
		}
		return cmp.Compare(x.SinceIndex, y.SinceIndex)
	})
	return out
}

// Serve answers a member's request for log entries from before it joined. The response is empty if this device
// lacks them. Serve returns an error if the member may not read any history.
func (h *History) Serve(from demes.DeviceID, m *wire.Fetch) error {
	if !h.mayReadEarlier(from) || m.GetFrom() == 0 {
		return fmt.Errorf("history for %s from %d: %w", from.Short(), m.GetFrom(), wire.ErrInvalid)
	}
	// A member entitled to only part of the history also gets the older entries, but cannot decrypt them.
	answer := &wire.Settled{From: m.GetFrom(), Head: wire.PutHead(h.facts.State().Head), Answer: true, History: true}
	answer.Origin = h.OriginFor(from, m.GetFrom())
	if first := max(m.GetFrom(), answer.Origin.GetState().GetIndex()+1); first >= h.facts.Log().First() {
		entries, err := h.facts.Store().Settled(h.facts.ChatID(), first, wire.MaxBatch)
		if err != nil {
			return fmt.Errorf("answer fetch of history: %w", err)
		}
		for _, entry := range entries {
			if entry.Index <= h.facts.Log().Durable() {
				answer.Entries = append(answer.Entries, session.PutEntry(entry, false))
			}
		}
	}
	h.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Settled{Settled: answer}})
	return nil
}

// Step handles a response with history entries. It verifies and stores them, and discards the whole fetched
// history if one is invalid.
func (h *History) Step(from demes.DeviceID, m *wire.Settled) error {
	isFetching := h.target != nil && !h.proven
	if !isFetching || from != h.awaited || m.GetFrom() != h.next() {
		return nil
	}
	if len(m.GetEntries()) == 0 {
		h.backOff(from)
		return nil
	}
	h.awaited, h.nextAt = demes.DeviceID{}, h.facts.Now().Mono+BatchInterval
	if origin := m.GetOrigin(); origin != nil {
		err := h.startAt(origin)
		if err != nil {
			h.senders = map[demes.DeviceID]bool{from: true}
			h.discard(from)
			return fmt.Errorf("history of %s: %w", from.Short(), err)
		}
	}
	if h.replayed == nil {
		h.replayed = ledger.New(h.facts.ChatID())
		h.replayed.Checker = h.facts.Checker()
	}
	if h.senders == nil {
		h.senders = map[demes.DeviceID]bool{}
	}
	h.senders[from] = true
	for i, event := range h.verifier.OpenEntries(m.GetEntries()) {
		entry, err := h.replay(m.GetEntries()[i], event)
		if err != nil {
			h.discard(from)
			return fmt.Errorf("history of %s at %d: %w", from.Short(), m.GetFrom()+uint64(i), err)
		}
		if entry.Event != nil {
			h.contents.Aside().FreeID(entry.Event)
		}
		h.out.Batch().Past = append(h.out.Batch().Past, entry)
		if entry.Index == h.target.GetHead().GetIndex() {
			break
		}
	}
	if h.replayed.Head.Index == h.target.GetHead().GetIndex() {
		return h.verifyTarget(from)
	}
	h.out.Put(ValueState, h.replayed.Encode())
	if h.tree != h.replayed.Group {
		h.tree = h.replayed.Group
		h.out.Put(ValueTree, h.replayed.Group.Tree())
	}
	h.out.Notify(session.Notice{Kind: session.NoticeMembers})
	return nil
}

// replay validates one fetched history entry by applying it to a scratch copy of the chat's state. It returns the
// entry in its storage form.
func (h *History) replay(raw *wire.SettledEntry, event session.Opened) (journal.Entry, error) {
	f := h.replayed
	s := ledger.Entry{Line: raw.GetLine(), Term: raw.GetTerm(), Slot: raw.GetSlot(), LogMs: raw.GetLogMs(), Record: raw.GetRecord()}
	if raw.GetEvent() != nil {
		if event.Err != nil {
			return journal.Entry{}, event.Err
		}
		s.Event = event.Event
	}
	h.roster.RecordMembersBefore(s.Event, f)
	if f.Head.Index > 0 && f.Head.Index+1 == h.firstToAdopt() {
		h.saveMembers(f)
		h.setOrigin(originOf(f))
	}
	out, void := f.Apply(s)
	if out != ledger.Consumed {
		return journal.Entry{}, fmt.Errorf("it is not the next: %w", wire.ErrInvalid)
	}
	h.roster.RecordDeparture(s.Event, void, f)
	entry := session.EntryOf(f, s, void)
	if entry.Index < h.target.GetHead().GetIndex() {
		h.contents.Timers().RecordTimer(entry.Index, f.Settings.DisappearAfter)
	}
	return entry, h.followForks()
}

// followForks enters the line that this device joined, if the log forked after the last replayed entry.
func (h *History) followForks() error {
	f := h.replayed
	path, _ := h.facts.Lines().Path(h.target.GetHead().GetLine())
	for _, next := range path {
		if next.Parent != f.Head.Line || next.Base.Index != f.Head.Index {
			continue
		}
		if next.Base.Hash != f.Head.Hash {
			return fmt.Errorf("it does not lead to where line %d begins: %w", next.Line, wire.ErrInvalid)
		}
		h.enterLine(next)
	}
	return nil
}

// enterLine makes the replay of the fetched history continue on the given line (branch of a forked log).
func (h *History) enterLine(next *lines.Continuation) {
	if next.Heir != nil {
		h.roster.RecordMembers(h.replayed.WireMembers())
	}
	// A line may begin with a device's claim to take over the chat. Ignore an unauthorized claim, as the members did
	// at the time.
	if next.Heir == nil || h.replayed.Adopt(next.Line, next.Heir) != nil {
		h.replayed.EnterLine(next.Line, next.First)
	}
}

// verifyTarget checks that replaying the fetched history has produced the state that this device received on
// joining. On a match it marks the history as verified. Otherwise it discards the history and returns an error.
func (h *History) verifyTarget(from demes.DeviceID) error {
	want := wire.HashOf(h.target.GetStateHash())
	same := h.replayed.Hash() == want || demes.Sum(h.replayed.Encode()) == want // earlier releases hashed the state with its slot
	if h.replayed.Head != wire.GetHead(h.target.GetHead()) || !same {
		h.discard(from)
		return fmt.Errorf("the history that %s told does not lead to where this device began: %w", from.Short(), wire.ErrInvalid)
	}
	h.replayed, h.tree, h.proven, h.senders, h.skipped = nil, nil, true, nil, nil
	h.out.Put(ValueProven, []byte{1})
	h.out.Put(ValueState, nil)
	h.out.Put(ValueTree, nil)
	return nil
}

// discard drops a fetched history that failed verification. If a single device sent all of it, that device gets no
// more requests. With several senders, the faulty one cannot be identified.
func (h *History) discard(from demes.DeviceID) {
	if len(h.senders) == 1 {
		if h.distrusted == nil {
			h.distrusted = map[demes.DeviceID]bool{}
		}
		h.distrusted[from] = true
	}
	h.oneSource = true
	h.reset()
}

// reset discards all fetched history entries, so that fetching starts over.
func (h *History) reset() {
	h.replayed, h.tree, h.senders, h.awaited = nil, nil, nil, demes.DeviceID{}
	h.setOrigin(nil)
	b := h.out.Batch()
	b.Past, b.DropPast = nil, true
	h.contents.Timers().DiscardTimersBefore(h.target.GetHead().GetIndex())
	h.out.Put(ValueState, nil)
	h.out.Put(ValueTree, nil)
}

// adopt moves the next batch of downloaded, verified history into the committed log, newest entries first. After
// the last batch it completes the history fetch.
func (h *History) adopt() {
	from, origin := h.firstToAdopt(), h.origin
	h.nextAt = h.facts.Now().Mono + BatchInterval
	// Stop at the oldest entry that this device may read.
	if h.facts.Log().First() > from {
		h.status.SetFirst(max(from, h.facts.Log().First()-min(AdoptBatch, h.facts.Log().First())))
		h.out.Batch().Adopt = h.facts.Log().First()
		h.out.Notify(session.Notice{Kind: session.NoticeMode}) // the user sees more messages now
		return
	}
	// All entries are moved. Derive the membership changes, then request the messages' plaintext.
	if !h.readChanges(from) {
		return
	}
	h.recordJoinAtOrigin()
	h.contents.Aside().ApplyAdopted()
	h.contents.Fetcher().AddNoKeysRange(from, h.target.GetHead().GetIndex())
	h.out.Batch().DropPast = true // this device may not see the rest
	h.out.Put(ValueTarget, nil)
	h.out.Put(ValueProven, nil)
	h.out.Put(valueMembers, nil)
	*h = *New(h.facts, h.roster, h.peers, h.verifier, h.status, h.out, h.contents, h.changes)
	h.origin = origin
	h.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// Deadline returns the time at which the next step of the history fetch is due, in monotonic ms, or 0 if none is.
func (h *History) Deadline() (next int64) {
	switch {
	case h.target == nil || h.facts.FatalError() != nil:
	case !h.proven && !h.awaited.IsZero():
		return h.requestedAt + RequestTimeout
	case h.proven || len(h.sources()) > 0:
		return max(h.nextAt, 1)
	default:
		for d, until := range h.skipped {
			isConnectedMember := h.peers.IsConnected(d) && h.facts.State().Members[d] != nil
			if isConnectedMember && (next == 0 || until < next) {
				next = until
			}
		}
	}
	return next
}

// Progress returns how much of the history has been fetched, or nil if there is nothing to fetch.
func (h *History) Progress() *demes.Progress {
	if h.target == nil {
		return nil
	}
	p := &demes.Progress{Done: h.next() - 1, Total: h.target.GetHead().GetIndex()}
	if h.proven {
		p.Done = p.Total
	}
	return p
}
