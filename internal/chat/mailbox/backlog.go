package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// cursor marks how much of the log needs no posting now, because the relays or all other devices have it.
type cursor struct {
	Order   uint64 // the order up to this index
	Settled uint64 // the events that have settled up to this index
}

// cutOrder describes an order in an old box that has not reached its signed head. Its readers can verify it, and so
// learn of the next box, only with the rest.
type cutOrder struct {
	Box  uint64 // ID
	UpTo uint64 // index of the signed head
}

// signedHead is a head of the local log with its proof. The zero value means none.
type signedHead struct {
	Raw   []byte
	Line  uint64
	Index uint64
}

// Backlog knows which part of the log the relays hold, and so which part has to be posted next.
//
// Invariants:
//   - Order <= Settled. Nothing up to this cursor is posted until it is rewound.
//   - The cursor and the inventory's order refer to Line.
//   - Signed is zero or a verified head. No order is posted beyond it.
type Backlog struct {
	localLog
	out *session.Turn

	proofs *proof.Proofs

	signals   *signals
	numbering *numbering
	boxes     *Boxes
	readers   *Readers

	stored storedBacklog

	skipsOldBoxes bool // entries from before the newest box go there too
}

// storedBacklog is the part of Backlog that survives a restart.
type storedBacklog struct {
	cursor
	Line        uint64              // of the log that the cursor and the inventory refer to
	Signed      signedHead          // the newest signed head that matches the local log
	Cut         cutOrder            `json:",omitzero"`
	Inventory   inventory.Inventory `json:",omitzero"`
	StaleBefore int64               `json:",omitempty"` // Unix ms; copies from before have been marked stale
	Refilling   bool                `json:",omitempty"` // a reader lacks something older that it cannot get at the relays yet
	Enclosed    uint64              `json:",omitempty"` // the relays have this device's events up to here in a guest's history
}

// provenIndex returns the index up to which this device can post the order.
func (bl *Backlog) provenIndex() uint64 {
	if bl.stored.Signed.Line != bl.stored.Line {
		return 0
	}
	return bl.stored.Signed.Index
}

// storeProof stores the newest proven head. The first one in each box leads the readers of the box before to it.
func (bl *Backlog) storeProof() {
	if bl.isLastHost() {
		bl.proofs.SignLog()
	}
	if bl.proofs.Proven() <= bl.provenIndex() {
		return
	}
	signed, body := bl.proofs.Newest(), &wire.HeadBody{}
	_ = wire.Unmarshal(signed.GetBody(), body) // it is verified
	head := wire.GetHead(body.GetHead())
	if head.Index <= bl.provenIndex() {
		return
	}
	bl.stored.Signed = signedHead{wire.Marshal(signed), head.Line, head.Index}
	bl.signals.markChanged()
	bl.boxes.recordProof(bl.stored.Signed)
}

// isNeeded reports whether an event has to be posted to the relays: a member lacks it, and they hold no fresh copy.
// index is the event's log index, or 0 if it is pending.
func (bl *Backlog) isNeeded(id demes.EventID, index uint64) bool {
	inv := &bl.stored.Inventory
	if inv.Event(id).IsFresh() || index != 0 && index <= bl.stored.Settled {
		return false
	}
	isNew := inv.IsNew(id)
	return bl.readers.isLacked(id, index, func(d demes.DeviceID, r *recipient) bool { return isNew || bl.readers.isServed(d, r) })
}

