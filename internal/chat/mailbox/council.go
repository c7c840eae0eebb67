package mailbox

import (
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Every letter has its sender's Raft state, with which the voters decide while they have no host. Package mailraft
// decides what that state is, and when it is worth a letter.

// scheduleCouncil schedules a letter while the other voters need this device's state or ack, and makes it due.
func (w *Writer) scheduleCouncil() {
	if w.signals.due || !w.council.IsDue() && !w.proofs.IsDue() {
		w.councilAt = 0
		return
	}
	at := w.now() + batchDelay
	if w.council.CanWait() { // for a letter that goes anyway
		at = w.now() + minReceiptDelay/2
		if w.signals.postedAt != 0 {
			at = w.now() + mailraft.TextInterval
		}
	}
	w.councilAt = w.signals.afterBackoff(session.Earlier(w.councilAt, at))
	if w.councilAt <= w.now() {
		w.councilAt = 0
		w.signals.markDue()
	}
}

// composeCouncil returns the council's part of the next letter.
func (w *Writer) composeCouncil() *wire.CouncilLetter {
	w.councilAt = 0
	return w.council.Compose(w.backlog.unprovenEntries)
}

// reviewProofs schedules the order whose proof is complete, and the answers to members who have another one.
func (w *Writer) reviewProofs() {
	if proven := w.proofs.Proven(); proven != w.proven {
		w.proven = proven
		if proven > max(w.backlog.stored.Order, w.backlog.provenIndex()) {
			w.backlog.storeProof()
			w.seen = progress{}
		}
	}
	if !w.phases.read {
		return
	}
	if head := w.facts.State().Head; w.backlog.stored.Order > head.Index && w.council.Leads() { // nobody has settled more
		w.backlog.unmarkOrder(head.Index)
	}
	for _, dispute := range w.proofs.DrainDisputes() {
		w.signals.announce()
		if dispute.Shared != 0 {
			w.readers.setIndex(w.readers.recipient(dispute.With), dispute.Shared)
			w.repeater.repostAfter(dispute.Shared)
		}
	}
}
