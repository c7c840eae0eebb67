package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// takeTurns lets people visit in turns until one of them sees that done holds, and returns how many visits the
// first one has made.
func (w *mailWorld) takeTurns(done func(*nodetest.Person) bool, people ...*nodetest.Person) (visits int) {
	w.t.Helper()
	for visits = 1; visits <= 10; visits++ {
		for _, p := range people {
			finished := false
			w.visit(p, func() { finished = done(p) })
			if finished {
				return visits
			}
		}
	}
	w.t.Fatalf("nothing is decided after %d turns\n%s", visits, w)
	return visits
}

func (w *mailWorld) countsMembers(want int) func(*nodetest.Person) bool {
	return func(p *nodetest.Person) bool { return len(p.View(w.chat).Members) == want }
}

// settledFamily returns three people who have been online together until each has renewed its keys.
func (w *mailWorld) settledFamily() (ann, bo, cy *nodetest.Person) {
	ann, bo, cy = w.person("Ann"), w.person("Bo"), w.person("Cy")
	w.chat = w.Group("Ducks", ann, bo, cy)
	w.turnOn(ann)
	time.Sleep(25 * time.Minute)
	w.Close()
	return ann, bo, cy
}

func TestThreeWhoHaveMetAdmitAndRemoveByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.settledFamily()
		eve := w.offline("Eve")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 1) })
		w.visit(eve, func() { w.join(eve, link) })
		if visits := w.takeTurns(w.countsMembers(4), ann, bo); visits > 3 {
			t.Errorf("the join took %d visits each, want at most 3", visits)
		}
		w.visit(ann, w.says(ann, "Welcome"))
		w.visit(eve, w.sees(eve, "Welcome"))

		w.visit(ann, func() {
			w.must(ann.RemoveMember(ctx, w.chat, w.deviceOf(cy.Name, ann)))
			time.Sleep(2 * time.Second)
			if v := ann.View(w.chat); !v.MembersChanging || !v.DecidesByMail {
				t.Errorf("the chat does not say that the removal waits for turns: %+v", v)
			}
		})
		if visits := w.takeTurns(w.countsMembers(3), bo, ann); visits > 2 {
			t.Errorf("the removal took %d more visits each, want at most 2", visits)
		}
		w.visit(cy, func() {
			if phase := cy.View(w.chat).Phase; phase != demes.PhaseRemoved {
				t.Errorf("Cy's chat is %s", phase)
			}
		})
	})
}

// deviceOf returns the device that a running member lists under a name.
func (w *mailWorld) deviceOf(name string, by *nodetest.Person) demes.DeviceID {
	members := by.View(w.chat).Members
	id, err := demes.ParseDeviceID(members[slices.IndexFunc(members, func(m demes.MemberView) bool { return m.Name == name })].Device)
	w.must(err)
	return id
}

func TestALateYesSaysThatItWaitsForAMember(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.undecided("Bo")
		w.together(ann, bo)
		awaits := func(want bool) func() {
			return func() {
				time.Sleep(5 * time.Second)
				if got := bo.View(w.chat).AwaitsMember; got != want {
					t.Errorf("it waits for a member: %t, want %t", got, want)
				}
			}
		}
		w.visit(bo, func() { w.agree(bo, true) }, w.says(bo, "Late"), awaits(true))
		w.visit(ann)
		w.visit(bo, awaits(false))
		w.visit(ann, w.sees(ann, "Late"))
	})
}

func TestASilentChatPostsNothing(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.settledFamily()
		everybodyVisits := func() {
			for _, p := range []*nodetest.Person{ann, bo, cy, ann, bo, cy} {
				w.visit(p)
			}
		}
		everybodyVisits()
		before := w.posts()
		everybodyVisits()
		if more := w.posts() - before; more > 0 {
			t.Errorf("six visits have posted %d notes", more)
		}
	})
}

func TestAGuestWhoOpensASecondLinkGetsTheKeysOfTheFirstRequest(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, _ := w.settledFamily()
		eve := w.offline("Eve")
		for range 2 {
			var link string
			w.visit(ann, func() { link = w.invite(ann, 1) })
			w.visit(eve, func() { w.join(eve, link) })
		}
		w.takeTurns(w.countsMembers(4), ann, bo)
		w.visit(ann, w.says(ann, "Welcome"))
		w.visit(eve, w.sees(eve, "Welcome"))
	})
}
