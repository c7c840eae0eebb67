// Package api serves the local HTTP API, the live events and the user
// interface of one node to its own user's machine.
//
// Its one idea: whoever holds the token of this start may do everything, and
// nobody else learns anything. The token never travels in a cookie, so no web
// page has it by accident; Host and Origin are checked on every request all the
// same, so that neither another site nor a rebound name reaches a handler.
// Every answer that is not a success is an RFC 9457 problem with a stable code.
//
// The package calls the node's methods. It opens no store and no connection to
// other members, and decides nothing about chats.
// openapi.json in this folder is generated from the code here.
package api

import (
	"context"
	"io/fs"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/notify"
	"github.com/demes-chat/demes/internal/notify/push"
)

const (
	// BasePath is where the API begins.
	BasePath = "/api/v1"

	// maxLive bounds the open live sockets: a browser with many tabs, a few
	// tools, and an end to a loop that forgets to close.
	maxLive = 64

	// callTimeout bounds one call. A call that needs longer than this waits for
	// something that will not come.
	callTimeout = 30 * time.Second
)

// Config is what a Server needs to know.
type Config struct {
	Node     *node.Node // nil: none until Open, because the profile is locked
	Lock     Lock       // nil: the profile cannot be locked
	Desktop  Desktop    // nil: none
	UI       fs.FS      // the built user interface; nil: none
	Port     int        // the port that Host headers must name
	IPv6     bool       // the node listens on ::1 too
	Origin   string     // where a proxy shows the page too, such as https://chat.example.org; empty: nowhere
	Token    string
	Browsers Kept // where browsers stay signed in; nil: until the end
	Push     push.Options
	Tap      *traffic.Tap // sees the frames of the node; nil: there are none
	Faults   bool         // serve the fault API
	Shutdown func()       // asked to leave; must return at once
	Now      func() time.Time
	Log      *slog.Logger

	// WithReserve runs a change that may use the space that is set aside for a full disk; nil: there is none.
	WithReserve func(change func() error) error

	SystemNotifies bool // the owner calls NotifyBySystem for every notify event
}

// Server answers the requests of this machine's user. It is an http.Handler.
type Server struct {
	cfg     Config
	guard   guard
	codes   codes
	pairing pairing

	browsers  *browsers
	entrances *entrances

	calls *http.ServeMux // everything but the user interface
	ui    *ui
	api   huma.API
	spec  func() []byte // openapi.json

	node   atomic.Pointer[node.Node]   // nil while the profile is locked
	pusher atomic.Pointer[push.Sender] // of that node

	started sync.Map // the ids of this user's own chats for which start was called

	sockets sockets
	pages   pages
	chooser *notify.Chooser
	runs    runs
}

// New makes a server. Close ends its live sockets.
func New(cfg Config) *Server {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Tap == nil {
		cfg.Tap = &traffic.Tap{}
	}
	s := &Server{
		cfg:   cfg,
		guard: newGuard(cfg.Port, cfg.Token, cfg.Origin),

		browsers:  newBrowsers(cfg),
		entrances: newEntrances(cfg),

		calls: http.NewServeMux(),
		ui:    newUI(cfg.UI),
	}
	s.codes.now = cfg.Now
	s.chooser = notify.NewChooser(s.pages.count, cfg.SystemNotifies)
	s.guard.browsers = s.browsers
	s.Open(cfg.Node)
	if cfg.Lock == nil {
		s.cfg.Lock = open{}
	}
	if cfg.Desktop == nil {
		s.cfg.Desktop = noDesktop{}
	}
	s.sockets.end, s.sockets.stop = context.WithCancel(context.Background())
	s.api = newOperations(s.calls)
	s.registerNode()
	s.registerChats()
	s.registerConsent()
	s.registerMessages()
	s.registerFiles()
	s.registerAmends()
	s.registerSearch()
	s.registerPolls()
	s.registerCall()
	s.registerApps()
	s.registerMinutes()
	s.registerSettings()
	s.registerStorage()
	s.registerPower()
	s.registerTrace()
	s.registerJoins()
	s.registerFaults()
	s.registerFrames()
	s.registerLock()
	s.registerAccount()
	s.registerDevices()
	s.registerBrowsers()
	s.registerPairing()
	s.registerPush()
	s.registerDesktop()
	s.registerNotifications()
	s.spec = describe(s.api)
	s.handlePlain()
	return s
}

// NewCode makes a single-use code that a browser exchanges for the token
// within 60 seconds.
func (s *Server) NewCode() string { return s.codes.add(s.guard.start) }

