package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// privateChat returns the chat that opens when p writes to another person.
func (w *mailWorld) privateChat(p, other *nodetest.Person) demes.ChatID {
	w.t.Helper()
	v, err := p.Message(ctx, "", []demes.AccountID{other.AccountID})
	w.must(err)
	id, err := demes.ParseChatID(v.ID)
	w.must(err)
	return id
}

func TestTwoWhoWriteToEachOtherAtOnceGoOnInOneChat(t *testing.T) {
	longtest.OrRace(t)
	for name, connected := range map[string]bool{"connected": true, "by mail": false} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				people := w.apart("Ann", "Bo")
				ann, bo := people[0], people[1]
				pairs := map[*nodetest.Person]*nodetest.Person{ann: bo, bo: ann}
				begin := func(p *nodetest.Person) { p.Say(w.privateChat(p, pairs[p]), "Hello "+pairs[p].Name) }
				next := map[*nodetest.Person]demes.ChatID{}
				look := func(p *nodetest.Person) {
					hits, err := p.Search(ctx, demes.SearchQuery{Text: "Hello", Limit: 5})
					if err != nil || len(hits) != 2 {
						w.t.Errorf("%s finds %d of the two greetings: %v", p.Name, len(hits), err)
					}
					next[p] = w.privateChat(p, pairs[p])
				}
				if connected {
					ann.Start()
					bo.Start()
					time.Sleep(time.Minute)
					begin(ann)
					begin(bo)
					time.Sleep(time.Minute)
					look(ann)
					look(bo)
				} else {
					for _, p := range people {
						w.visit(p, func() { begin(p) }, func() { time.Sleep(longVisit) })
					}
					w.visitInTurn(3, ann, bo)
					for _, p := range people {
						w.visit(p, func() { look(p) })
					}
				}
				if next[ann] != next[bo] {
					w.t.Errorf("Ann would write on in %s, and Bo in %s", next[ann].Short(), next[bo].Short())
				}
			})
		})
	}
}
