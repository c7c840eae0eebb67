package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func (w *mailWorld) refuseAll() {
	for _, r := range w.relays {
		r.SetFaults(relaytest.Faults{Payment: true})
	}
}

// promises checks whether somebody's last message is shown as mailed, and a reader as known to use the mailbox.
func (w *mailWorld) promises(p, reader *nodetest.Person, want bool) func() {
	return func() {
		w.t.Helper()
		time.Sleep(5 * time.Second)
		members := p.View(w.chat).Members
		reads := !members[slices.IndexFunc(members, func(m demes.MemberView) bool { return m.Name == reader.Name })].NoMailbox
		if mailed := w.last(p).Mailed; mailed != want || reads != want {
			w.t.Errorf("%s shows her message as mailed: %v, and %s as a reader: %v; want %v", p.Name, mailed, reader.Name, reads, want)
		}
	}
}

func TestNothingIsPromisedAtRelaysThatTheReaderCannotKnow(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben")
		ann, ben := people[0], people[1]
		own := w.network.Add("wss://own.example")
		w.visit(ann, w.refuseAll, func() { w.turnOn(ann, own.URL); time.Sleep(5 * time.Second) }, w.says(ann, "One"), w.promises(ann, ben, false))
		w.visit(ann, w.promises(ann, ben, false))
		w.visit(ann, func() { w.visit(ben, w.sees(ben, "One")) }, w.says(ann, "Two"), w.promises(ann, ben, true))
		w.visit(ben, w.sees(ben, "One", "Two"))
	})
}

func TestMembersWhoNeverMeetFindEachOtherAtTheSpareRelays(t *testing.T) {
	longtest.OrRace(t)
	for name, fail := range map[string]func(*mailWorld){"down": func(w *mailWorld) { w.setDown(true) }, "refusing": (*mailWorld).refuseAll} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				people := w.apart("Ann", "Ben")
				ann, ben := people[0], people[1]
				spare, own := w.network.Add("wss://spare.example"), w.network.Add("wss://own.example")
				w.visit(ann, func() {
					v, err := ann.SetMailbox(ctx, w.chat, nil, spare.URL)
					if err != nil || len(v.Relays) != len(w.relays) || len(v.Spares) != 1 {
						t.Fatalf("the chat has %+v, %v", v, err)
					}
				})
				w.visit(ben)
				var tested int
				w.visit(ann, func() { tested = spare.Stats().Notes }, w.says(ann, "One"))
				if got := spare.Stats().Notes - tested; got != 0 {
					t.Errorf("the spare relay got %d notes while the others worked", got)
				}
				w.visit(ben, w.sees(ben, "One"))

				fail(w)
				w.visit(ann, w.says(ann, "Two"), w.promises(ann, ben, true))
				w.visit(ben, w.sees(ben, "One", "Two"), w.says(ben, "Three"))

				// The spare also carries the news of other relays.
				w.visit(ann, w.sees(ann, "One", "Two", "Three"), func() { w.turnOn(ann, own.URL); time.Sleep(5 * time.Second) })
				w.visit(ben)
				spare.SetDown(true)
				w.visit(ann, w.says(ann, "Four"), w.promises(ann, ben, true))
				w.visit(ben, w.sees(ben, "One", "Two", "Three", "Four"))
			})
		})
	}
}

func TestNothingIsPromisedAtASpareThatTheReaderDoesNotKnow(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben")
		ann, ben := people[0], people[1]
		spare := w.network.Add("wss://spare.example")
		w.visit(ann, func() {
			_, err := ann.SetMailbox(ctx, w.chat, nil, spare.URL)
			w.must(err)
		})
		w.setDown(true)
		w.visit(ann, w.says(ann, "One"), w.promises(ann, ben, false))
		w.setDown(false)
		w.visit(ann, w.promises(ann, ben, true))
		w.visit(ben, w.sees(ben, "One"))
	})
}
