package outbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/journal"
)

// DropContents takes back the messages and amends that are not signed yet. Nobody has seen their
// sequence numbers, so the other items move up.
func (o *Outbox) DropContents() {
	if len(o.Unsigned) == 0 {
		return
	}
	first, last := o.Unsigned[0].Seq, o.Unsigned[len(o.Unsigned)-1].Seq
	o.Unsigned = slices.DeleteFunc(slices.Clone(o.Unsigned), func(item journal.OutboxItem) bool { return item.Kind.HasContent() })
	for i := range o.Unsigned {
		o.Unsigned[i].Seq = first + uint64(i)
	}
	o.LastSeq, o.Kept = first+uint64(len(o.Unsigned))-1, first-1
	for seq := first; seq <= last; seq++ { // Save stores again what is still unsigned then
		o.Batch().OutboxDone = append(o.Batch().OutboxDone, seq)
	}
}
