package nostr

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestADeviceSignsInOnceWithTheKeyOfABox(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{SignIn: relaytest.AnyKey, Delay: time.Millisecond})
		c, known := w.client(), map[string]int64{w.urls[0]: 1} // no test note
		var authors []string
		for i := range 10 {
			s := Secret{byte(i)}
			authors = append(authors, newKeys(s).signer.Author)
			b := c.Open(w.urls, []Secret{s}, known)
			go func() {
				if err := b.Post(w.Context(), s, []byte("hello")); err != nil {
					w.Errorf("post: %v; the relays: %v", err, b.States())
				}
			}()
		}
		pass(time.Minute)
		if signers := w.relays[0].Signers(); len(signers) != 1 || !slices.Contains(authors, signers[0]) {
			w.Errorf("the device has signed in as %v, want one of %v", signers, authors)
		}
		wantLetters(w, readAll(w, w.open()).Letters, []byte("hello"))
	})
}

func TestADeviceSignsInAsEachBoxThatItPostsToIfItMust(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{SignIn: relaytest.AuthorsKey})
		written, onlyRead := Secret{2}, Secret{3}
		b := w.client().Open(w.urls, []Secret{secret, written, onlyRead}, nil)
		readAll(w, b)
		for _, s := range []Secret{secret, written, secret} {
			if err := b.Post(w.Context(), s, []byte("hello")); err != nil {
				w.Fatalf("post: %v; the relays: %v", err, b.States())
			}
		}
		if slices.Contains(w.relays[0].Signers(), newKeys(onlyRead).signer.Author) {
			w.Error("the device has signed in with a key that it only reads")
		}
	})
}

func TestARelayForMembersIsRetriedWithBackoff(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{SignIn: relaytest.MembersOnly})
		b := w.open()
		pass(time.Hour)
		wantStates(w, b, Refused)
		if signers := w.relays[0].Signers(); len(signers) > 2*7 {
			w.Errorf("the device has signed in %d times, want seven attempts to post and to read at most", len(signers))
		}
	})
}
