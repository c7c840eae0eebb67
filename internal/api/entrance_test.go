package api

import (
	_ "embed"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/api/signin"
)

// What browsers do with these answers is tested in web/e2e/tests/leftWorker.spec.mjs.

func navigate(s *Server, address string) *httptest.ResponseRecorder {
	r := httptest.NewRequest("GET", address, nil)
	r.Header.Set("Sec-Fetch-Mode", "navigate")
	r.Header.Set("Sec-Fetch-Dest", "document")
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w
}

var stepTargets = regexp.MustCompile(`data-next="([^"]*)" data-first="([^"]*)"`)

// leadsTo is where the page at an address sends a browser; empty if it may stay.
func leadsTo(s *Server, address string) string {
	found := stepTargets.FindStringSubmatch(navigate(s, address).Body.String())
	if found == nil {
		return ""
	}
	if found[2] != "" {
		return html.UnescapeString(found[2])
	}
	return html.UnescapeString(found[1])
}

func serverAt3000(t *testing.T) *Server {
	s := New(Config{Port: 3000, Token: signin.NewToken(), IPv6: true, Origin: "https://chat.example.org"})
	t.Cleanup(s.Close)
	return s
}

func TestEveryEntranceLeadsThroughTheSweepToOneName(t *testing.T) {
	s := serverAt3000(t)
	made := s.NewSignIn()
	for _, entrance := range []string{made.Entrance, made.Unused, "http://127.0.0.1:3000"} {
		sweep := leadsTo(s, entrance+"/")
		back := leadsTo(s, sweep)
		if !strings.HasPrefix(sweep, "http://localhost:3000"+sweepPath) || back != entrance+"/?back" || leadsTo(s, back) != "http://localhost:3000/" {
			t.Errorf("%s leads to %q, %q and %q", entrance, sweep, back, leadsTo(s, back))
		}
	}
	for _, page := range []string{"http://localhost:3000/", "https://chat.example.org/"} {
		if to := leadsTo(s, page); to != "" {
			t.Errorf("the page at %s leads on to %s", page, to)
		}
	}
}

func TestEntranceIsAnAddressThatTheNodeHolds(t *testing.T) {
	for ipv6, want := range map[bool]string{true: "http://[::1]:3000", false: "http://127.0.0.1:3000"} {
		s := New(Config{Port: 3000, IPv6: ipv6})
		if got := s.NewSignIn().Entrance; got != want {
			t.Errorf("with IPv6 %t the entrance is %s, want %s", ipv6, got, want)
		}
		s.Close()
	}
}

func TestSweepReturnsOnlyToEntrances(t *testing.T) {
	s := serverAt3000(t)
	const sweep = "http://localhost:3000" + sweepPath
	for _, from := range []string{"", "localhost", "elsewhere.example", "app.localhost", "127.0.0.1.elsewhere.example", `"><b>`} {
		if to := leadsTo(s, sweep+"?from="+url.QueryEscape(from)); to != "/" {
			t.Errorf("from %q the sweep leads to %q", from, to)
		}
	}
	navigate(s, "http://[::1]:3000/")
	if to := leadsTo(s, sweep); to != "http://[::1]:3000/?back" {
		t.Errorf("a browser that lost its address is led to %q", to)
	}
}

func TestUnusedEntranceIsNewAndServesNothingElse(t *testing.T) {
	s := serverAt3000(t)
	unused := s.NewSignIn().Unused
	if other := serverAt3000(t).NewSignIn().Unused; other == unused {
		t.Errorf("two starts have the name %s", unused)
	}
	for _, path := range []string{"/api/v1/contact", "/api/v1/session", "/healthz", "/index.html", sweepPath} {
		if w := navigate(s, unused+path); w.Code != http.StatusNotFound {
			t.Errorf("%s answers with %d", path, w.Code)
		}
	}
}

func TestOnlyThePagesOriginsReplaceAWorker(t *testing.T) {
	s := serverAt3000(t)
	for address, want := range map[string]bool{
		"http://localhost:3000/sw.js": true, "http://127.0.0.1:3000/api/worker?v=2": true, "http://localhost:3000/": true,
		"http://localhost:3000" + ownWorker: false, "http://elsewhere.example:3000/sw.js": false, "http://app.localhost:3000/sw.js": false,
	} {
		r := httptest.NewRequest("GET", address, nil)
		r.Header.Set("Service-Worker", "script")
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if got := strings.Contains(w.Body.String(), workerSource); got != want {
			t.Errorf("%s gives a worker: %t, want %t", address, got, want)
		}
	}
}

//go:embed signin/entrance/worker.js
var workerSource string
