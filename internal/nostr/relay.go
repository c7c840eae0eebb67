package nostr

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	linger          = 5 * time.Second // a connection outlasts its last use, for a box that is opened again
	minStableUptime = time.Minute     // a connection that has lasted this long resets the backoff

	pingInterval      = 45 * time.Second // proxies commonly close a connection after a silent minute
	sleepPingInterval = 4 * time.Minute  // three packets; carriers' NATs drop TCP mappings after five minutes or more
	pongTimeout       = 3 * time.Second  // after waking
)

var errUnused = errors.New("nobody needs the relay")

// A relay maintains the connection to one Nostr relay for as long as it is needed, and retains its backoff and
// limits between connections.
type relay struct {
	client *Client
	url    string

	// Only the goroutine of run uses these.
	info      nip01.Info
	infoAt    time.Time
	idle      idleLimit
	crowded   bool // it has refused a subscription that its advertised limit allows
	oneAuthor bool // it has refused a filter with several authors
	refusals  int  // of connections and queries, since the last stable connection

	// The client's lock guards these.
	readers    map[*reader]bool
	sender     sender
	checks     int       // calls of Check in progress
	tested     time.Time // when a test event was last read back
	waiting    int       // requests that wait because of the relay's rate limit
	difficulty int       // bits of proof of work that it has demanded since the last dial
	running    bool
	conn       *conn       // nil unless it is ready for use
	fault      *relayError // why the last connection ended; nil once there is a new one
	notBefore  time.Time   // end of the pause that fault imposes
	failures   int
	retryAt    time.Time

	needChanged, readersChanged, woken signal
}

func newRelay(c *Client, url string) *relay {
	r := &relay{
		client: c, url: url, readers: map[*reader]bool{},
		needChanged: newSignal(), readersChanged: newSignal(), woken: newSignal(),
	}
	r.sender = sender{relay: r, posted: newSignal(), throttle: throttle{isOwnServer: demes.IsServerRelay(url)}}
	return r
}

// needed reports whether a connection to the relay is required: to read from it, to post a queued message, or for
// a Check in progress.
func (r *relay) needed() bool {
	for rd := range r.readers {
		if rd.active {
			return true
		}
	}
	r.sender.prune()
	return r.sender.hasWork() || r.checks > 0
}

// updateDemand rechecks whether a connection to the relay is needed, and starts or wakes the goroutine that
// maintains the connection. Call it when the relay's readers, queued messages or running tests change.
func (r *relay) updateDemand() {
	r.needChanged.raise()
	if !r.running && r.needed() {
		r.running = true
		r.client.start(r.run)
	}
}

func (r *relay) state() RelayState {
	switch {
	case r.fault != nil:
		return RelayState{URL: r.url, State: r.fault.state, Detail: r.fault.detail, Reason: r.fault.reason}
	case r.sender.ban.cause != nil:
		return RelayState{URL: r.url, State: Refused, Detail: r.sender.ban.cause.detail}
	case r.waiting > 0:
		return RelayState{URL: r.url, State: Limited, Detail: wantsLess}
	case r.conn == nil:
		return RelayState{URL: r.url, State: Connecting, Detail: "Connecting to the server."}
	case r.sender.rateLimited != nil:
		return RelayState{URL: r.url, State: Limited, Detail: r.sender.rateLimited.detail}
	case r.conn.keepsForever:
		return RelayState{URL: r.url, State: Ready, Detail: "The server is ready. It may keep messages for ever.", Reason: demes.RelayKeepsMessages}
	}
	return RelayState{URL: r.url, State: Ready, Detail: "The server is ready."}
}

// notifyStateChange propagates a change of the relay's connection state. It reselects the relays to read from,
// refreshes the status of each Box (message queue) that uses this relay, and wakes the goroutines blocked in
// Client.await.
func (r *relay) notifyStateChange() {
	r.client.updateActiveReaders()
	for rd := range r.readers {
		rd.box.updateStatus()
	}
	r.client.broadcast()
}

func (r *relay) throttle(by int) {
	r.client.mu.Lock()
	defer r.client.mu.Unlock()
	r.waiting += by
	r.notifyStateChange()
}

// resetBackoff cancels the exponential backoff after a failed connection, so that the relay is retried at once. A
// minimum delay that the relay imposed, such as for a rate limit, still applies.
func (r *relay) resetBackoff() {
	if r.fault != nil {
		r.retryAt, r.failures = r.notBefore, 0
		r.needChanged.raise()
	}
}

