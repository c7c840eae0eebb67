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

// recovered returns a new device that has only the 24 words of somebody. Both are offline.
func (w *mailWorld) recovered(owner *nodetest.Person, name string) *nodetest.Person {
	owner.Start()
	words, err := owner.Words(ctx)
	w.must(err)
	owner.Kill()
	p := w.person(owner.Name + "'s new phone")
	_, err = p.Restore(ctx, demes.RestoreFrom{Words: strings.Join(words, " "), Name: name})
	w.must(err)
	p.Stop()
	return p
}

// joinSays checks the words of somebody's only join. They must not name Ann, whose account it is.
func (w *mailWorld) joinSays(p *nodetest.Person, want string) func() {
	return func() {
		w.t.Helper()
		joins := p.WaitingJoins(ctx)
		if len(joins) != 1 {
			w.t.Fatalf("%s has the joins %+v, want one", p.Name, joins)
		}
		said := joins[0].Waits
		if why := joins[0].Problem; why != nil {
			said += " " + why.Title + ". " + why.Detail
		}
		if !strings.Contains(said, want) || strings.Contains(said, "Ann") {
			w.t.Errorf("%s is told %q, want %q and not her own name", p.Name, said, want)
		}
	}
}

// seesWaiting checks that p sees somebody join, and has not continued the chat.
func (w *mailWorld) seesWaiting(p, joiner *nodetest.Person) func() {
	return func() {
		w.t.Helper()
		v := p.View(w.chat)
		if len(v.Joining) != 1 || v.Joining[0].Account != joiner.AccountID.String() {
			w.t.Errorf("%s sees %v joining, want %s", p.Name, v.Joining, joiner.Name)
		}
		if v.Host != nil {
			w.t.Errorf("%s has continued unasked", p.Name)
		}
	}
}

func (w *mailWorld) isFounder(p *nodetest.Person) func() {
	return func() {
		w.t.Helper()
		v := p.View(w.chat)
		if !slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Device == v.Me && m.Role == demes.RoleFounder }) {
			w.t.Errorf("%s is not the founder: %+v", p.Name, v.Members)
		}
	}
}

func TestAFounderReturnsWithHerWordsByMail(t *testing.T) {
	longtest.OrRace(t)
	for name, tc := range map[string]struct{ isGroup, isLost, isLate bool }{
		"two": {isLost: true}, "group": {isGroup: true, isLost: true}, "only switched off": {},
		"after the link has expired": {isLost: true, isLate: true},
	} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.founder("Ann"), w.offline("Bo")
				w.joinByMail(ann, bo)
				reader := bo
				if tc.isGroup {
					reader = w.offline("Cy")
					w.joinByMail(ann, reader)
				}
				w.visitInTurn(1, bo, ann)
				phone := w.recovered(ann, "Ann")
				var link string
				w.visit(bo, func() { link = w.invite(bo, 1) })
				w.visit(phone, func() { w.join(phone, link) }, pause(5*time.Second), w.joinSays(phone, "your other device"))
				w.visit(bo, pause(time.Minute), w.seesWaiting(bo, ann))
				w.visit(reader, w.seesWaiting(reader, ann))
				if tc.isLate {
					time.Sleep(10 * day)
				}
				w.visit(phone, pause(2*time.Minute), w.joinSays(phone, "If it is lost, remove it"))
				if tc.isLost {
					w.visit(phone, func() { w.must(phone.RevokeDevice(ctx, ann.DeviceID)) }, pause(5*time.Second), w.joinSays(phone, "when a member next opens"))
					w.visit(bo, pause(time.Minute))
				} else {
					w.visit(ann)
				}
				w.visit(phone, w.isFounder(phone), w.says(phone, "Back"))
				w.visitInTurn(2, bo, reader, phone)
				w.visit(reader, w.sees(reader, "Back"))
			})
		})
	}
}

func TestAFounderReturnsWithHerWordsOverALink(t *testing.T) {
	longtest.OrRace(t)
	for name, tc := range map[string]struct{ hasMailbox, isGroup bool }{
		"two": {}, "two with a mailbox": {true, false}, "group": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.person("Ann"), w.person("Bo")
				w.chat = w.Group("Ducks", ann, bo)
				if tc.hasMailbox {
					w.turnOn(ann)
				}
				time.Sleep(5 * time.Second)
				w.Close()
				cy := w.offline("Cy")
				if tc.isGroup {
					w.joinByMail(ann, cy)
				}
				phone := w.recovered(ann, "Annie") // only the account tells whose the lost device is
				bo.Start()
				cy.Start()
				phone.Start()
				time.Sleep(time.Minute)
				w.join(phone, w.invite(bo, 1))
				time.Sleep(5 * time.Minute)
				w.joinSays(phone, "If it is lost, remove it")()
				w.seesWaiting(bo, ann)()
				phone.Stop()
				phone.Start()
				w.must(phone.RevokeDevice(ctx, ann.DeviceID))
				time.Sleep(2 * time.Minute)
				w.isFounder(phone)()
				w.Settle(w.chat, phone.Say(w.chat, "Back"), phone, bo)
			})
		})
	}
}

func TestOneOfThreeVotersReturnsWithHerWordsAndWaitsForTheOthers(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.settledFamily()
		phone := w.recovered(ann, "Ann")
		var link string
		w.visit(bo, func() { link = w.invite(bo, 1) })
		phone.Start()
		w.join(phone, link)
		time.Sleep(time.Minute)
		w.joinSays(phone, "most of these members")()
		bo.Start()
		time.Sleep(2 * time.Minute)
		w.joinSays(phone, "Cy")()
		cy.Start()
		time.Sleep(2 * time.Minute)
		w.isFounder(phone)()
	})
}

func TestANamesakeOfTheFounderLearnsOfNoDevice(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, guest := w.founder("Ann"), w.offline("Bo"), w.offline("Guest")
		w.joinByMail(ann, bo)
		var link string
		w.visit(bo, func() { link = w.invite(bo, 1) })
		w.visit(guest, func() {
			_, err := guest.Join(ctx, link, "", "Ann")
			w.must(err)
		})
		w.visit(bo)
		w.visit(guest, func() {
			if why := guest.WaitingJoins(ctx)[0].Problem; !strings.Contains(why.Detail, "when Ann next opens") {
				t.Errorf("the guest is told %+v", why)
			}
			if guest.RevokeDevice(ctx, ann.DeviceID) == nil {
				t.Error("the guest has revoked the founder's device")
			}
		})
	})
}
