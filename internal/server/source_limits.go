package server

import (
	"maps"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// maxSources bounds the addresses that are counted. Further ones share one limit.
const maxSources = 4096

// sourceLimits rate-limits each IPv4 address and IPv6 /64. It is safe for concurrent use.
type sourceLimits struct {
	mu       sync.Mutex
	limiters map[netip.Prefix]*rate.Limiter
	sweptAt  time.Time
}

// allow reports whether a client may make a request now: a burst of them, and then one in each interval.
func (l *sourceLimits) allow(address string, interval time.Duration, burst int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.limiters == nil {
		l.limiters = map[netip.Prefix]*rate.Limiter{}
	}
	if time.Since(l.sweptAt) > time.Duration(burst)*interval {
		l.sweptAt = time.Now()
		maps.DeleteFunc(l.limiters, func(_ netip.Prefix, limiter *rate.Limiter) bool { return limiter.Tokens() >= float64(burst) })
	}
	source := networkOf(address)
	if l.limiters[source] == nil && len(l.limiters) >= maxSources {
		source = netip.Prefix{}
	}
	if l.limiters[source] == nil {
		l.limiters[source] = rate.NewLimiter(rate.Every(interval), burst)
	}
	return l.limiters[source].Allow()
}
