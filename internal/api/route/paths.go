package route

import (
	"net/http"
	"strings"

	"github.com/demes-chat/demes/internal/api/problem"
)

// NotFound answers for a path that has no operation.
func NotFound() *problem.Problem {
	return problem.New(http.StatusNotFound, problem.CodeNotFound, "There is nothing at this address",
		"All calls are listed at "+BasePath+"/openapi.json.")
}

// Unroutable finds out what is wrong with a request that no handler takes.
func Unroutable(calls *http.ServeMux, w http.ResponseWriter, r *http.Request) *problem.Problem {
	if !isClean(r.URL.Path) {
		return NotFound()
	}
	handler, pattern := calls.Handler(r)
	if pattern != "" {
		return nil
	}
	probe := &statusProbe{header: http.Header{}}
	handler.ServeHTTP(probe, r)
	if probe.status != http.StatusMethodNotAllowed {
		return NotFound()
	}
	allowed := probe.header.Get("Allow")
	w.Header().Set("Allow", allowed)
	return problem.New(http.StatusMethodNotAllowed, problem.CodeMethod, "This address does not support "+problem.Shown(r.Method, 16),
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

// statusProbe is a ResponseWriter that records the mux's status and headers, and discards the body.
type statusProbe struct {
	header http.Header
	status int
}

func (p *statusProbe) Header() http.Header         { return p.header }
func (p *statusProbe) Write(b []byte) (int, error) { return len(b), nil }
func (p *statusProbe) WriteHeader(status int)      { p.status = status }
