package featuretest

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestAChatKeepsSuggestedRelaysThatAreDownForAMoment(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.chat = w.Group("Ducks", ann, bo)
		w.setDown(true)
		if _, err := ann.SetMailbox(ctx, w.chat, nil); !errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
			t.Fatalf("without a relay that works: %v", err)
		}
		w.relays[0].SetDown(false)
		w.turnOn(ann)
		w.Until("Bo has the mailbox", func() bool { return bo.View(w.chat).Mailbox })
		w.visit(bo)
		w.visit(ann)

		w.setDown(false)
		w.relays[0].SetDown(true)
		w.visit(ann, w.says(ann, "Hello"))
		w.visit(bo, w.sees(bo, "Hello"))
	})
}

func TestAChatGetsFiveSuggestedRelaysAndPrefersThoseThatWork(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		var suggested []string
		for i, faults := range []relaytest.Faults{{}, {}, {}, {}, {}, {Status: 503}, {Status: 503}, {Payment: true}} {
			r := w.network.Add(fmt.Sprintf("wss://relay%d.example", i))
			r.SetFaults(faults)
			suggested = append(suggested, r.URL)
		}
		ann := w.Add("Ann", func(c *node.Config) {
			c.Mail = courier.Options{Possible: true, Client: nostr.Config{Dial: w.network.Dial}, Suggested: suggested}
		})
		w.agree(ann, true)
		v, err := ann.SetMailbox(ctx, ann.Found("Ducks"), nil)
		w.must(err)
		var got []string
		for _, r := range v.Relays {
			got = append(got, r.URL)
		}
		slices.Sort(got)
		if !slices.Equal(got, suggested[:5]) {
			t.Errorf("the chat got %v, want %v", got, suggested[:5])
		}
		if len(v.Spares) < 2 {
			t.Errorf("its spares are %v, want at least the two that are down for a moment", v.Spares)
		}
	})
}
