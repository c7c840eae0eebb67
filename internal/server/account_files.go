package server

import (
	"net/http"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/feature/accountfile"
)

// Rate limits of the look-ups, which anybody can make.
const (
	lookupInterval = 6 * time.Second // for one address
	lookupBurst    = 10
)

// accountFiles serves the look-ups of account files (spec/server.md#account-files).
type accountFiles struct {
	mu     sync.Mutex
	lookup func(locator string) ([]byte, error) // nil: the keeper does not run yet
	limits sourceLimits
}

// SetAccountFiles sets the function that returns the account file with a locator, or nil.
func (s *Server) SetAccountFiles(lookup func(locator string) ([]byte, error)) {
	s.accountFiles.mu.Lock()
	defer s.accountFiles.mu.Unlock()
	s.accountFiles.lookup = lookup
}

func (a *accountFiles) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*") // the browser app can be at another origin
	w.Header().Set("Cache-Control", "no-store")
	lookup, status := a.admit(r.RemoteAddr)
	if lookup == nil {
		http.Error(w, http.StatusText(status), status)
		return
	}
	sealed, err := lookup(r.PathValue("locator"))
	switch {
	case err != nil:
		http.Error(w, "the file cannot be read", http.StatusInternalServerError)
	case len(sealed) == 0:
		http.NotFound(w, r)
	default:
		w.Header().Set("Content-Type", accountfile.MediaType)
		_, _ = w.Write(sealed) // the client has left
	}
}

// admit returns the look-up if a client may make one now, or else the status of the refusal.
func (a *accountFiles) admit(address string) (lookup func(string) ([]byte, error), status int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.lookup == nil {
		return nil, http.StatusServiceUnavailable
	}
	if !a.limits.allow(address, lookupInterval, lookupBurst) {
		return nil, http.StatusTooManyRequests
	}
	return a.lookup, http.StatusOK
}
