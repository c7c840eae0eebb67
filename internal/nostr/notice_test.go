package nostr

import (
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestANoticeAboutSizeShrinksEventsAtOnce(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Notices: true, NoDocument: true, Limits: nip01.Limits{ContentLength: 8196}})
		b, sent := w.openAndRead(), letters(1, 60_000)
		within(w, 0, func() { mustPost(w, b, sent...) })
		if dials := w.relays[0].Stats().Dials; dials != 1 {
			w.Errorf("the relay was dialled %d times", dials)
		}
		w.wantStored(0, sent...)
	})
}

func TestANoticeAboutSubscriptionsSerializesQueries(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.relays[0].SetFaults(relaytest.Faults{Notices: true, NoDocument: true, Limits: nip01.Limits{Subscriptions: 2}, Delay: 10 * time.Millisecond})
		c := w.client()
		var boxes []*Box
		for i := range 10 {
			boxes = append(boxes, c.Open(w.urls, []Secret{{byte(i)}}, nil))
		}
		pass(2 * minRetryDelay)
		for i, b := range boxes {
			if !b.Drain().CaughtUp {
				w.Fatalf("box %d was not read: %v", i, b.States())
			}
		}
	})
}

func TestOnlyAListWithoutNIP40MeansThatNotesStay(t *testing.T) {
	for _, nips := range [][]any{nil, {1, 40}, {"EE", "40"}} {
		inWorld(t, 1, func(w *world) {
			w.relays[0].SetFaults(relaytest.Faults{NIPs: nips})
			if got := w.client().Check(w.Context(), w.urls[0]); got.Detail != "The server is ready." {
				w.Errorf("with %v, the relay is %v", nips, got)
			}
		})
	}
}
