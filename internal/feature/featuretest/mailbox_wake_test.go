package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/push"
	"github.com/demes-chat/demes/internal/push/pushtest"
)

func TestWithoutAServerABrowserIsToldThatNobodyWakesIt(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		service := &pushtest.Service{T: w.t, Origin: "https://push.example"}
		ann := w.Add("Ann", w.withRelays, func(c *node.Config) { c.Pusher = push.NewWaker(push.Options{Transport: service}) })
		w.agree(ann, true)
		web := w.browser("Web")
		w.found(ann)
		w.admit(ann, web)
		if got := web.View(w.chat).Woken; got != "" {
			w.t.Errorf("before it subscribes, the browser is woken by %q", got)
		}

		view, err := web.Wake().Subscription()
		w.must(err)
		subscription := service.Subscribe(view.Key)
		w.must(web.Wake().Subscribe(subscription.Endpoint, subscription.Key, subscription.Auth))
		web.Say(w.chat, "Tell me")
		time.Sleep(time.Minute)
		if got := web.View(w.chat).Woken; got != demes.WokenByNobody {
			w.t.Errorf("the browser is woken by %q, want nobody", got)
		}

		web.Kill()
		ann.Say(w.chat, "News")
		time.Sleep(time.Hour)
		if got := subscription.Drain(); len(got) > 0 {
			w.t.Errorf("a member has sent the pushes %+v", got)
		}
		w.visit(web, w.sees(web, "Tell me", "News"))
	})
}
