package nostr

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestLettersWaitForAReaderAndThenComeAtOnce(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		sent := [][]byte{[]byte("hello"), {}, letters(1, 100_000)[0]}
		ann := w.open()
		mustPost(w, ann, sent...)
		pass(time.Hour)
		wantLetters(w, readAll(w, ann).Letters, sent...)

		bo := w.open()
		wantLetters(w, readAll(w, bo).Letters, sent...)
		mustPost(w, ann, []byte("again"), []byte("again"))
		pass(0)
		<-bo.Updates()
		wantLetters(w, bo.Drain().Letters, []byte("again"), []byte("again"))
		wantStates(w, bo, Ready, Ready, Ready)

		pass(time.Hour)
		if len(bo.Updates()) > 0 {
			w.Error("there is news, although nothing has happened")
		}
	})
}

func TestALetterIsReadOnlyWithItsSecret(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		mustPost(w, w.open(), []byte("hello"))
		c := w.client()
		wantLetters(w, readAll(w, c.Open(w.urls, []Secret{{2}}, nil)).Letters)
		if got := readAll(w, c.Open(w.urls, []Secret{{2}, secret}, nil)).Letters; len(got) != 1 || got[0].Secret != secret {
			w.Errorf("got %v, want one letter with its secret", got)
		}
	})
}

func TestARelaySeesOnlyPaddedNotesThatExpire(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		mustPost(w, w.open(), []byte("x"), make([]byte, 900), make([]byte, 1000), make([]byte, 42_000))
		pass(testEventTTL)
		var sizes []int
		for _, e := range w.relays[0].Events() {
			content, _ := base64.StdEncoding.DecodeString(e.Content)
			sizes = append(sizes, len(content))
			if want := nip01.ExpiresAt(e.CreatedAt + seconds(EventTTL)); e.Kind != Kind || fmt.Sprint(e.Tags) != fmt.Sprint(want) {
				w.Errorf("a note has kind %d and the tags %v", e.Kind, e.Tags)
			}
		}
		if want := []int{1024, 1024, 2048, 40960, 2048}; !slices.Equal(sizes, want) {
			w.Errorf("the notes have %v bytes, want %v", sizes, want)
		}
		w.relays[0].SetFaults(relaytest.Faults{Clock: EventTTL})
		wantLetters(w, readAll(w, w.open()).Letters)
	})
}

func TestBoxesShareAConnectionAndATestNote(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		relay, c := w.relays[0], w.client()
		relay.SetFaults(relaytest.Faults{Limits: nip01.Limits{Subscriptions: 5, MessageLength: 8192}})
		pass(time.Hour)
		if relay.Stats().Dials != 0 {
			w.Fatal("a client without boxes has dialled")
		}
		var boxes []*Box
		for i := range 25 {
			secrets := []Secret{secret}
			for j := range 15 {
				secrets = append(secrets, Secret{2, byte(i), byte(j)})
			}
			boxes = append(boxes, c.Open(w.urls, secrets, nil))
		}
		for _, b := range boxes {
			readAll(w, b)
		}
		for _, b := range boxes {
			b.Close()
		}
		pass(time.Second)
		last := c.Open(w.urls, []Secret{secret, {3}}, nil)
		readAll(w, last)
		mustPost(w, last, []byte("hello"))
		pass(0)
		wantLetters(w, last.Drain().Letters, []byte("hello"))
		if stats := relay.Stats(); stats.Dials != 1 || stats.Posts != 2 {
			w.Errorf("want one connection, a test note and a letter; got %+v", stats)
		}
		last.Close()
		pass(linger)
		if relay.Stats().Connections != 0 {
			w.Error("the connection outlasts the last box")
		}
	})
}

func TestAFreshDeviceReadsWithinAFewRoundTrips(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		const trip = 100 * time.Millisecond
		sent := letters(20, 10)
		fill(sent, w.relays...)
		w.relays[0].SetFaults(relaytest.Faults{Delay: trip})
		within(w, 6*trip, func() { wantLetters(w, readAll(w, w.open()).Letters, sent...) })
	})
}

func TestClosingEndsWhatWaits(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Silent: true})
		c := w.client()
		b := c.Open(w.urls, []Secret{secret}, nil)
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		if err := b.Post(ctx, secret, nil); !errors.Is(err, context.DeadlineExceeded) {
			w.Errorf("a post without an answer got %v", err)
		}
		errs := make(chan error)
		go func() { errs <- b.Ready(w.Context()) }()
		go func() { errs <- b.Post(w.Context(), secret, nil) }()
		pass(0)
		within(w, closeTimeout, c.Close)
		for _, err := range []error{<-errs, <-errs, c.Open(w.urls, nil, nil).Post(w.Context(), secret, nil)} {
			if !errors.Is(err, ErrClosed) {
				w.Errorf("got %v, want ErrClosed", err)
			}
		}
	})
}

func TestTheOtherRelaysGetALetterLater(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.relays[1].SetDown(true)
		ann := w.open()
		mustPost(w, ann, []byte("one"))
		ann.Close()
		pass(time.Hour)
		w.relays[1].SetDown(false)
		pass(maxRetryDelay)

		w.relays[2].SetFaults(relaytest.Faults{Delay: 100 * time.Millisecond})
		mustPost(w, ann.client.Open(w.urls, []Secret{secret}, nil), []byte("two"))
		ann.client.Close()
		for _, url := range w.urls {
			wantLetters(w, readAll(w, w.client().Open([]string{url}, []Secret{secret}, nil)).Letters, []byte("one"), []byte("two"))
		}
	})
}

func TestReadIsFalseWhileNoRelayIsConnected(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		b := w.open()
		readAll(w, b)
		w.relays[0].SetDown(true)
		pass(time.Minute)
		if len(b.Updates()) == 0 || b.Drain().CaughtUp {
			w.Fatal("the box still counts as read, or has not said that it does not")
		}
		wantStates(w, b, Unreachable)
		if err := b.Post(w.Context(), secret, []byte("lost")); !errors.Is(err, ErrNotAccepted) {
			w.Fatalf("the post got %v", err)
		}
		w.relays[0].Store(notesOf(secret, []byte("meanwhile"), time.Now())...)
		w.relays[0].SetDown(false)
		if err := b.Ready(w.Context()); err != nil {
			w.Fatal(err)
		}
		wantLetters(w, readAll(w, b).Letters, []byte("meanwhile"))
	})
}
