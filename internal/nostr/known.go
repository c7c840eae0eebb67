package nostr

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// A cursor lags, for notes that come late. A relay that advertises max_known leaves out the notes that a query names, so
// the overlap costs nothing there (spec/server.md#the-relay).

const (
	// maxKnown bounds the notes that a reader names. It names the newest.
	maxKnown = 512
	// knownDigits is the length by which a note's id is named.
	knownDigits = 16
	// knownPrefix marks the entries of a cursor that name a note, and have its time.
	knownPrefix = "#"
)

// knownNotes are the notes from a reader's position on that it has seen, by the start of their ids.
type knownNotes map[string]knownNote

type knownNote struct {
	created int64
	letter  [16]byte // its fingerprint; zero: an earlier reader has delivered it
}

func knownIn(cursor map[string]int64) knownNotes {
	known := knownNotes{}
	for key, created := range cursor {
		if id, isNote := strings.CutPrefix(key, knownPrefix); isNote {
			known[id] = knownNote{created: created}
		}
	}
	return known
}

// recordKnown records a note that a reader has seen, if its relay can leave notes out.
func (rd *reader) recordKnown(n *relayEvent) {
	if rd.conn != nil && rd.conn.limits.known > 0 && !n.foreign {
		rd.known[n.ref] = knownNote{n.created, n.fingerprint()}
	}
}

// delivered returns the newest notes from a time on whose letters are complete, and forgets those before it.
func (rd *reader) delivered(from int64) (ids []string) {
	maps.DeleteFunc(rd.known, func(_ string, n knownNote) bool { return n.created < from })
	for id, n := range rd.known {
		if n.letter == [16]byte{} || rd.box.inbox.has(n.letter) {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b string) int {
		return cmp.Or(cmp.Compare(rd.known[b].created, rd.known[a].created), cmp.Compare(a, b))
	})
	for _, id := range ids[min(len(ids), maxKnown):] {
		delete(rd.known, id)
	}
	return ids[:min(len(ids), maxKnown)]
}
