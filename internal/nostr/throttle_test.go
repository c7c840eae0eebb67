package nostr

import (
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestAfterABurstTwentyNotesGoInAMinute(t *testing.T) {
	longtest.OrRace(t)
	inWorld(t, 1, func(w *world) {
		b := w.open()
		within(w, 0, func() { mustPost(w, b, letters(burst-1, 10)...) }) // and the test note
		began := time.Now()
		for _, letter := range letters(20, 10) {
			if err := b.Ready(w.Context()); err != nil {
				w.Fatal(err)
			}
			within(w, 0, func() { mustPost(w, b, letter) })
		}
		if took := time.Since(began); took != time.Minute {
			w.Errorf("twenty more notes took %v", took)
		}
	})
}

func TestARelayThatSaysSlowDownIsObeyed(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{PerMinute: 2})
		b, sent := w.open(), letters(12, 10)
		done := make(chan struct{})
		go func() {
			defer close(done)
			mustPost(w, b, sent...)
		}()
		pass(time.Second)
		wantStates(w, b, Limited)
		<-done
		pass(time.Minute)
		wantStates(w, b, Ready)
		wantLetters(w, b.Drain().Letters, sent...)
		if stats := w.relays[0].Stats(); stats.Posts > 1+len(sent)+2 || stats.Dials != 1 {
			w.Errorf("want at most two refusals, and one connection; got %+v", stats)
		}
	})
}

func TestManyBoxesAreReadFromARelayThatAllowsFewRequests(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Requests: 20})
		c := w.client()
		var boxes []*Box
		for i := range 40 {
			boxes = append(boxes, c.Open(w.urls, []Secret{{byte(i)}}, nil))
		}
		pass(time.Second)
		wantStates(w, boxes[0], Limited)
		pass(10 * time.Minute)
		for i, b := range boxes {
			if !b.Drain().CaughtUp {
				w.Fatalf("box %d was not read: %v", i, b.States())
			}
		}
	})
}

func TestARelayIsLeftAlone(t *testing.T) {
	retry := func(after string) relaytest.Faults {
		return relaytest.Faults{Status: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {after}}}
	}
	for name, c := range map[string]struct {
		faults relaytest.Faults
		pause  time.Duration
	}{
		"for some seconds":  {retry("7200"), 2 * time.Hour},
		"until a date":      {retry("Sat, 01 Jan 2000 03:00:00 GMT"), 3 * time.Hour}, // virtual time begins at that midnight
		"but not for years": {retry("99999999999999"), maxRetryAfter},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.relays[0].SetFaults(c.faults)
				b := w.open()
				pass(c.pause - time.Second)
				b.client.SetAsleep(true)
				b.client.SetAsleep(false)
				b.client.Check(w.Context(), w.urls[0])
				b.Close()
				b = b.client.Open(w.urls, []Secret{secret}, nil)
				pass(0)
				if dials := w.relays[0].Stats().Dials; dials != 1 {
					w.Fatalf("the relay was dialled %d times", dials)
				}
				w.relays[0].SetFaults(relaytest.Faults{})
				pass(time.Minute)
				wantStates(w, b, Ready)
			})
		})
	}
}

func TestPausesBetweenConnectionsGrow(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetDown(true)
		b := w.open()
		pass(time.Hour)
		if dials := w.relays[0].Stats().Dials; dials < 19 || dials > 34 {
			w.Errorf("%d dials in an hour, want 9 at first and then one in 2.5 to 5 minutes", dials)
		}
		w.relays[0].SetDown(false)
		b.client.NetworkChanged()
		pass(0)
		wantStates(w, b, Ready)
	})
}

func TestATightRateIsLearned(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Bucket: true})
		b, began := w.open(), time.Now()
		mustPost(w, b, letters(29, 10)...) // with the test note, 20 more than the relay takes at once: 30 minutes
		took, refused := time.Since(began), w.relays[0].Stats().Posts-30
		w.Logf("%v, and %d refusals", took, refused)
		if took > 40*time.Minute || refused > 4 {
			w.Errorf("posting took %v, with %d refusals", took, refused)
		}
		pass(20 * time.Minute)
		within(w, 0, func() { mustPost(w, b, letters(5, 10)...) })
	})
}

func TestSmallLettersGoBeforeTheRestOfLargeOnes(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Bucket: true})
		b, large, small := w.openAndRead(), letters(3, 400_000), letters(3, 10)
		var posts sync.WaitGroup
		for _, letter := range large {
			posts.Go(func() {
				if err := b.Post(w.Context(), secret, letter); err != nil {
					w.Errorf("a large letter got %v", err)
				}
			})
		}
		pass(5 * time.Minute)
		for _, letter := range small {
			pass(7 * time.Minute)
			within(w, 0, func() {
				if err := b.Ready(w.Context()); err != nil {
					w.Fatal(err)
				}
				mustPost(w, b, letter)
			})
		}
		posts.Wait()
		w.wantStored(0, append(large, small...)...)
	})
}

func TestBulkLeavesTheRateThatAConversationNeeds(t *testing.T) {
	longtest.OrRace(t)
	inWorld(t, 1, func(w *world) {
		b := w.openAndRead()
		var posts sync.WaitGroup
		for _, letter := range letters(burst+10, 10) {
			posts.Go(func() {
				if err := b.PostBulk(w.Context(), secret, letter); err != nil {
					w.Errorf("a bulk letter got %v", err)
				}
			})
		}
		pass(time.Second)
		within(w, 0, func() {
			mustPost(w, b, letters(1, 100_000)...)
			mustPost(w, b, letters(15, 10)...)
		})
		posts.Wait()
	})
}
