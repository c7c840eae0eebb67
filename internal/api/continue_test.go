package api

import (
	"crypto/ed25519"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestAChatGoesOnWithoutThoseWhoAreGone(t *testing.T) {
	longtest.OrRace(t)
	for _, body := range []string{"", "{}", `{"without":[]}`, `{"without":null}`, `{"without":["BO","CY"]}`} {
		synctest.Test(t, func(t *testing.T) {
			w := nodetest.ForTest(t)
			ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
			s, chat := serverOf(t, ann), w.Group("Ducks", ann, bo, cy).String()
			bo.Kill()
			cy.Kill()
			time.Sleep(time.Minute)
			if gone := viewOf(t, s, chat).CanContinue; len(gone) != 2 {
				t.Fatalf("the chat can go on without %v, want two", gone)
			}
			goOn := func(body string) ask { return ask{method: "POST", path: "chats/" + chat + "/continue", body: body} }
			refused(t, s, 404, demes.CodeUnknownMember, goOn(`{"without":["nobody"]}`))
			for _, wrong := range []string{`{"without":["` + ann.DeviceID.String() + `"]}`, `{"without":"x"}`, `{"without":[1]}`, `{"without":{}}`} {
				refused(t, s, 400, demes.CodeBadInput, goOn(wrong))
			}
			var done continueOutput
			carriedOut(t, s, goOn(strings.NewReplacer("BO", bo.DeviceID.String(), "CY", cy.DeviceID.String()).Replace(body)), &done)
			if mode := viewOf(t, s, chat).Mode; done.Chat != chat || mode != demes.ModeSettled {
				t.Errorf("%q: answer %+v, then the chat is %s", body, done, mode)
			}
		})
	}
}

// lossy is a transport whose frames get lost while muted is set. Its heartbeats still arrive.
type lossy struct {
	node.Transport
	muted *atomic.Bool
}

func (l lossy) Send(to demes.DeviceID, frame []byte) bool {
	return l.muted.Load() || l.Transport.Send(to, frame)
}

func TestAChatGoesOnWithoutAStalledHost(t *testing.T) {
	longtest.OrRace(t)
	for _, body := range []string{"", `{"without":["BO"]}`} {
		synctest.Test(t, func(t *testing.T) {
			w := nodetest.ForTest(t)
			var muted atomic.Bool
			bo, ann := w.Add("Bo"), w.Add("Ann", func(c *node.Config) {
				open := c.OpenTransport
				c.OpenTransport = func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
					transport, err := open(key, handler)
					return lossy{transport, &muted}, err
				}
			})
			s, chat := serverOf(t, ann), w.Group("Ducks", bo, ann)
			muted.Store(true)
			ann.Say(chat, "Does this get through?")
			time.Sleep(time.Minute)
			if view := viewOf(t, s, chat.String()); view.Host == nil || view.Host.Name != "Bo" || !slices.Equal(view.CanContinue, []demes.Peer{*view.Host}) {
				t.Fatalf("%v hosts, and the chat can go on without %v; want Bo for both", view.Host, view.CanContinue)
			}
			carriedOut(t, s, ask{method: "POST", path: "chats/" + chat.String() + "/continue", body: strings.Replace(body, "BO", bo.DeviceID.String(), 1)}, nil)
			if view := viewOf(t, s, chat.String()); view.Host == nil || view.Host.Name != "Ann" || view.CanContinue != nil {
				t.Errorf("%q: %v hosts, and the chat can go on without %v; want this device, and nobody", body, view.Host, view.CanContinue)
			}
		})
	}
}

// TestADeviceJoinsTheOthersOnItsUsersWord: Cy came while Ann was away, and Bo, who knew both, has left.
func TestADeviceJoinsTheOthersOnItsUsersWord(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		chat := w.Group("Ducks", bo, ann)
		joinThem := ask{method: "POST", path: "chats/" + chat.String() + "/join-them"}
		refused(t, serverOf(t, ann), 409, demes.CodeWrongPhase, joinThem)

		ann.Stop()
		cy.Enter(bo.Link(chat))
		w.Ready(chat, bo, cy)
		if err := bo.LeaveChat(t.Context(), chat); err != nil {
			t.Fatal(err)
		}
		w.Until("Bo is out", func() bool { return len(cy.View(chat).Members) == 2 })
		w.Ready(chat, cy)
		bo.Stop()
		ann.Start()
		s := serverOf(t, ann)
		time.Sleep(2 * time.Minute)
		apart := viewOf(t, s, chat.String()).Apart
		if apart == nil || apart.Step != demes.ApartConfirm || len(apart.People) != 1 || apart.People[0].Name != "Cy" {
			t.Fatalf("apart is %+v, want Ann asked about Cy", apart)
		}
		want(t, s, 202, joinThem, nil)
		w.Ready(chat, ann, cy)
	})
}

func TestThePeopleWhoAreApartAreNeverNull(t *testing.T) {
	view := route.WholeChat(demes.ChatView{Apart: &demes.ApartView{Step: demes.ApartAskInvite}})
	if view.Apart.People == nil {
		t.Errorf("apart is %#v, want an empty list of people", view.Apart)
	}
}
