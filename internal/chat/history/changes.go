package history

import (
	"encoding/json"

	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueMembers is the storage key of the member snapshot at the start of the visible history.
var valueMembers = storekey.NewChat("history.lineup", storekey.OfDevice, storekey.KeptOnRejoin)

// readBatch is how many entries are scanned for membership changes in one turn: about a tenth of a second's work.
const readBatch = 10_000

// visible is the part of the history that this device may see. Only its changes are shown.
type visible struct {
	before  *memberlog.Snapshot // nil: it begins with the log, or the fetch has not reached it
	reading *changes.Reading    // nil: the scan has not begun
}

// restore loads the stored member list as of the oldest log entry that this device may read.
func (v *visible) restore(values journal.Values) {
	if r := (&memberlog.Snapshot{}); json.Unmarshal(values[valueMembers], r) == nil {
		v.before = r
	}
}

// saveMembers persists the member list as of the oldest log entry that this device may read. replayed is the
// chat's state at that point.
func (h *History) saveMembers(replayed *ledger.State) {
	// The list cannot be derived later, because the earlier log entries are not retained.
	h.visible.before = memberlog.Of(replayed)
	data, _ := json.Marshal(h.visible.before) // these types give no error
	h.out.Put(valueMembers, data)
}

// readChanges scans the next batch of fetched history entries and stores the membership and settings changes found
// in them. from is the first index of the whole history. done is true once all of the history has been scanned.
func (h *History) readChanges(from uint64) (done bool) {
	v := &h.visible
	if v.reading == nil {
		switch {
		case from == 1:
			v.before = &memberlog.Snapshot{}
		case v.before == nil:
			v.before = changes.Guess(h.facts.State(), from)
		}
		v.reading = h.changes.Read(v.before, from, h.target.GetHead().GetIndex())
	}
	done, err := h.changes.Backfill(v.reading, readBatch)
	return done && err == nil
}
