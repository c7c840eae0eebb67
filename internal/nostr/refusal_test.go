package nostr

import (
	"errors"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestARelayThatRefusesANoteIsReadAndRetried(t *testing.T) {
	for _, reason := range []string{"pow: 28 bits needed. (2)", "blocked: no", "restricted: pay first", "invalid: why not"} {
		t.Run(reason, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				b := w.openAndRead()
				w.relays[0].SetFaults(relaytest.Faults{Refuse: reason})
				if err := b.Post(w.Context(), secret, []byte("refused")); !errors.Is(err, ErrNotAccepted) {
					w.Fatalf("the post got %v, want ErrNotAccepted", err)
				}
				w.relays[0].Store(notesOf(secret, []byte("hello"), time.Now())...)
				pass(0)
				wantStates(w, b, Refused)
				wantLetters(w, b.Drain().Letters, []byte("hello"))
				wantLetters(w, readAll(w, w.open()).Letters, []byte("hello")) // its test note is refused

				w.relays[0].SetFaults(relaytest.Faults{})
				pass(time.Minute)
				mustPost(w, b, []byte("accepted"))
				wantStates(w, b, Ready)
			})
		})
	}
}

func TestARelayGetsWhatItRefusedOnceAndAnotherAccepted(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		b := w.openAndRead()
		w.relays[0].SetFaults(relaytest.Faults{Refuse: "blocked: no"})
		mustPost(w, b, []byte("one"), []byte("two"))
		pass(0)
		w.relays[0].SetFaults(relaytest.Faults{})
		pass(time.Minute)
		w.wantStored(0, []byte("one"), []byte("two"))
	})
}

func TestPausesBetweenRefusalsGrow(t *testing.T) {
	longtest.OrRace(t)
	for name, faults := range map[string]relaytest.Faults{
		"of notes":       {Refuse: "blocked: no"},
		"of unpaid ones": {Payment: true},
		"of queries":     {Closed: "restricted: no"},
		"of connections": {Status: 403},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.relays[0].SetFaults(faults)
				b := w.open()
				for range 24 {
					pass(time.Hour)
					b.client.NetworkChanged()
					b.client.Check(w.Context(), w.urls[0])
				}
				stats := w.relays[0].Stats()
				if tries := max(stats.Dials, stats.Posts); tries != 13 {
					w.Errorf("%d attempts in a day, want 11 at first and then one in six hours", tries)
				}
				w.relays[0].SetFaults(relaytest.Faults{})
				pass(refusalDelay)
				wantStates(w, b, Ready)
			})
		})
	}
}

func TestARelayThatBeginsToChargeIsStillRead(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		sent := letters(1, 10)
		fill(sent, w.relays...)
		w.relays[0].SetFaults(relaytest.Faults{Payment: true, Limits: nip01.Limits{PaymentRequired: true}})
		b := w.client().Open(w.urls, []Secret{secret}, map[string]int64{w.urls[0]: 1})
		wantLetters(w, readAll(w, b).Letters, sent...)
	})
}

func TestASleeperThatPostsToASpareStillReadsTheRelayThatRefusedIt(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		b := w.client().Open(w.urls[:1], []Secret{secret}, nil, w.urls[1])
		readAll(w, b)
		b.client.SetAsleep(true)
		w.relays[0].SetFaults(relaytest.Faults{Refuse: "blocked: no"})
		mustPost(w, b, []byte("mine"))
		pass(time.Minute)
		w.relays[0].Store(notesOf(secret, []byte("theirs"), time.Now())...)
		pass(0)
		wantLetters(w, b.Drain().Letters, []byte("mine"), []byte("theirs"))
	})
}

func TestARelayThatWantsOneAuthorInAFilterIsUsed(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{OneAuthor: true})
		if got := w.client().Check(w.Context(), w.urls[0]); got.State != Ready {
			w.Fatalf("the relay is %v", got)
		}
		mustPost(w, w.open(), []byte("stored"))
		b := w.client().Open(w.urls, []Secret{{2}, secret, {3}}, nil)
		wantLetters(w, readAll(w, b).Letters, []byte("stored"))
		mustPost(w, w.open(), []byte("live"))
		pass(0)
		wantLetters(w, b.Drain().Letters, []byte("live"))
	})
}
