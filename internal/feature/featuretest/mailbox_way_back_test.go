package featuretest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func (w *mailWorld) removes(p, out *nodetest.Person) func() {
	return func() { w.must(p.RemoveMember(ctx, w.chat, out.DeviceID)) }
}

func (w *mailWorld) isInPhase(p *nodetest.Person, want demes.Phase) func() {
	return func() {
		w.t.Helper()
		if got := p.View(w.chat).Phase; got != want {
			w.t.Fatalf("the chat of %s is %s, want %s", p.Name, got, want)
		}
	}
}

// weekly lets people visit once in each of some weeks.
func (w *mailWorld) weekly(weeks int, people ...*nodetest.Person) {
	for range weeks {
		time.Sleep(7 * day)
		for _, p := range people {
			w.visit(p)
		}
	}
}

func (w *mailWorld) staysSilent(people ...*nodetest.Person) {
	w.t.Helper()
	before := w.posts()
	w.weekly(3, people...)
	if more := w.posts() - before; more > 0 {
		w.t.Errorf("three silent weeks have posted %d notes", more)
	}
}

func TestOneVisitAfterThreeWeeksBringsWhatWasPromised(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy := people[0], people[1], people[2]
		w.visit(ann, w.removes(ann, cy), w.says(ann, "One"))
		w.weekly(3, ann)
		time.Sleep(5 * day)
		w.visit(ann, w.says(ann, "Two"), w.promises(ann, ben, true))
		time.Sleep(12 * day)
		w.visit(ben, w.sees(ben, "One", "Two"), w.says(ben, "Three"))
		w.visit(ann, w.sees(ann, "One", "Two", "Three"))
	})
}

func TestAMemberReturnsAfterMonthsAndManyChanges(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy := people[0], people[1], people[2]
		for i := range 6 {
			next := w.network.Add(fmt.Sprintf("wss://next%d.example", i))
			w.visit(ann, func() { w.turnOn(ann, next.URL) })
			w.weekly(3, cy, ann)
		}
		w.visit(ann, w.says(ann, "One"), w.promises(ann, cy, true))
		w.weekly(3, cy) // a mere member is left to tell him
		w.visit(ben, w.says(ben, "Two"), func() {
			time.Sleep(3 * time.Second)
			if w.last(ben).Mailed || !ben.View(w.chat).AwaitsMember {
				t.Error("a message in a box that nobody reads is not shown as waiting for a member")
			}
		})
		w.visit(cy)
		w.visit(ben, w.sees(ben, "One", "Two"))
		w.visit(cy, func() {
			if got := len(w.messages(cy)); got != 2 {
				t.Errorf("Cy has %d messages", got)
			}
		})
	})
}

func TestANewLinkMendsAChatWhoseRelaysAreDead(t *testing.T) {
	longtest.OrRace(t)
	for _, voters := range []int{1, 3} {
		t.Run(fmt.Sprint(voters, " voters"), func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.twoOfAChatWith(voters)
				w.setDown(true)
				own := w.network.Add("wss://own.example")
				var link string
				w.visit(ann, func() { w.turnOn(ann, own.URL) }, w.says(ann, "One"), func() {
					time.Sleep(time.Minute)
					link = w.invite(ann, 1)
				})
				w.visit(bo, func() { w.join(bo, link) })
				w.visitInTurn(4, ann, bo)
				w.visit(bo, w.sees(bo, "One"), w.waitsForNoJoin(bo), w.says(bo, "Two"), w.promises(bo, ann, true))
				w.visit(ann, w.sees(ann, "One", "Two"))
			})
		})
	}
}

func TestANewLinkBringsTheFirstMailbox(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.chat = w.Group("Ducks", ann, bo)
		bo.Kill()
		time.Sleep(time.Minute)
		w.turnOn(ann)
		ann.Say(w.chat, "One")
		link := w.invite(ann, 1)
		time.Sleep(time.Minute)
		ann.Kill()
		w.visit(bo, func() { w.join(bo, link) })
		w.visitInTurn(2, ann, bo)
		w.visit(bo, w.sees(bo, "One"), w.says(bo, "Two"))
		w.visit(ann, w.sees(ann, "One", "Two"))
	})
}

