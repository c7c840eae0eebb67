package featuretest

import (
	"net/http"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/notify/push"
	"github.com/demes-chat/demes/internal/notify/push/pushtest"
)

// wakeWorld is a chat of an installed member and two browsers, of which web has subscribed and is closed.
type wakeWorld struct {
	*mailWorld
	service       *pushtest.Service
	subscription  *pushtest.Browser
	ann, web, tab *nodetest.Person
}

func inWakeWorld(t *testing.T, test func(w *wakeWorld)) {
	inMailWorld(t, func(base *mailWorld) {
		w := &wakeWorld{mailWorld: base, service: &pushtest.Service{T: base.t, Origin: "https://push.example"}}
		w.ann = w.Add("Ann", w.withRelays, func(c *node.Config) { c.Pusher = push.NewWaker(push.Options{Transport: w.service}) })
		w.agree(w.ann, true)
		w.web, w.tab = w.browser("Web"), w.browser("Tab")
		w.found(w.ann)
		w.admit(w.ann, w.web)
		w.admit(w.ann, w.tab)
		w.subscription = w.service.Subscribe(w.wakeView().Key)
		w.must(w.web.Wake().Subscribe(w.subscription.Endpoint))
		w.closeBrowser()
		test(w)
	})
}

func (w *wakeWorld) wakeView() demes.WakeView {
	view, err := w.web.Wake().Subscription()
	w.must(err)
	return view
}

func (w *wakeWorld) closeBrowser() {
	time.Sleep(10 * time.Second)
	w.web.Kill()
	time.Sleep(time.Hour)
}

func (w *wakeWorld) annAgrees() {
	w.must(w.ann.ChangeNetworkSettings(ctx, demes.NetworkChange{WakeBrowsers: new(true)}))
}

// wantPushes has somebody write, and checks how many pushes follow within a minute.
func (w *wakeWorld) wantPushes(author *nodetest.Person, want int, why string) {
	w.t.Helper()
	author.Say(w.chat, why)
	time.Sleep(time.Minute)
	w.wantDrained(want, why)
}

func (w *wakeWorld) wantDrained(want int, why string) {
	w.t.Helper()
	got := w.subscription.Drain()
	if len(got) != want || want > 0 && got[0].Size > 0 {
		w.t.Errorf("%s: the pushes are %+v, want %d without content", why, got, want)
	}
}

func TestAClosedBrowserIsWokenIfBothHaveAgreed(t *testing.T) {
	inWakeWorld(t, func(w *wakeWorld) {
		w.wantPushes(w.ann, 0, "Ann has not agreed")
		w.annAgrees()
		w.ann.Kill()
		w.ann.Start()
		w.wantPushes(w.ann, 1, "both have agreed")
		w.wantPushes(w.ann, 0, "it was woken a minute ago")
		time.Sleep(10 * time.Minute)
		w.wantDrained(1, "the push that the rate limit has postponed")
		w.wantPushes(w.tab, 1, "the host pushes for another browser")

		w.web.Start()
		time.Sleep(5 * time.Second)
		w.wantPushes(w.ann, 0, "it is open")
		w.must(w.web.Wake().Unsubscribe())
		w.closeBrowser()
		w.wantPushes(w.ann, 0, "it has withdrawn its subscription")
	})
}

func TestAMutedChatWakesNoBrowser(t *testing.T) {
	longtest.OrRace(t)
	inWakeWorld(t, func(w *wakeWorld) {
		w.annAgrees()
		w.web.Start()
		_, err := w.web.SetDesk(ctx, w.chat, demes.DeskChange{Notify: new(demes.NotifyNone)})
		w.must(err)
		w.closeBrowser()
		w.wantPushes(w.ann, 0, "the chat is muted")
	})
}

func TestARemovalReplacesTheKeyOfASubscription(t *testing.T) {
	longtest.OrRace(t)
	inWakeWorld(t, func(w *wakeWorld) {
		w.annAgrees()
		w.web.Start()
		before := w.wakeView()
		w.closeBrowser()
		w.must(w.ann.RemoveMember(ctx, w.chat, w.tab.DeviceID))
		w.web.Start()
		time.Sleep(time.Minute)
		if after := w.wakeView(); after.Key == before.Key || after.Subscribed || !after.On {
			w.t.Errorf("the subscription was %+v, and is %+v", before, after)
		}
		w.closeBrowser()
		w.wantPushes(w.ann, 1, "the page was closed before it subscribed again")
		w.web.Start()
		w.subscription = w.service.Subscribe(w.wakeView().Key)
		w.must(w.web.Wake().Subscribe(w.subscription.Endpoint))
		w.closeBrowser()
		w.wantPushes(w.ann, 1, "it has subscribed with the new key")
	})
}

// reopenBriefly has the browser write a letter, and close. The others then cannot tell whether it is open.
func (w *wakeWorld) reopenBriefly() {
	w.web.Start()
	time.Sleep(5 * time.Second)
	w.web.Say(w.chat, "Anybody there?")
	time.Sleep(5 * time.Second)
	w.web.Kill()
}

