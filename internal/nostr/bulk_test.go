//go:build !race

// These tests move tens of megabytes, which takes the race detector half a minute.

package nostr

import (
	"errors"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestTheLargestLetterArrivesAndHoldsUpNoOther(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	inWorld(t, 1, func(w *world) {
		ann, large := w.open(), letters(1, MaxLetter)[0]
		if err := ann.Post(w.Context(), secret, append(large, 0)); !errors.Is(err, ErrTooLarge) {
			w.Fatalf("a larger letter got %v", err)
		}
		done := make(chan error)
		go func() { done <- ann.Post(w.Context(), secret, large) }()
		pass(time.Minute)
		within(w, 2*eventInterval, func() { mustPost(w, ann, []byte("short")) })
		if err := <-done; err != nil {
			w.Fatal(err)
		}
		pass(0)
		wantLetters(w, ann.Drain().Letters, large, []byte("short"))
	})
}

func TestALargeBoxComesInBatchesAndStallsNoOther(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	inWorld(t, 2, func(w *world) {
		sent := letters(3*maxWindow/40_000, 40_000)
		fill(sent, w.relays[0]) // the other is read at once, and has nothing
		c := w.client()
		slow := c.Open(w.urls, []Secret{secret}, nil)
		pass(time.Hour)
		readAll(w, c.Open(w.urls[:1], []Secret{{2}}, nil))

		first := slow.Drain()
		if size := len(first.Letters) * 40_000; first.CaughtUp || size == 0 || size > maxInboxBytes+maxWindow {
			w.Fatalf("the first batch has %d bytes, and Read is %v", size, first.CaughtUp)
		}
		if next := w.relays[0].Events()[len(first.Letters)]; first.Cursor[w.urls[0]] > next.CreatedAt {
			w.Error("the cursor is past a letter that has not come")
		}
		wantLetters(w, append(first.Letters, readAll(w, slow).Letters...), sent...)
		if got := w.relays[0].Stats().Sent; got > 3*len(sent) {
			w.Errorf("%d notes were fetched for %d", got, len(sent))
		}
	})
}

func TestALargeBoxSurvivesLostConnectionsAndReopening(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	inWorld(t, 1, func(w *world) {
		sent := letters(2*maxWindow/40_000+20, 40_000)
		for i, letter := range sent { // far apart, so that a cursor saves something
			w.relays[0].Store(notesOf(secret, letter, time.Now().Add(time.Duration(i-len(sent))*time.Hour))...)
		}
		got := map[string]bool{}
		var batch Batch
		for c, round := w.client(), 0; !batch.CaughtUp; round++ {
			if round > 4 {
				w.Fatalf("after %d letters, reading does not get further", len(got))
			}
			b := c.Open(w.urls, []Secret{secret}, batch.Cursor)
			pass(0)
			w.relays[0].SetDown(true)
			w.relays[0].SetDown(false)
			pass(time.Minute)
			batch = b.Drain()
			b.Close()
			for _, letter := range batch.Letters {
				got[string(letter.Body)] = true
			}
		}
		if len(got) != len(sent) {
			w.Errorf("%d letters came, want %d", len(got), len(sent))
		}
	})
}

func TestNewLettersThatFindNoRoomAreFetchedLater(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	inWorld(t, 1, func(w *world) {
		b := w.open()
		readAll(w, b)
		sent := letters((maxInboxBytes+2*maxLiveBytes)/40_000, 40_000)
		for _, letter := range sent {
			w.relays[0].Store(notesOf(secret, letter, time.Now())...)
			pass(time.Second)
		}
		pass(time.Hour)
		got := b.Drain().Letters
		if len(got)*40_000 > maxInboxBytes+maxLiveBytes {
			w.Errorf("%d letters were held", len(got))
		}
		pass(rereadDelay)
		wantLetters(w, append(got, b.Drain().Letters...), sent...)
	})
}
