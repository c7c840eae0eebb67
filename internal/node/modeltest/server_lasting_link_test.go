package modeltest

import (
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAGuestOfThePosterWakesTheAdminsAndThenTheVoter(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.must(f.ben.SetRole(ctx, f.chat, f.ana.owner.account, demes.RoleAdmin))
		poster, err := f.ben.InviteLasting(ctx, f.chat, admission.LastingOptions{})
		f.must(err)
		link, err := wire.GetLink(poster.Link)
		f.must(err)
		if relay := link.GetContacts()[0].GetRelays()[0]; relay != wire.WithoutPass(relay) {
			t.Errorf("the link has the server's pass: %s", relay)
		}
		f.pass(time.Second)
		cy, ana, ben := f.subscribeAndClose(f.cy), lockScreen{Browser: f.subscribeAndClose(f.ana)}, lockScreen{Browser: f.subscribeAndClose(f.ben)}
		guest := f.addResident(daily)
		_, err = guest.Join(ctx, poster.Link, "", "")
		f.must(err)
		f.pass(readTime)
		wantJoinPush := func(screen lockScreen) {
			t.Helper()
			if notification, _ := f.lastNotification(screen); notification.Step != push.StepJoin {
				t.Errorf("the push is %+v, want one for a join", notification)
			}
		}
		wantJoinPush(ana)
		wantJoinPush(ben)
		f.wantPushes(cy, pushAim, 0, "a member who is no admin")
		if waiting := guest.WaitingJoins(ctx); len(waiting) != 1 || !strings.HasPrefix(waiting[0].Problem.Detail, "An admin") {
			t.Errorf("the guest waits for %+v", waiting)
		}

		f.come(f.ana)
		f.must(f.ana.DecideKnock(ctx, f.chat, guest.id, true))
		f.pass(readTime)
		f.ana.stop()
		wantJoinPush(ben)
		f.come(f.ben)
		f.pass(readTime)
		if !lists(guest.view(), guest.owner) {
			t.Errorf("the guest waits for %+v", guest.WaitingJoins(ctx))
		}
	})
}
