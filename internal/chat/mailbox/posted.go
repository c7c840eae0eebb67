package mailbox

import (
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/wire"
)

// Each letter that this device posts or reads goes into the inventory (spec/mail.md#repetition).

// expiryOf returns until when the relays hold a letter that was read, in Unix ms, or 0 if the letter does not count.
// Call it before the letter's number is recorded.
func (bl *Backlog) expiryOf(l *letter) int64 {
	newest := bl.numbering.Last
	if l.from != bl.facts.Self() {
		newest = bl.readers.recipient(l.from).Number
	} else if l.GetBox() < bl.boxes.newest().Index { // the others may have stopped reading that box
		return 0
	}
	written := int64(min(l.GetNumber(), math.MaxInt64))
	// A letter that is read again must not pass for its own replacement.
	isCurrent := bl.stored.StaleBefore < written && written <= bl.wall()
	if l.GetNumber() <= newest && !isCurrent {
		return 0
	}
	return min(written, bl.wall()) + letterTTL
}

// recordEventsPosted adds a letter's events to the inventory, and returns the size of those that it repeats.
func (bl *Backlog) recordEventsPosted(l *letter) (repeated int) {
	inv, runs := &bl.stored.Inventory, map[demes.DeviceID]inventory.Range{}
	for _, raw := range l.GetEvents() {
		id := wire.GuessID(raw.GetBody())
		isOwn := id.Device == bl.facts.Self()
		if !bl.facts.Knows(id.Device) || isOwn && id.Seq > bl.lastSeqOf(id.Device) {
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
func (bl *Backlog) recordOrderPosted(l *letter) {
	order := l.GetOrder()
	isOfLine := l.GetHave().GetHead().GetLine() == bl.facts.State().Head.Line
	if len(order.GetEntries()) == 0 || !isOfLine || l.expiry <= bl.wall() {
		return
	}
	last := order.GetFrom() + uint64(len(order.GetEntries())) - 1
	bl.stored.Inventory.Order = bl.stored.Inventory.Order.With(inventory.Range{First: order.GetFrom(), Last: last, Until: l.expiry})
	if order.GetFrom() <= bl.stored.Order+1 && !l.isPartial {
		bl.stored.Order = max(bl.stored.Order, last)
		bl.stored.Settled = max(bl.stored.Settled, bl.stored.Order)
	}
	bl.signals.markChanged()
}

// unmarkOrder records that the relays may lack the order after an index, or hold another.
func (bl *Backlog) unmarkOrder(after uint64) {
	bl.stored.Inventory.Order = bl.stored.Inventory.Order.Without(after+1, math.MaxUint64)
	bl.rewind(after)
	bl.boxes.persist()
}

// recordEnclosed records that a guest's history at the relays has this device's events up to a sequence number.
func (bl *Backlog) recordEnclosed(seq uint64) { bl.stored.Enclosed = max(bl.stored.Enclosed, seq) }

// firstCopy returns the first log index whose order the relays hold, or math.MaxUint64.
func (bl *Backlog) firstCopy() uint64 {
	first := uint64(math.MaxUint64)
	for _, held := range bl.stored.Inventory.Order {
		if held.Until > bl.wall() {
			first = min(first, held.First)
		}
	}
	return first
}

// dropExpiredCopies records which copies the relays no longer hold.
func (bl *Backlog) dropExpiredCopies() {
	bl.stored.Inventory.Retain(bl.wall(), bl.wall()+letterTTL+day) // later times are from a wrong clock
}

// markOldStale makes all copies but the newest due for replacement. isOneGone says that a reader lacks one meanwhile.
func (bl *Backlog) markOldStale(isOneGone bool) {
	now := bl.wall()
	bl.stored.Inventory.MarkStale(now + newCopyLife)
	bl.stored.StaleBefore = max(min(bl.stored.StaleBefore, now), now+newCopyLife-letterTTL)
	bl.stored.Refilling = bl.stored.Refilling || isOneGone
}

// markAllStale makes all copies due for replacement, for a reader who cannot use them.
func (bl *Backlog) markAllStale() {
	bl.stored.Inventory.MarkStale(math.MaxInt64)
	bl.stored.StaleBefore, bl.stored.Refilling = bl.wall(), true
}

// markLost records that the relays hold no copy.
func (bl *Backlog) markLost() { bl.stored.Inventory.MarkLost() }
