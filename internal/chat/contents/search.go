package contents

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// The store makes every text searchable when it is saved. An edit takes the texts that it
// replaces out of the search again.

// outdate does that for an edit that settled at an index. If it was opened late, a later edit
// may have replaced it already.
func (c *Contents) outdate(target demes.EventID, edit *demes.Event, index uint64) {
	outdated := []demes.EventID{target}
	for _, content := range c.s.Batch().Contents { // edits that were opened and settled before this one in the same turn
		edits := content.Target != nil && *content.Target == target && wire.TextIn(content.Plain) != ""
		if edits && content.Event != edit.ID && c.s.Pending().Get(content.Event) == nil {
			outdated = append(outdated, content.Event)
		}
	}
	for _, about := range c.settledEdits(target) {
		if about.Index > index {
			outdated = []demes.EventID{edit.ID}
			break
		}
		if about.Event.ID != edit.ID {
			outdated = append(outdated, about.Event.ID)
		}
	}
	c.s.Batch().Outdated = append(c.s.Batch().Outdated, outdated...)
}

// settledEdits returns the edits of a message that count, without those that are pending.
func (c *Contents) settledEdits(target demes.EventID) (out []journal.Entry) {
	for _, about := range readable(c.amendsOf(target)) {
		_, edits := about.says.GetKind().(*wire.Amend_Edit)
		pending := about.Index == 0 && c.s.Pending().Get(about.Event.ID) != nil
		if edits && !pending && c.counts(about, target) {
			out = append(out, about.Entry)
		}
	}
	return out
}