// Close ends the live sockets and the pushes, and waits until their goroutines are gone.
func (s *Server) Close() {
	s.pushFor(nil)
	s.sockets.stop()
	s.sockets.open.Wait()
}

// handlePlain registers what is no JSON call and so not in huma's hands.
func (s *Server) handlePlain() {
	s.calls.HandleFunc("GET "+BasePath+"/openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/openapi+json")
		_, _ = w.Write(s.spec())
	})
	s.calls.HandleFunc("GET "+BasePath+"/contact", s.contact)
	s.calls.HandleFunc("GET "+BasePath+"/live", s.serveLive)
	s.calls.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = w.Write([]byte("ok\n"))
	})
	s.handleDiagnostics()
}

// ServeHTTP passes a request through the checks and to its handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer s.recover(w, r)
	secure(w.Header())
	if hostName(r) == s.entrances.unused {
		s.entrances.serveUnused(w, r)
		return
	}
	if at, isApp := s.guard.appPlace(r); isApp {
		s.serveApp(w, r, at)
		return
	}
	if problem := s.guard.place(r); problem != nil {
		writeProblem(w, problem)
		return
	}
	if s.entrances.serve(w, r) {
		return
	}
	if !isCall(r.URL.Path) {
		allowApps(w.Header(), s.guard.pages[strings.ToLower(r.Host)])
		s.ui.ServeHTTP(w, r)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	granted := s.guard.caller(r)
	if granted == nil && !tokenless[r.URL.Path] {
		writeProblem(w, unauthorized())
		return
	}
	if problem := unroutable(s.calls, w, r); problem != nil {
		writeProblem(w, problem)
		return
	}
	if problem := s.unserved(r.URL.Path); problem != nil {
		writeProblem(w, problem)
		return
	}
	if granted == nil {
		s.calls.ServeHTTP(w, r)
		return
	}
	granted.serve(s.calls, w, r)
}

// isCall tells calls from files of the user interface.
func isCall(path string) bool {
	return path == "/healthz" || path == "/metrics" || path == "/api" || path == "/debug" ||
		strings.HasPrefix(path, "/api/") || strings.HasPrefix(path, "/debug/")
}

// unroutable finds out what is wrong with a request that no handler takes.
func unroutable(calls *http.ServeMux, w http.ResponseWriter, r *http.Request) *Problem {
	if !isClean(r.URL.Path) {
		return notFound()
	}
	handler, pattern := calls.Handler(r)
	if pattern != "" {
		return nil
	}
	probe := &statusProbe{header: http.Header{}}
	handler.ServeHTTP(probe, r)
	if probe.status != http.StatusMethodNotAllowed {
		return notFound()
	}
	allowed := probe.header.Get("Allow")
	w.Header().Set("Allow", allowed)
	return newProblem(http.StatusMethodNotAllowed, codeMethod, "This address does not support "+shown(r.Method, 16),
		"Use "+allowed+".")
}

// isClean reports whether a path has no empty, "." or ".." segment, so that it
// needs no redirect.
func isClean(path string) bool {
	for _, segment := range strings.Split(strings.TrimPrefix(path, "/"), "/") {
		if segment == "." || segment == ".." {
			return false
		}
	}
	return strings.HasPrefix(path, "/") && !strings.Contains(path, "//")
}

// statusProbe hears what the mux would have said.
type statusProbe struct {
	header http.Header
	status int
}

func (p *statusProbe) Header() http.Header         { return p.header }
func (p *statusProbe) Write(b []byte) (int, error) { return len(b), nil }
func (p *statusProbe) WriteHeader(status int)      { p.status = status }

// recover answers for a handler that broke an invariant. The node goes on.
func (s *Server) recover(w http.ResponseWriter, r *http.Request) {
	cause := recover()
	if cause == nil {
		return
	}
	if cause == http.ErrAbortHandler {
		panic(cause)
	}
	s.cfg.Log.Error("a call panicked", "method", r.Method, "path", r.URL.Path, "cause", cause, "stack", string(debug.Stack()))
	writeProblem(w, internalProblem())
}

// sockets is the set of open live sockets.
type sockets struct {
	end  context.Context
	stop context.CancelFunc
	open sync.WaitGroup

	mu    sync.Mutex
	count int
}

// enter counts a socket in; false when there are too many or the end has come.
func (l *sockets) enter() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.end.Err() != nil || l.count >= maxLive {
		return false
	}
	l.count++
	l.open.Add(1)
	return true
}

func (l *sockets) leave() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.count--
	l.open.Done()
}
