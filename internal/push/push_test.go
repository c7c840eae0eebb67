package push

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/push/pushtest"
)

// scene is a chat of Ann and Bo. Ann's phone gets pushes.
type scene struct {
	*nodetest.World
	t         *testing.T
	ann, bo   *nodetest.Person
	chat      demes.ChatID
	service   *pushtest.Service
	sender    *Sender
	phone     *pushtest.Browser
	signedOut sync.Map
}

func inScene(t *testing.T, test func(*testing.T, *scene)) {
	synctest.Test(t, func(t *testing.T) {
		s := &scene{World: nodetest.ForTest(t), t: t, service: &pushtest.Service{T: t, Origin: "https://push.example.org"}}
		s.ann, s.bo = s.Add("Ann"), s.Add("Bo")
		s.chat = s.Group("Ducks", s.ann, s.bo)
		s.open()
		t.Cleanup(func() { s.sender.Close() })
		s.phone = s.subscribe("phone")
		test(t, s)
	})
}

func (s *scene) open() {
	words := func(notice demes.NotifyView, _ string) (string, string) {
		return notice.Title, fmt.Sprintf("%d %s: %s", notice.Count, notice.From, notice.Text)
	}
	isSignedIn := func(browser string) bool {
		_, out := s.signedOut.Load(browser)
		return !out
	}
	s.sender = Open(s.ann.Node, Options{Transport: s.service, Words: words}, isSignedIn, slog.New(slog.DiscardHandler))
}

func subscriptionOf(b *pushtest.Browser) Subscription {
	return Subscription{Endpoint: b.Endpoint, Key: b.Key, Auth: b.Auth}
}

func (s *scene) newBrowser() *pushtest.Browser {
	key, err := s.sender.Key()
	s.must(err)
	return s.service.Subscribe(key)
}

func (s *scene) subscribe(name string) *pushtest.Browser {
	b := s.newBrowser()
	s.must(s.sender.Subscribe(name, subscriptionOf(b), false))
	return b
}

func (s *scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// gets waits until pushes are due, and compares the texts of those that a browser has got.
func (s *scene) gets(b *pushtest.Browser, when string, want ...string) []pushtest.Push {
	s.t.Helper()
	time.Sleep(pushDelay + time.Second)
	synctest.Wait()
	pushes := b.Drain()
	var got []string
	for _, push := range pushes {
		got = append(got, push.Body)
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s: the pushes are %q, want %q", when, got, want)
	}
	return pushes
}

// settled has Bo write, and waits until Ann has the message.
func (s *scene) settled(text string) demes.EventID {
	id := s.bo.Say(s.chat, text)
	s.Settle(s.chat, id, s.ann, s.bo)
	return id
}

func status(code int, retryAfter string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", retryAfter)
		w.WriteHeader(code)
	}
}

func TestServiceSeesNeitherTextNorLengthNorChat(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		tablet := s.subscribe("tablet")
		s.settled("hi")
		short, other := s.gets(s.phone, "a message", "1 Bo: hi")[0], s.gets(tablet, "a message", "1 Bo: hi")[0]
		s.settled(strings.Repeat("🦆", 2000))
		long := s.gets(s.phone, "a long message", "1 Bo: "+strings.Repeat("🦆", 200)+"…")[0]
		if short.Chat != s.chat.String() || short.Title != "Ducks" || short.Size != bodySize || long.Size != bodySize {
			t.Errorf("got %+v and %d bytes", short, long.Size)
		}
		for _, name := range []string{"Topic", "Authorization", "TTL"} {
			if a, b := short.Header.Get(name), long.Header.Get(name); a != b {
				t.Errorf("%s changes from %s to %s", name, a, b)
			}
		}
		if topic := short.Header.Get("Topic"); topic == "" || topic == other.Header.Get("Topic") || strings.Contains(s.chat.String(), topic) {
			t.Errorf("the topic %s names the chat", topic)
		}
	})
}

