package mailbox

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// localLog answers questions about this device's log, clock and keys.
type localLog struct {
	facts *session.Facts
	clock *clock // may be nil
}

// now returns the monotonic time in ms.
func (lg localLog) now() int64 { return lg.facts.Now().Mono }

// wall returns the corrected wall clock in Unix ms.
func (lg localLog) wall() int64 { return lg.clock.correct(lg.facts.Now().Wall) }

// lastSeqOf returns the highest sequence number among the events that this device holds from author d.
func (lg localLog) lastSeqOf(d demes.DeviceID) uint64 {
	seq, _ := lg.facts.Pending().End(lg.facts.State(), d)
	return seq
}

// jitter returns a random delay of less than ms milliseconds.
func (lg localLog) jitter(ms uint64) int64 { return int64(lg.facts.Config().Rand() % ms) }

// newSecret returns 32 random bytes.
func (lg localLog) newSecret() []byte {
	f := lg.facts
	a, b, head := f.Config().Salt(), f.Config().Salt(), f.State().Head.Hash
	sum := demes.Sum(slices.Concat(a[:], b[:], f.RawSelf(), head[:]))
	return sum[:]
}

// progress is a fingerprint of the chat's log, which changes with each new event or entry.
type progress struct {
	head    demes.Head
	pending int
}

// progress returns the end of the committed log and the number of pending events, to detect changes of the log.
func (lg localLog) progress() progress {
	return progress{lg.facts.State().Head, lg.facts.Pending().Len()}
}

// lacks reports whether this device still needs the given event. The event must be missing locally, and its author
// must be an active member or a device that is not known yet.
func (lg localLog) lacks(raw *wire.Event) bool {
	id, state := wire.GuessID(raw.GetBody()), lg.facts.State()
	member := state.Members[id.Device]
	isActiveMember := member != nil && !member.Leaving
	return id.Seq > lg.lastSeqOf(id.Device) && (isActiveMember || !lg.facts.Knows(id.Device))
}

// predatesDeparture reports whether a former member appears to have written the given letter (mailbox message)
// before leaving the chat.
func (lg localLog) predatesDeparture(l *letter) bool {
	// A sender whose log is longer than the local one may have rejoined.
	return l.GetHave().GetHead().GetIndex() <= lg.facts.State().Head.Index
}

// findEvent returns an author's event with the given sequence number from the pending events or the committed log,
// or nil if it is in neither.
func (lg localLog) findEvent(d demes.DeviceID, seq uint64) *demes.Event {
	facts, id := lg.facts, demes.EventID{Device: d, Seq: seq}
	if e := facts.Pending().Get(id); e != nil || seq == 0 || seq > lg.lastSeqOf(d) {
		return e
	}
	if entry, _, _ := facts.Store().Event(facts.ChatID(), id); entry.Index != 0 { // an error ends the chat
		return entry.Event
	}
	return nil
}

// conflictingEvent returns the local event that has the same author and sequence number as mark but a different
// hash, or nil if there is none.
func (lg localLog) conflictingEvent(mark demes.Mark) *demes.Event {
	if e := lg.findEvent(mark.Device, mark.Seq); e != nil && e.Hash != mark.Hash {
		return e
	}
	return nil
}

// hasEvent reports whether this device holds the event that a mark (author, sequence number and hash) identifies.
func (lg localLog) hasEvent(mark demes.Mark) bool {
	return mark.Seq <= lg.lastSeqOf(mark.Device) && lg.conflictingEvent(mark) == nil
}

// isLastHost reports whether this device is the last host (Raft leader) recorded in the local log, and is
// currently allowed to sign that log. Unlike in standard Raft, the leader signs its log so that offline members
// can verify it later.
func (lg localLog) isLastHost() bool {
	facts := lg.facts
	maySign := facts.Checked() && facts.FatalError() == nil && !facts.IsSwitchingLine()
	return facts.State().Host == facts.Self() && maySign
}

// entries iterates over the stored log entries in the inclusive index range [from, to].
func (lg localLog) entries(from, to uint64) iter.Seq[journal.Entry] {
	return func(yield func(journal.Entry) bool) {
		for from <= to {
			part, _ := lg.facts.Store().Settled(lg.facts.ChatID(), from, wire.MaxBatch) // an error ends the chat
			for _, entry := range part {
				if entry.Index > to || !yield(entry) {
					return
				}
			}
			from += uint64(len(part))
			if len(part) == 0 {
				return
			}
		}
	}
}

// sharedIndex returns how much of the log up to another device's head is in this device's line.
func (lg localLog) sharedIndex(head demes.Head) uint64 {
	return min(head.Index, lg.facts.Lines().SharedUpTo(head.Line, lg.facts.State().Head.Line))
}

// councilHash identifies the line, the rules, the host and the voters.
func (lg localLog) councilHash() demes.Hash {
	state := lg.facts.State()
	return demes.Sum(fmt.Append(nil, state.Head.Line, state.Rules(), state.Host, state.Council))
}

// hasSettledBy reports whether an event has settled at an index or before it.
func (lg localLog) hasSettledBy(id demes.EventID, index uint64) bool {
	entry, _, _ := lg.facts.Store().Event(lg.facts.ChatID(), id) // an error ends the chat
	return entry.Index != 0 && entry.Index <= index
}

func (lg localLog) partBytes() int { return cmp.Or(lg.facts.Config().MailPartBytes, maxLetterBytes) }

// isUnreadableAmend reports whether the entry at an index may have begun a box, without this device knowing.
func (lg localLog) isUnreadableAmend(index uint64) bool {
	for entry := range lg.entries(index, index) {
		e := entry.Event
		return e != nil && e.Kind == demes.KindAmend && len(e.Plain) <= 1
	}
	return false
}

// asksForEntry reports whether a request names the event that has settled at index.
func (lg localLog) asksForEntry(ask *wire.EnclosureAsk, index uint64) bool {
	for entry := range lg.entries(index, index) {
		return entry.Event != nil && slices.ContainsFunc(ask.GetContents(), func(ref *wire.EventRef) bool { return wire.GetRef(ref) == entry.Event.ID })
	}
	return false
}

// signSlip dates and signs a slip. Its time is not below the number of this device's last letter.
func (lg localLog) signSlip(s *wire.Slip, lastNumber uint64) []byte {
	s.WrittenMs = max(lg.wall(), int64(lastNumber))
	return wire.SealSlip(lg.facts.Config().Key, lg.facts.ChatID(), s)
}

func (lg localLog) personalSecrets(d demes.DeviceID) []demes.Hash {
	return wire.PersonalSecrets(wire.ReturnKey(lg.facts.Found()), d, lg.wall())
}
