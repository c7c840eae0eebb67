package api

import (
	"io/fs"
	"log/slog"
	"net/http"

	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/site"
)

// Guarded serves a page that is not a node's, and the calls below /api/ that it makes. It has the
// node's headers and checks of Host and Origin, and no token: any program on this machine may call it.
func Guarded(port int, page fs.FS, calls *http.ServeMux) *http.Server {
	g, files := site.NewGuard(port, ""), site.NewUI(page)
	handler := func(w http.ResponseWriter, r *http.Request) {
		site.Secure(w.Header())
		if refusal := g.Place(r); refusal != nil {
			refusal.SetDetail("Open the address that demes printed when it started.")
			problem.Write(w, refusal)
		} else if !site.IsCall(r.URL.Path) {
			files.ServeHTTP(w, r)
		} else if refusal := route.Unroutable(calls, w, r); refusal != nil {
			if refusal.Code == problem.CodeNotFound {
				refusal.SetDetail("Open the page at /.")
			}
			problem.Write(w, refusal)
		} else {
			w.Header().Set("Cache-Control", "no-store")
			calls.ServeHTTP(w, r)
		}
	}
	return &http.Server{
		Handler: http.HandlerFunc(handler), ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader,
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug),
	}
}
