package api

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// drawer is a Kept in memory.
type drawer struct{ data []byte }

func (d *drawer) Read() ([]byte, error)   { return d.data, nil }
func (d *drawer) Write(data []byte) error { d.data = data; return nil }

// page is a browser with a key, as the page makes it.
type page struct {
	t   *testing.T
	key *ecdsa.PrivateKey
	id  string
}

func newPage(t *testing.T) *page {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return &page{t: t, key: key}
}

func request(t *testing.T, s *Server, port int, method, path, token, body string) (int, map[string]any) {
	t.Helper()
	r := httptest.NewRequest(method, route.BasePath+path, strings.NewReader(body))
	r.Host = fmt.Sprintf("localhost:%d", port)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0")
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	out := map[string]any{}
	_ = json.Unmarshal(w.Body.Bytes(), &out)
	return w.Code, out
}

// stay makes the node remember the browser and returns the browser's token.
func (p *page) stay(s *Server, port int, token string) string {
	p.t.Helper()
	public, err := p.key.PublicKey.Bytes()
	if err != nil {
		p.t.Fatal(err)
	}
	status, out := request(p.t, s, port, "POST", "/browsers", token, `{"key":"`+base64.StdEncoding.EncodeToString(public)+`"}`)
	if status != http.StatusCreated {
		p.t.Fatalf("remember a browser: %d, %v", status, out)
	}
	p.id = out["id"].(string)
	return out["token"].(string)
}

func (p *page) question(s *Server, port int) string {
	p.t.Helper()
	status, out := request(p.t, s, port, "POST", "/session", "", `{"browser":"`+p.id+`"}`)
	if status != http.StatusOK {
		p.t.Fatalf("ask for a question: %d, %v", status, out)
	}
	return out["question"].(string)
}

// answer signs a question and returns the status and the token.
func (p *page) answer(s *Server, port int, question string) (int, string) {
	p.t.Helper()
	hash := sha256.Sum256([]byte("DeMes 1 browser\x00" + question))
	x, y, err := ecdsa.Sign(rand.Reader, p.key, hash[:])
	if err != nil {
		p.t.Fatal(err)
	}
	signature := make([]byte, 64)
	x.FillBytes(signature[:32])
	y.FillBytes(signature[32:])
	status, out := request(p.t, s, port, "POST", "/session", "",
		fmt.Sprintf(`{"browser":%q,"question":%q,"signature":%q}`, p.id, question, base64.StdEncoding.EncodeToString(signature)))
	token, _ := out["token"].(string)
	return status, token
}

func start(t *testing.T, kept signin.Kept, port int) *Server {
	return New(Config{Node: nodetest.ForTest(t).Add("Ann").Node, Port: port, Token: signin.NewToken(), Browsers: kept})
}

func TestBrowserStaysSignedInAfterARestart(t *testing.T) {
	kept := &drawer{}
	first := start(t, kept, 3000)
	p := newPage(t)
	before := p.stay(first, 3000, first.cfg.Token)
	if status, _ := request(t, first, 3000, "GET", "/node", before, ""); status != http.StatusOK {
		t.Fatalf("the browser's token: %d, want 200", status)
	}
	second := start(t, kept, 3000)
	if status, _ := request(t, second, 3000, "GET", "/node", before, ""); status != http.StatusUnauthorized {
		t.Errorf("the token of the last start: %d, want 401", status)
	}
	status, token := p.answer(second, 3000, p.question(second, 3000))
	if status != http.StatusOK {
		t.Fatalf("sign in after the restart: %d, want 200", status)
	}
	if status, _ := request(t, second, 3000, "GET", "/node", token, ""); status != http.StatusOK {
		t.Errorf("the new token: %d, want 200", status)
	}
	if secret, _ := p.key.Bytes(); strings.Contains(string(kept.data), base64.StdEncoding.EncodeToString(secret)) || strings.Contains(string(kept.data), token) {
		t.Error("the node keeps a secret of the browser")
	}
}

