package api

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/push"
	"github.com/demes-chat/demes/internal/push/pushtest"
)

const (
	frontHost = "chat.example.org"
	iPhone    = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 Version/18.0 Mobile/15E148 Safari/604.1"
)

func behindProxy(t *testing.T, p *nodetest.Person, options push.Options, changes ...func(*Config)) *Server {
	cfg := Config{Node: p.Node, Port: testPort, Token: testToken, Origin: "https://" + frontHost, Push: options}
	for _, change := range changes {
		change(&cfg)
	}
	s := New(cfg)
	t.Cleanup(s.Close)
	return s
}

// newPairing returns the long secret and the typed code of a new pairing.
func newPairing(t *testing.T, s *Server) (long, typed string) {
	t.Helper()
	var made signin.PairingCode
	want(t, s, 201, ask{method: "POST", path: "pairing"}, &made)
	long, isAtOrigin := strings.CutPrefix(made.URL, "https://"+frontHost+"/#pair=")
	if !isAtOrigin || !strings.HasPrefix(made.QRSVG, "<svg") {
		t.Fatalf("made %+v", made)
	}
	return long, made.Code
}

// pairing is the request with which a page pairs.
func (p *page) pairing(code string) ask {
	public, _ := p.key.PublicKey.Bytes()
	body := fmt.Sprintf(`{"pairing":%q,"key":%q}`, code, base64.StdEncoding.EncodeToString(public))
	return ask{method: "POST", path: "session", body: body, host: frontHost, token: "-", header: map[string]string{"User-Agent": iPhone}}
}

func TestPairingSignsInOneBrowserThatCanBeSignedOut(t *testing.T) {
	s, phone := behindProxy(t, nodetest.ForTest(t).Add("Ann"), push.Options{}), newPage(t)
	long, typed := newPairing(t, s)
	elsewhere := phone.pairing(long)
	elsewhere.host = testHost
	refused(t, s, 401, problem.CodeSession, elsewhere)
	refused(t, s, 400, demes.CodeBadInput, ask{method: "POST", path: "session", body: `{"pairing":"` + long + `"}`, host: frontHost})
	var paired sessionOutput
	want(t, s, 200, phone.pairing(long), &paired)
	refused(t, s, 401, problem.CodeSession, phone.pairing(long))
	refused(t, s, 401, problem.CodeSession, phone.pairing(typed))

	asPhone := ask{path: "browsers", host: frontHost, token: "Bearer " + paired.Token}
	var listed browsersOutput
	want(t, s, 200, asPhone, &listed)
	if b := listed.Browsers[0]; len(listed.Browsers) != 1 || b.ID != paired.Browser || b.Name != "Safari on iPhone" || b.Origin != "https://"+frontHost {
		t.Errorf("listed %+v", listed)
	}
	phone.id = paired.Browser
	if status, _ := phone.answer(s, testPort, phone.question(s, testPort)); status != 200 {
		t.Errorf("signing in with the key: %d", status)
	}
	want(t, s, 202, ask{method: "DELETE", path: "browsers/" + paired.Browser}, nil)
	refused(t, s, 401, problem.CodeToken, asPhone)
}

func TestPairingCodeIsShortLivedAndHardToGuess(t *testing.T) {
	var ahead time.Duration
	clock := func(cfg *Config) { cfg.Now = func() time.Time { return time.Now().Add(ahead) } }
	s, phone := behindProxy(t, nodetest.ForTest(t).Add("Ann"), push.Options{}, clock), newPage(t)
	guess := func(times int) {
		for range times {
			refused(t, s, 401, problem.CodeSession, phone.pairing("UUUU-UUUU"))
		}
	}
	replaced, _ := newPairing(t, s)
	_, typed := newPairing(t, s)
	refused(t, s, 401, problem.CodeSession, phone.pairing(replaced))
	guess(maxTries - 1)
	want(t, s, 200, phone.pairing(" "+strings.ToLower(typed)), nil)

	long, typed := newPairing(t, s)
	guess(maxTries)
	refused(t, s, 401, problem.CodeSession, phone.pairing(typed))
	var view signin.PairingView
	want(t, s, 200, ask{path: "pairing"}, &view)
	if !view.Waiting || view.TriesLeft != 0 {
		t.Errorf("after the guesses: %+v", view)
	}
	want(t, s, 200, phone.pairing(long), nil)

	long, typed = newPairing(t, s)
	ahead = pairingLife
	refused(t, s, 401, problem.CodeSession, phone.pairing(long))
	refused(t, s, 401, problem.CodeSession, phone.pairing(typed))
}

