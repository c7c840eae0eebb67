package contents

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
)

// Changes of the title, board and pins are visible without a quorum. The user sees the settled state with the
// unsettled amends applied on top. That overlay is never stored, so it corrects itself when an amend settles or is
// dropped (spec/log.md#provisional-order).

// Provisional is the chat's metadata and deletions after applying all amends, settled or not.
type Provisional struct {
	metadata.View
	Deleted   map[demes.EventID]bool // messages whose deletion has not settled
	Changes   int                    // how many amends have not settled
	Unsettled []feature.Change       // the unsettled amends whose authors had the right
}

// Provisional returns the chat's metadata as the user sees it: the committed state with the uncommitted changes
// applied on top.
func (vs *Views) Provisional() Provisional {
	all := amends.Open(vs.unsettledAmends()...)
	p := Provisional{Deleted: map[demes.EventID]bool{}, Changes: len(all)}
	for _, about := range all {
		if !vs.contents.isAuthorized(about, about.Target()) || vs.facts.Config().Planted.Has(planted.Stiff) {
			continue
		}
		p.Unsettled = append(p.Unsettled, about)
		if about.Deletes() {
			p.Deleted[about.Target()] = true
		}
	}
	p.View = vs.metadata.With(p.Unsettled)
	return p
}

// unsettledAmends returns the edits, deletions and reactions that are waiting to be committed, in the order in
// which they apply.
func (vs *Views) unsettledAmends() (out []journal.Entry) {
	// Undelivered changes from the user's other devices come first, then pending changes, then the outbox.
	for _, stranded := range vs.aside.stranded() {
		out = append(out, stranded.Entry)
	}
	for _, e := range vs.facts.Pending().InOrder() {
		if m := vs.facts.State().Members[e.ID.Device]; e.Kind == demes.KindAmend && m != nil && !m.Leaving {
			out = append(out, journal.Entry{Event: e})
		}
	}
	for _, item := range vs.outbox.Unsigned() {
		if item.Kind == demes.KindAmend && !vs.outbox.IsClosed() {
			out = append(out, journal.Entry{Event: vs.contents.unsentEvent(item)})
		}
	}
	return out
}
