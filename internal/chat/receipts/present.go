package receipts

import (
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// maxScanned is how many of a gap's newest entries are searched for contents.
const maxScanned = 4096

// present caches the result of presentInGap. A stale one only claims less.
type present struct {
	gap       contents.Gap
	positions session.PositionSet
}

// presentInGap returns the messages that have their contents, although they lie between some that nobody supplies.
func (r *Receipts) presentInGap() session.PositionSet {
	gap := r.contents.Gap()
	if !gap.Empty() && gap != r.present.gap && r.facts.IsDurable() {
		r.present = present{gap, r.scan(gap.Span)}
	}
	return r.present.positions
}

// scan returns the positions of the stored messages in an index range that have a content or a tombstone.
func (r *Receipts) scan(span contents.Span) (found session.PositionSet) {
	from := max(span.From, r.facts.Log().First(), span.To-min(span.To, maxScanned-1))
	for from <= span.To {
		entries, err := r.facts.Store().Settled(r.facts.ChatID(), from, wire.MaxBatch)
		if err != nil || len(entries) == 0 {
			break
		}
		for _, e := range entries {
			isMessage := e.Position != 0 && e.Event != nil
			if !isMessage || e.Event.Plain == nil || e.Index > span.To {
				continue
			}
			if last := len(found) - 1; last >= 0 && found[last].To+1 == e.Position {
				found[last].To++
			} else {
				found = append(found, session.Positions{From: e.Position, To: e.Position})
			}
		}
		from = entries[len(entries)-1].Index + 1
	}
	return found
}
