package nostr

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// stamps holds the created_at of a letter's last event, by relay URL. Each relay gets events of its own, and a device
// posts one a second, so that a query for that second finds the event. The client's lock guards it.
type stamps map[string]int64

// A watchlist tracks where relays store letters, so that a loss can be detected without reading the box again. Its
// maps are keyed by fingerprint.
type watchlist struct {
	stamps  map[[16]byte]stamps // of watched letters, and of those that may still be watched
	watched []Mark
	missing map[[16]byte]Mark // watched letters that no relay has returned since Recheck
	found   []int64           // the numbers of those that one has, since the last Drain
}

// A Mark locates a received letter. It can be stored as JSON, inside WithMarks.
type Mark struct {
	Number      int64 // the caller's
	Author      string
	Fingerprint [16]byte
	Stamps      stamps
}

// Mark returns the mark of a letter of the last batch.
func (l Letter) Mark(number int64) Mark { return Mark{number, l.author, l.fingerprint, l.stamps} }

// WithMarks calls read while no mark changes.
func (b *Box) WithMarks(read func()) { b.client.locked(read) }

// Watch sets the letters that Recheck looks for.
func (b *Box) Watch(marks ...Mark) {
	b.client.mu.Lock()
	defer b.client.mu.Unlock()
	b.watch.watched = slices.DeleteFunc(marks, func(m Mark) bool { return m.Stamps == nil })
	for _, m := range b.watch.watched {
		maps.Copy(m.Stamps, b.watch.stamps[m.Fingerprint])
		b.watch.stamps[m.Fingerprint] = m.Stamps
	}
}

// Recheck makes Drain report each watched letter as found if a relay still has its last event. The box is not caught
// up until the relays have been queried.
func (b *Box) Recheck() {
	b.client.mu.Lock()
	defer b.client.mu.Unlock()
	if len(b.watch.watched) == 0 {
		return
	}
	b.watch.missing = map[[16]byte]Mark{}
	for _, l := range b.watch.watched {
		b.watch.missing[l.Fingerprint] = l
	}
	for _, rd := range b.readers {
		rd.rechecks++
		rd.behind, rd.reachedEnd = true, false
		rd.work.raise()
	}
	b.updateStatus()
}

// stampsOf returns the stamps of a letter, and creates them if needed.
func (w *watchlist) stampsOf(fingerprint [16]byte) stamps {
	if w.stamps[fingerprint] == nil {
		w.stamps[fingerprint] = stamps{}
	}
	return w.stamps[fingerprint]
}

// prune drops the stamps of complete letters that are not watched. The letters of a batch carry their own.
func (w *watchlist) prune(in *inbox, batch []Letter) {
	maps.DeleteFunc(w.stamps, func(fingerprint [16]byte, _ stamps) bool { return in.has(fingerprint) })
	for _, l := range batch {
		w.stamps[l.fingerprint] = l.stamps
	}
	for _, m := range w.watched {
		w.stamps[m.Fingerprint] = m.Stamps
	}
}

// recordStored records that the relay has an event. If that ends a missing letter, the letter is found.
func (rd *reader) recordStored(n *relayEvent) {
	rd.recordKnown(n)
	if n.foreign || n.Offset+n.Length < n.Label.Size {
		return
	}
	b, fingerprint := rd.box, n.fingerprint()
	b.watch.stampsOf(fingerprint)[rd.relay.url] = n.created
	if l, isMissing := b.watch.missing[fingerprint]; isMissing {
		delete(b.watch.missing, fingerprint)
		b.watch.found = append(b.watch.found, l.Number)
		b.updates.raise()
	}
}

// queryMissing requests the last event of each missing letter. Call it inside withSlot. A letter that was never
// seen at this relay needs no query: if it is there, it is beyond the cursor.
func (rd *reader) queryMissing(c *conn) error {
	b := rd.box
	var filters []nip01.Filter
	b.client.locked(func() {
		for _, l := range b.watch.missing {
			created := l.Stamps[rd.relay.url]
			if created != 0 && b.keys[l.Author] != nil {
				filters = append(filters, nip01.Filter{Authors: []string{l.Author}, Since: created, Until: created, Limit: c.limits.crowded})
			}
		}
	})
	for _, f := range filters {
		err := c.query(b.keys, f, func(n *relayEvent) { b.client.locked(func() { rd.recordStored(n) }) })
		if err != nil {
			return err
		}
	}
	return nil
}
