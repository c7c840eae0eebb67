// Package webapp runs a node inside a browser: the same node, store and API as the installed program, compiled to
// WebAssembly. It has links only through a chat's server. Without one, everything travels by mail.
//
//	page ─ MessagePort ─▶ worker ─▶ bridge_js.go ─▶ api ─▶ node ─▶ store ─▶ the worker's file system ─▶ OPFS
//
// The worker and its file system are in web/src/webapp/node. Package static builds the site. web/e2e/wasm tests
// them together.
package webapp

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/store/reserve"
)

// The address at which the API server believes that it listens.
const (
	apiHost = "localhost"
	apiPort = 80
)

// Config describes the site that runs the node.
type Config struct {
	Dir     string // the profile's folder
	Home    string // the site's address with a trailing slash, which invitations name
	Version string
	// TrialRelays replace the suggested relays, and allow relays on this machine. A published site has none.
	TrialRelays []string
	// FirstChat is the id of the chat in view, which starts before the others. Any other text means none.
	FirstChat string
	// Yield returns once the page's waiting requests have been handed over. If it is nil, all chats start at once.
	Yield func() `json:"-"`
	Log   *slog.Logger
}

// isTrial reports whether relays may be on this machine. Without TLS, a browser runs the app only from localhost.
func (cfg Config) isTrial() bool {
	return len(cfg.TrialRelays) > 0 || strings.HasPrefix(cfg.Home, "http://")
}

// gradual returns how the chats start.
func (cfg Config) gradual() *runner.Gradual {
	if cfg.Yield == nil {
		return nil
	}
	first, _ := demes.ParseChatID(cfg.FirstChat) // zero if it is no id
	return &runner.Gradual{First: first, Yield: cfg.Yield}
}

// App is a running node with its API.
type App struct {
	profile *profile
	server  *api.Server
	token   string // never leaves the process: only the page that started the worker can reach it
}

// Open opens the profile, creating it if necessary, and starts its node.
func Open(cfg Config) (*App, error) {
	p := &profile{cfg: cfg, reserve: reserve.New(cfg.Dir)}
	if err := p.open(); err != nil {
		return nil, err
	}
	token := rand.Text()
	p.server = api.New(api.Config{
		Node: p.node, Lock: p, Port: apiPort, Token: token, Log: cfg.Log, Shutdown: func() {}, WithReserve: p.reserve.Lend,
	})
	return &App{profile: p, server: p.server, token: token}, nil
}

// ServeHTTP answers a request of the page, which needs no token.
func (a *App) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.server.ServeHTTP(w, a.authorize(r))
}

// Follow passes each live event to emit, as JSON. query is that of the live socket. It returns when ctx ends, the
// page falls behind, or the app closes.
func (a *App) Follow(ctx context.Context, query string, emit func(event []byte)) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	if err != nil {
		return err
	}
	r.URL.RawQuery = query
	return a.server.Follow(a.authorize(r), emit)
}

// authorize returns a copy of a request that passes the server's checks of host and token.
func (a *App) authorize(r *http.Request) *http.Request {
	r = r.Clone(r.Context())
	r.Host, r.RemoteAddr = apiHost, "127.0.0.1:0"
	r.Header.Set("Authorization", "Bearer "+a.token)
	return r
}

// NetworkChanged retries unreachable relays at once, and checks that the open connections are alive.
func (a *App) NetworkChanged() { a.profile.withNode((*node.Node).NetworkChanged) }

// SetHidden drops the links while the page is hidden, because members send pushes only with letters. It does not block.
func (a *App) SetHidden(hidden bool) {
	a.profile.isHidden.Store(hidden)
	go a.profile.applyVisibility()
}

// FlushMail posts at once what waits for a later letter.
func (a *App) FlushMail() {
	a.profile.applyVisibility() // first, because linked members get no letters
	a.profile.withNode(func(n *node.Node) { go n.FlushMail(context.Background()) })
}

// Close stops the node and closes the profile.
func (a *App) Close(ctx context.Context) error {
	a.server.Close()
	return a.profile.close(ctx)
}
