// Package merge joins several exports of a chat into one list, in which each message stands once
// (spec/formats.md#the-past). It is pure, and works on fingerprints, so it holds no text.
//
//	merge.go        the list, and where a new message goes
//	fingerprint.go  what is compared of a message
//	evidence.go     which copies can be one message
//	match.go        which messages of an export the list has already
//	edits.go        which are edits of each other, and which is newer
//	zones.go        how far the times of an export are off
//	names.go        which names are one person's
package merge

import (
	"cmp"
	"maps"
	"slices"
)

// List is the union of some exports. The zero value is empty.
type List struct {
	Entries []Entry // in the order of their addition, so an index stays valid
	Order   []int32 // indexes of Entries, the oldest message first

	absorbed map[int32]int32 // entries that have left Order, each with the entry that is the same message
}

// Entry is a message of a list. It describes the first of its most complete copies with the newest wording.
type Entry struct {
	Fingerprint       // with the list's time and name
	Source      int16 // the export that has this copy
	Shift       int16 // minutes that were added to its time
	IsUnique    bool  // no other export has a copy that is as complete
}

// Result says what an export has done to a list. Its slices have one element for each of the export's messages.
type Result struct {
	Entries  []int32 // indexes of List.Entries
	IsAdded  []bool  // the list lacked the message, its file or its edit
	Added    int
	Matched  int
	Outdated int // messages that the list has in a newer wording
	Renames  Renames
	// HasConflict is true if the list and the export have different texts of one person in one minute, and neither is known to replace the other.
	HasConflict bool
}

// Add merges an export into the list. isWhole is false if it may hold only what earlier exports lack.
func (l *List) Add(source int, export []Fingerprint, isWhole bool) Result {
	numberAlbums(export)
	dateEdits(export)
	m := l.match(export, isWhole)
	l.absorb(m.strays)
	positions := l.Positions()
	l.sortAlbums(m, positions)
	result := Result{Entries: m.entries, IsAdded: make([]bool, len(export)), Matched: m.matched, Renames: m.renames(), HasConflict: m.hasConflict()}
	for i, one := range export {
		one.At += 60 * int64(m.shifts[i])
		one.name = cmp.Or(result.Renames[one.name], one.name)
		entry := Entry{Fingerprint: one, Source: int16(source), Shift: m.shifts[i], IsUnique: true}
		if m.entries[i] == unmatched {
			result.Entries[i] = int32(len(l.Entries))
			result.IsAdded[i] = true
			l.Entries = append(l.Entries, entry)
		} else {
			listed := &l.Entries[m.entries[i]]
			if one.compareWording(listed.Fingerprint) < 0 {
				result.Outdated++
			}
			result.IsAdded[i] = listed.upgrade(entry)
		}
		if result.IsAdded[i] {
			result.Added++
		}
	}
	l.Order = l.interleave(result.Entries, positions)
	return result
}

// absorb takes entries out of the order. Each becomes another index of the entry that it maps to.
func (l *List) absorb(entries map[int32]int32) {
	if l.absorbed == nil {
		l.absorbed = map[int32]int32{}
	}
	maps.Copy(l.absorbed, entries)
	l.Order = slices.DeleteFunc(l.Order, func(entry int32) bool { _, is := entries[entry]; return is })
}

// sortAlbums gives the listed files of each album the order that they have in the export. Exports with different parts
// of an album say nothing about that order. It updates positions.
func (l *List) sortAlbums(m *matching, positions []int32) {
	var entries, places []int32
	for i, one := range m.export {
		if entry := m.entries[i]; entry != unmatched {
			entries, places = append(entries, entry), append(places, positions[entry])
		}
		if i+1 < len(m.export) && m.export[i+1].continuesAlbum(one) {
			continue
		}
		slices.Sort(places)
		for n, entry := range entries {
			l.Order[places[n]], positions[entry] = entry, places[n]
		}
		entries, places = entries[:0], places[:0]
	}
}

// upgrade replaces an entry by another copy of its message if that is more complete or newer, and reports whether it is.
func (e *Entry) upgrade(other Entry) bool {
	gain := cmp.Or(other.compareCompleteness(e.Fingerprint), other.compareWording(e.Fingerprint))
	if gain > 0 {
		*e = other
		return true
	}
	e.IsUnique = e.IsUnique && gain < 0
	return false
}

// interleave returns l.Order with the new entries of an export. Both keep their own order, which says more than times
// in minutes do. Between two messages that both have, the time decides. positions are those of the old entries.
func (l *List) interleave(export, positions []int32) []int32 {
	isOld := func(entry int32) bool { return int(entry) < len(positions) }
	limits := make([]int32, len(export)+1) // the position of the next message that both have
	limits[len(export)] = int32(len(l.Order))
	for i := len(export) - 1; i >= 0; i-- {
		limits[i] = limits[i+1]
		if isOld(export[i]) {
			limits[i] = positions[export[i]]
		}
	}
	order := make([]int32, 0, len(l.Entries))
	var next int32
	for i, entry := range export {
		from := next
		if isOld(entry) {
			next = max(next, positions[entry]+1)
		}
		for next < limits[i] && l.Entries[l.Order[next]].At <= l.Entries[entry].At {
			next++
		}
		order = append(order, l.Order[from:next]...)
		if !isOld(entry) {
			order = append(order, entry)
		}
	}
	return append(order, l.Order[next:]...)
}

// Positions returns the position in Order of each entry's message.
func (l *List) Positions() []int32 {
	positions := make([]int32, len(l.Entries))
	for position, entry := range l.Order {
		positions[entry] = int32(position)
	}
	for entry, into := range l.absorbed {
		positions[entry] = positions[into]
	}
	return positions
}
