package api

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/demes-chat/demes/internal/miniapp"
)

// Mini apps run in a frame of the page. Each start of an app has an address that nobody can
// guess. Its files are served there with a policy that gives them an origin of their own and
// closes the network (docs/design.md#mini-apps).

const (
	// runPath is where the files of running apps begin: /run/SECRET/index.html.
	runPath = "/run/"
	// maxRuns are the apps that can run at a time, in all pages: each is in memory, with up to
	// miniapp.MaxArchive. The one that was started first gives way.
	maxRuns = 8
	// appScript is the file that gives an app its chat. No archive can replace it.
	appScript = "webxdc.js"
)

// run is an app that a page has started.
type run struct {
	secret string
	app    *miniapp.App
}

// runs are the running apps.
type runs struct {
	mu  sync.Mutex
	all []run
}

// start returns the path at which an app is served from now on.
func (r *runs) start(app *miniapp.App) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.all) >= maxRuns {
		r.all = slices.Delete(r.all, 0, 1)
	}
	r.all = append(r.all, run{randomText(32), app})
	return runPath + r.all[len(r.all)-1].secret + "/"
}

// find returns the app of a secret; nil if there is none.
func (r *runs) find(secret string) *miniapp.App {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, one := range r.all {
		if one.secret == secret {
			return one.app
		}
	}
	return nil
}

// stop forgets all apps.
func (r *runs) stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = nil
}

// appPolicy lets an app use its own files, and nothing else. base is its address, and scripts
// are the hashes of those that stand in the page.
func appPolicy(origin, base string, scripts []string) string {
	own := " " + origin + base
	inline := ""
	for _, hash := range scripts {
		inline += " '" + hash + "'"
	}
	return "sandbox allow-scripts allow-forms; default-src" + own + " data: blob:; script-src" + own + " 'unsafe-eval'" + inline +
		"; worker-src" + own + " data: blob:; style-src" + own + " 'unsafe-inline'; " +
		"frame-src 'none'; object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors " + origin
}

// serveApp serves a file of a running app.
func (s *Server) serveApp(w http.ResponseWriter, r *http.Request) {
	secret, name, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, runPath), "/")
	app := s.runs.find(secret)
	if app == nil || r.Method != http.MethodGet && r.Method != http.MethodHead {
		writeProblem(w, newProblem(http.StatusNotFound, codeNotFound, "This app is not running any more", "Close it and start it again."))
		return
	}
	if name == "" || strings.HasSuffix(name, "/") {
		name += "index.html"
	}
	file, known := app.File(name)
	if path.Base(name) == appScript {
		file, known = miniapp.File{Content: miniapp.Script, Media: "text/javascript; charset=utf-8"}, true
	}
	base := runPath + secret + "/"
	h := w.Header()
	h.Set("Content-Security-Policy", appPolicy(s.guard.pages[strings.ToLower(r.Host)], base, file.Scripts))
	h.Set("Connection-Allowlist", "(response-origin)") // new in browsers: it also closes what no other policy does
	h.Set("X-DNS-Prefetch-Control", "off")
	h.Set("Cross-Origin-Resource-Policy", "cross-origin") // the app's origin is no other's, also not this one
	h.Set("Access-Control-Allow-Origin", "*")
	h.Set("Cache-Control", "no-store")
	if !known {
		http.Error(w, "There is no such file in this app.", http.StatusNotFound)
		return
	}
	h.Set("Content-Type", file.Media)
	if strings.HasPrefix(file.Media, "text/html") { // it comes before everything of the app
		_, _ = fmt.Fprintf(w, `<!doctype html><script src="%s%s"></script>`, base, appScript)
	}
	_, _ = w.Write(file.Content)
}
