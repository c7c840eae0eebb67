package imports

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/merge"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

// layout says which copy of which message stands where in a chat's past. A source is an index into the chat's readable
// imports, and an offset counts the messages before one. It has no text, and is not changed once it is built.
type layout struct {
	rows     []row
	appended []block // the imports that follow the rows unmerged
	length   int
	renames  []map[string]string // by source: from its names to those of the earlier ones

	devices []demes.DeviceID         // by origin. Each source is the origin with its index; deleted imports follow
	origins map[demes.DeviceID]int32 // the inverse
	offsets [][]int32                // by source and number; nil if the source is appended
	kept    map[parse.Ref]int32      // the offsets of the ids of deleted imports
	unique  []int                    // by source: the messages that only it has, or has with their file
}

// row is the copy of a message that is shown.
type row struct {
	id     parse.Ref
	number int32
	source int16
	shift  int16 // minutes to add to its time
}

type block struct{ source, offset, count int }

// at returns the row at an offset below l.length.
func (l *layout) at(offset int) row {
	for _, b := range slices.Backward(l.appended) {
		if offset >= b.offset {
			number := int32(offset - b.offset + 1)
			return row{id: parse.Ref{Origin: int32(b.source), Number: number}, number: number, source: int16(b.source)}
		}
	}
	return l.rows[offset]
}

// offsetOf finds a message by the id of any of its copies.
func (l *layout) offsetOf(id demes.EventID) (offset int, exists bool) {
	origin, isKnown := l.origins[id.Device]
	if !isKnown || id.Seq < 1 || id.Seq > parse.MaxMessages {
		return 0, false
	}
	return l.find(parse.Ref{Origin: origin, Number: int32(id.Seq)})
}

func (l *layout) find(id parse.Ref) (offset int, exists bool) {
	source, number := int(id.Origin), int(id.Number)
	if source >= len(l.offsets) {
		at, isKept := l.kept[id]
		return int(at), isKept
	}
	if number <= len(l.offsets[source]) {
		return int(l.offsets[source][number-1]), true
	}
	for _, b := range l.appended {
		if b.source == source {
			return b.offset + number - 1, number <= b.count
		}
	}
	return 0, false
}

// shown returns the row of a message of an import, unless another copy is shown in its place.
func (l *layout) shown(source, number int) (_ row, isShown bool) {
	offset, exists := l.find(parse.Ref{Origin: int32(source), Number: int32(number)})
	if !exists {
		return row{}, false
	}
	r := l.at(offset)
	return r, int(r.source) == source
}

// nameOf returns the name under which a person of an import is shown.
func (l *layout) nameOf(source int, name string) string { return cmp.Or(l.renames[source][name], name) }

func (l *layout) idOf(r row) demes.EventID {
	return demes.EventID{Device: l.devices[r.id.Origin], Seq: uint64(r.id.Number)}
}

// layoutBuilder merges the outlines of a chat's imports, in the order of their sources.
type layoutBuilder struct {
	sources []item
	list    merge.List
	origins originTable
	entries [][]int32             // by source and number; nil if it is not merged
	was     [][]parse.Ref         // likewise
	renames map[int]merge.Renames // by source
}

// originTable numbers origins.
type originTable struct {
	all     []parse.Origin
	indexes map[parse.Origin]int32
}

func (t *originTable) indexOf(origin parse.Origin) int32 {
	if t.indexes == nil {
		t.indexes = map[parse.Origin]int32{}
	}
	if _, isKnown := t.indexes[origin]; !isKnown {
		t.indexes[origin] = int32(len(t.all))
		t.all = append(t.all, origin)
	}
	return t.indexes[origin]
}

// newLayoutBuilder needs sources with different origins, as Imports.list returns them.
func newLayoutBuilder(sources []item) *layoutBuilder {
	b := &layoutBuilder{sources: sources, renames: map[int]merge.Renames{}, entries: make([][]int32, len(sources)), was: make([][]parse.Ref, len(sources))}
	for _, one := range sources {
		b.origins.indexOf(one.origin())
	}
	return b
}

