package session

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

// maxRanges limits the ranges of a PositionSet. Beyond it the shortest is dropped, which claims less.
const maxRanges = 16

// Positions is a range of message positions, with both ends. The zero value is empty.
type Positions struct{ From, To uint64 }

// ReadPositions decodes a range, which may be nil.
func ReadPositions(m *wire.Positions) Positions {
	p := Positions{max(m.GetFrom(), 1), m.GetTo()}
	if p.isEmpty() {
		return Positions{}
	}
	return p
}

// Wire encodes the range. An empty one is nil.
func (p Positions) Wire() *wire.Positions {
	if p.isEmpty() {
		return nil
	}
	return &wire.Positions{From: p.From, To: p.To}
}

func (p Positions) isEmpty() bool { return p.To == 0 || p.From > p.To }

// PositionSet is an immutable set of positions, as ascending ranges that do not touch.
type PositionSet []Positions

// Has reports whether the set contains a position.
func (s PositionSet) Has(position uint64) bool { return s.covers(Positions{position, position}) }

func (s PositionSet) covers(p Positions) bool {
	return slices.ContainsFunc(s, func(one Positions) bool { return one.From <= p.From && p.To <= one.To })
}

// With returns the union of the set and a range.
func (s PositionSet) With(added Positions) (out PositionSet) {
	if added.isEmpty() || s.covers(added) {
		return s
	}
	for _, one := range s {
		if one.To+1 < added.From || added.To+1 < one.From {
			out = append(out, one)
		} else {
			added = Positions{min(added.From, one.From), max(added.To, one.To)}
		}
	}
	if len(out) >= maxRanges {
		shortest := slices.MinFunc(out, func(a, b Positions) int { return cmp.Compare(a.To-a.From, b.To-b.From) })
		out = slices.DeleteFunc(out, func(one Positions) bool { return one == shortest })
	}
	out = append(out, added)
	slices.SortFunc(out, func(a, b Positions) int { return cmp.Compare(a.From, b.From) })
	return out
}

// Within returns the positions of the set from first to last.
func (s PositionSet) Within(first, last uint64) (out PositionSet) {
	for _, one := range s {
		if part := (Positions{max(one.From, first), min(one.To, last)}); !part.isEmpty() {
			out = append(out, part)
		}
	}
	return out
}