func TestOnlyWhatTheUserWantsIsPushed(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		ctx := t.Context()
		s.settled("one")
		s.settled("two")
		s.gets(s.phone, "two messages at once", "2 Bo: two")

		s.ann.Say(s.chat, "mine")
		s.gets(s.phone, "the user's own message")

		for range 4 {
			s.settled("seen")
			time.Sleep(pushDelay / 2)
			s.must(s.ann.MarkRead(ctx, s.chat, s.ann.View(s.chat).Position))
			time.Sleep(pushDelay / 4)
		}
		s.gets(s.phone, "messages that the user reads as they come")

		s.settled("seen")
		s.must(s.ann.MarkRead(ctx, s.chat, s.ann.View(s.chat).Position))
		time.Sleep(pushDelay / 2)
		s.settled("missed")
		s.gets(s.phone, "a message after one that was read", "1 Bo: missed")

		for i := range 3 * maxQueuedPerChat {
			s.bo.Say(s.chat, fmt.Sprint(i))
			time.Sleep(pushDelay / (4 * maxQueuedPerChat))
		}
		s.gets(s.phone, "many messages", "24 Bo: 23")

		s.settled("stays")
		s.must(s.bo.DeleteMessage(ctx, s.chat, s.settled("oops")))
		s.gets(s.phone, "a message that was deleted at once", "1 Bo: stays")
		s.must(s.bo.EditMessage(ctx, s.chat, s.settled("at six"), "at seven"))
		s.gets(s.phone, "a message that was edited at once", "1 Bo: at seven")

		s.must(s.ann.SetSettings(ctx, s.chat, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
		s.gets(s.phone, "a change of the settings")
		s.settled("secret")
		s.gets(s.phone, "a disappearing message", "1 Bo: ")

		s.settled("just before")
		_, err := s.ann.SetDesk(ctx, s.chat, demes.DeskChange{MutedUntil: new(time.Now().Add(time.Hour))})
		s.must(err)
		s.settled("after")
		s.gets(s.phone, "a muted chat")
	})
}

func TestRequestsAndBlockedPeopleAreNotPushed(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		asked, err := s.bo.Message(t.Context(), "Geese", []demes.AccountID{s.ann.AccountID})
		s.must(err)
		id, _ := demes.ParseChatID(asked.ID)
		s.Until("Ann has the request", func() bool {
			view, err := s.ann.Chat(t.Context(), id)
			return err == nil && view.Request != nil
		})
		s.Settle(id, s.bo.Say(id, "come"), s.ann, s.bo)
		s.gets(s.phone, "the first message of somebody known", "1 Bo: come")
		s.Settle(id, s.bo.Say(id, "do come"), s.ann, s.bo)
		s.gets(s.phone, "a request")
		s.must(s.ann.SetBlocked(t.Context(), s.bo.AccountID, true))
		s.bo.Say(s.chat, "hello?")
		s.gets(s.phone, "a blocked person")
	})
}

func TestBusyServiceIsTriedAgainMoreAndMoreSlowly(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.phone.Answer(status(http.StatusServiceUnavailable, ""))
		s.settled("hi")
		time.Sleep(20 * time.Second)
		var gaps []time.Duration
		tries := s.phone.Drain()
		for i := 1; i < len(tries); i++ {
			gaps = append(gaps, tries[i].At.Sub(tries[i-1].At))
		}
		if want := []time.Duration{2 * time.Second, 4 * time.Second, 8 * time.Second}; !slices.Equal(gaps, want) || s.sender.List()[0].Problem != "status 503" {
			t.Fatalf("tried after %v, want %v; %+v", gaps, want, s.sender.List())
		}
		s.phone.Answer(status(http.StatusTooManyRequests, "45"))
		time.Sleep(15 * time.Second)
		refused := s.phone.Drain()
		s.phone.Answer(nil)
		s.settled("again")
		time.Sleep(45 * time.Second)
		got := s.gets(s.phone, "after the wait", "2 Bo: again")
		if len(refused) != 1 || got[0].At.Sub(refused[0].At) != 45*time.Second || s.sender.List()[0].Problem != "" {
			t.Errorf("refused %+v, then %+v; %+v", refused, got, s.sender.List())
		}
	})
}