// unprovenEntries returns the settled entries that a voter lacks and no order covers, up to about
// maxLetterBytes. A voter that is lost may not have signed its last entries.
func (bl *Backlog) unprovenEntries() *wire.Settled {
	state := bl.facts.State()
	from := state.Head.Index + 1
	for _, d := range state.Council {
		if r := bl.readers.stored.Recipients[d]; r != nil && bl.readers.WroteRecently(d) {
			from = min(from, r.Index+1)
		}
	}
	if bl.stored.Signed.Line == state.Head.Line {
		from = max(from, bl.stored.Signed.Index+1)
	}
	out, size := &wire.Settled{From: max(from, bl.facts.Log().First())}, 0
	end := state.Head
	for entry := range bl.entries(out.From, state.Head.Index) {
		end.Index, end.Hash = entry.Index, entry.Hash
		out.Entries = append(out.Entries, session.PutEntry(entry, false))
		size += len(entry.Record)
		if entry.Event != nil {
			size += entry.Event.Size()
		}
		if size > maxLetterBytes {
			break
		}
	}
	if len(out.Entries) == 0 {
		return nil
	}
	out.Signed = bl.proofs.SignSettled(end, out.From)
	return out
}

// PostedIndex returns up to which index the mailbox's readers can get the order without this device; 0 if it is off.
func (bl *Backlog) PostedIndex() uint64 {
	if !bl.boxes.IsOn() {
		return 0
	}
	return bl.stored.Order
}

// mailedSpan returns this device's events that are shown as mailed. One that has expired remains so, unless it is being
// posted again.
func (bl *Backlog) mailedSpan() span {
	first, last := bl.stored.Inventory.Events[bl.facts.Self()].LastRun(func(r inventory.Range) bool { return r.Until != 0 || !bl.stored.Refilling })
	return span{first, last}
}

// span is a range of sequence numbers. The zero value is empty.
type span struct{ First, Last uint64 }

// endRefill records that the relays hold all that this device can post.
func (bl *Backlog) endRefill() {
	if bl.stored.Refilling {
		bl.stored.Refilling = false
		bl.signals.markChanged()
		bl.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are shown as mailed again
	}
}

// updateReaders refreshes the readers' progress, and moves the cursor past what all of them have.
func (bl *Backlog) updateReaders() {
	bl.readers.updateRecipients(bl.stored.Order)
	if all := bl.readers.minRecipientIndex(); all > bl.stored.Order {
		bl.skipTo(all)
		bl.signals.markChanged()
	}
}

// setCursor records that the log needs posting only after an index.
func (bl *Backlog) setCursor(index uint64) { bl.stored.cursor = cursor{index, index} }

// skipTo moves the cursor forward to an index, unless it is beyond.
func (bl *Backlog) skipTo(index uint64) {
	bl.stored.cursor = cursor{max(bl.stored.Order, index), max(bl.stored.Settled, index)}
}

// rewind moves the cursor back to an index, unless it is before.
func (bl *Backlog) rewind(index uint64) {
	bl.stored.cursor = cursor{min(bl.stored.Order, index), min(bl.stored.Settled, index)}
}

// restartAt forgets all that was posted, and sets the cursor.
func (bl *Backlog) restartAt(index uint64) {
	bl.stored.Inventory = inventory.Inventory{}
	bl.setCursor(index)
}

// enterLine sets the line that the cursor and the inventory refer to.
func (bl *Backlog) enterLine(line uint64) { bl.stored.Line = line }

// unsettle forgets the order after an index, and its proof, after a rollback.
func (bl *Backlog) unsettle(to uint64) {
	bl.stored.Cut, bl.stored.Signed = cutOrder{}, signedHead{}
	bl.unmarkOrder(to)
}

// setSkipsOldBoxes sets whether the entries from before the newest box go there too.
func (bl *Backlog) setSkipsOldBoxes(skips bool) { bl.skipsOldBoxes = skips }

// recordCut records that an old box has only the beginning of an order.
func (bl *Backlog) recordCut(cut cutOrder) { bl.stored.Cut = cut }

// followBox updates the reference to a box whose ID has changed.
func (bl *Backlog) followBox(former, id uint64) {
	if bl.stored.Cut.Box == former {
		bl.stored.Cut.Box = id
	}
}

// discardFuture caps the stored time at now.
func (bl *Backlog) discardFuture(now int64) { bl.stored.StaleBefore = min(bl.stored.StaleBefore, now) }

func (bl *Backlog) reset() { bl.stored = storedBacklog{} }
