package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// longVisit prolongs a visit to just under a minute. After that, a device may renew its keys at a random time.
const longVisit = 45 * time.Second

// visitInTurn lets devices visit one after the other, for some rounds.
func (w *mailWorld) visitInTurn(rounds int, devices ...*nodetest.Person) {
	for range rounds {
		for _, p := range devices {
			w.visit(p, func() { time.Sleep(longVisit) })
		}
	}
}

func TestALaterChatReachesTheOtherDeviceByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		laptop, phone, bo := w.twoDevices()
		w.visit(laptop, w.begins(laptop, "Geese", "Hello", bo), func() { time.Sleep(longVisit) })
		w.visitInTurn(2, phone, bo, laptop)
		w.visit(phone, w.sees(phone, "Hello"))
	})
}

func TestAnOfferedChatIsARequestOnEveryDevice(t *testing.T) {
	longtest.OrRace(t)
	for name, bothAsk := range map[string]bool{"one device asks": false, "both ask": true} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				laptop, phone, bo := w.twoDevices()
				w.visit(bo, w.begins(bo, "", "A secret", laptop), func() { time.Sleep(longVisit) })
				w.visitInTurn(1, laptop)
				if bothAsk {
					w.visitInTurn(1, phone)
				}
				w.visitInTurn(1, bo, laptop)
				w.visitInTurn(2, phone, bo, laptop)
				for _, p := range []*nodetest.Person{laptop, phone} {
					w.visit(p, w.sees(p, "A secret"), func() {
						if p.View(w.chat).Request == nil {
							t.Errorf("the chat is no request on the device of %s", p.Name)
						}
					})
				}
			})
		})
	}
}

// Both devices ask with one offer, which admits only the first. The second reads of the chat in the first one's sync
// before it reads its own refusal.
func TestAChatOfTheOtherDeviceIsJoinedAfterAnOfferForItFails(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		laptop, phone, bo := w.twoDevices()
		ownRelay := w.network.Add("wss://geese.example")
		w.visit(bo, func() {
			ann := w.accountOf(laptop)
			w.chat = bo.Found("Geese")
			w.turnOn(bo, ownRelay.URL)
			w.must(bo.AddPeople(ctx, w.chat, []demes.AccountID{ann}))
			bo.Say(w.chat, "Hello")
			time.Sleep(longVisit)
		})
		w.visitInTurn(1, laptop, bo, phone, laptop, bo, laptop)
		ownRelay.SetDown(true)
		w.visit(phone, func() {
			time.Sleep(longVisit)
			ownRelay.SetDown(false)
			time.Sleep(5 * time.Minute)
		})
		w.visitInTurn(2, laptop, bo, phone)
		w.visit(phone, w.sees(phone, "Hello"))
	})
}

func TestABlockFollowsItsPersonByMailAndIsPostedOnce(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		laptop, phone, bo := w.twoDevices()
		postsOfVisits := func() int {
			w.visitInTurn(2, laptop, phone)
			before := w.posts()
			w.visitInTurn(2, laptop, phone)
			return w.posts() - before
		}
		usual := postsOfVisits()
		for _, blocked := range []bool{true, false} {
			w.visit(laptop, func() {
				w.must(laptop.SetBlocked(ctx, w.accountOf(bo), blocked))
				time.Sleep(longVisit)
			})
			w.visit(phone, func() {
				time.Sleep(longVisit)
				if got := len(phone.Blocked(ctx)) == 1; got != blocked {
					t.Errorf("Bo is blocked on the phone: %t, want %t", got, blocked)
				}
			})
		}
		if posts := postsOfVisits(); posts > usual {
			t.Errorf("later visits post %d notes, and earlier ones %d", posts, usual)
		}
	})
}
