package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// hasFailedJoins checks that somebody is shown n failed joins, each with its reason and its inviter.
func (w *mailWorld) hasFailedJoins(p *nodetest.Person, n int) func() {
	return func() {
		w.t.Helper()
		failed := p.FailedJoins(ctx)
		if len(failed) != n || len(p.WaitingJoins(ctx)) > 0 {
			w.t.Fatalf("%s has the failed joins %+v, want %d; waiting are %+v", p.Name, failed, n, p.WaitingJoins(ctx))
		}
		for _, v := range failed {
			if v.Problem == nil || v.Problem.Code == demes.CodeUnknownJoin || v.InvitedBy == "" {
				w.t.Errorf("the failed join is %+v", v)
			}
		}
	}
}

// refusedByMail has a guest ask with a link that the inviter has cancelled. It returns the join, whose refusal
// waits in the mailbox.
func (w *mailWorld) refusedByMail(inviter, guest *nodetest.Person) (join string) {
	var link string
	w.visit(inviter, func() {
		link = w.invite(inviter, 1)
		open, err := inviter.Invites(ctx, w.chat)
		w.must(err)
		w.must(inviter.CancelInvite(ctx, w.chat, open[0].ID))
	})
	w.visit(guest, func() { join = w.join(guest, link) })
	w.visit(inviter)
	return join
}

func TestARefusalByMailStaysUntilItIsDismissed(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		join := w.refusedByMail(ann, bo)
		w.visit(bo, w.hasFailedJoins(bo, 1))
		w.forget()
		w.visit(bo, w.hasFailedJoins(bo, 1), func() { w.must(bo.CancelJoin(ctx, join)) }, w.hasFailedJoins(bo, 0))
		w.visit(bo, w.hasFailedJoins(bo, 0))
	})
}

func TestARefusalIsDroppedWhenTheGuestGetsIn(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.refusedByMail(ann, bo)
		w.visit(bo, w.hasFailedJoins(bo, 1))
		w.joinByMail(ann, bo)
		w.visit(bo, w.hasFailedJoins(bo, 0))
	})
}

func TestAnUnansweredRequestThatHasExpiredStaysAndACancelledOneDoesNot(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 2) })
		w.visit(bo, func() { w.join(bo, link) })
		w.visit(cy, func() { w.must(cy.CancelJoin(ctx, w.join(cy, link))) })
		time.Sleep(30 * day)
		w.visit(bo, func() { time.Sleep(5 * time.Minute) }, w.hasFailedJoins(bo, 1))
		w.visit(bo, w.hasFailedJoins(bo, 1))
		w.visit(cy, w.hasFailedJoins(cy, 0))
	})
}

func TestAGuestWhoCancelsAMailedRequestLeavesAgain(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 1) })
		w.visit(bo, func() {
			join := w.join(bo, link)
			time.Sleep(time.Minute)
			w.must(bo.CancelJoin(ctx, join))
		})
		w.visitInTurn(3, ann, bo)
		w.visit(bo, w.hasChats(bo, 0), w.hasFailedJoins(bo, 0))
		w.visit(ann, func() {
			if members := ann.View(w.chat).Members; len(members) != 1 {
				t.Errorf("Ann lists %+v", members)
			}
		})
	})
}
