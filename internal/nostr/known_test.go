package nostr

import (
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// The tests with a relay that leaves notes out are in server/relay.

var leavesOutNotes = relaytest.Faults{Limits: nip01.Limits{Known: maxKnown}}

func wantKnown(w *world, cursor map[string]int64, want ...nip01.Event) {
	w.Helper()
	known := knownIn(cursor)
	for _, e := range want {
		if _, isKnown := known[e.ID[:knownDigits]]; !isKnown {
			w.Fatalf("the cursor lacks the note of %d", e.CreatedAt)
		}
	}
	if len(known) != len(want) {
		w.Fatalf("the cursor names %d notes, want %d", len(known), len(want))
	}
}

func TestACursorNamesTheNotesOfWholeLettersInItsOverlap(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(leavesOutNotes)
		notes := notesOf(secret, letters(1, 50_000)[0], time.Now())
		w.relays[0].Store(notes[0])
		b := w.open()
		wantKnown(w, readAll(w, b).Cursor) // the next run needs that half again
		w.relays[0].Store(notes[1])
		pass(0)
		wantKnown(w, b.Drain().Cursor, notes...)
		pass(time.Hour)
		wantKnown(w, b.Drain().Cursor)
	})
}

func TestACursorNamesOnlyTheNewestNotes(t *testing.T) {
	longtest.OrRace(t)
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(leavesOutNotes)
		var notes []nip01.Event
		for i, letter := range letters(maxKnown+3, 10) {
			notes = append(notes, notesOf(secret, letter, time.Now().Add(-time.Duration(i)*time.Second))...)
		}
		w.relays[0].Store(notes...)
		wantKnown(w, readAll(w, w.open()).Cursor, notes[:maxKnown]...)
	})
}

func TestACursorNamesNoNotesOfAPublicRelay(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].Store(notesOf(secret, []byte("new"), time.Now())...)
		wantKnown(w, readAll(w, w.open()).Cursor)
	})
}
