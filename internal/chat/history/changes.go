package history

import (
	"encoding/json"

	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/feature/memberlog"
	"github.com/demes-chat/demes/internal/ledger"
)

// valueMembers is the name under which the snapshot is stored with which the visible history begins.
const valueMembers = "history.lineup"

// readBatch is how many entries are read for their changes in one turn: about a tenth of a second.
const readBatch = 10_000

// visible is the part of the history that this device may see. Only its changes are shown.
type visible struct {
	before  *memberlog.Snapshot // nil: it begins with the log, or the fetch has not got there
	reading *changes.Reading    // nil: it has not begun
}

func (v *visible) restore(values map[string][]byte) {
	if r := (&memberlog.Snapshot{}); json.Unmarshal(values[valueMembers], r) == nil {
		v.before = r
	}
}

// keepMembers notes who was in the chat where the visible history begins. The entries before are not kept.
func (h *History) keepMembers(replayed *ledger.State) {
	h.visible.before = memberlog.Of(replayed)
	data, _ := json.Marshal(h.visible.before) // these types give no error
	h.out.Put(valueMembers, data)
}

// readChanges reads the next part of the adopted history for its changes, and reports whether it is done.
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
	done, err := h.changes.Fill(v.reading, readBatch)
	return done && err == nil
}
