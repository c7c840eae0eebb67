package outbox

import (
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// An unsettled message has no position, so the read mark cannot cover it. The user has then *read ahead*, which is
// tracked as one sequence number for each author. That is valid in whatever order the messages settle, and the
// read mark advances as they do (spec/contents.md#read-marks).

var readAheadValue = storekey.NewChat("read.ahead", storekey.OfChat, storekey.KeptOnRejoin)

// readAhead is what the user has read beyond the read mark.
type readAhead struct {
	upTo    map[demes.DeviceID]uint64 // by author
	hidden  bool                      // the user was hiding read receipts
	version uint64                    // incremented whenever upTo advances
}

// HasReadAhead reports whether the user read a message before it was committed.
func (rm *ReadMarks) HasReadAhead(id demes.EventID) bool { return id.Seq <= rm.ahead.upTo[id.Device] }

// EarlyReceipt returns up to which sequence number an author may know that the user has read ahead, or 0.
func (rm *ReadMarks) EarlyReceipt(author demes.DeviceID) uint64 {
	if rm.ahead.hidden || rm.roster.HidesRead() {
		return 0
	}
	return rm.ahead.upTo[author]
}

// MarkReadThrough marks all committed messages as read, and the pending ones up to id in display order. If id is
// still in the outbox, all pending messages are marked.
func (rm *ReadMarks) MarkReadThrough(id demes.EventID) {
	rm.MarkRead(rm.facts.State().Position)
	var read []demes.EventID
	for _, e := range rm.facts.Pending().InOrder() {
		if e.Kind == demes.KindMessage && !rm.roster.IsMine(e.ID.Device) {
			read = append(read, e.ID)
		}
		if e.ID == id {
			break
		}
	}
	rm.raiseAhead(read)
}

// raiseAhead marks uncommitted messages as read, together with the earlier messages of their authors. It reports
// whether any of them was unread.
func (rm *ReadMarks) raiseAhead(read []demes.EventID) (raised bool) {
	for _, id := range read {
		if !rm.HasReadAhead(id) {
			if rm.ahead.upTo == nil {
				rm.ahead.upTo = map[demes.DeviceID]uint64{}
			}
			rm.ahead.upTo[id.Device], raised = id.Seq, true
		}
	}
	if raised {
		rm.ahead.hidden = rm.roster.HidesRead()
		rm.ahead.version++
		rm.saveAhead()
	}
	return raised
}

// ReadAheadVersion returns a counter that increases whenever more uncommitted messages are marked as read.
func (rm *ReadMarks) ReadAheadVersion() uint64 { return rm.ahead.version }

// ReadAhead returns, for each author, the last message that the user read before it was committed. The result is
// sent to the user's other devices.
func (rm *ReadMarks) ReadAhead() (marks []*wire.Mark) {
	for _, d := range demes.SortedDevices(rm.ahead.upTo) {
		marks = append(marks, &wire.Mark{Device: d[:], Seq: rm.ahead.upTo[d]})
	}
	return marks
}

// MergeReadAhead marks as read the uncommitted messages that the user has read on another device. marks holds the
// last read message of each author. The result is true if any of the messages was still unread on this device.
func (rm *ReadMarks) MergeReadAhead(marks []*wire.Mark) bool {
	var read []demes.EventID
	for _, raw := range marks {
		mark := wire.GetMark(raw)
		if m := rm.facts.State().Members[mark.Device]; m != nil && (mark.Seq > m.LastSeq || rm.read < rm.facts.State().Position) {
			read = append(read, demes.EventID{Device: mark.Device, Seq: mark.Seq})
		}
	}
	return rm.raiseAhead(read)
}

// AdvanceOnSettled moves the user's read position past a newly settled (committed) message, if the user has
// already seen it. The position never skips an unread message.
func (rm *ReadMarks) AdvanceOnSettled(entry journal.Entry) {
	if len(rm.ahead.upTo) == 0 || entry.Position == 0 {
		return
	}
	// The user has seen a message if they wrote it, or read it while it was uncommitted.
	if id := entry.Event.ID; entry.Position == rm.read+1 && (rm.HasReadAhead(id) || rm.roster.IsMine(id.Device)) {
		if rm.ahead.hidden {
			rm.RaiseRead(entry.Position, 0)
		} else {
			rm.MarkRead(entry.Position)
		}
	}
	rm.trimAhead()
}

// trimAhead forgets which messages the user read before they were committed, once the normal read position covers
// them.
func (rm *ReadMarks) trimAhead() {
	before := len(rm.ahead.upTo)
	// A mark is redundant when the user has read the whole log and the marked messages have been committed.
	if before == 0 || rm.read < rm.facts.State().Position {
		return
	}
	maps.DeleteFunc(rm.ahead.upTo, func(d demes.DeviceID, seq uint64) bool {
		m := rm.facts.State().Members[d]
		return m == nil || seq <= m.LastSeq
	})
	if len(rm.ahead.upTo) < before {
		rm.saveAhead()
	}
}

// UnsettleRead corrects the user's read position after a rollback; lost holds the removed log entries. Removed
// messages that the user had read stay marked as read. New messages committed at the same positions count as
// unread.
func (rm *ReadMarks) UnsettleRead(lost []journal.Entry) {
	var read []demes.EventID
	for _, entry := range lost {
		if entry.Position != 0 && entry.Position <= rm.read && !rm.roster.IsMine(entry.Event.ID.Device) {
			read = append(read, entry.Event.ID)
		}
	}
	rm.raiseAhead(read)
	if end := rm.facts.State().Position; rm.read > end {
		rm.read, rm.receipt = end, min(rm.receipt, end)
		rm.saveRead(true)
	}
}

// saveAhead persists which uncommitted messages the user has read. The value is one byte for whether read receipts
// were hidden, then each author and sequence number.
func (rm *ReadMarks) saveAhead() {
	var value []byte
	if len(rm.ahead.upTo) > 0 {
		value = []byte{0}
		if rm.ahead.hidden {
			value[0] = 1
		}
	}
	for _, d := range demes.SortedDevices(rm.ahead.upTo) {
		value = append(append(value, d[:]...), journal.Number(rm.ahead.upTo[d])...)
	}
	rm.out.Put(readAheadValue, value)
}

// RestoreReadAhead loads which uncommitted messages the user has read, after a restart or after rejoining the
// chat.
func (rm *ReadMarks) RestoreReadAhead(values journal.Values) {
	const device = len(demes.DeviceID{})
	value := values[readAheadValue]
	if len(value) == 0 {
		return
	}
	rm.ahead = readAhead{upTo: map[demes.DeviceID]uint64{}, hidden: value[0] != 0, version: 1}
	for value = value[1:]; len(value) >= device+8; value = value[device+8:] {
		rm.ahead.upTo[demes.DeviceID(value[:device])] = journal.ReadNumber(value[device:])
	}
}
