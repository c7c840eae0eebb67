// Package inventory records what a chat's relays hold: which events and which part of the order this device has seen
// there, and until when they stay, whoever posted them (spec/mail.md#repetition). It has no keys and no contents.
package inventory

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
)

const (
	day = 24 * 3_600_000
	// maxRanges bounds one list of ranges. A dropped one is posted again if somebody lacks it.
	maxRanges = 64
)

// Inventory is persisted as JSON under its field names. The zero value is empty.
type Inventory struct {
	Events map[demes.DeviceID]Ranges `json:",omitempty"` // sequence numbers, by author
	Order  Ranges                    `json:",omitempty"` // log indexes
}

// Ranges is a sorted list of disjoint ranges.
type Ranges []Range

// Range describes the newest copy of the numbers from First to Last.
type Range struct {
	First, Last uint64
	Until       int64 `json:",omitempty"` // Unix ms when the copy expires; 0: it is gone
	Stale       bool  `json:",omitempty"` // a reader who lacks it needs a new copy
}

// IsFresh reports whether the relays hold a copy that needs no replacement.
func (r Range) IsFresh() bool { return r.Until != 0 && !r.Stale }

// AddEvents records a copy of some of an author's events.
func (inv *Inventory) AddEvents(author demes.DeviceID, r Range) {
	if inv.Events == nil {
		inv.Events = map[demes.DeviceID]Ranges{}
	}
	inv.Events[author] = inv.Events[author].With(r)
}

// Event returns the newest copy of an event, or the zero Range if none was seen.
func (inv *Inventory) Event(id demes.EventID) Range { return inv.Events[id.Device].Find(id.Seq) }

// IsNew reports whether neither an event nor a later one of its author was ever seen at the relays.
func (inv *Inventory) IsNew(id demes.EventID) bool { return id.Seq > inv.Events[id.Device].Last() }

// MarkStale marks the copies that expire before a time for replacement.
func (inv *Inventory) MarkStale(before int64) {
	inv.update(func(r *Range) { r.Stale = r.Stale || r.Until != 0 && r.Until < before })
}

// Retain marks all copies as gone but those that expire after from, and no later than to.
func (inv *Inventory) Retain(from, to int64) {
	inv.update(func(r *Range) {
		if r.Until <= from || r.Until > to {
			r.Until, r.Stale = 0, false
		}
	})
}

// MarkLost marks all copies as gone.
func (inv *Inventory) MarkLost() { inv.Retain(0, 0) }

func (inv *Inventory) update(change func(*Range)) {
	apply := func(rs Ranges) Ranges {
		for i := range rs {
			change(&rs[i])
		}
		return rs.compact()
	}
	inv.Order = apply(inv.Order)
	for author, rs := range inv.Events {
		inv.Events[author] = apply(rs)
	}
}

// Find returns the range that contains n, or the zero Range.
func (rs Ranges) Find(n uint64) Range {
	at, _ := slices.BinarySearchFunc(rs, n, func(r Range, n uint64) int { return cmp.Compare(r.Last, n) })
	if at < len(rs) && rs[at].First <= n {
		return rs[at]
	}
	return Range{}
}

// Last returns the highest number that was ever seen, or 0.
func (rs Ranges) Last() uint64 {
	if len(rs) == 0 {
		return 0
	}
	return rs[len(rs)-1].Last
}

// LastRun returns the highest run of consecutive numbers whose ranges all match, or zeros.
func (rs Ranges) LastRun(matches func(Range) bool) (first, last uint64) {
	for _, r := range rs {
		if !matches(r) {
			continue
		}
		if last == 0 || r.First != last+1 {
			first = r.First
		}
		last = r.Last
	}
	return first, last
}

// With returns the ranges with one more copy, which replaces all but fresh ones that stay longer.
func (rs Ranges) With(added Range) Ranges {
	if added.First == 0 || added.First > added.Last {
		return rs
	}
	var out Ranges
	rest := Ranges{added}
	for _, r := range rs {
		if r.IsFresh() && r.Until > added.Until {
			out = append(out, r)
			rest = rest.Without(r.First, r.Last)
		} else {
			out = append(out, Ranges{r}.Without(added.First, added.Last)...)
		}
	}
	out = append(out, rest...)
	slices.SortFunc(out, func(a, b Range) int { return cmp.Compare(a.First, b.First) })
	out = out.compact()
	for len(out) > maxRanges {
		if out[0].Last < added.First {
			out = out[1:]
		} else { // dropping the added range would have it posted for ever
			out = out[:len(out)-1]
		}
	}
	return out
}

// Without returns the ranges without the numbers from first to last.
func (rs Ranges) Without(first, last uint64) (out Ranges) {
	for _, r := range rs {
		if r.First < first {
			below := r
			below.Last = min(r.Last, first-1)
			out = append(out, below)
		}
		if r.Last > last {
			r.First = max(r.First, last+1)
			out = append(out, r)
		}
	}
	return out
}

// compact joins neighbours that expire on the same day, with the earlier time.
func (rs Ranges) compact() (out Ranges) {
	for _, r := range rs {
		if len(out) == 0 || !out[len(out)-1].canJoin(r) {
			out = append(out, r)
			continue
		}
		joined := &out[len(out)-1]
		joined.Last, joined.Until = r.Last, min(joined.Until, r.Until)
	}
	return out
}

func (r Range) canJoin(next Range) bool {
	return r.Last+1 == next.First && r.Stale == next.Stale && r.Until/day == next.Until/day
}
