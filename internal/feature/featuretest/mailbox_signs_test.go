package featuretest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func (w *mailWorld) waitsForNoJoin(p *nodetest.Person) func() {
	return func() {
		w.t.Helper()
		if joins := p.WaitingJoins(ctx); len(joins) > 0 {
			w.t.Errorf("%s is in the chat, and still waits for %+v", p.Name, joins)
		}
	}
}

func TestAnOfferEndsOnceTheDeviceIsIn(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		_, bo, cy := w.family()
		w.visit(bo, w.begins(bo, "", "Hi", cy))
		w.visit(cy, w.isTold(cy, "You will join when Bo next opens DeMes. You can close DeMes."))
		for range 2 {
			w.visit(bo)
			w.visit(cy, w.sees(cy, "Hi"), w.waitsForNoJoin(cy))
		}
	})
}

func TestTheSameLinkAgainStartsNoJoin(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 2) })
		w.visit(bo, func() { w.join(bo, link) })
		w.visit(ann)
		w.visit(bo, func() { w.join(bo, link) }, w.waitsForNoJoin(bo))
	})
}

// seesPending checks whom somebody is shown as joining, and as being removed.
func (w *mailWorld) seesPending(p *nodetest.Person, joining, removing string) func() {
	return func() {
		w.t.Helper()
		v := p.View(w.chat)
		if in, out := demes.NamesTitle(v.Joining), demes.NamesTitle(v.Removing); in != joining || out != removing {
			w.t.Errorf("%s sees %q joining and %q being removed, want %q and %q", p.Name, in, out, joining, removing)
		}
	}
}

func TestARemovalStopsOnlyGuestsWhoAreNotShownAsJoining(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.settledFamily()
		di, ed := w.offline("Di"), w.offline("Ed")
		var link string
		w.visit(bo, func() { link = w.invite(bo, 2) })
		w.visit(di, func() { w.join(di, link) })
		w.visit(ann, w.seesPending(ann, "Di", ""), func() { w.must(ann.RemoveMember(ctx, w.chat, cy.DeviceID)) })
		w.visit(ed, func() { w.join(ed, link) })
		w.visit(bo)
		w.visit(ann, w.seesPending(ann, "Di", "Cy"))
		w.turns(5, bo, ann)
		w.visit(ann, w.seesPending(ann, "", ""), func() {
			var names []string
			for _, m := range ann.View(w.chat).Members {
				names = append(names, m.Name)
			}
			slices.Sort(names)
			if !slices.Equal(names, []string{"Ann", "Bo", "Di"}) {
				t.Errorf("the members are %q", names)
			}
		})
	})
}

func TestTheSignsOfARemovalByMailAreTrue(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.settledFamily()
		w.visit(ann, func() { w.must(ann.RemoveMember(ctx, w.chat, cy.DeviceID)) })
		w.visit(cy, w.seesPending(cy, "", "Cy"), w.says(cy, "Still here"))
		for _, p := range slices.Repeat([]*nodetest.Person{bo, ann}, 5) {
			w.visit(p, func() {
				time.Sleep(5 * time.Second)
				v := p.View(w.chat)
				namesRemoved := len(v.Members) == 2 && strings.Contains(v.WaitingText, "Cy")
				if namesRemoved || v.Mode == demes.ModeProvisional && len(v.WaitingFor) == 0 {
					t.Errorf("%s waits for %q", p.Name, v.WaitingText)
				}
			})
		}
		for range 2 { // the second visit has only what was stored
			w.visit(cy, w.sees(cy, "Still here"), func() {
				if m := w.last(cy); m.State != demes.StateFailed || m.Mailed {
					t.Errorf("Cy's message is %s, and mailed: %t", m.State, m.Mailed)
				}
			})
		}
	})
}
