package nostr

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	maxTries   = 4    // of a request that the relay rate-limits
	maxSurplus = 1000 // events that a relay may return beyond a request's limit
)

// withTimeout runs the given network operation and returns its error. On a timeout or a network error, it also
// closes the connection.
func (c *conn) withTimeout(timeout time.Duration, do func(ctx context.Context) error) error {
	done := make(chan error, 1)
	go func() { done <- do(c.ctx) }()
	for {
		before := c.progress.Load()
		select {
		case err := <-done:
			// If the relay merely rejects the request, the connection stays open.
			if _, said := errors.AsType[*relayError](err); err != nil && !said {
				c.fail(errLost)
				return context.Cause(c.ctx)
			}
			return err
		case <-time.After(timeout):
			// The timeout is extended while the relay keeps sending stored events.
			if c.progress.Load() == before {
				c.fail(c.timeoutError())
			}
		}
	}
}

func (c *conn) write(ctx context.Context, message ...any) error {
	return c.socket.write(ctx, nip01.Encode(message...))
}

// send writes message, and closes the connection if that fails or times out.
func (c *conn) send(message ...any) error {
	return c.withTimeout(responseTimeout, func(ctx context.Context) error { return c.write(ctx, message...) })
}

// roundTrip sends message and waits for its result on answer. It closes the connection on a timeout.
func (c *conn) roundTrip(timeout time.Duration, answer <-chan error, message ...any) error {
	return c.withTimeout(timeout, func(ctx context.Context) error {
		if err := c.write(ctx, message...); err != nil {
			return err
		}
		select {
		case err := <-answer:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	})
}

// publish sends e and waits for the relay's OK response. It returns a relayError if the relay rejects the event.
func (c *conn) publish(e *nip01.Event) error {
	if err := c.checkClock(); err != nil {
		return err
	}
	return c.roundTrip(responseTimeout, c.expectOK(e), "EVENT", e)
}

// expectOK returns a channel that receives the relay's verdict on e: nil, or a relayError.
func (c *conn) expectOK(e *nip01.Event) <-chan error {
	verdict := make(chan error, 1)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pendingOKs[e.ID] = verdict
	return verdict
}

// subscribe opens a subscription, and returns once the relay's stored events have been passed to onEvent. Live
// events are then passed to onEvent until the subscription is closed. If the relay rate-limits the request,
// subscribe waits and retries; reconnecting would cause many more requests.
func (c *conn) subscribe(ring keyring, f nip01.Filter, onEvent func(*relayEvent)) (*subscription, error) {
	f.Kinds = []int{Kind}
	for tries := 1; ; tries++ {
		sub := &subscription{filter: f, keys: ring, onEvent: onEvent, ended: make(chan error, 1), stored: f.Limit + maxSurplus}
		err := c.withAuth(ring[f.Authors[0]], func() error { return c.request(sub, responseTimeout) })
		if err == nil {
			return sub, nil
		}
		if classifyError(err).state != Limited || tries == maxTries || c.ctx.Err() != nil {
			c.fail(err)
			c.unregister(sub)
			return nil, err
		}
		c.throttled(+1)
		sleep(c.ctx, time.Duration(tries)*rateLimitDelay)
		c.throttled(-1)
	}
}

func (c *conn) request(sub *subscription, timeout time.Duration) error {
	c.mu.Lock()
	c.lastID++
	sub.id = strconv.FormatInt(c.lastID, 36)
	c.subscriptions[sub.id] = sub
	c.mu.Unlock()
	return c.roundTrip(timeout, sub.ended, "REQ", sub.id, sub.filter)
}

// unregister removes sub from the connection, so that its callback is not called again. It does not notify the
// relay.
func (c *conn) unregister(sub *subscription) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.subscriptions, sub.id)
}

func (c *conn) unsubscribe(sub *subscription) error {
	c.unregister(sub)
	return c.send("CLOSE", sub.id)
}

// query fetches one page of stored events and passes them to onEvent. Call it inside withSlot, which limits the
// concurrent queries.
func (c *conn) query(ring keyring, f nip01.Filter, onEvent func(*relayEvent)) error {
	// Some relays cache results by filter, across clients. A unique filter cannot get a stale result.
	if c.limits.authors > 1 {
		f.Authors = append(slices.Clip(f.Authors), randomKeys().signer.Author)
	}
	sub, err := c.subscribe(ring, f, onEvent)
	if err != nil {
		return err
	}
	return c.unsubscribe(sub)
}

// withSlot waits for one of the connection's limited query slots, and runs f while holding it.
func (c *conn) withSlot(f func() error) error {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
		return f()
	case <-c.ctx.Done():
		return context.Cause(c.ctx)
	}
}

// checkClock closes the connection and returns errJumped if the local clock has jumped, because the estimate of
// the relay's time is then invalid. Call it only before operations that need the relay's time, so that a
// connection that only listens survives system sleep.
func (c *conn) checkClock() error {
	if c.clock.jumped() {
		c.fail(errJumped)
		return errJumped
	}
	return nil
}

// ping checks that the relay responds, and closes the connection if it does not. On success it stores the ping's
// send time, by the relay's clock, in c.confirmed.
func (c *conn) ping(timeout time.Duration) error {
	sent := c.clock.now()
	if err := c.probe(timeout); err != nil {
		return err
	}
	c.recordTraffic()
	if !c.clock.jumped() {
		c.confirmed.Store(sent)
	}
	return nil
}

// probe sends a WebSocket ping, or else a query that matches nothing. A refusal of the query is a response too.
func (c *conn) probe(timeout time.Duration) error {
	if !c.pingsByQuery {
		return c.withTimeout(timeout, c.socket.ping)
	}
	filter := nip01.Filter{Kinds: []int{Kind}, Authors: []string{randomKeys().signer.Author}, Limit: 1}
	sub := &subscription{filter: filter, ended: make(chan error, 1)}
	return c.withSlot(func() error {
		if c.request(sub, timeout) != nil {
			c.unregister(sub)
			return context.Cause(c.ctx)
		}
		return c.unsubscribe(sub)
	})
}
