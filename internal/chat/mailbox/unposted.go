package mailbox

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// maxUnpostedScan limits how many of this device's newest events HasUnposted reads in search of a message.
const maxUnpostedScan = 32

// HasUnposted reports whether an offline member who reads the mailbox lacks a message, an amend, a removal or the
// leave of this device, and cannot get it at a relay yet, with all that it depends on.
func (w *Writer) HasUnposted() bool {
	return w.hasUnposted(func(id demes.EventID, index uint64) bool {
		return w.backlog.stored.Refilling || w.backlog.stored.Inventory.Event(id).Until == 0 && w.backlog.isNeeded(id, index)
	})
}

// HasUnpostedNews is HasUnposted without what was posted before. The next letter has that news, and should go before
// those of other chats.
func (w *Writer) HasUnpostedNews() bool {
	return w.hasUnposted(func(id demes.EventID, index uint64) bool {
		return w.backlog.stored.Inventory.IsNew(id) && w.backlog.isNeeded(id, index)
	})
}

func (w *Writer) hasUnposted(waits func(id demes.EventID, index uint64) bool) bool {
	if !w.boxes.IsOn() {
		return false
	}
	waitsForRelays := w.HasUnsignedChange() && w.readers.hasOfflineReader() && !w.catchUp.AwaitsMember()
	if w.hasUnpostedRemoval() || waitsForRelays {
		return true
	}
	id := demes.EventID{Device: w.facts.Self(), Seq: w.lastSeqOf(w.facts.Self())}
	for range min(id.Seq, maxUnpostedScan) {
		entry := journal.Entry{Event: w.facts.Pending().Get(id)}
		if entry.Event == nil {
			entry, _, _ = w.facts.Store().Event(w.facts.ChatID(), id) // an error ends the chat
		}
		if entry.Event == nil || !waits(id, entry.Index) {
			return false
		}
		if entry.Event.Kind == demes.KindMessage || isAwaitedChange(entry.Event.Kind, entry.Event.Plain) {
			return w.readers.isAwaitedByMail(entry)
		}
		id.Seq--
	}
	return false
}

// isAwaitedChange reports whether an event is an amend or a leave for which its user has to stay.
func isAwaitedChange(kind demes.Kind, plain []byte) bool {
	return kind == demes.KindLeave || kind == demes.KindAmend && wire.IsUsersAmend(plain)
}

// HasUnsignedChange reports whether the mailbox is on, and such an event is not signed yet.
func (w *Writer) HasUnsignedChange() bool {
	unsigned := w.outbox.Unsigned()
	isAwaited := func(item journal.OutboxItem) bool { return isAwaitedChange(item.Kind, item.Payload) }
	return w.boxes.IsOn() && slices.ContainsFunc(unsigned[max(0, len(unsigned)-maxUnpostedScan):], isAwaited)
}

// HasUnpostedRevocations reports whether a reader may lack one of the given revocations, and the relays do too. all is
// as for Revocations.Set, which may not have been called with the newest yet.
func (w *Writer) HasUnpostedRevocations(all []*wire.Revocation) bool {
	current := Revocations{all: all, isStale: true}
	current.update(w.facts.State())
	if !w.boxes.IsOn() || bytes.Equal(current.hash, w.stored.RevokedPosted) {
		return false
	}
	for d, r := range w.readers.stored.Recipients {
		isRevoked := len(current.of(d)) > 0
		if !isRevoked && !r.KnowsOut && current.areUnconfirmedBy(r) {
			return true
		}
	}
	return false
}

// MayDispatchSoon reports whether a queued frame may yet be posted without any news from a member.
func (w *Writer) MayDispatchSoon() bool {
	isScheduled := w.signals.due || w.answers.dispatchAt != 0 || w.signals.scanAt != 0
	return !w.phases.read || isScheduled
}

// HasPostedAll reports whether the relays hold all that this device has for its readers, welcomes and histories too.
func (w *Writer) HasPostedAll() bool {
	hasSlips := !w.slips.lanes[Responses].isEmpty() || !w.slips.lanes[Bulk].isEmpty()
	owesLetter := w.HasUnposted() || hasSlips || w.joinBoxes.OwesWelcome()
	return !w.MayDispatchSoon() && !owesLetter
}
