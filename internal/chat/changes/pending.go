package changes

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
)

// maxPending bounds the pending changes in a chat's view, which is sent whole at each update. The newest are shown.
const maxPending = 32

// Predict returns the state and the changes that would result if the events settled in this order. It applies the
// rules of the settled log, so a new setting needs no code here. The caller must not modify the state.
func (c *Changes) Predict(events []*demes.Event) (*ledger.State, []demes.ChangeView) {
	if len(events) == 0 {
		return c.facts.State(), nil
	}
	state, snapshot := c.facts.State().Clone(), memberlog.Of(c.facts.State())
	var all []demes.ChangeView
	for i, e := range events {
		if !state.ApplyPending(e) {
			continue
		}
		entry := &journal.Entry{Index: state.Head.Index + 1 + uint64(i), LogMs: e.SentAt, Event: e}
		changes, _ := snapshot.Apply(entry, state.Position)
		for n, change := range changes {
			change.ID = fmt.Sprintf("%s-%d", e.ID, n)
			all = append(all, change)
		}
	}
	return state, c.roster.MaskBlockedNames(all[max(0, len(all)-maxPending):])
}
