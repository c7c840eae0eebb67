package modeltest

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/push"
	"github.com/demes-chat/demes/internal/push/pushtest"
	"github.com/demes-chat/demes/internal/wire"
)

// pushService is a world's push service, which exists from the first subscription.
type pushService struct {
	atomic.Pointer[pushtest.Service]
}

func (s *pushService) RoundTrip(r *http.Request) (*http.Response, error) {
	return s.Load().RoundTrip(r)
}

func (w *world) newPusher() *push.Waker { return push.NewWaker(push.Options{Transport: &w.pushes}) }

// pushAim is the virtual time within which a push follows its reason.
const pushAim = 5 * time.Second

// subscribeAndClose turns a browser's notifications on, and closes it.
func (f *family) subscribeAndClose(r *resident) *pushtest.Browser {
	f.pushes.CompareAndSwap(nil, &pushtest.Service{T: f.t, Origin: "https://push.example"})
	view, err := r.Wake().Subscription()
	f.must(err)
	b := f.pushes.Load().Subscribe(view.Key)
	f.must(r.Wake().Subscribe(b.Endpoint, b.Key, b.Auth))
	f.pass(10 * time.Second)
	if got := r.view().Woken; got != demes.WokenByServer {
		f.fatalf("%s is woken by %q, want the server", r.name, got)
	}
	r.stop()
	return b
}

func (f *family) wantPushes(b *pushtest.Browser, within time.Duration, want int, why string) {
	f.t.Helper()
	f.pass(within)
	got := b.Drain()
	if len(got) != want {
		f.t.Errorf("%s: %d pushes, want %d", why, len(got), want)
	}
	if len(got) > 0 && got[0].Size == 0 {
		f.t.Errorf("%s: the push has no body", why)
	}
}

// hide cuts a browser's links, and leaves it the mailbox.
func (d *device) hide() { d.endpoint.Load().SetFaults([]wire.Fault{{Cut: true}}) }

func TestServerPushesToClosedBrowsersAtItsRate(t *testing.T) {
	withFamily(t, func(f *family) {
		cy := f.subscribeAndClose(f.cy)
		f.write(f.ana, 1, 10)
		f.wantPushes(cy, pushAim, 1, "a message")
		f.write(f.ben, 3, 10)
		f.wantPushes(cy, pushAim, 1, "three at once")
		f.write(f.ben, 1, 10)
		f.pass(time.Second)
		f.close()
		f.server.stop()
		f.server.start()
		f.wantPushes(cy, pushAim, 1, "after a restart")
		f.come(f.residents...)
		f.write(f.ana, 1, 10)
		f.wantPushes(cy, 2*pushAim, 0, "while it is open")
		f.cy.stop()
		f.ben.stop()
		f.ana.hide()
		f.write(f.ana, 1, 10)
		f.wantPushes(cy, pushAim, 1, "a hidden page's message")
	})
}

func TestANewcomerIsNeverToldThatNobodyWakesIt(t *testing.T) {
	withFamily(t, func(f *family) {
		f.subscribeAndClose(f.cy)
		f.must(f.ben.ServerRequests().Answer(f.chat, true))
		group := f.chatID(f.ben.Message(ctx, "Geese", []demes.AccountID{f.ana.owner.account}))
		f.requireUse(group, f.ben)
		link, _, err := f.ben.Invite(ctx, group, 1, time.Hour)
		f.must(err)
		f.come(f.cy)
		f.cy.hide() // the server's offer needs a link
		_, err = f.cy.Join(ctx, link, "", "")
		f.must(err)
		view := func() demes.ChatView {
			v, _ := f.cy.Chat(ctx, group)
			return v
		}
		f.await("Cy is in", func() bool { return view().Phase == demes.PhaseLive })
		f.pass(10 * time.Second)
		if got := view().Woken; got != "" {
			f.fatalf("before the server's offer, Cy is told that %s wakes it", got)
		}
		f.cy.endpoint.Load().SetFaults(nil)
		f.await("the server wakes Cy", func() bool { return view().Woken == demes.WokenByServer })
	})
}

func TestServerPushesOnceForARequestAndNothingForMutesAndBlocks(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		request := f.agreeAndMessage(f.ben, f.cy)
		f.requireUse(request, f.ben, f.cy)
		f.must(f.cy.SetBlocked(ctx, f.ana.owner.account, true))
		cy := f.subscribeAndClose(f.cy)
		f.sayIn(f.ben.device, request)
		f.wantPushes(cy, 2*pushAim, 1, "the first message of a chat request")
		f.sayIn(f.ben.device, request)
		f.wantPushes(cy, pushHorizon, 0, "its second")
		f.write(f.ana, 1, 10)
		f.wantPushes(cy, 2*pushAim, 0, "a blocked person")
		f.come(f.cy)
		f.must(f.cy.AcceptChat(ctx, request))
		_, err := f.cy.SetDesk(ctx, f.chat, demes.DeskChange{Notify: new(demes.NotifyNone)})
		f.must(err)
		f.pass(time.Second / 2)
		f.cy.kill()
		f.write(f.ben, 1, 10)
		f.wantPushes(cy, 2*pushAim, 0, "a muted chat")
		f.sayIn(f.ben.device, request)
		f.wantPushes(cy, pushAim, 1, "an accepted chat")
	})
}

