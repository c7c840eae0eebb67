package lifeline

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// keepAliveIdle is below the five minutes after which strict routers forget a connection. It costs a packet a minute.
	keepAliveIdle = 2 * time.Minute
	// maxRedials is how many consecutive attempts to replace a lifeline may fail.
	maxRedials = 4
)

// redialBackoff spaces the attempts. A lifeline that outlives its maximum resets it.
var redialBackoff = timing.Backoff[time.Duration]{Min: time.Second, Max: 30 * time.Minute}

// Secrets returns the secret of a link's attempt with a number, from 0 on. Tokens travel in the clear, so each is used once.
type Secrets func(attempt uint32) Secret

// Renewer maintains the lifeline of a link's dialler. It is safe for concurrent use, and the zero value is ready.
type Renewer struct {
	mu       sync.Mutex
	conn     net.Conn // nil: there is no lifeline
	isBusy   bool     // from Claim to the end of Run
	isPaused bool
	next     uint32 // the number of the next attempt
	last     uint32 // the highest that the listener is known to expect
	backoff  time.Duration
	retryAt  time.Time
}

// Claim reports whether a lifeline should be dialled now. If so, the caller must call Run. The first one is dialled only
// if isWanted.
func (r *Renewer) Claim(isWanted bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	isDue := !r.isBusy && !r.isPaused && !time.Now().Before(r.retryAt)
	hasAttempt := r.next <= r.last && (isWanted || r.next > 0)
	if !isDue || !hasAttempt {
		return false
	}
	r.isBusy = true
	return true
}

// Run dials a lifeline, and passes it to monitor, which returns when it has ended.
func (r *Renewer) Run(dial func(attempt uint32) (net.Conn, error), monitor func(net.Conn)) {
	began := time.Now()
	conn, err := dial(r.next) // only Run changes it
	if err == nil {
		r.adopt(conn)
		monitor(conn)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(began) > redialBackoff.Max {
		r.backoff = 0
	}
	r.backoff = redialBackoff.Next(r.backoff)
	r.conn, r.isBusy, r.retryAt = nil, false, time.Now().Add(r.backoff)
	r.next++
}

func (r *Renewer) adopt(conn net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conn, r.last = conn, r.next+maxRedials
	r.applyKeepAlive()
}

// SetPaused stops or resumes keep-alives and dials, which would wake a sleeping device.
func (r *Renewer) SetPaused(isPaused bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isPaused != isPaused {
		r.isPaused = isPaused
		r.applyKeepAlive()
	}
}

func (r *Renewer) applyKeepAlive() {
	type configurable interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}
	if tcp, is := r.conn.(configurable); is {
		_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: !r.isPaused, Idle: keepAliveIdle, Count: attempts}) // it works without
	}
}

// Serve admits the successive lifelines of a link, until ctx ends. It runs monitor for each in a new goroutine, with a
// context that ends when the next one replaces it.
func (a *Acceptor) Serve(ctx context.Context, secrets Secrets, monitor func(context.Context, net.Conn)) {
	a.expectFrom(ctx, 0, secrets, monitor)
}

// expectFrom admits one of maxRedials attempts, because some may not arrive. The returned context ends when it has.
func (a *Acceptor) expectFrom(link context.Context, first uint32, secrets Secrets, monitor func(context.Context, net.Conn)) context.Context {
	window, cancel := context.WithCancel(link)
	var once sync.Once
	accept := func(attempt uint32, conn net.Conn) {
		current := window // it has ended for the loser of a race
		once.Do(func() {
			cancel()
			current = a.expectFrom(link, attempt+1, secrets, monitor)
		})
		go monitor(current, conn)
	}
	for attempt := first; attempt < first+maxRedials; attempt++ {
		a.expect(window, secrets(attempt), func(conn net.Conn) { accept(attempt, conn) })
	}
	return window
}
