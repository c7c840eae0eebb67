package history

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// By mail the history travels in parts (spec/mail.md#enclosures).

// MissingUpTo returns the log index up to which this device has yet to fetch the history, or 0 if it needs none.
func (h *History) MissingUpTo() uint64 {
	if h.proven {
		return 0
	}
	return h.target.GetHead().GetIndex()
}

// CanServe reports whether a member is entitled to the history, and this device has the entries from first, or from
// an origin, to last.
func (h *History) CanServe(to demes.DeviceID, first, last uint64) bool {
	hasFirst := h.facts.Log().First() <= first || h.OriginFor(to, first) != nil
	return h.mayReadEarlier(to) && hasFirst && last <= h.facts.Log().Durable()
}

// NextMissing returns the index of the first entry that this device has yet to fetch, or 0 if it needs none.
func (h *History) NextMissing() uint64 {
	if h.MissingUpTo() == 0 {
		return 0
	}
	return h.next()
}

// IsAdopting reports whether the history is verified, and not yet part of the settled log.
func (h *History) IsAdopting() bool { return h.target != nil && h.proven }

// ApplyPart verifies and stores the entries from index first on, or after origin, which a member has mailed. It ignores them if
// earlier ones are missing. An invalid history is dropped, and requested again.
func (h *History) ApplyPart(from demes.DeviceID, first uint64, origin *wire.Origin, entries []*wire.SettledEntry) {
	if origin != nil {
		first = origin.GetState().GetIndex() + 1
	}
	end := first + uint64(len(entries))
	if h.MissingUpTo() == 0 || h.distrusted[from] || first == 0 || len(entries) == 0 {
		return
	}
	if isWhole := first == 1 && end > h.MissingUpTo(); isWhole {
		h.reset() // so that a fault can be blamed on its sender
	}
	next := h.next()
	if origin != nil && next < first {
		h.awaited = from
		_ = h.Step(from, &wire.Settled{From: next, Origin: origin, Entries: entries})
		return
	}
	if first <= next && next < end {
		h.awaited = from
		_ = h.Step(from, &wire.Settled{From: next, Entries: entries[next-first:]})
	}
}