func TestSignedOutBrowserIsOutAtOnce(t *testing.T) {
	kept := &drawer{}
	s := start(t, kept, 3000)
	p := newPage(t)
	token := p.stay(s, 3000, s.cfg.Token)
	gone := s.sessions.Caller(&http.Request{Header: http.Header{"Authorization": {"Bearer " + token}}}).Ended()
	_, out := request(t, s, 3000, "GET", "/browsers", s.cfg.Token, "")
	if list := fmt.Sprint(out["browsers"]); !strings.Contains(list, p.id) || !strings.Contains(list, "Firefox on Linux") || strings.Contains(list, "key") {
		t.Errorf("the list says %s", list)
	}
	if status, _ := request(t, s, 3000, "DELETE", "/browsers/"+p.id, s.cfg.Token, ""); status != http.StatusAccepted {
		t.Fatalf("sign out: %d", status)
	}
	select {
	case <-gone:
	default:
		t.Error("its live socket stays open")
	}
	if status, _ := request(t, s, 3000, "GET", "/node", token, ""); status != http.StatusUnauthorized {
		t.Errorf("its token still works: %d", status)
	}
	for _, s := range []*Server{s, start(t, kept, 3000)} {
		if status, _ := p.answer(s, 3000, p.question(s, 3000)); status != http.StatusUnauthorized {
			t.Errorf("it signs in again: %d", status)
		}
	}
}

// TestQuestionIsOfThisStartAndPort is about whoever takes the port of a node that is off.
func TestQuestionIsOfThisStartAndPort(t *testing.T) {
	kept := &drawer{}
	first := start(t, kept, 3000)
	p := newPage(t)
	p.stay(first, 3000, first.cfg.Token)
	old := p.question(first, 3000)
	if status, _ := p.answer(start(t, kept, 3000), 3000, old); status != http.StatusUnauthorized {
		t.Errorf("a question of an earlier start: %d, want 401", status)
	}
	elsewhere := start(t, kept, 3001) // where the node is while somebody else has its port
	if status, _ := p.answer(elsewhere, 3001, p.question(elsewhere, 3001)); status != http.StatusUnauthorized {
		t.Errorf("a question passed on from another port: %d, want 401", status)
	}
	thief := newPage(t)
	thief.id = p.id
	if status, _ := thief.answer(first, 3000, p.question(first, 3000)); status != http.StatusUnauthorized {
		t.Errorf("another key: %d, want 401", status)
	}
}

func TestQuestionsAndBrowsersExpire(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	s := New(Config{Node: nodetest.ForTest(t).Add("Ann").Node, Port: 3000, Token: signin.NewToken(), Now: func() time.Time { return now }})
	defer s.Close()
	p := newPage(t)
	p.stay(s, 3000, s.cfg.Token)
	for _, c := range []struct {
		away, thinks time.Duration
		want         int
	}{
		{0, time.Minute - time.Second, http.StatusOK}, {0, time.Minute, http.StatusUnauthorized},
		{179 * 24 * time.Hour, 0, http.StatusOK}, {181 * 24 * time.Hour, 0, http.StatusUnauthorized},
	} {
		now = now.Add(c.away)
		question := p.question(s, 3000)
		now = now.Add(c.thinks)
		if status, _ := p.answer(s, 3000, question); status != c.want {
			t.Errorf("away for %s, answered after %s: %d, want %d", c.away, c.thinks, status, c.want)
		}
	}
}

func TestSigningInSetsNoCookie(t *testing.T) {
	s, _ := newTestServer(t)
	for _, a := range []ask{{path: "/", token: "-"}, {method: "POST", path: "session", token: "-", body: `{"code":"` + s.NewCode() + `"}`}, {path: "node"}} {
		if w := a.to(s); w.Code != http.StatusOK || w.Header().Get("Set-Cookie") != "" {
			t.Errorf("%s: %d with the headers %v", a.path, w.Code, w.Header())
		}
	}
}
