package nostr

import (
	"slices"
	"testing"
	"time"
)

func TestARecheckFetchesOneNoteAndNoticesALoss(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		b, own := w.openAndRead(), letters(1, 100_000)
		mustPost(w, b, own...)
		pass(time.Second)
		b.Watch(b.Drain().Letters[0].Mark(7))
		mustPost(w, b, letters(20, 10)...)
		pass(time.Hour)
		b.Drain()

		w.relays[0].Forget()
		before := w.relays[1].Stats().Sent
		b.Recheck()
		if found := readAll(w, b).Found; !slices.Equal(found, []int64{7}) {
			w.Errorf("the marks %v are found, want 7", found)
		}
		if sent := w.relays[1].Stats().Sent - before; sent != 1 {
			w.Errorf("%d notes were fetched, want 1", sent)
		}

		w.relays[1].Forget()
		b.Recheck()
		if found := readAll(w, b).Found; len(found) > 0 {
			w.Errorf("the marks %v are found after their loss", found)
		}
	})
}
