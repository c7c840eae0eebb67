package mailbox

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Each letter that this device posts or reads goes into the inventory (spec/members.md#repetition).

// expiryOf returns until when the relays hold a letter that was read, in Unix ms, or 0 if the letter does not count.
// Call it before the letter's number is recorded.
func (m *Mailbox) expiryOf(l *letter) int64 {
	k, newest := &m.stored, m.stored.Last
	if l.from != m.facts.Self() {
		newest = m.readers.recipient(l.from).Number
	} else if l.GetBox() < k.newest().Index { // the others may have stopped reading that box
		return 0
	}
	written := int64(min(l.GetNumber(), math.MaxInt64))
	// A letter that is read again must not pass for its own replacement.
	isCurrent := k.StaleBefore < written && written <= m.wall()
	if l.GetNumber() <= newest && !isCurrent {
		return 0
	}
	return min(written, m.wall()) + letterTTL
}

// recordPosted records that the relays hold the events, the order and the answers in a letter until l.expiry.
func (m *Mailbox) recordPosted(l *letter) {
	isIgnored := l.from != m.facts.Self() && m.facts.Config().Planted.Has(planted.Echoing)
	if l.expiry <= m.wall() || isIgnored {
		return
	}
	repeated := m.recordEventsPosted(l)
	m.recordOrderPosted(l)
	if repeated > 0 && l.GetMore() && l.expiry > m.wall()+letterTTL-yieldDelay {
		m.schedule.yield.recordRepeater(m.localLog, l.from)
	}
	for _, r := range m.stored.Recipients {
		r.Service.charge(repeated)
	}
	for _, o := range m.stored.Owed.Of(inventory.Resent) {
		if slices.Contains(l.GetResent(), o.Version) {
			o.Hold(timing.Wall(l.expiry))
		}
	}
	for _, one := range l.GetEnclosures() {
		m.recordAnswer(l.from, one, l.expiry)
	}
	m.stored.changed = true
	m.publishStatus()
}

// recordEventsPosted adds a letter's events to the inventory, and returns the size of those that it repeats.
func (m *Mailbox) recordEventsPosted(l *letter) (repeated int) {
	inv, runs := &m.stored.Inventory, map[demes.DeviceID]inventory.Range{}
	for _, raw := range l.GetEvents() {
		id := wire.GuessID(raw.GetBody())
		isOwn := id.Device == m.facts.Self()
		if !m.facts.Knows(id.Device) || isOwn && id.Seq > m.lastSeqOf(id.Device) {
			continue
		}
		if !inv.IsNew(id) {
			repeated += proto.Size(raw)
		}
		run := runs[id.Device]
		if run.Last == 0 || id.Seq != run.Last+1 {
			inv.AddEvents(id.Device, run)
			run = inventory.Range{First: id.Seq, Until: l.expiry}
		}
		run.Last = id.Seq
		runs[id.Device] = run
	}
	for author, run := range runs {
		inv.AddEvents(author, run)
	}
	return repeated
}

// recordOrderPosted adds a letter's order to the inventory. Its sender has seen to the events in it, so the cursor
// passes them.
func (m *Mailbox) recordOrderPosted(l *letter) {
	k, order := &m.stored, l.GetOrder()
	isOfLine := l.GetHave().GetHead().GetLine() == m.facts.State().Head.Line
	if len(order.GetEntries()) == 0 || !isOfLine || l.expiry <= m.wall() {
		return
	}
	last := order.GetFrom() + uint64(len(order.GetEntries())) - 1
	k.Inventory.Order = k.Inventory.Order.With(inventory.Range{First: order.GetFrom(), Last: last, Until: l.expiry})
	if order.GetFrom() <= k.Order+1 && !l.isPartial {
		k.Order = max(k.Order, last)
		k.Settled = max(k.Settled, k.Order)
	}
	k.changed = true
}

// PostedIndex returns up to which index the mailbox's readers can get the order without this device; 0 if it is off.
func (m *Mailbox) PostedIndex() uint64 {
	if !m.IsOn() {
		return 0
	}
	return m.stored.Order
}

// unmarkOrder records that the relays may lack the order after an index, or hold another.
func (m *Mailbox) unmarkOrder(after uint64) {
	k := &m.stored
	k.Inventory.Order = k.Inventory.Order.Without(after+1, math.MaxUint64)
	k.rewind(after)
	m.persist()
}

// mailedSpan returns this device's events that are shown as mailed. One that has expired remains so, unless it is being
// posted again.
func (m *Mailbox) mailedSpan() (own span) {
	k := &m.stored
	own.First, own.Last = k.Inventory.Events[m.facts.Self()].LastRun(func(r inventory.Range) bool { return r.Until != 0 || !k.Refilling })
	return own
}
