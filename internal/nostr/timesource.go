package nostr

import (
	"context"
	"crypto/rand"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/platform/webclient"
)

const (
	timeSourceTimeout = 3 * time.Second // how long a dial may wait for the time
	timeSourceTTL     = 6 * time.Hour   // how long the time is cached, so that its server sees few reconnections
)

// A timeSource reads the time from a web server, in place of that of a relay.
type timeSource struct {
	url  string
	http *webclient.Client

	mu     sync.Mutex
	cached *clock // nil until the first success
}

// read returns the server's clock. It returns the local clock if s is nil or the server does not respond.
func (s *timeSource) read(ctx context.Context) clock {
	if s == nil {
		return localClock()
	}
	s.mu.Lock()
	cached := s.cached
	s.mu.Unlock()
	if cached != nil && !cached.jumped() && time.Since(cached.set) < timeSourceTTL {
		return *cached
	}
	fresh := s.fetch(ctx)
	if !fresh.isBlind() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.cached = &fresh
	}
	return fresh
}

// fetch requests the server's time. A random query keeps caches from responding.
func (s *timeSource) fetch(ctx context.Context) clock {
	ctx, cancel := context.WithTimeout(ctx, timeSourceTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, s.url+"?t="+rand.Text(), nil)
	if err != nil {
		return localClock()
	}
	request.Header.Set("Cache-Control", "no-cache")
	response, err := s.http.Do(request)
	if err != nil {
		return localClock()
	}
	defer response.Body.Close()
	return clockFromCache(response.Header, wallClock())
}

// clockFromCache is like newClock for a response that may come from a cache that ignores queries. Some caches renew
// the Date header and others keep it, so the time is between Date and Date plus Age. The result is the time in that
// range that is nearest to the local one, with the range added to its slack.
func clockFromCache(h http.Header, arrived time.Time) clock {
	c := newClock(h, arrived)
	ageSeconds, _ := strconv.ParseUint(h.Get("Age"), 10, 31) // 0 if it is missing
	age := time.Duration(ageSeconds) * time.Second
	if c.isBlind() || age > time.Hour {
		return localClock()
	}
	c.ahead = min(max(0, c.ahead), c.ahead+age)
	c.slack += seconds(age)
	return c
}