func TestARemovedPersonIsToldUntilTheyConfirm(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy", "Di")
		ann, ben, cy, di := people[0], people[1], people[2], people[3]
		w.visit(ann, w.removes(ann, cy), w.says(ann, "Secret"))
		w.weekly(1, ben, di, ann)
		w.weekly(6, di) // who may remove nobody
		w.visit(cy, w.isInPhase(cy, demes.PhaseRemoved), w.sees(cy))
		w.visit(cy, w.isInPhase(cy, demes.PhaseRemoved))
		w.visitInTurn(2, ann, ben, di)
		w.staysSilent(ann, ben, cy, di)
		w.joinByMail(ann, cy)
		w.visit(cy, w.isInPhase(cy, demes.PhaseLive), w.says(cy, "Back"))
		w.visit(di, w.sees(di, "Secret", "Back"))
	})
}

func TestARemovedPersonIsToldForNinetyDays(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy := people[0], people[1], people[2]
		w.visit(ann, w.removes(ann, cy))
		w.weekly(15, ben, ann)
		w.staysSilent(ann, ben)
	})
}

func TestNothingIsPromisedForWhoHasNotAnsweredInAMonth(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo")
		ann, bo := people[0], people[1]
		w.weekly(6, ann, bo) // silence alone is no absence
		w.visit(ann, w.says(ann, "One"), w.promises(ann, bo, true))
		w.weekly(5, ann)
		w.visit(ann, func() {
			if away := w.namesOf(ann, func(m demes.MemberView) bool { return m.NoMailbox && m.LongAway }); len(away) != 1 {
				t.Errorf("nothing is promised for %v, want Bo", away)
			}
		})
		w.staysSilent(ann)
		w.visitInTurn(1, bo, ann)
		w.visit(bo, w.sees(bo, "One"))
	})
}

func TestAFarewellReachesWhoWasAwayAndEndsWithTheNextLetter(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy := people[0], people[1], people[2]
		benCountsOut := func(want int) func() {
			return func() {
				if off := w.namesOf(ben, func(m demes.MemberView) bool { return m.NoMailbox }); len(off) != want {
					t.Errorf("Ben promises nothing for %v, want %d names", off, want)
				}
			}
		}
		w.visit(ben, benCountsOut(0))
		w.visit(cy, func() { w.agree(cy, false) })
		w.weekly(3, ann)
		w.visit(ann, w.says(ann, "One"))
		w.visit(ben, benCountsOut(1))
		w.visit(cy, func() { w.agree(cy, true) })
		w.visit(ben, benCountsOut(0))
	})
}

func TestAFarewellMayUseTheReserveOfTheRateLimit(t *testing.T) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo")
		ann, bo := people[0], people[1]
		w.visit(ann, func() {
			for range 800 { // more than the burst
				ann.Say(w.chat, strings.Repeat("x", 4000))
			}
			time.Sleep(40 * time.Second)
			w.agree(ann, false)
		})
		w.visit(bo, func() {
			if off := w.namesOf(bo, func(m demes.MemberView) bool { return m.NoMailbox }); len(off) != 1 {
				t.Errorf("Bo has the farewell of %v, want that of Ann", off)
			}
		})
	})
}

func TestARevokedDeviceIsToldAfterWeeks(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		laptop, phone, bo := w.twoDevices()
		w.visit(laptop, func() { w.must(laptop.RevokeDevice(ctx, phone.DeviceID)) }, w.says(laptop, "Secret"))
		w.weekly(5, bo, laptop)
		w.visit(phone, w.isInPhase(phone, demes.PhaseRemoved), w.sees(phone))
	})
}

func TestALostRequestForConfirmationIsRepeatedAtTheNextVisit(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo")
		ann, bo := people[0], people[1]
		w.visit(bo, func() { w.agree(bo, false) })
		w.visit(bo, w.says(bo, "One"), func() { w.agree(bo, true) })
		w.forget()
		w.visitInTurn(2, bo, ann)
		w.visit(ann, w.sees(ann, "One"))
	})
}

func TestAnOrderOfSeveralLettersEndsInTheBoxWhereItBegan(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo")
		ann, bo := people[0], people[1]
		ann.Config.MailPartBytes = 1
		w.visit(ann, func() { w.turnOn(ann, w.relays[0].URL) }, w.says(ann, "One"), w.says(ann, "Two"), func() { time.Sleep(50 * time.Second) })
		w.visit(bo, w.sees(bo, "One", "Two"))
	})
}
