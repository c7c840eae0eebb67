package modeltest

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func clubScene(t *testing.T, plan clubPlan, story func(*club)) {
	longtest.Only(t)
	reportDense(t, playFamily(t, 0, byPushOnly, func(f *familyWorld) { story(newClub(f, plan)) }))
}

func TestAGuestIsWelcomedAlthoughThePosterDoesNotNameTheVoter(t *testing.T) {
	clubScene(t, clubPlan{steady: steadyAfterPoster}, func(c *club) { c.finish(c.beginGuest()) })
}

func TestAGuestIsWelcomedAlthoughTheInviteDoesNotNameTheVoter(t *testing.T) {
	clubScene(t, clubPlan{steady: steadyNever}, func(c *club) {
		link := c.makeLink(c.phones[2])
		c.addSteadyHost()
		c.finish(c.enters(c.openLink(link, c.newPerson(), byPushOnly)))
	})
}

func TestAVoterWhoWantsOnlyMentionsIsWokenForAGuest(t *testing.T) {
	clubScene(t, clubPlan{steady: steadyNever}, func(c *club) {
		c.wantOnlyMentions(c.founder)
		c.finish(c.beginGuest())
	})
}

func TestAMutedAdminIsWokenForAnApprovalOnlyIfAllAre(t *testing.T) {
	clubScene(t, clubPlan{approval: true, steady: steadyBeforePoster}, func(c *club) {
		mute := func(p *phone) {
			c.visit(p, func() { c.must(errorOf(p.SetDesk(ctx, c.chat, demes.DeskChange{Notify: new(demes.NotifyNone)}))) })
		}
		mute(c.admins[0])
		c.requireVisits(2, c.beginGuest()) // of the other admin, and of the guest
		mute(c.admins[1])
		c.finish(c.beginGuest())
	})
}

func TestAllOfAClubLoseTheTextsOfARemovedPerson(t *testing.T) {
	clubScene(t, clubPlan{approval: true, steady: steadyNever}, func(c *club) {
		_ = c.fill(clubSize) && c.finish(c.beginNewAdmin()) && c.finish(c.beginNewFounder()) && c.finish(c.beginExpulsion())
	})
}