// run connects to the relay, and reconnects with backoff, until it is no longer needed.
func (r *relay) run() {
	for r.awaitBackoff() {
		began := time.Now()
		err := r.session()
		r.client.locked(func() { r.handleDisconnect(err, time.Since(began)) })
	}
}

// awaitBackoff blocks until the reconnect backoff has elapsed, and reports whether the relay is still needed.
func (r *relay) awaitBackoff() bool {
	for {
		var needed bool
		var pause time.Duration
		r.client.locked(func() {
			needed, pause = r.needed() && r.client.ctx.Err() == nil, time.Until(r.retryAt)
			r.running = needed
		})
		if !needed || pause <= 0 {
			return needed
		}
		r.needChanged.wait(r.client.ctx, pause)
	}
}

// handleDisconnect cleans up after the connection to the relay has ended with err. Unless the client closed it
// deliberately, it records the error and schedules the reconnect. lasted is the connection's uptime.
func (r *relay) handleDisconnect(err error, lasted time.Duration) {
	if r.conn != nil && lasted >= minStableUptime {
		r.failures, r.refusals = 0, 0
	}
	r.conn, r.sender.rateLimited = nil, nil
	for rd := range r.readers {
		rd.attach(nil)
	}
	narrowsFilters := errors.Is(err, errFilter) && !r.oneAuthor
	r.oneAuthor = r.oneAuthor || narrowsFilters
	isDeliberate := errors.Is(err, errUnused) || errors.Is(err, errJumped) || narrowsFilters
	if isDeliberate || r.client.ctx.Err() != nil {
		r.notifyStateChange()
		return
	}
	t := classifyError(err)
	r.crowded = r.crowded || t == errCrowded
	if r.fault == nil || *r.fault != *t {
		r.client.log.Info("relay is not usable", "relay", logName(r.url), "state", t.state, "why", t.Error())
	}
	pause := t.pause
	if t.state == Refused {
		pause = refusalPause(t, r.refusals)
		r.refusals++
	}
	r.fault, r.notBefore = t, wallClock().Add(pause)
	r.retryAt = r.notBefore.Add(backoff(r.failures, r.client.asleep))
	r.failures++
	r.notifyStateChange()
}

// session dials the relay, serves the connection until it ends, and returns the cause.
func (r *relay) session() error {
	ctx, cancel := context.WithCancelCause(r.client.ctx)
	var parts sync.WaitGroup
	defer parts.Wait()
	defer cancel(nil)
	parts.Go(func() { cancel(r.awaitIdle(ctx)) })

	c, err := r.dial(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return err
	}
	c.throttled = r.throttle
	parts.Go(func() { c.fail(c.receive()) })
	parts.Go(func() {
		<-ctx.Done()
		c.fail(context.Cause(ctx))
	})
	if err := r.admit(c); err != nil {
		return err
	}
	parts.Go(func() { c.fail(r.listen(c)) })
	parts.Go(func() { c.fail(r.sender.run(c)) })
	c.fail(r.keepAlive(c))
	return context.Cause(c.ctx)
}

// awaitIdle blocks until the relay connection has been unneeded for a few seconds (linger), and then returns
// errUnused. It returns early if ctx ends.
func (r *relay) awaitIdle(ctx context.Context) error {
	var unusedSince time.Time
	for wait := time.Duration(0); r.needChanged.wait(ctx, wait); {
		var needed bool
		r.client.locked(func() { needed = r.needed() })
		switch {
		case needed:
			unusedSince, wait = time.Time{}, forever
		case unusedSince.IsZero():
			unusedSince, wait = time.Now(), linger
		default:
			wait = linger - time.Since(unusedSince)
			if wait <= 0 {
				return errUnused
			}
		}
	}
	return ctx.Err()
}

// keepAlive pings the relay periodically, and at once after the device wakes. It returns when a ping fails or the
// connection ends.
func (r *relay) keepAlive(c *conn) error {
	for {
		interval, timeout := pingInterval, responseTimeout
		r.client.locked(func() {
			if r.client.asleep {
				interval = sleepPingInterval
			}
		})
		select {
		case <-time.After(r.idle.shorten(interval)):
		case <-r.woken:
			timeout = pongTimeout
		case <-c.ctx.Done():
			if errors.Is(context.Cause(c.ctx), errLost) {
				r.idle.recordLoss(c.silence())
			}
			return nil
		}
		silence := c.silence()
		if err := c.ping(timeout); err != nil {
			r.idle.recordLoss(silence)
			return err
		}
		r.idle.recordPong(silence)
	}
}
