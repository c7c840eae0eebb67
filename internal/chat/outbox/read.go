package outbox

import (
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// readValue is the storage key of the read mark.
var readValue = storekey.NewChat("read", storekey.OfChat, storekey.KeptOnRejoin)

// receiptValue is the storage key of the receipt plus one. It is set only while the receipt is behind the read
// mark.
var receiptValue = storekey.NewChat("receipt", storekey.OfChat, storekey.KeptOnRejoin)

// ReadMarks tracks how far the user has read the chat.
type ReadMarks struct {
	facts  *session.Facts
	roster *session.Roster
	out    *session.Turn

	read    uint64 // position up to which the user has read the chat
	receipt uint64 // position up to which the user has read with read receipts enabled
	ahead   readAhead
}

// Receipt returns the read position to report to other members, or 0 if read receipts are hidden.
func (rm *ReadMarks) Receipt() uint64 {
	if rm.receipt == 0 || rm.roster.IsSilent() || rm.roster.HidesRead() {
		return 0
	}
	return rm.receipt
}

// MarkRead records that the user has read the chat up to a position.
func (rm *ReadMarks) MarkRead(position uint64) {
	if rm.roster.HidesRead() {
		rm.RaiseRead(position, 0)
	} else {
		rm.RaiseRead(position, position)
	}
}

// RaiseRead advances the user's read position, and the read receipt that is shown to other members. Neither ever
// decreases. It reports whether the read position advanced.
func (rm *ReadMarks) RaiseRead(read, receipt uint64) (moved bool) {
	end, wasBehind := rm.facts.State().Position, rm.receipt < rm.read
	receipt = max(rm.receipt, min(receipt, end))
	read = max(rm.read, receipt, min(read, end))
	if read == rm.read && receipt == rm.receipt {
		return false
	}
	moved, rm.read, rm.receipt = read > rm.read, read, receipt
	rm.saveRead(wasBehind)
	return moved
}

// saveRead persists the user's read position and read receipt. Set wasBehind if the receipt lagged behind the read
// position before this update.
func (rm *ReadMarks) saveRead(wasBehind bool) {
	rm.out.Put(readValue, journal.Number(rm.read))
	// The receipt is stored only while it lags behind the read position, and is deleted once it has caught up.
	if rm.receipt < rm.read {
		rm.out.Put(receiptValue, journal.Number(rm.receipt+1))
	} else if wasBehind {
		rm.out.Put(receiptValue, nil)
	}
}

// StoredRead decodes the read position and the read receipt from a chat's stored values.
func StoredRead(values journal.Values) (read, receipt uint64) {
	read = journal.ReadNumber(values[readValue])
	if stored := journal.ReadNumber(values[receiptValue]); stored != 0 {
		return read, min(read, stored-1)
	}
	return read, read
}

// RestoreRead loads which messages the user has read, after a restart.
func (rm *ReadMarks) RestoreRead(values journal.Values) {
	rm.read, rm.receipt = StoredRead(values)
	rm.RestoreReadAhead(values)
}

// ResetRead deletes the record of which messages the user has read, including the read receipt.
func (rm *ReadMarks) ResetRead() {
	rm.read, rm.receipt, rm.ahead = 0, 0, readAhead{}
	rm.saveAhead()
	rm.out.Put(readValue, nil)
	rm.out.Put(receiptValue, nil)
}

// maxLookBack bounds the log entries that ByAuthor reads.
const maxLookBack = 200

// ByAuthor returns for each author a sequence number up to which the user has read, settled or not. While messages are
// unread, it omits the authors who have not written shortly before the read mark.
func (rm *ReadMarks) ByAuthor() map[demes.DeviceID]uint64 {
	state, upTo := rm.facts.State(), map[demes.DeviceID]uint64{}
	maps.Copy(upTo, rm.ahead.upTo)
	if rm.read >= state.Position {
		for d, m := range state.Members {
			upTo[d] = max(upTo[d], m.LastSeq)
		}
		return upTo
	}
	last := state.Head.Index - (state.Position - rm.read) // each unread message has an entry after the read mark's
	from := max(last, maxLookBack) - maxLookBack + 1
	entries, _ := rm.facts.Store().From(rm.facts.ChatID(), from, maxLookBack) // the facts record a failure
	for _, entry := range entries {
		if entry.Position != 0 && entry.Position <= rm.read {
			id := entry.Event.ID
			upTo[id.Device] = max(upTo[id.Device], id.Seq)
		}
	}
	return upTo
}

// Read returns the position up to which the user has read the chat.
func (rm *ReadMarks) Read() uint64 { return rm.read }
