package contents

// Span is a range of the settled log, including both ends. The zero value is empty.
type Span struct{ From, To uint64 }

// Empty reports whether the range has no entries.
func (s Span) Empty() bool { return s.From == 0 }

// add extends the range to include index.
func (s *Span) add(index uint64) {
	if s.Empty() {
		s.From = index
	}
	s.From, s.To = min(s.From, index), max(s.To, index)
}

// truncate shortens the range so that it ends no later than the given index.
func (s *Span) truncate(to uint64) {
	s.To = min(s.To, to)
	if s.From > s.To {
		*s = Span{}
	}
}

// union returns the smallest range that includes both s and other.
func (s Span) union(other Span) Span {
	if !other.Empty() {
		s.add(other.From)
		s.add(other.To)
	}
	return s
}
