package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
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
		w.web.Start()
		before := w.wakeView()
		w.closeBrowser()
		w.must(w.ann.RemoveMember(ctx, w.chat, w.tab.DeviceID))
		w.web.Start()
		time.Sleep(time.Minute)
		if after := w.wakeView(); after.Key == before.Key || after.Subscribed || !after.On {
			t.Errorf("the subscription was %+v, and is %+v", before, after)
		}
	})
}
