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
	// sureFiles is how many common files are none.
	sureFiles = 2
)

// slot is a minute with a trait.
type slot struct {
	minute int64
	trait  trait
}

// matching pairs the messages of an export with entries. Equal messages count as often as they occur.
type matching struct {
	list    *List
	export  []Fingerprint
	queues  map[slot][]int32 // the entries in order; those that are taken are dropped when a search meets them
	isTaken []bool           // for each entry
	entries []int32          // for each message: its entry, or unmatched
	shifts  []int16          // for each message: minutes to add to its time
	strays  map[int32]int32  // entries with only a caption, each with the entry that has its file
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
	// Contacts get renamed, and each phone has its own names for them.
	samePerson := func(listed, one Fingerprint) bool {
		return sameName(listed, one) || !names[listed.name] || one.isNamesakeOf(listed.name)
	}
	before, after := l.shiftsOf(export)
	copy(m.shifts, before)
	m.matchByLevels(
		func(by level) {
			for _, accepts := range []rule{inSameSecond(sameName), inSameSecond(samePerson)} {
				m.pass(by, before, accepts)
				m.pass(by, after, accepts)
			}
		},
		func(by level) { m.matchAcrossPhones(by, before, after, samePerson) },
	)
	m.matchEdits()

	fillsInFile := func(listed, one Fingerprint) bool { return !one.IsText() && listed.compareCompleteness(one) != 0 }
	switch {
	case !isWhole && m.minutesWithCommonText() <= 1: // it goes on where another ends, perhaps with the same word
		return l.matchExactly(export, func(listed, one Fingerprint) bool { return fillsInFile(listed, one) && samePerson(listed, one) })
	case m.matched > 0 && !m.isSameChat(names):
		return l.matchExactly(export, sameName)
	}
	return m
}

// matchByLevels matches at each level of evidence, the strongest first: messages of the same second, and then the
// others. An equal second says more than the place in an album, which shifts when an export lacks a message.
func (m *matching) matchByLevels(inSecond, inMinute func(level)) {
	hasSeconds := slices.ContainsFunc(m.export, func(one Fingerprint) bool { return one.second() != 0 })
	match := func(levels ...level) {
		if hasSeconds && !m.clocksDiffer() {
			for _, by := range levels {
				inSecond(by)
			}
		}
		for _, by := range levels {
			inMinute(by)
		}
	}
	match(byContent)
	match(byFile)
	m.joinStrayCaptions()
	match(byCaption)
	match(byOrdinal, byGap)
}

// clocksDiffer reports whether most matches that have seconds on both sides disagree in them.
func (m *matching) clocksDiffer() bool {
	equal, unequal := 0, 0
	for i, entry := range m.entries {
		if entry == unmatched {
			continue
		}
		switch ours, theirs := m.list.Entries[entry].second(), m.export[i].second(); {
		case ours == 0 || theirs == 0:
		case ours == theirs:
			equal++
		default:
			unequal++
		}
	}
	return unequal > equal
}

// matchAcrossPhones matches what it can at one level of evidence, allowing for other names, zones and clocks.
func (m *matching) matchAcrossPhones(by level, before, after []int16, samePerson rule) {
	for _, accepts := range []rule{sameName, samePerson} {
		m.pass(by, before, accepts)
		m.pass(by, after, accepts)
	}
	m.passWithin(by, before, 0, func(_, _ Fingerprint) bool { return true }) // the export may use a listed name for another person
	renames := m.renames()
	isRenamed := func(listed, one Fingerprint) bool { return samePerson(listed, one) || renames[one.name] == listed.name }
	m.pass(by, before, isRenamed)
	m.pass(by, after, isRenamed)
	m.passWithin(by, before, -1, isRenamed) // two phones can stamp a message some seconds apart
	m.passWithin(by, before, 1, isRenamed)
}

// matchExactly matches only messages whose times agree.
func (l *List) matchExactly(export []Fingerprint, accepts rule) *matching {
	m := l.newMatching(export)
	m.matchByLevels(
		func(by level) { m.pass(by, m.shifts, inSameSecond(accepts)) },
		func(by level) { m.pass(by, m.shifts, accepts) },
	)
	return m
}

func (l *List) newMatching(export []Fingerprint) *matching {
	m := &matching{
		list: l, export: export, queues: make(map[slot][]int32, len(l.Order)), isTaken: make([]bool, len(l.Entries)),
		entries: slices.Repeat([]int32{unmatched}, len(export)), shifts: make([]int16, len(export)), strays: map[int32]int32{},
	}
	var traits []trait
	for _, entry := range l.Order {
		traits = appendTraits(traits[:0], l.Entries[entry].Fingerprint)
		for _, t := range traits {
			key := slot{l.Entries[entry].minute(), t}
			m.queues[key] = append(m.queues[key], entry)
		}
	}
	return m
}