func TestRefusedPushIsNotRepeated(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.phone.Answer(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "Bad\x1bToken", http.StatusForbidden) })
		s.settled("hi")
		s.gets(s.phone, "a refusal", "1 Bo: hi")
		s.gets(s.phone, "later")
		if got := s.sender.List()[0]; got.Problem != "status 403 BadToken" || got.Service == "" {
			t.Errorf("the status is %+v", got)
		}
	})
}

func TestSlowServiceDelaysNobody(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		slow := s.subscribe("a slow one")
		slow.Answer(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		for _, text := range []string{"one", "two"} {
			s.settled(text)
			s.gets(s.phone, "beside a slow service", "1 Bo: "+text)
		}
		began := time.Now()
		s.sender.Close()
		if time.Since(began) > 0 || len(slow.Drain()) != 1 {
			t.Errorf("closing took %s", time.Since(began))
		}
	})
}

func TestEndedSubscriptionIsDroppedAndRenewed(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		for _, code := range []int{http.StatusNotFound, http.StatusGone} {
			old := s.phone
			old.Answer(status(code, ""))
			s.settled("one")
			s.gets(old, "the end", "1 Bo: one")
			s.settled("two")
			s.gets(old, "after the end")
			if stored, _ := s.ann.PushState(); strings.Contains(string(stored), old.Endpoint) || s.sender.List()[0].Service != "" {
				t.Errorf("after %d, the subscription is kept", code)
			}
			s.phone = s.newBrowser()
			s.must(s.sender.Subscribe("phone", subscriptionOf(s.phone), true))
		}
		s.settled("three")
		changed := s.newBrowser()
		s.must(s.sender.Subscribe("phone", subscriptionOf(changed), true))
		s.gets(changed, "a change while a push waits", "1 Bo: three")
		s.gets(s.phone, "the subscription before the change")

		s.must(s.sender.Unsubscribe("phone"))
		if err := s.sender.Subscribe("phone", subscriptionOf(changed), true); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("renewing turns push on again: %v", err)
		}
		s.settled("four")
		s.gets(changed, "turned off")
	})
}

func TestSubscriptionsOutliveTheNodeButNotTheirBrowser(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.must(s.sender.Subscribe("the phone, signed in anew", subscriptionOf(s.phone), false))
		lost := s.subscribe("lost")
		s.sender.Close()
		s.ann.Stop()
		s.ann.Start()
		s.open()
		s.Ready(s.chat, s.ann, s.bo)
		s.settled("back")
		s.signedOut.Store("lost", true)
		s.gets(s.phone, "after a restart", "1 Bo: back")
		s.gets(lost, "signed out")
		if all := s.sender.List(); len(all) != 1 {
			t.Errorf("listed %+v", all)
		}
	})
}

func TestTokenIsRenewedBeforeItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key, _ := newKey()
		by, _ := newSigner(key)
		service := &pushtest.Service{T: t, Origin: "https://push.example.org"}
		b, tokens := service.Subscribe(by.public), map[string]bool{}
		for range 26 {
			post(t.Context(), Options{Transport: service}.newClient(), by, subscriptionOf(b), "chat", []byte("{}"), time.Second)
			tokens[b.Drain()[0].Header.Get("Authorization")] = true
			time.Sleep(time.Hour)
		}
		if len(tokens) != 13 {
			t.Errorf("%d tokens in 26 hours, want 13", len(tokens))
		}
	})
}

func TestOnlyGoogleGetsNoTopic(t *testing.T) {
	for host, want := range map[string]bool{
		"fcm.googleapis.com": true, "FCM.googleapis.com.": true, "jmt17.google.com": true,
		"web.push.apple.com": false, "updates.push.services.mozilla.com": false, "notgoogle.com": false,
	} {
		if got := throttlesTopics(host); got != want {
			t.Errorf("%s: %v, want %v", host, got, want)
		}
	}
}
