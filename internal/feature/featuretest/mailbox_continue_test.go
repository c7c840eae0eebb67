package featuretest

import (
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// votersSilence is long enough for a continuation to be followed unasked.
const votersSilence = 4 * day

// continues has somebody continue the chat without the given people, and wait until it has a host.
func (w *mailWorld) continues(p *nodetest.Person, without ...*nodetest.Person) func() {
	return func() {
		var gone []demes.DeviceID
		for _, other := range without {
			gone = append(gone, other.DeviceID)
		}
		w.must(p.ContinueChat(ctx, w.chat, gone))
		w.Until(p.Name+" hosts", func() bool { return p.View(w.chat).Host != nil })
	}
}

// turns has the people visit one after the other, for some rounds.
func (w *mailWorld) turns(rounds int, people ...*nodetest.Person) {
	for range rounds {
		for _, p := range people {
			w.visit(p)
		}
	}
}

// agreeOn checks that the people have keys, see the texts, and are at one head, which it returns. The host goes first.
func (w *mailWorld) agreeOn(people []*nodetest.Person, texts ...string) (head demes.HeadView) {
	w.t.Helper()
	for i, p := range people {
		w.visit(p, w.sees(p, texts...), func() {
			w.t.Helper()
			v := p.View(w.chat)
			if i == 0 {
				head = v.Head
			}
			if v.Head != head || v.Keys.State != demes.KeysGood || v.Apart != nil {
				w.t.Fatalf("%s is at %v with keys %q and the step %v, and %s at %v", p.Name, v.Head, v.Keys.State, v.Apart, people[0].Name, head)
			}
		})
	}
	return head
}

// lineOf returns the line that somebody is in after a visit.
func (w *mailWorld) lineOf(p *nodetest.Person) (line uint64) {
	w.visit(p, func() { line = p.View(w.chat).Generation })
	return line
}

func TestContinueBringsTheOthersAlongByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy, eve := people[0], people[1], people[2], w.offline("Eve")
		time.Sleep(votersSilence)
		w.visit(ben, w.continues(ben, ann), w.says(ben, "One"))
		w.joinByMail(ben, eve)
		w.visit(eve, w.says(eve, "Two"))
		w.visit(cy, w.sees(cy, "One", "Two"), w.says(cy, "Three"))
		w.agreeOn([]*nodetest.Person{ben, cy, eve}, "One", "Two", "Three")

		// The founder's phone turns up again.
		w.visit(ann, w.sees(ann, "One", "Two", "Three"), w.says(ann, "Four"))
		if head := w.agreeOn([]*nodetest.Person{ben, ann, cy, eve}, "One", "Two", "Three", "Four"); head.Generation == 0 {
			t.Error("the chat is back in its first line")
		}
	})
}

func TestContinueBringsAlongWhoLacksTheEndOfTheOldLine(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy := people[0], people[1], people[2]
		w.visit(ann, w.says(ann, "One"))
		w.visit(ben)
		time.Sleep(15 * day) // Ann's letters expire
		w.visit(ben, w.continues(ben, ann), w.says(ben, "Two"))
		w.turns(1, cy, ben)
		w.agreeOn([]*nodetest.Person{ben, cy}, "One", "Two")
	})
}

func TestContinueByMailAfterMostVotersAreLost(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, ben, cy, dan := w.person("Ann"), w.person("Ben"), w.person("Cy"), w.person("Dan")
		w.together(ann, ben, cy, dan)
		time.Sleep(votersSilence)
		w.visit(dan, w.continues(dan, ann, ben, cy), w.says(dan, "One"))
		w.visit(cy, w.says(cy, "Two"))
		w.agreeOn([]*nodetest.Person{dan, cy}, "One", "Two")
	})
}

func TestContinueByMailFinishesARemovalThatWaited(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy", "Dan")
		ann, ben, cy, dan := people[0], people[1], people[2], people[3]
		w.visit(ben, func() { w.must(ben.RemoveMember(ctx, w.chat, dan.DeviceID)) }, w.says(ben, "One"))
		time.Sleep(votersSilence)

		// The removed member continues first, and brings nobody along.
		w.visit(dan, w.continues(dan, ann))
		if w.lineOf(cy) != 0 || w.lineOf(ben) != 0 {
			t.Fatal("somebody has followed a removed member")
		}
		w.visit(cy, w.continues(cy, ann), w.says(cy, "Two"))
		w.visit(ben, w.sees(ben, "One", "Two"), w.says(ben, "Three"))
		w.agreeOn([]*nodetest.Person{cy, ben}, "One", "Two", "Three")
		w.visit(ben, func() {
			if v := ben.View(w.chat); len(v.Members) != 3 || v.MembersChanging {
				t.Errorf("the removal has not taken effect: %+v", v.Members)
			}
		})
	})
}

