package session

import "github.com/demes-chat/demes/internal/wire"

// Lacks covers the messages whose contents a device or a person lacks: a range, with exceptions. The zero value is empty.
type Lacks struct {
	Positions
	Except [wire.MaxLacksExceptions]Positions `json:",omitzero"` // an array, so that values are comparable
}

// NewLacks returns a range without the positions in present. If there are too many exceptions it keeps the newest,
// because earlier reports may have had the others.
func NewLacks(span Positions, present PositionSet) (l Lacks) {
	if span.isEmpty() {
		return l
	}
	l.Positions = span
	present = present.Within(span.From, span.To)
	copy(l.Except[:], present[max(len(present)-len(l.Except), 0):])
	return l
}

// ReadLacks decodes a report's lacks, which may be nil.
func ReadLacks(m *wire.Positions) Lacks {
	l := Lacks{Positions: ReadPositions(m)}
	for i := range min(len(m.GetExcept()), len(l.Except)) {
		l.Except[i] = ReadPositions(m.GetExcept()[i])
	}
	return l
}

// Wire encodes the range and its exceptions. An empty one is nil.
func (l Lacks) Wire() *wire.Positions {
	if l.isEmpty() {
		return nil
	}
	m := l.Positions.Wire()
	for _, one := range l.Except {
		if !one.isEmpty() {
			m.Except = append(m.Except, one.Wire())
		}
	}
	return m
}

// HasShrunkSince reports whether a message that was lacking before is no longer.
func (l Lacks) HasShrunkSince(before Lacks) bool {
	had := PositionSet{}.withReport(before.To, before)
	for _, one := range (PositionSet{}).withReport(before.To, l) {
		if !had.covers(one) {
			return true
		}
	}
	return false
}

// withReport returns the union of the set and all positions up to held that are not in lacks.
func (s PositionSet) withReport(held uint64, lacks Lacks) PositionSet {
	if lacks.isEmpty() {
		return s.With(Positions{1, held})
	}
	for _, one := range lacks.Except {
		s = s.With(Positions{one.From, min(one.To, held)})
	}
	return s.With(Positions{1, min(held, lacks.From-1)}).With(Positions{min(lacks.To, held) + 1, held})
}

// lacksUpTo covers the positions up to last which are not in the set.
func (s PositionSet) lacksUpTo(last uint64) Lacks {
	span := Positions{1, last}
	for _, one := range s {
		if one.From == 1 {
			span.From = one.To + 1
		}
		if one.From <= last && last <= one.To {
			span.To = one.From - 1
		}
	}
	return NewLacks(span, s)
}
