package merge

import (
	"math"
	"slices"
)

const (
	unmatched = -1
	// maxCandidates is how many entries of one minute and text are compared with a message. It keeps the cost linear.
	maxCandidates = 64
	// sureMatches is how many minutes with a common text are no coincidence.
	sureMatches = 20
)

// slot is a minute, with a message's content or author.
type slot struct {
	minute int64
	hash   uint64
}

// matching pairs the messages of an export with entries. Equal messages count as often as they occur.
type matching struct {
	list    *List
	export  []Fingerprint
	free    map[slot][]int32 // the unmatched entries by content, in order
	entries []int32          // for each message: its entry, or unmatched
	shifts  []int16          // for each message: minutes to add to its time
	matched int
}

// match finds the messages of an export in the list. It first assumes that they are of the same chat, perhaps from
// another phone. If too few match, only those count that agree exactly.
func (l *List) match(export []Fingerprint, isWhole bool) *matching {
	m := l.newMatching(export)
	if len(l.Order) == 0 {
		return m
	}
	names := map[uint64]bool{}
	for _, one := range export {
		names[one.name] = true
	}
	sameName := func(listed, one Fingerprint) bool { return listed.name == one.name }
	// Contacts get renamed, and each phone has its own names for them.
	samePerson := func(listed, one Fingerprint) bool { return sameName(listed, one) || !names[listed.name] }
	before, after := l.shiftsOf(export)
	copy(m.shifts, before)
	for _, accepts := range []rule{sameName, samePerson} {
		m.pass(before, accepts)
		m.pass(after, accepts)
	}
	m.passWithin(before, 0, func(_, _ Fingerprint) bool { return true }) // the export may use a listed name for another person
	renames := m.renames()
	isRenamed := func(listed, one Fingerprint) bool { return samePerson(listed, one) || renames[one.name] == listed.name }
	m.pass(before, isRenamed)
	m.pass(after, isRenamed)
	m.passWithin(before, -1, isRenamed) // two phones can stamp a message some seconds apart
	m.passWithin(before, 1, isRenamed)

	switch {
	case !isWhole && m.minutesWithCommonText() <= 1: // it goes on where another ends, perhaps with the same word
		m = l.newMatching(export)
		m.pass(m.shifts, func(listed, one Fingerprint) bool { return listed.kind != one.kind && samePerson(listed, one) })
	case m.matched > 0 && !m.isSameChat(names):
		m = l.newMatching(export)
		m.pass(m.shifts, sameName)
	}
	return m
}

func (l *List) newMatching(export []Fingerprint) *matching {
	m := &matching{
		list: l, export: export, free: make(map[slot][]int32, len(l.Order)),
		entries: slices.Repeat([]int32{unmatched}, len(export)), shifts: make([]int16, len(export)),
	}
	for _, entry := range l.Order {
		key := slot{l.Entries[entry].minute(), l.Entries[entry].content()}
		m.free[key] = append(m.free[key], entry)
	}
	return m
}

// A rule reports whether an entry and a message of the same minute and content can be one message.
type rule func(listed, one Fingerprint) bool

// pass matches what it can of the remaining messages.
func (m *matching) pass(shifts []int16, accepts rule) {
	m.matchRange(0, len(m.export), shifts, 0, accepts)
}

// passWithin is a pass for weak evidence, with a skew in minutes. It takes only messages between two that are matched:
// at the end of an export, the same word a minute later or by another name is another message.
func (m *matching) passWithin(shifts []int16, skew int64, accepts rule) {
	from, to := 0, len(m.export)
	for from < to && m.entries[from] == unmatched {
		from++
	}
	for from < to && m.entries[to-1] == unmatched {
		to--
	}
	m.matchRange(from, to, shifts, skew, accepts)
}

func (m *matching) matchRange(from, to int, shifts []int16, skew int64, accepts rule) {
	for i := from; i < to; i++ {
		if m.entries[i] != unmatched {
			continue
		}
		one := m.export[i]
		m.entries[i] = m.dequeue(slot{one.minute() + int64(shifts[i]) + skew, one.content()}, one, accepts)
		if m.entries[i] != unmatched {
			m.shifts[i] = shifts[i]
			m.matched++
		}
	}
}

// dequeue removes the first entry of a slot that can be a copy of the message, and returns it or unmatched.
func (m *matching) dequeue(key slot, one Fingerprint, accepts rule) int32 {
	queue := m.free[key]
	for at, entry := range queue[:min(len(queue), maxCandidates)] {
		listed := m.list.Entries[entry].Fingerprint
		captionsAgree := listed.text == one.text || listed.kind == placeholder || one.kind == placeholder
		if captionsAgree && accepts(listed, one) {
			copy(queue[1:], queue[:at])
			m.free[key] = queue[1:]
			return entry
		}
	}
	return unmatched
}

func (m *matching) minutesWithCommonText() (count int) {
	last := int64(math.MinInt64)
	for i, one := range m.export {
		if m.entries[i] != unmatched && one.kind == onlyText && one.minute() != last {
			last = one.minute()
			count++
		}
	}
	return count
}

// isSameChat reports whether the matches are too many for a coincidence. names are those of the export.
func (m *matching) isSameChat(names map[uint64]bool) bool {
	if m.minutesWithCommonText() >= sureMatches {
		return true
	}
	var ours, theirs []int64
	hasCommonName := false
	for _, entry := range m.list.Entries {
		ours = append(ours, entry.minute())
		hasCommonName = hasCommonName || names[entry.name]
	}
	for i := range m.export {
		theirs = append(theirs, m.minuteOf(i))
	}
	possible := min(countWithin(ours, theirs), countWithin(theirs, ours))
	return 2*m.matched > possible && (hasCommonName || m.matched > 1)
}

func (m *matching) minuteOf(i int) int64 { return m.export[i].minute() + int64(m.shifts[i]) }

// countWithin returns how many minutes lie between the first and the last of a period.
func countWithin(minutes, period []int64) (count int) {
	first, last := slices.Min(period), slices.Max(period)
	for _, minute := range minutes {
		if first <= minute && minute <= last {
			count++
		}
	}
	return count
}

// hasConflict reports whether both sides have an unmatched message of one person in one minute.
func (m *matching) hasConflict() bool {
	left := map[slot]bool{}
	for key, queue := range m.free {
		for _, entry := range queue {
			left[slot{key.minute, m.list.Entries[entry].name}] = true
		}
	}
	for i, one := range m.export {
		if m.entries[i] == unmatched && left[slot{m.minuteOf(i), one.name}] {
			return true
		}
	}
	return false
}
