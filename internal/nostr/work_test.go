package nostr

import (
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func wantingWork(bits int, advertised bool) relaytest.Faults {
	return relaytest.Faults{Limits: nip01.Limits{ProofOfWork: bits}, NoDocument: !advertised}
}

func TestOnlyARelayThatWantsProofOfWorkGetsIt(t *testing.T) {
	for name, advertised := range map[string]bool{"in its document": true, "in a refusal": false} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 2, func(w *world) {
				w.relays[0].SetFaults(wantingWork(10, advertised))
				b, sent := w.openAndRead(), letters(3, 10)
				mustPost(w, b, sent...)
				pass(time.Second)
				wantStates(w, b, Ready, Ready)
				if stats := w.relays[0].Stats(); stats.Posts > stats.Notes+1 || advertised && stats.Posts != stats.Notes {
					w.Errorf("too many notes were refused: %+v", stats)
				}
				for _, e := range w.relays[1].Events() {
					if e.Tag("nonce") != "" {
						w.Error("the other relay got proof of work")
					}
				}
				w.wantStored(0, sent...)
			})
		})
	}
}

func TestARelayThatWantsTooMuchWorkIsRefused(t *testing.T) {
	for _, advertised := range []bool{true, false} {
		inWorld(t, 1, func(w *world) {
			w.relays[0].SetFaults(wantingWork(28, advertised))
			got := w.client().Check(w.Context(), w.urls[0])
			if got.State != Refused || !strings.Contains(got.Detail.String(), "more proof of work than") || w.relays[0].Stats().Posts > 1 {
				w.Errorf("the relay is %v after %+v", got, w.relays[0].Stats())
			}
		})
	}
}

func TestASleeperDoesNoWorkUntilItWakes(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		w.relays[1].SetFaults(wantingWork(8, true))
		b := w.openAndRead()
		b.client.SetAsleep(true)
		pass(time.Minute)
		before := w.relays[1].Stats().Posts
		mustPost(w, b, []byte("hello"))
		pass(time.Hour)
		if stats := w.relays[1].Stats(); stats.Posts != before || stats.Connections > 0 {
			w.Fatalf("the sleeper has posted, or stays connected: %+v", stats)
		}
		b.client.SetAsleep(false)
		pass(time.Second)
		w.wantStored(1, []byte("hello"))
	})
}
