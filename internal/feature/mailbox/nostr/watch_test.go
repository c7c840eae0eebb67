package nostr

import (
	"testing"
	"time"
)

func TestARecheckFetchesOneNoteAndNoticesALoss(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		b, own := w.openAndRead(), letters(1, 100_000)
		mustPost(w, b, own...)
		pass(time.Second)
		b.Watch(b.Drain().Letters...)
		mustPost(w, b, letters(20, 10)...)
		pass(time.Hour)
		b.Drain()

		w.relays[0].Forget()
		before := w.relays[1].Stats().Sent
		b.Recheck()
		wantLetters(w, readAll(w, b).Letters, own...)
		if sent := w.relays[1].Stats().Sent - before; sent != 1 {
			w.Errorf("%d notes were fetched, want 1", sent)
		}

		w.relays[1].Forget()
		b.Recheck()
		wantLetters(w, readAll(w, b).Letters)
	})
}