// A rule reports whether an entry and a message of the same minute and trait can be one message.
type rule func(listed, one Fingerprint) bool

func sameName(listed, one Fingerprint) bool { return listed.name == one.name }

// inSameSecond narrows a rule to messages of one second. Second 0 is no evidence, since an export may have only
// minutes. A message that was sent in it is the first of its minute, so the order finds it.
func inSameSecond(accepts rule) rule {
	return func(listed, one Fingerprint) bool {
		return one.second() != 0 && one.second() == listed.second() && accepts(listed, one)
	}
}

// pass matches what it can of the remaining messages.
func (m *matching) pass(by level, shifts []int16, accepts rule) {
	for i := range m.export {
		m.matchOne(i, by, shifts[i], 0, accepts)
	}
}

// passWithin is a pass for weak evidence, with a skew in minutes. It takes only identical files, and messages between
// two that are matched: at the end of an export, the same word a minute later or by another name is another message.
func (m *matching) passWithin(by level, shifts []int16, skew int64, accepts rule) {
	from, to := 0, len(m.export)
	for from < to && m.entries[from] == unmatched {
		from++
	}
	for from < to && m.entries[to-1] == unmatched {
		to--
	}
	for i, one := range m.export {
		class := by(one).class
		isWithin := from <= i && i < to
		if isWithin || class == sameFile || class == sameFileAndCaption {
			m.matchOne(i, by, shifts[i], skew, accepts)
		}
	}
}

// matchOne looks for the entry of a message, unless it has one.
func (m *matching) matchOne(i int, by level, shift int16, skew int64, accepts rule) {
	if m.entries[i] != unmatched {
		return
	}
	one := m.export[i]
	wanted := by(one)
	if wanted.class == noClass {
		return
	}
	m.entries[i] = m.claim(slot{one.minute() + int64(shift) + skew, wanted}, one, accepts)
	if m.entries[i] != unmatched {
		m.shifts[i] = shift
		m.matched++
	}
}

// claim marks the first free entry of a slot that can be a copy of the message, and returns it or unmatched.
func (m *matching) claim(key slot, one Fingerprint, accepts rule) int32 {
	queue := m.queues[key]
	if len(queue) == 0 {
		return unmatched
	}
	found, refused := int32(unmatched), make([]int32, 0, maxCandidates)
	seen := 0
	for ; seen < len(queue) && found == unmatched && len(refused) < maxCandidates; seen++ {
		switch entry := queue[seen]; {
		case m.isTaken[entry]:
		case accepts(m.list.Entries[entry].Fingerprint, one):
			found = entry
			m.isTaken[entry] = true
		default:
			refused = append(refused, entry)
		}
	}
	queue = queue[seen-len(refused):]
	copy(queue, refused)
	m.queues[key] = queue
	return found
}

// joinStrayCaptions joins a file and its caption that came in two exports, if this one has both.
func (m *matching) joinStrayCaptions() {
	for i, entry := range m.entries {
		if entry == unmatched {
			continue
		}
		one, listed := m.export[i], m.list.Entries[entry].Fingerprint
		bringsCaption := one.label == caption && listed.label != caption
		if !bringsCaption {
			continue
		}
		stray := m.claim(slot{listed.minute(), trait{captionedMissing, one.text}}, listed, sameName)
		if stray != unmatched {
			m.strays[stray] = entry
		}
	}
}

// commonFiles returns how many files both sides have.
func (m *matching) commonFiles() (count int) {
	for i, one := range m.export {
		if m.entries[i] != unmatched && one.kind == withFile && one.File == m.list.Entries[m.entries[i]].File {
			count++
		}
	}
	return count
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
	if m.minutesWithCommonText() >= sureMatches || m.commonFiles() >= sureFiles {
		return true
	}
	var ours, theirs []int64
	hasCommonName := false
	for _, entry := range m.list.Entries {
		if entry.IsDoubtful { // each phone words its own lines
			continue
		}
		ours = append(ours, entry.minute())
		hasCommonName = hasCommonName || names[entry.name]
	}
	for i, one := range m.export {
		if !one.IsDoubtful {
			theirs = append(theirs, m.minuteOf(i))
		}
	}
	possible := min(countWithin(ours, theirs), countWithin(theirs, ours))
	return 2*m.matched > possible && (hasCommonName || m.matched > 1)
}

func (m *matching) minuteOf(i int) int64 { return m.export[i].minute() + int64(m.shifts[i]) }

// countWithin returns how many minutes lie between the first and the last of a period.
func countWithin(minutes, period []int64) (count int) {
	if len(period) == 0 {
		return 0
	}
	first, last := slices.Min(period), slices.Max(period)
	for _, minute := range minutes {
		if first <= minute && minute <= last {
			count++
		}
	}
	return count
}