func (b *layoutBuilder) add(source int, o parse.Outline) {
	result := b.list.Add(source, o.Fingerprints, b.sources[source].manifest.IsWhole)
	b.renames[source] = result.Renames
	origins := make([]int32, len(o.Origins))
	for i, origin := range o.Origins {
		origins[i] = b.origins.indexOf(origin)
	}
	b.entries[source] = make([]int32, len(o.Fingerprints))
	b.was[source] = make([]parse.Ref, len(o.Fingerprints))
	for i, one := range o.Fingerprints {
		b.entries[source][one.Number-1] = result.Entries[i]
		if was := o.Was[i]; was.Number > 0 {
			b.was[source][one.Number-1] = parse.Ref{Origin: origins[was.Origin], Number: was.Number}
		}
	}
}

// build returns the layout. Sources that were not added are appended.
func (b *layoutBuilder) build() *layout {
	l := &layout{
		rows: make([]row, len(b.list.Order)), length: len(b.list.Order), renames: b.resolveRenames(), origins: map[demes.DeviceID]int32{},
		offsets: make([][]int32, len(b.sources)), kept: map[parse.Ref]int32{}, unique: make([]int, len(b.sources)),
	}
	for i, origin := range b.origins.all {
		l.devices = append(l.devices, origin.Device())
		l.origins[l.devices[i]] = int32(i)
	}
	positions := b.list.Positions()
	for position, index := range b.list.Order {
		entry := b.list.Entries[index]
		l.rows[position] = row{number: entry.Number, source: entry.Source, shift: entry.Shift}
		if entry.IsUnique {
			l.unique[entry.Source]++
		}
	}
	for source, entries := range b.entries {
		for _, entry := range entries {
			l.offsets[source] = append(l.offsets[source], positions[entry])
		}
		if entries == nil {
			count := b.appendedCount(b.sources[source])
			l.appended = append(l.appended, block{source, l.length, count})
			l.length += count
			l.unique[source] = count
		}
	}
	for source, was := range b.was {
		l.assignIDs(source, was)
	}
	return l
}

// appendedCount returns how many messages of an unmerged import are shown. Its repeats are left out only while the
// imports that it repeats are there.
func (b *layoutBuilder) appendedCount(one item) int {
	present := b.origins.all[:len(b.sources)]
	isGone := func(origin parse.Origin) bool { return !slices.Contains(present, origin) }
	if slices.ContainsFunc(one.manifest.Later.Origins, isGone) {
		return one.manifest.Extent().Messages
	}
	return one.Messages
}

func (b *layoutBuilder) resolveRenames() []map[string]string {
	all := make([]map[string]string, len(b.sources))
	var names []string
	for source, one := range b.sources {
		for _, author := range one.manifest.Extent().Authors {
			names = append(names, author.Name)
		}
		all[source] = b.renames[source].Resolve(names)
	}
	return all
}

// assignIDs gives the messages of a source their ids, unless an earlier source has. A message keeps the id that it had,
// if that names no other message.
func (l *layout) assignIDs(source int, was []parse.Ref) {
	for i, offset := range l.offsets[source] {
		id := parse.Ref{Origin: int32(source), Number: int32(i + 1)}
		if was[i].Number > 0 && l.keep(was[i], offset) {
			id = was[i]
		}
		if l.rows[offset].id.Number == 0 {
			l.rows[offset].id = id
		}
	}
}

// keep lets an unused id of a deleted import name the message at an offset. It reports whether the id names that.
func (l *layout) keep(id parse.Ref, offset int32) bool {
	named, exists := l.find(id)
	if !exists && int(id.Origin) >= len(l.offsets) {
		l.kept[id] = offset
		return true
	}
	return exists && named == int(offset)
}
