package featuretest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// withLongHistory returns two members of a chat, and its texts. The log alone is more than a day's parts.
func (w *mailWorld) withLongHistory() (ann, bo *nodetest.Person, texts []string) {
	people := w.apart("Ann", "Bo")
	ann, bo = people[0], people[1]
	w.visit(ann, func() {
		for i := range 150 {
			texts = append(texts, fmt.Sprint(i, strings.Repeat(".", 600)))
			ann.Say(w.chat, texts[i])
		}
	})
	w.visitInTurn(1, bo, ann)
	ann.Config.MailPartBytes, bo.Config.MailPartBytes = 2000, 2000
	return ann, bo, texts
}

func linger() { time.Sleep(20 * time.Minute) }

func TestALongHistoryShowsItsNewestFirstAndAnyMemberGoesOn(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, texts := w.withLongHistory()
		cy := w.offline("Cy")
		w.joinByMail(ann, cy)
		w.visit(ann, linger)
		w.visit(cy, w.sees(cy, texts[len(texts)-1]), func() {
			if got := cy.View(w.chat).History; got == nil || got.Done < 64 || got.Done == got.Total {
				t.Errorf("after a day's budget, the progress is %+v", got)
			}
		})
		for range 2 {
			w.visit(bo, linger)
			time.Sleep(day)
		}
		w.visit(cy, w.sees(cy, texts...))
	})
}

func TestALostPartOfAHistoryIsRequestedAgain(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, _, texts := w.withLongHistory()
		cy := w.offline("Cy")
		w.joinByMail(ann, cy)
		for round := range 6 {
			time.Sleep(day)
			w.visit(ann, linger)
			if round == 0 || round == 3 {
				w.forget()
				continue
			}
			w.visit(cy)
		}
		w.visit(cy, w.sees(cy, texts...))
	})
}

func TestWhoReturnsWithoutHistoryGetsTheMissedDeletionsByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo", "Cy")
		ann, cy := people[0], people[2]
		w.visit(ann, w.says(ann, "Oops"))
		w.visit(ann, w.removes(ann, cy))
		w.visit(cy, w.sees(cy, "Oops"))
		var link string
		w.visit(ann, func() {
			err := ann.DeleteMessage(ctx, w.chat, w.idOf(w.last(ann)))
			w.must(err)
			link, _, err = ann.Invite(ctx, w.chat, 1, 0)
			w.must(err)
		})
		w.visit(cy, func() { w.join(cy, link) })
		w.visitInTurn(2, ann, cy)
		w.visit(cy, w.sees(cy, ""))
	})
}

func TestWhoReturnsLosesWhatWasDeletedWhileTheirLeaveWaited(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo", "Cy")
		ann, bo, cy := people[0], people[1], people[2]
		w.visit(bo, w.says(bo, "Oops"))
		w.visit(ann)
		w.visit(cy, w.sees(cy, "Oops"), func() { w.must(cy.LeaveChat(ctx, w.chat)) })
		w.visit(bo, func() { w.must(bo.DeleteMessage(ctx, w.chat, w.idOf(w.last(bo)))) })
		w.visitInTurn(2, ann, cy)
		var link string
		w.visit(ann, func() {
			var err error
			link, _, err = ann.Invite(ctx, w.chat, 1, 0)
			w.must(err)
		})
		w.visit(cy, func() { w.join(cy, link) })
		w.visitInTurn(2, ann, cy)
		w.visit(cy, w.sees(cy, ""))
	})
}
