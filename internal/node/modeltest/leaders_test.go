package modeltest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/ops"
)

// A removal that is killed at any write either has deleted the messages too, or has not happened.
func TestAKilledRemovalLeavesNoMessagesBehind(t *testing.T) {
	longtest.Only(t)
	for _, writes := range []int{1, 3, 5, 8, 12, 16, 22, 30, 40} {
		t.Run(fmt.Sprint(writes), func(t *testing.T) {
			withFamily(t, func(f *family) {
				f.write(f.cy, 2, 10)
				f.pass(time.Minute)
				f.ben.disk.planKill(anywhere, writes)
				err := f.ben.Expel(ctx, f.chat, f.cy.id, ops.ExpelOptions{DeleteMessages: true})
				f.ben.disk.planKill(anywhere, 0)
				f.ben.start()
				f.pass(time.Minute)
				texts, unreadable := f.ana.messages(f.chat)
				f.must(unreadable)
				areLeft := slices.ContainsFunc(texts, func(m demes.MessageView) bool { return !m.Deleted })
				if isMember := lists(f.ana.view(), f.cy.owner); isMember != areLeft || isMember && err == nil {
					t.Errorf("Cy is a member: %v; messages are left: %v; the call has returned %v", isMember, areLeft, err)
				}
			})
		})
	}
}

func TestTheOnlyVoteFollowsTheFoundersRole(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.must(f.ben.SetRole(ctx, f.chat, f.cy.owner.account, demes.RoleFounder))
		f.pass(time.Minute)
		f.requireVoters(f.ana, "after the hand-over", f.cy)
		f.ben.stop()
		f.enterBy(f.makeLink(f.cy), true)

		f.come(f.ben)
		f.pass(time.Minute)
		f.must(f.cy.Handover(ctx, f.chat, &f.ben.id))
		f.pass(5 * time.Minute)
		f.requireVoters(f.ana, "after the new founder has given it back", f.ben)
	})
}

func TestTheOnlyVoteFollowsAnAbsentFounderWhenBothAreOpen(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.cy.stop()
		f.must(f.ben.SetRole(ctx, f.chat, f.cy.owner.account, demes.RoleFounder))
		f.pass(time.Minute)
		f.requireVoters(f.ana, "while the new founder is away", f.ben)
		f.ben.stop()
		f.pass(time.Hour)
		f.come(f.ben, f.cy)
		f.pass(time.Minute)
		f.requireVoters(f.ana, "once both are open", f.cy)
	})
}

func TestTheOnlyVoteStaysWithASteadyHostWhenTheFounderChanges(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		door := f.addSteadyHost()
		f.must(f.ben.SetRole(ctx, f.chat, f.cy.owner.account, demes.RoleFounder))
		f.pass(time.Minute)
		f.requireVoters(f.ana, "after the hand-over", door)
	})
}