func TestServerPushesEndBothWaysWithARemoval(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		ana, cy := f.subscribeAndClose(f.ana), f.subscribeAndClose(f.cy)
		f.remove(f.ben, f.cy)
		f.pass(time.Minute)
		f.ben.stop()
		ana.Drain()
		f.pass(5 * time.Minute)
		f.cy.setOffline(true)
		f.cy.start()
		f.write(f.cy, 1, 10)
		f.cy.setOffline(false)
		f.wantPushes(ana, time.Minute, 0, "a removed person's message")
		f.cy.stop()
		f.come(f.ben)
		f.write(f.ben, 1, 10)
		f.wantPushes(cy, 2*pushAim, 0, "to a removed person")
		f.wantPushes(ana, 0, 1, "to a member")
	})
}

func TestServerPushesKeepTheirKeyWhenAMemberIsRemoved(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		ana := f.subscribeAndClose(f.ana)
		f.remove(f.ben, f.cy)
		f.come(f.ana)
		f.pass(time.Minute)
		if view, _ := f.ana.Wake().Subscription(); !view.Subscribed {
			f.fatalf("Ana's page has to subscribe again, although no member has her subscription")
		}
		f.ana.stop()
		ana.Drain()
		f.write(f.ben, 1, 10)
		f.wantPushes(ana, pushAim, 1, "after the removal")
	})
}

func TestServerPushesGetANewKeyWhenAServerIsRemoved(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		old := f.subscribeAndClose(f.cy)
		f.come(f.cy)
		f.server.stop()
		f.pass(time.Minute)
		f.addServerBySetupLink()
		f.requireUse(f.chat, f.residents...)
		f.pass(time.Minute)
		if view, _ := f.cy.Wake().Subscription(); view.Subscribed || f.cy.view().Woken != "" {
			f.fatalf("nothing makes Cy's page subscribe again")
		}
		f.cy.stop()
		old.Drain()
		f.write(f.ben, 1, 10)
		f.wantPushes(old, pushAim, 1, "before the new subscription")
		f.come(f.cy)
		renewed := f.subscribeAndClose(f.cy)
		f.write(f.ben, 1, 10)
		f.wantPushes(renewed, pushAim, 1, "to the new subscription")
		f.wantPushes(old, 0, 0, "to the old subscription")
	})
}

func TestServerPushesAreRetriedWithTheSameToken(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		cy := f.subscribeAndClose(f.cy)
		cy.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
		f.write(f.ana, 1, 10)
		f.pass(time.Minute)
		f.close()
		f.world.pass(time.Hour) // the server keeps running
		failed := cy.Drain()
		cy.Answer(nil)
		f.world.pass(3 * time.Hour)
		got := cy.Drain()
		if len(failed) < 3 || len(failed) > 20 || len(got) != 1 {
			f.fatalf("%d attempts in the hour of the outage, and %d after it", len(failed), len(got))
		}
		if failed[0].Header.Get("Authorization") != got[0].Header.Get("Authorization") {
			f.fatalf("the retry has another token")
		}
	})
}

func TestServerPushesToTheVoterForAGuestWhoIsAlone(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		cancelled, link := f.makeLink(f.ben), f.makeLink(f.ben)
		f.must(f.ben.CancelInvite(ctx, f.chat, f.ben.InviteID(cancelled)))
		ana, ben := f.subscribeAndClose(f.ana), f.subscribeAndClose(f.ben)
		f.cy.stop()
		f.askToJoin(f.ben, cancelled, daily)
		f.wantPushes(ben, time.Minute, 0, "a cancelled link")
		f.askToJoin(f.ben, link, daily)
		f.wantPushes(ben, pushAim, 1, "an open link")
		f.wantPushes(ben, 10*time.Minute, 0, "while the guest waits")
		f.wantPushes(ana, 0, 0, "to a member without a vote")
	})
}

func TestServerPushesForAnInstalledMember(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.addResident(daily).stop() // the last name that has a browser
		laptop := f.askToJoin(f.ben, f.makeLink(f.ben), daily)
		f.waitUntil(time.Minute, laptop.isMember)
		cy := f.subscribeAndClose(f.cy)
		f.write(laptop, 1, 10)
		f.wantPushes(cy, time.Minute, 1, "an installed member's message")
	})
}

func TestServerPushesAfterItsReplacementAndRetries(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.subscribeAndClose(f.cy)
		f.come(f.cy)
		f.server.stop()
		f.pass(time.Minute)
		f.addServerBySetupLink()
		f.requireUse(f.chat, f.residents...)
		f.pass(time.Minute)             // the removal of the lost server replaces the key
		cy := f.subscribeAndClose(f.cy) // as the page does with a new key
		cy.Answer(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "30")
			w.WriteHeader(http.StatusTooManyRequests)
		})
		f.write(f.ana, 1, 10)
		f.wantPushes(cy, pushAim, 1, "from the new server")
		cy.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusGone) })
		f.wantPushes(cy, time.Minute, 1, "the retry")
		f.come(f.cy)
		if view, _ := f.cy.Wake().Subscription(); view.Subscribed {
			f.fatalf("Cy keeps a subscription that has ended")
		}
	})
}
