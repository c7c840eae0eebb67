package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// apart returns people who have all joined the first one's chat by mail, so that she is its only voter. The second
// is an admin. All are offline, and have the same log.
func (w *mailWorld) apart(names ...string) []*nodetest.Person {
	people := []*nodetest.Person{w.founder(names[0])}
	var link string
	w.visit(people[0], func() { link = w.invite(people[0], len(names)) })
	for _, name := range names[1:] {
		p := w.person(name)
		w.join(p, link)
		time.Sleep(5 * time.Second)
		p.Kill()
		people = append(people, p)
	}
	w.visit(people[0], func() { w.must(people[0].SetRole(ctx, w.chat, people[1].AccountID, demes.RoleAdmin)) })
	for _, p := range people[1:] {
		w.visit(p)
	}
	return people
}

func TestWhileARemovalWaitsTheOthersReadEachOtherAtOnce(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Ben", "Cy", "Dan")
		ann, ben, cy, dan := people[0], people[1], people[2], people[3]
		w.visit(ben, func() { w.must(ben.RemoveMember(ctx, w.chat, dan.DeviceID)) }, w.says(ben, "One"))
		w.visit(cy, w.sees(cy, "One"), w.says(cy, "Two"), func() {
			if !cy.View(w.chat).MembersChanging {
				t.Error("the removal does not wait")
			}
		})
		w.visit(dan, w.sees(dan, "", ""))
		w.visit(ann, w.sees(ann, "One", "Two"))
		w.visit(ben, w.sees(ben, "One", "Two"))
		w.visit(dan, w.sees(dan, "", ""))
	})
}
