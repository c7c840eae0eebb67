package featuretest

import (
	"strings"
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
					w.setDown(true) // so that neither has the other's offer
					for _, p := range people {
						w.visit(p, func() { begin(p) }, func() { time.Sleep(longVisit) })
					}
					w.setDown(false)
					w.visitInTurn(4, ann, bo)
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

// cannotBegin checks why p gets no new private chat with another person.
func (w *mailWorld) cannotBegin(p, other *nodetest.Person, want string) func() {
	return func() {
		w.t.Helper()
		if _, err := p.Message(ctx, "", []demes.AccountID{other.AccountID}); err == nil || !strings.Contains(err.Error(), want) {
			w.t.Fatalf("%s begins a chat with %s: %v, want %q", p.Name, other.Name, err, want)
		}
	}
}

// inOfferedWorld runs a test after Ann has written privately to Bo, who has not been online since.
func inOfferedWorld(t *testing.T, test func(w *mailWorld, ann, bo *nodetest.Person)) {
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo")
		ann, bo := people[0], people[1]
		w.visit(ann, func() { w.chat = w.privateChat(ann, bo) }, w.says(ann, "Hello"), pause(longVisit))
		test(w, ann, bo)
	})
}

func TestAnOfferedPrivateChatIsNotBegunAgain(t *testing.T) {
	longtest.OrRace(t)
	inOfferedWorld(t, func(w *mailWorld, ann, bo *nodetest.Person) {
		for range 2 { // also after a restart
			w.visit(bo, w.cannotBegin(bo, ann, "already begun"), w.hasChats(bo, 1), func() {
				if offered := bo.OfferedChats(); len(offered) != 1 || offered[0].PrivateWith.Name != "Ann" {
					t.Errorf("Bo is shown %+v, want the chat of Ann", offered)
				}
			})
		}
		w.visit(ann, pause(longVisit))
		w.visit(bo, w.sees(bo, "Hello"), func() {
			if got := w.privateChat(bo, ann); got != w.chat {
				t.Errorf("Bo would write in %s, and Ann in %s", got.Short(), w.chat.Short())
			}
			if bo.View(w.chat).Request == nil {
				t.Error("the chat is accepted, although Bo has not written")
			}
		})
	})
}

func TestAnOfferedPrivateChatYieldsToABlockOrACancellation(t *testing.T) {
	longtest.OrRace(t)
	inOfferedWorld(t, func(w *mailWorld, ann, bo *nodetest.Person) {
		w.visit(bo, func() {
			w.must(bo.SetBlocked(ctx, ann.AccountID, true))
			if joins := bo.WaitingJoins(ctx); len(joins) > 0 {
				t.Errorf("Bo is shown the offer of a blocked person: %+v", joins)
			}
			w.cannotBegin(bo, ann, "blocked")()
			w.must(bo.SetBlocked(ctx, ann.AccountID, false))
			w.must(bo.CancelJoin(ctx, bo.WaitingJoins(ctx)[0].Join))
			w.privateChat(bo, ann)
		}, w.hasChats(bo, 2))
	})
}

func TestAnOfferedGroupIsNoPrivateChat(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo", "Cy")
		ann, bo := people[0], people[1]
		w.visit(ann, func() {
			_, err := ann.Message(ctx, "", []demes.AccountID{bo.AccountID, people[2].AccountID})
			w.must(err)
		}, pause(longVisit))
		w.visit(bo, func() { w.privateChat(bo, ann) }, w.hasChats(bo, 2))
	})
}
