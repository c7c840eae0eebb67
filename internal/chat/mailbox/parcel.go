package mailbox

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// parcel is the part of the log that goes into one letter.
type parcel struct {
	box      *box // nil: the mailbox is off, and nobody asks
	isClosed bool // the mailbox is off: the box gets only answers to requests
	isOld    bool // the box has a successor, and receives only the entries that lead up to it
	isAhead  bool // it has only new things, and overtakes a repetition
	from, to uint64
	signed   signedHead // zero: it has no order

	events   []*wire.Event
	order    []*wire.SettledEntry
	size     int  // bytes, roughly
	repeats  bool // the relays have held some of it before
	more     bool
	oldest   uint64 // the lowest Lamport clock of an event that it has or orders; 0: there is none
	firstOwn uint64 // the sequence number of this device's first event in it
}

// unpostedRange returns the first range of the log that is not posted, and the box that it belongs to. That is nil
// if the mailbox was off there.
func (bl *Backlog) unpostedRange(after cursor) parcel {
	log := bl.facts.Log()
	p := parcel{from: max(after.Settled+1, log.First()), to: log.Durable(), firstOwn: math.MaxUint64}
	if bl.stored.Signed.Line == bl.facts.State().Head.Line && bl.stored.Signed.Index > after.Order && after.Order+1 >= log.First() {
		p.from, p.signed = after.Order+1, bl.stored.Signed
	}
	at := 0
	isPassed := func(next *box) bool {
		awaitsRest := bl.boxes.stored.Boxes[at].ID == bl.stored.Cut.Box && p.from <= min(bl.stored.Cut.UpTo, p.signed.Index)
		isFilled := next.Index < p.from && !awaitsRest
		hasNothingLeft := p.from > log.Durable() // a base can name a box that the log has not reached
		isSkipped := len(next.Relays) > 0 && (bl.skipsOldBoxes || hasNothingLeft)
		return isFilled || isSkipped
	}
	for at+1 < len(bl.boxes.stored.Boxes) && isPassed(bl.boxes.stored.Boxes[at+1]) {
		at++
	}
	if at+1 < len(bl.boxes.stored.Boxes) {
		successor := bl.boxes.stored.Boxes[at+1]
		p.isOld, p.to = true, min(p.to, successor.Index)
		if p.signed.Index > p.to {
			if successor.Proof.Line == p.signed.Line && successor.Proof.Index >= p.to {
				p.signed = successor.Proof
			}
			p.to = p.signed.Index
		}
	}
	if len(bl.boxes.stored.Boxes[at].Relays) > 0 {
		p.box = bl.boxes.postingBox(at)
	}
	return p
}

// fill adds the events and the order to a parcel that has only its range.
func (bl *Backlog) fill(p parcel) parcel {
	facts := bl.facts
	p.repeats = p.from <= min(p.signed.Index, bl.stored.Inventory.Order.Last())
	add := func(e *demes.Event, index uint64) {
		needed := bl.isNeeded(e.ID, index) && (index == 0 || !wire.IsDropped(e)) // the order itself carries a dropped event
		if needed && !bl.stored.Inventory.IsNew(e.ID) {
			p.repeats, needed = true, !p.isAhead
		}
		if needed {
			p.events = append(p.events, wire.PutEvent(e))
			p.size += e.Size()
			if e.ID.Device == facts.Self() {
				p.firstOwn = min(p.firstOwn, e.ID.Seq)
			}
		}
		ordered := index != 0 && index <= p.signed.Index
		isOldest := p.oldest == 0 || e.Lamport < p.oldest
		if (needed || ordered) && isOldest {
			p.oldest = max(e.Lamport, 1)
		}
	}
	last := p.from - 1
	for entry := range bl.entries(p.from, p.to) {
		p.more = p.size > bl.partBytes()
		if p.more || p.box == nil || p.isClosed {
			break
		}
		last = entry.Index
		if entry.Event != nil {
			add(entry.Event, entry.Index)
		}
		if entry.Index <= p.signed.Index { // a void event may never become pending, so it is included in full
			p.order = append(p.order, session.PutEntry(entry, entry.Void == "" && (entry.Event == nil || !wire.IsDropped(entry.Event))))
			p.size += markBytes
		}
	}
	p.to, p.more = last, p.more || p.isOld
	for _, e := range facts.Pending().InOrder() {
		p.more = p.more || p.size > bl.partBytes()
		if p.more || p.box == nil || p.isClosed {
			break
		}
		add(e, 0)
	}
	return p
}

// markCleared records that the committed log entries from p.from to p.to need no further posting to the
// store-and-forward relays. If more events follow, it schedules a check for the next post.
func (bl *Backlog) markCleared(p parcel) {
	if p.isAhead {
		return
	}
	if p.from <= max(bl.stored.Settled+1, bl.facts.Log().First()) && p.to > bl.stored.Settled {
		bl.stored.Settled = p.to
		bl.signals.markChanged()
		if p.more {
			bl.signals.scheduleScan(0, allEvents)
		}
	}
}
