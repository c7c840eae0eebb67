package mailbox

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// cursor marks how much of the log needs no posting now, because the relays or all other devices have it.
type cursor struct {
	Order   uint64 // the order up to this index
	Settled uint64 // the events that have settled up to this index
}

func (c *cursor) rewind(to uint64) { c.Order, c.Settled = min(c.Order, to), min(c.Settled, to) }

// cutOrder describes an order in an old box that has not reached its signed head. Its readers can verify it, and so
// learn of the next box, only with the rest.
type cutOrder struct {
	Box  uint64 // ID
	UpTo uint64 // index of the signed head
}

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

// nextRange chooses which range of the log this device posts next to the store-and-forward relays, and to which
// queue. The returned parcel holds only that choice; gather adds the contents.
func (m *Mailbox) nextRange(after cursor) parcel {
	p := m.unpostedRange(after)
	posts := m.phase().posts()
	if p.box == nil && posts != postsNothing {
		p.box = m.stored.lastOpen()
		p.isClosed = posts == postsAnswers
	}
	return p
}

// unpostedRange returns the first range of the log that is not posted, and the box that it belongs to. That is nil
// if the mailbox was off there.
func (m *Mailbox) unpostedRange(after cursor) parcel {
	k, log := &m.stored, m.facts.Log()
	p := parcel{from: max(after.Settled+1, log.First()), to: log.Durable(), firstOwn: math.MaxUint64}
	if k.Signed.Line == m.facts.State().Head.Line && k.Signed.Index > after.Order && after.Order+1 >= log.First() {
		p.from, p.signed = after.Order+1, k.Signed
	}
	at := 0
	isPassed := func(next *box) bool {
		awaitsRest := k.Boxes[at].ID == k.Cut.Box && p.from <= min(k.Cut.UpTo, p.signed.Index)
		isFilled := next.Index < p.from && !awaitsRest
		hasNothingLeft := p.from > log.Durable() // a base can name a box that the log has not reached
		isSkipped := len(next.Relays) > 0 && (m.skipsOldBoxes || hasNothingLeft)
		return isFilled || isSkipped
	}
	for at+1 < len(k.Boxes) && isPassed(k.Boxes[at+1]) {
		at++
	}
	if at+1 < len(k.Boxes) {
		successor := k.Boxes[at+1]
		p.isOld, p.to = true, min(p.to, successor.Index)
		if p.signed.Index > p.to {
			if successor.Proof.Line == p.signed.Line && successor.Proof.Index >= p.to {
				p.signed = successor.Proof
			}
			p.to = p.signed.Index
		}
	}
	if len(k.Boxes[at].Relays) > 0 {
		p.box = k.postingBox(at)
	}
	return p
}

// gather collects the events and committed entries for the next post to the store-and-forward relays, up to about
// maxLetterBytes. It selects what some member lacks and the relays do not hold. The committed log must be durable.
func (m *Mailbox) gather() parcel {
	m.storeProof()
	k := &m.stored
	p := m.fill(m.nextRange(k.cursor))
	isLongRepetition := p.repeats && (p.more || p.size > smallBacklog)
	hasAsk := len(k.Owed.Due(inventory.Enclosure)) > 0
	yields := p.repeats && timing.Mono(m.now()) < m.schedule.yield.until
	precedesAnswer := hasAsk && m.HasUnpostedNews()
	if yields || isLongRepetition || precedesAnswer {
		if news := m.gatherNews(); (yields || news.oldest != 0) && !news.isOld {
			return news
		}
	}
	return p
}

// gatherNews collects only what the relays have never held, so that it need not wait for a repetition or an answer.
func (m *Mailbox) gatherNews() parcel {
	k, posted := &m.stored, m.stored.Inventory.Order.Last()
	p := m.nextRange(cursor{max(k.Order, posted), max(k.Settled, posted)})
	p.isAhead = true
	p = m.fill(p)
	p.more = true
	return p
}

// fill adds the events and the order to a parcel that has only its range.
func (m *Mailbox) fill(p parcel) parcel {
	facts := m.facts
	p.repeats = p.from <= min(p.signed.Index, m.stored.Inventory.Order.Last())
	add := func(e *demes.Event, index uint64) {
		needed := m.readers.isNeeded(e.ID, index) && (index == 0 || !wire.IsDropped(e)) // the order itself carries a dropped event
		if needed && !m.stored.Inventory.IsNew(e.ID) {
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
	for entry := range m.entries(p.from, p.to) {
		p.more = p.size > m.partBytes()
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
		p.more = p.more || p.size > m.partBytes()
		if p.more || p.box == nil || p.isClosed {
			break
		}
		add(e, 0)
	}
	return p
}

// markCleared records that the committed log entries from p.from to p.to need no further posting to the
// store-and-forward relays. If more events follow, it schedules a check for the next post.
func (m *Mailbox) markCleared(p parcel) {
	if p.isAhead {
		return
	}
	if k := &m.stored; p.from <= max(k.Settled+1, m.facts.Log().First()) && p.to > k.Settled {
		k.Settled, m.stored.changed = p.to, true
		if p.more {
			m.schedule.scheduleScan(m.now(), 0, allEvents)
		}
	}
}
