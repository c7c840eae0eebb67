package signin

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/site"
)

// The page is at localhost, where other programs have been before. A service worker that one of
// them left there gets every address of that origin, with its fragment, and can answer in the
// node's place. So a browser brings its secret to an entrance: another name of this machine.
//
//  1. The entrance keeps the fragment, and sends the browser to the sweep at localhost.
//  2. If a worker answers instead, the browser soon asks the node for a new version of that
//     worker. It gets one that opens the sweep. This also rescues a bookmark.
//  3. The sweep removes the workers, and returns to the entrance.
//  4. The entrance opens the page with the fragment.
//
// spec/security.md#security-of-browsers says what this does not prevent.

const (
	// sweepPath looks like a file and begins with underscores: many workers leave those alone.
	sweepPath = "/__demes/sweep.html"
	// ownWorker is the service worker of the page itself, which the sweep leaves in place.
	ownWorker = "/demes-worker.js"
	// backQuery tells an entrance that the browser comes from the sweep.
	backQuery = "back"
)

var (
	//go:embed entrance/entrance.js
	entranceScript string
	//go:embed entrance/sweep.js
	sweepScript string
	//go:embed entrance/worker.js
	workerScript string
)

// SignIn is what a browser needs to sign in: a code, and the origins that take it.
type SignIn struct {
	Code     string `json:"code" doc:"Use it in ORIGIN/#code=CODE, with one of the origins here or with http://localhost:PORT."`
	Origin   string `json:"origin,omitempty" doc:"Where a proxy shows the page too, such as https://chat.example.org."`
	Entrance string `json:"entrance,omitempty" doc:"An origin such as http://[::1]:3000. It removes other programs' service workers from localhost, and then opens the page there."`
	Unused   string `json:"unused_entrance,omitempty" doc:"The same under a new name below localhost, which no program has used. Firefox and Chromium can open it. It serves no API."`
}

// NewSignIn makes a code, and says where to use it.
func (s *Sessions) NewSignIn() SignIn { return s.signInWith(s.NewCode()) }

func (s *Sessions) signInWith(code string) SignIn {
	e := s.entrances
	return SignIn{Code: code, Origin: s.cfg.Origin, Entrance: e.origin(e.address), Unused: e.origin(e.unused)}
}

// entrances are the names of this machine that lead a browser to the page.
type entrances struct {
	port    int
	address string // the IP address that other programs are least likely to have used
	unused  string // a name of this start

	// awaited is the entrance whose browser is on its way to the sweep. A worker's page may
	// change the address that says so.
	awaited atomic.Pointer[string]
}

func newEntrances(cfg Config) *entrances {
	e := &entrances{port: cfg.Port, address: "127.0.0.1", unused: "signin-" + randomID() + ".localhost"}
	if cfg.IPv6 {
		e.address = "::1"
	}
	return e
}

func (e *entrances) origin(name string) string {
	return "http://" + net.JoinHostPort(name, strconv.Itoa(e.port))
}

func (e *entrances) has(name string) bool {
	return slices.Contains([]string{"127.0.0.1", "::1", e.unused}, name)
}

// hostName is the host of a request without port and brackets.
func hostName(r *http.Request) string { return strings.ToLower((&url.URL{Host: r.Host}).Hostname()) }

// ServeUnused serves requests for this run's random host name, which offers only the entrance (the page that
// redirects to the UI). It reports whether the request was for that name.
func (s *Sessions) ServeUnused(w http.ResponseWriter, r *http.Request) (served bool) {
	switch {
	case hostName(r) != s.entrances.unused:
		return false
	case r.URL.Path == "/":
		s.entrances.serveEntrance(w, r)
	default:
		problem.Write(w, route.NotFound())
	}
	return true
}

// ServeSignInStep serves a request to the UI's origins if it is a step of the sign-in redirect, such as the sweep
// of foreign service workers. It reports whether it did.
func (s *Sessions) ServeSignInStep(w http.ResponseWriter, r *http.Request) (served bool) {
	e := s.entrances
	isNavigation := r.Header.Get("Sec-Fetch-Mode") == "navigate" && r.Header.Get("Sec-Fetch-Dest") == "document"
	switch {
	case r.Header.Get("Service-Worker") == "script" && r.URL.Path != ownWorker:
		serveWorker(w)
	case r.URL.Path == sweepPath:
		e.serveSweep(w, r)
	case isNavigation && e.has(hostName(r)) && !site.IsCall(r.URL.Path):
		e.serveEntrance(w, r) // a browser stays signed in under one name only, the one that people type
	default:
		return false
	}
	return true
}

func (e *entrances) serveEntrance(w http.ResponseWriter, r *http.Request) {
	name, page := hostName(r), e.origin("localhost")
	if r.URL.RawQuery == backQuery {
		e.awaited.Store(nil)
		serveStep(w, entranceScript, page+"/", "")
		return
	}
	e.awaited.Store(&name)
	serveStep(w, entranceScript, page+"/", page+sweepPath+"?from="+url.QueryEscape(name))
}

func (e *entrances) serveSweep(w http.ResponseWriter, r *http.Request) {
	from := cmp.Or(r.URL.Query().Get("from"), *cmp.Or(e.awaited.Load(), new(string)))
	next := "/"
	if hostName(r) == "localhost" && e.has(from) {
		next = e.origin(from) + "/?" + backQuery
	}
	serveStep(w, fmt.Sprintf("const OWN = %q\n%s", ownWorker, sweepScript), next, "")
}

// serveStep serves an empty page whose script goes on to next, by way of first if that is not
// empty. The script is in the page, where no worker is asked for it.
func serveStep(w http.ResponseWriter, script, next, first string) {
	script = strings.ReplaceAll(script, "\r", "") // as browsers do before they hash it
	hash := sha256.Sum256([]byte(script))
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'sha256-"+base64.StdEncoding.EncodeToString(hash[:])+
		"'; worker-src 'self'; connect-src 'self'; img-src data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'")
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	_, _ = fmt.Fprintf(w, `<!doctype html><html data-next="%s" data-first="%s"><meta name="color-scheme" content="light dark">`+
		`<title>DeMes</title><link rel="icon" href="data:,"><noscript>DeMes needs JavaScript.</noscript><script type="module">%s</script>`,
		html.EscapeString(next), html.EscapeString(first), script)
}

// serveWorker serves the new version of any other program's service worker.
func serveWorker(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", "text/javascript; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	h.Set("Service-Worker-Allowed", "/") // the old one may have had this right
	_, _ = fmt.Fprintf(w, "const SWEEP = %q\n%s", sweepPath, workerScript)
}
