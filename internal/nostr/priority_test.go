package nostr

import (
	"context"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// startRoutine posts a routine letter in the background, and returns a channel for the result.
func (w *world) startRoutine(yielding context.Context, b *Box, size int) <-chan error {
	done := make(chan error, 1)
	go func() {
		_, err := b.PostRoutine(w.Context(), yielding, secret, letters(1, size)[0])
		done <- err
	}()
	return done
}

func TestNewsAndTheLetterBeforeThemOvertakeRoutineLetters(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		b := w.openAndRead()
		for range burst + 10 {
			w.startRoutine(w.Context(), b, 10)
		}
		pass(time.Second)
		yielding, hurry := context.WithCancel(w.Context())
		done := w.startRoutine(yielding, b, 100_000)
		pass(time.Second)
		if len(done) > 0 {
			w.Fatal("a routine letter has used the reserve")
		}
		within(w, 0, func() {
			hurry()
			if err := <-done; err != nil {
				w.Fatal(err)
			}
			mustPost(w, b, letters(5, 10)...)
		})
	})
}

func TestNewsDoNotStarveARoutineLetter(t *testing.T) {
	for _, faults := range []relaytest.Faults{{Bucket: true}, {PerMinute: 1}} {
		inWorld(t, 1, func(w *world) {
			w.relays[0].SetFaults(faults)
			b := w.openAndRead()
			mustPost(w, b, letters(20, 10)...)
			done := w.startRoutine(w.Context(), b, 10)
			mustPost(w, b, letters(3*maxOvertakes, 10)...)
			if len(done) == 0 {
				w.Fatal("the routine letter still waits")
			}
			if err := <-done; err != nil {
				w.Fatal(err)
			}
		})
	}
}
