package replicate

import (
	"crypto/subtle"
	"encoding/binary"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxListed limits the files that a device announces for one chat.
	maxListed = 10_000
	// maxChanges is how many changes of a list are retained for deltas. A peer that has missed more gets the whole
	// list.
	maxChanges = 4_096
)

// The values in a list of held files.
const (
	unlisted = iota
	isStored
	hasNoRoom
	isDropped
)

// sizeBits is how many bits of a value in a list of wanted files have the size. The others have the time.
const sizeBits = 32

// wantedValue returns the value of a file in a list of wanted files.
func wantedValue(size uint64, sent stamp) uint64 { return uint64(sent)<<sizeBits + size + 1 }

// list maps file ids to values, and maintains a checksum by which two devices compare their copies of it. The zero
// list is empty.
type list struct {
	rows map[demes.Hash]uint64
	sum  demes.Hash
}

// set sets the value of a file, and reports whether it has changed.
func (l *list) set(id demes.Hash, value uint64) bool {
	before := l.rows[id]
	if before == value {
		return false
	}
	l.toggle(id, before)
	l.toggle(id, value)
	switch {
	case value == unlisted:
		delete(l.rows, id)
	case l.rows == nil:
		l.rows = map[demes.Hash]uint64{id: value}
	default:
		l.rows[id] = value
	}
	return true
}

// toggle XORs the hash of a row into the checksum, which adds or removes the row.
func (l *list) toggle(id demes.Hash, value uint64) {
	if value != unlisted {
		row := demes.Sum(binary.BigEndian.AppendUint64(id[:], value))
		subtle.XORBytes(l.sum[:], l.sum[:], row[:])
	}
}

// put sets a value announced by a peer, unless that would add a row to a full list. It reports whether the list
// has changed.
func (l *list) put(id demes.Hash, value uint64) bool {
	return (len(l.rows) < maxListed || l.rows[id] != unlisted) && l.set(id, value)
}

// hasSum reports whether the list's checksum equals the one that a peer sent with its delta.
func (l *list) hasSum(changes *wire.ListChanges) bool { return l.sum == wire.HashOf(changes.GetSum()) }

// asHeld encodes the whole list as an announcement of held files.
func (l *list) asHeld() *wire.FilesHeld {
	out := &wire.FilesHeld{}
	for id, value := range l.rows {
		switch value {
		case isStored:
			out.Files = append(out.Files, id[:])
		case hasNoRoom:
			out.NoRoom = append(out.NoRoom, id[:])
		case isDropped:
			out.Dropped = append(out.Dropped, id[:])
		}
	}
	return out
}

// asWanted encodes the whole list as an announcement of the files that a keeper should store.
func (l *list) asWanted() *wire.FilesWanted {
	out := &wire.FilesWanted{}
	for id, value := range l.rows {
		out.Files = append(out.Files, &wire.FileWanted{Id: id[:], Size: (value - 1) % (1 << sizeBits), SentS: uint32(value >> sizeBits)})
	}
	return out
}

// ownList is a list of this device, with its latest changes.
type ownList struct {
	list
	version int          // how many changes there ever were
	changed []demes.Hash // the files of the latest, oldest first
}

// change sets the value of a file and, if it differs, increments the version and logs the change.
func (l *ownList) change(id demes.Hash, value uint64) {
	if l.set(id, value) {
		l.version++
		l.changed = append(l.changed[max(0, len(l.changed)+1-maxChanges):], id)
	}
}

// since returns the checksum and the rows changed after version, or only the checksum if those changes are no
// longer retained.
func (l *ownList) since(version int) *wire.ListChanges {
	out := &wire.ListChanges{Sum: slices.Clone(l.sum[:])}
	count := l.version - version
	if count > len(l.changed) {
		return out
	}
	seen := idSet{}
	for _, id := range l.changed[len(l.changed)-count:] {
		if !seen[id] {
			seen[id] = true
			out.Rows = append(out.Rows, &wire.ListRow{File: id[:], Value: l.rows[id]})
		}
	}
	return out
}