// Each of the two changes the keys and the mailbox's secret in a line of its own, so one has to rejoin by mail.
func TestTwoWhoContinueAtOnceMeetInOneLineByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy", "Dan", "Eve", "Fay")
		ann, ben, cy, dan := people[0], people[1], people[2], people[3]
		w.visit(ann, func() { w.must(ann.SetRole(ctx, w.chat, cy.AccountID, demes.RoleAdmin)) })
		w.turns(1, ben, cy)
		time.Sleep(votersSilence)
		both := []*nodetest.Person{ben, cy}
		for _, p := range both {
			p.Start()
			p.Cut()
		}
		time.Sleep(10 * time.Second)
		for i, p := range both {
			w.must(p.ContinueChat(ctx, w.chat, []demes.DeviceID{ann.DeviceID}))
			w.must(p.RemoveMember(ctx, w.chat, people[4+i].DeviceID))
		}
		time.Sleep(time.Second)
		if a, b := ben.View(w.chat), cy.View(w.chat); a.Keys.State == demes.KeysGood && b.Keys.State == demes.KeysGood && a.Generation == b.Generation {
			t.Fatal("the keys have not parted")
		}
		w.Close()
		w.turns(3, ben, cy)
		for _, p := range []*nodetest.Person{ben, cy, dan} {
			w.visit(p, w.says(p, p.Name))
		}
		w.turns(2, ben, cy, dan)
		host, other := w.hostFirst(ben, cy)
		w.agreeOn([]*nodetest.Person{host, other, dan}, "Ben", "Cy", "Dan")
	})
}

func TestAContinueThatNobodyFollowedEndsWhenTheFounderWrites(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy := people[0], people[1], people[2]
		w.visit(ben, w.continues(ben, ann), w.says(ben, "One"))
		w.visit(ann, w.says(ann, "Two"))
		w.turns(1, cy, ben)
		if head := w.agreeOn([]*nodetest.Person{ann, ben, cy}, "One", "Two"); head.Generation != 0 {
			t.Error("one member has taken the chat from a host who is there")
		}
	})
}

func TestByMailTooTheUserIsAskedAboutASideOfStrangers(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy")
		ann, ben, cy := people[0], people[1], people[2]
		eve, fay := w.offline("Eve"), w.offline("Fay")
		time.Sleep(7 * day) // until Cy's keys are due
		w.visit(ben, w.continues(ben, ann), func() {
			time.Sleep(5 * time.Second)
			w.setDown(true)
			link := ben.Link(w.chat)
			for _, p := range []*nodetest.Person{eve, fay} {
				p.Start()
				p.Enter(link)
			}
			w.Ready(w.chat, ben, eve, fay)
			w.Close()
			ben.Start()
		})
		w.setDown(false)
		// Two people know of Ben's line, and stay. Cy renews her keys, so Ben's guests cannot be added here too.
		w.visit(ann)
		w.visit(cy, func() { time.Sleep(12 * time.Minute) })
		w.visit(ann)
		w.setDown(true)
		for _, p := range []*nodetest.Person{ben, eve, fay} {
			p.Start()
		}
		w.Ready(w.chat, ben, eve, fay)
		w.setDown(false)
		ben.Say(w.chat, "One")
		time.Sleep(time.Minute)
		w.Close()

		asked := func() {
			v := ann.View(w.chat)
			if v.Generation != 0 || v.Apart == nil || v.Apart.Step != demes.ApartConfirm || v.Apart.People[0].Name != "Ben" {
				t.Fatalf("Ann is in line %d, and is shown %+v", v.Generation, v.Apart)
			}
		}
		w.visit(ann, asked)
		w.visit(ann, asked, func() { w.must(ann.JoinThem(ctx, w.chat)) })
		w.turns(2, ben, ann)
		w.visit(ann, w.sees(ann, "One"), func() {
			if v := ann.View(w.chat); v.Generation == 0 || len(v.Members) != 5 {
				t.Errorf("Ann is in line %d with %d members", v.Generation, len(v.Members))
			}
		})
	})
}

// Bo is lost, and Eve is to replace him. Cy is lost too, at each step of that change.
func TestAChatGoesOnWhenASecondVoterIsLostWhileTheFirstIsReplaced(t *testing.T) {
	longtest.Only(t)
	for rounds := 1; rounds <= 4; rounds++ {
		t.Run(fmt.Sprint(rounds), func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo, cy := w.settledFamily()
				eve := w.offline("Eve")
				var link string
				w.visit(ann, func() { link = w.invite(ann, 1) })
				w.visit(eve, func() { w.join(eve, link) })
				w.takeTurns(w.countsMembers(4), ann, cy)
				for range 2 {
					w.turns(2, ann, cy, eve)
					time.Sleep(8 * day)
					w.visit(eve, w.says(eve, "Hello"))
				}
				w.turns(rounds, ann, cy, eve)
				w.turns(3, ann, eve)

				w.visit(ann, func() {
					err := ann.ContinueChat(ctx, w.chat, []demes.DeviceID{bo.DeviceID, cy.DeviceID})
					t.Log("continuing:", err) // it is refused if Ann and Eve are a quorum
					time.Sleep(10 * time.Second)
					w.must(ann.RemoveMember(ctx, w.chat, bo.DeviceID))
				})
				w.takeTurns(w.countsMembers(3), ann, eve)
			})
		})
	}
}