func TestABrowserIsWokenBeforeTheAuthorMayClose(t *testing.T) {
	longtest.OrRace(t)
	inWakeWorld(t, func(w *wakeWorld) {
		w.annAgrees()
		w.tab.Kill()
		w.reopenBriefly()
		w.ann.Say(w.chat, "Yes")
		for m, start := w.last(w.ann), time.Now(); !m.Mailed; m = w.last(w.ann) {
			if !wording.IsUnsent(m) || time.Since(start) > time.Minute {
				w.t.Fatalf("after %v the message is %+v", time.Since(start), m)
			}
			time.Sleep(100 * time.Millisecond)
		}
		w.ann.Kill()
		w.wantDrained(1, "the sign said that DeMes can be closed")
	})
}

func TestAWaitingPushSurvivesTheEndOfItsSender(t *testing.T) {
	longtest.OrRace(t)
	for name, end := range map[string]func(w *wakeWorld){
		"quit": func(w *wakeWorld) { w.ann.Stop() },
		"kill": func(w *wakeWorld) {
			w.ann.Kill()
			time.Sleep(time.Hour)
			w.subscription.Drain() // Kill does not cut off the push service, and the old process may have reached it
			w.visit(w.ann)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWakeWorld(t, func(w *wakeWorld) {
				w.annAgrees()
				w.reopenBriefly()
				w.ann.Say(w.chat, "Yes")
				time.Sleep(3 * time.Second)
				w.wantDrained(0, "the browser may still answer")
				end(w)
				w.wantDrained(1, "it has not answered")
			})
		})
	}
}

func TestAnOpenBrowserGetsNoPushDuringAConversation(t *testing.T) {
	longtest.OrRace(t)
	inWakeWorld(t, func(w *wakeWorld) {
		w.annAgrees()
		w.web.Start()
		time.Sleep(5 * time.Second)
		w.web.Say(w.chat, "Here")
		for range 40 {
			time.Sleep(3 * time.Second)
			w.ann.Say(w.chat, "And another thing")
		}
		w.wantPushes(w.ann, 0, "the browser has acknowledged everything")
	})
}

func TestAFailedPushIsRetriedWithTheSameToken(t *testing.T) {
	longtest.OrRace(t)
	inWakeWorld(t, func(w *wakeWorld) {
		w.annAgrees()
		w.subscription.Answer(func(out http.ResponseWriter, _ *http.Request) { out.WriteHeader(http.StatusServiceUnavailable) })
		w.ann.Say(w.chat, "Hello")
		time.Sleep(time.Hour)
		failed := w.subscription.Drain()
		w.subscription.Answer(nil)
		time.Sleep(3 * time.Hour)
		got := w.subscription.Drain()
		if len(failed) < 3 || len(failed) > 20 || len(got) != 1 {
			w.t.Fatalf("%d attempts in the hour of the outage, and %d after it", len(failed), len(got))
		}
		if failed[0].Header.Get("Authorization") != got[0].Header.Get("Authorization") {
			w.t.Error("the retry has another token")
		}
	})
}

func TestABrowserReplacesASubscriptionThatHasEnded(t *testing.T) {
	longtest.OrRace(t)
	inWakeWorld(t, func(w *wakeWorld) {
		w.annAgrees()
		w.subscription.Answer(func(out http.ResponseWriter, _ *http.Request) { out.WriteHeader(http.StatusGone) })
		w.wantPushes(w.ann, 1, "the first attempt")
		time.Sleep(10 * time.Minute)
		w.wantPushes(w.ann, 0, "the subscription has ended")
		w.web.Start()
		time.Sleep(10 * time.Second)
		if view := w.wakeView(); view.Subscribed || !view.On {
			w.t.Fatalf("the browser's subscription is %+v", view)
		}
		w.subscription = w.service.Subscribe(w.wakeView().Key)
		w.must(w.web.Wake().Subscribe(w.subscription.Endpoint))
		w.closeBrowser()
		w.wantPushes(w.ann, 1, "it has subscribed again")
	})
}

func TestABrowserSeesWhetherAnybodyWakesIt(t *testing.T) {
	longtest.OrRace(t)
	inWakeWorld(t, func(w *wakeWorld) {
		w.web.Start()
		want := func(p *nodetest.Person, want demes.WakeState) {
			w.t.Helper()
			time.Sleep(time.Minute)
			if got := p.View(w.chat).Woken; got != want {
				w.t.Errorf("%s is woken by %q, want %q", p.Name, got, want)
			}
		}
		want(w.tab, "")
		want(w.web, demes.WokenByNobody)
		w.annAgrees()
		want(w.web, demes.WokenByMembers)
		w.must(w.ann.ChangeNetworkSettings(ctx, demes.NetworkChange{WakeBrowsers: new(false)}))
		want(w.web, demes.WokenByNobody)
		if !w.ann.NetworkSettings(ctx).WakeAsked {
			w.t.Error("a refusal does not count as an answer")
		}
	})
}
