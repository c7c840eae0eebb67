package outbox

import (
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// A message that has not settled has no position, so the read mark cannot cover it. The user has *read ahead*
// then: for each author, up to a sequence number. That holds in whatever order the messages settle, and the
// read mark follows them as they do (docs/protocol.md#read-marks).

const readAheadValue = "read.ahead"

// readAhead is what the user has read beyond the read mark.
type readAhead struct {
	upTo    map[demes.DeviceID]uint64 // by author
	hidden  bool                      // the user was hiding read receipts
	version uint64                    // rises with upTo
}

// HasReadAhead reports whether the user has read a message before it settled.
func (o *Outbox) HasReadAhead(id demes.EventID) bool { return id.Seq <= o.ahead.upTo[id.Device] }

// MarkReadThrough notes that the user has read all settled messages, and the pending ones up to this one in
// provisional order. One that waits to be signed comes after all of them.
func (o *Outbox) MarkReadThrough(id demes.EventID) {
	o.MarkRead(o.s.State().Position)
	var read []demes.EventID
	for _, e := range o.s.Pending().InOrder() {
		if e.Kind == demes.KindMessage && !o.s.IsMine(e.ID.Device) {
			read = append(read, e.ID)
		}
		if e.ID == id {
			break
		}
	}
	o.raiseAhead(read)
}

// raiseAhead notes messages as read, with the earlier ones of their authors. It reports whether that is news.
func (o *Outbox) raiseAhead(read []demes.EventID) (raised bool) {
	for _, id := range read {
		if !o.HasReadAhead(id) {
			if o.ahead.upTo == nil {
				o.ahead.upTo = map[demes.DeviceID]uint64{}
			}
			o.ahead.upTo[id.Device], raised = id.Seq, true
		}
	}
	if raised {
		o.ahead.hidden = o.s.HidesRead()
		o.ahead.version++
		o.saveAhead()
	}
	return raised
}

// ReadAheadVersion returns a number that rises whenever the user reads ahead.
func (o *Outbox) ReadAheadVersion() uint64 { return o.ahead.version }

// ReadAhead returns how far the user has read ahead, for their other devices.
func (o *Outbox) ReadAhead() (marks []*wire.Mark) {
	for _, d := range demes.SortedDevices(o.ahead.upTo) {
		marks = append(marks, &wire.Mark{Device: d[:], Seq: o.ahead.upTo[d]})
	}
	return marks
}

// TakeReadAhead takes what ReadAhead has returned on another device of the user, and reports whether it is news.
func (o *Outbox) TakeReadAhead(marks []*wire.Mark) bool {
	var read []demes.EventID
	for _, raw := range marks {
		mark := wire.GetMark(raw)
		if m := o.s.State().Members[mark.Device]; m != nil && (mark.Seq > m.LastSeq || o.read < o.s.State().Position) {
			read = append(read, demes.EventID{Device: mark.Device, Seq: mark.Seq})
		}
	}
	return o.raiseAhead(read)
}

// ReadOn moves the read mark over a message that has just settled next to it, if the user has read or written it.
func (o *Outbox) ReadOn(entry journal.Entry) {
	if len(o.ahead.upTo) == 0 || entry.Position == 0 {
		return
	}
	if id := entry.Event.ID; entry.Position == o.read+1 && (o.HasReadAhead(id) || o.s.IsMine(id.Device)) {
		if o.ahead.hidden {
			o.RaiseRead(entry.Position, 0)
		} else {
			o.MarkRead(entry.Position)
		}
	}
	o.trimAhead()
}

// trimAhead forgets the authors for whom the read mark says as much.
func (o *Outbox) trimAhead() {
	before := len(o.ahead.upTo)
	if before == 0 || o.read < o.s.State().Position {
		return
	}
	maps.DeleteFunc(o.ahead.upTo, func(d demes.DeviceID, seq uint64) bool {
		m := o.s.State().Members[d]
		return m == nil || seq <= m.LastSeq
	})
	if len(o.ahead.upTo) < before {
		o.saveAhead()
	}
}

// UnsettleRead follows a log that has lost entries. Their messages stay read, and those that get their positions are not.
func (o *Outbox) UnsettleRead(lost []journal.Entry) {
	var read []demes.EventID
	for _, entry := range lost {
		if entry.Position != 0 && entry.Position <= o.read && !o.s.IsMine(entry.Event.ID.Device) {
			read = append(read, entry.Event.ID)
		}
	}
	o.raiseAhead(read)
	if end := o.s.State().Position; o.read > end {
		o.read, o.receipt = end, min(o.receipt, end)
		o.saveRead(true)
	}
}

// saveAhead stores with this turn whether receipts were hidden, in one byte, and then each author and number.
func (o *Outbox) saveAhead() {
	var value []byte
	if len(o.ahead.upTo) > 0 {
		if value = []byte{0}; o.ahead.hidden {
			value[0] = 1
		}
	}
	for _, d := range demes.SortedDevices(o.ahead.upTo) {
		value = append(append(value, d[:]...), journal.Number(o.ahead.upTo[d])...)
	}
	o.s.Put(readAheadValue, value)
}

// RestoreReadAhead reads how far the user had read ahead: before a restart, or in an earlier membership.
func (o *Outbox) RestoreReadAhead(values map[string][]byte) {
	const device = len(demes.DeviceID{})
	value := values[readAheadValue]
	if len(value) == 0 {
		return
	}
	o.ahead = readAhead{upTo: map[demes.DeviceID]uint64{}, hidden: value[0] != 0, version: 1}
	for value = value[1:]; len(value) >= device+8; value = value[device+8:] {
		o.ahead.upTo[demes.DeviceID(value[:device])] = journal.ReadNumber(value[device:])
	}
}
