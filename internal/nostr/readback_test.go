package nostr

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// openAndRead opens the box of secret on a new device, and waits until all relays are tested and read.
func (w *world) openAndRead() *Box {
	b := w.open()
	pass(time.Minute)
	return b
}

// wantStored checks which letters a new device finds at one relay.
func (w *world) wantStored(relay int, want ...[]byte) {
	w.Helper()
	w.relays[relay].SetFaults(relaytest.Faults{})
	wantInAnyOrder(w, readAll(w, w.client().Open(w.urls[relay:relay+1], []Secret{secret}, nil)).Letters, want...)
}

func TestAPostFailsIfTheRelaySaysOKAndStoresNothing(t *testing.T) {
	for name, faults := range map[string]relaytest.Faults{"drops": {Drop: true}, "alters": {Alter: true}} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				b := w.openAndRead()
				w.relays[0].SetFaults(faults)
				if err := b.Post(w.Context(), secret, []byte("hello")); !errors.Is(err, ErrNotAccepted) {
					w.Fatalf("the post got %v, want ErrNotAccepted", err)
				}
				if s := b.States()[0]; s.State != Refused || !strings.Contains(s.Detail.String(), "does not return") {
					w.Errorf("the relay is %v", s)
				}
			})
		})
	}
}

func TestTheOtherRelaysCarryOnBesideOneThatStoresNothing(t *testing.T) {
	for name, asleep := range map[string]bool{"awake": false, "asleep and listening at the bad one": true} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 2, func(w *world) {
				b, sent := w.openAndRead(), letters(1, 100_000)
				b.client.SetAsleep(asleep)
				pass(time.Minute)
				w.relays[0].SetFaults(relaytest.Faults{Drop: true})
				within(w, 10*time.Second, func() { mustPost(w, b, sent...) })
				pass(time.Minute)
				wantStates(w, b, Refused, Ready)
				w.wantStored(1, sent...)
			})
		})
	}
}

func TestAnEventThatWasDroppedOnceIsPostedAgain(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		b, sent := w.openAndRead(), letters(1, 200_000)
		w.relays[0].SetFaults(relaytest.Faults{DropEvery: 3})
		mustPost(w, b, sent...)
		wantStates(w, b, Ready)
		w.wantStored(0, sent...)
	})
}

func TestReadingBackCostsGoodRelaysNothing(t *testing.T) {
	for name, asleep := range map[string]bool{"awake": false, "asleep": true} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				b := w.openAndRead()
				b.client.SetAsleep(asleep)
				pass(time.Minute)
				var before []relaytest.Stats
				for _, r := range w.relays {
					before = append(before, r.Stats())
				}
				within(w, 0, func() { mustPost(w, b, []byte("short"), letters(1, 100_000)[0]) })
				pass(time.Minute)
				for i, r := range w.relays {
					was, now, pushed := before[i], r.Stats(), 4
					if asleep && i > 0 {
						pushed = 0
					}
					if now.Posts != was.Posts+4 || now.Requests != was.Requests || now.Sent != was.Sent+pushed {
						w.Errorf("relay %d went from %+v to %+v, want 4 posts, no request and %d events sent", i, was, now, pushed)
					}
				}
			})
		})
	}
}

// A new subscription brings only the newest stored event of all its authors.
func TestAPostThatOvertakesItsSubscriptionDoesNotWaitForTheEcho(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		client, other := w.openAndRead().client, Secret{9}
		w.relays[0].SetFaults(relaytest.Faults{Delay: 20 * time.Millisecond})
		for _, letter := range letters(20, 100) {
			w.relays[0].Store(notesOf(secret, letter, time.Now())...)
			b := client.OpenForPosting(w.urls, []Secret{other})
			within(w, time.Second, func() {
				if err := b.Post(w.Context(), other, letter); err != nil {
					w.Fatal(err)
				}
			})
			b.Close()
		}
	})
}