func TestPairingNeedsHTTPSAndAMember(t *testing.T) {
	w := nodetest.ForTest(t)
	ann, begin := w.Add("Ann"), ask{method: "POST", path: "pairing"}
	for _, origin := range []string{"", "http://localhost:3200"} {
		s := New(Config{Node: ann.Node, Port: testPort, Token: testToken, Origin: origin})
		if p := refused(t, s, 403, demes.CodeNotAllowed, begin); !strings.Contains(p.Detail, "--ui-origin") {
			t.Errorf("with the origin %q: %s", origin, p.Detail)
		}
		s.Close()
	}
	keeper := behindProxy(t, w.Add("Kim", func(c *node.Config) { c.Keeper = true }), push.Options{})
	for _, a := range []ask{begin, {method: "PUT", path: "push/any", body: `{"endpoint":"","keys":{"p256dh":"","auth":""}}`}} {
		if p := refused(t, keeper, 403, demes.CodeNotAllowed, a); !strings.Contains(p.Title, "server") {
			t.Errorf("a keeper says: %s", p.Title)
		}
	}
}

func TestPushIsOffUntilTurnedOnAndEndsWithLockAndSignOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, service := nodetest.ForTest(t), &pushtest.Service{T: t, Origin: "https://push.example.org"}
		ann, bo := w.Add("Ann"), w.Add("Bo")
		chat, s := w.Group("Ducks", ann, bo), behindProxy(t, ann, push.Options{Transport: service})
		long, _ := newPairing(t, s)
		var paired sessionOutput
		var view PushView
		want(t, s, 200, newPage(t).pairing(long), &paired)
		want(t, s, 200, ask{path: "push"}, &view)
		b := service.Subscribe(view.Key)
		gets := func(when string, pushes int, meanwhile func()) {
			t.Helper()
			w.Settle(chat, bo.Say(chat, when), ann)
			meanwhile()
			time.Sleep(3 * time.Second)
			if got := b.Drain(); len(got) != pushes || pushes > 0 && (got[0].Body != "Bo: "+when || got[0].Lang != "de") {
				t.Errorf("%s: pushed %+v, want %d", when, got, pushes)
			}
		}
		text := base64.RawURLEncoding.EncodeToString
		body := fmt.Sprintf(`{"endpoint":%q,"expirationTime":null,"keys":{"p256dh":%q,"auth":%q},"language":"de"}`, b.Endpoint, text(b.Key), text(b.Auth))
		turnOn := ask{method: "PUT", path: "push/" + paired.Browser, body: body}

		gets("paired", 0, rest)
		refused(t, s, 404, problem.CodeNotFound, ask{method: "PUT", path: "push/nobody", body: body})
		want(t, s, 200, turnOn, &view)
		if shown := (ask{path: "push"}).to(s).Body.String(); view.Subscriptions[0].Service != service.Origin || strings.Contains(shown, b.Endpoint) {
			t.Errorf("shown: %s", shown)
		}
		gets("turned on", 1, rest)
		gets("locked", 0, s.Shut)
		s.Open(ann.Node)
		gets("unlocked", 1, rest)
		gets("turned off", 0, func() { want(t, s, 202, ask{method: "DELETE", path: turnOn.path}, nil) })
		want(t, s, 200, turnOn, nil)
		want(t, s, 202, ask{method: "DELETE", path: "browsers/" + paired.Browser}, nil)
		if stored, _ := ann.PushState(); strings.Contains(string(stored), b.Endpoint) {
			t.Error("the subscription outlives its browser")
		}
		gets("signed out", 0, rest)
	})
}

func TestACodeIsReadHoweverItIsTyped(t *testing.T) {
	if got := signin.NormalizeCode("oIl۷ – ٣ab9"); got != "01173AB9" {
		t.Errorf("a typed code is read as %s", got)
	}
}
