package nostr

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// testEventTTL is how long relays are asked to retain a test event.
const testEventTTL = 10 * time.Minute

// testReadDelays are the delays before each attempt to read a test event back: some relays respond OK before they
// store it.
var testReadDelays = []time.Duration{0, 500 * time.Millisecond, 2 * time.Second}

// Check tests whether a relay works, and returns the relay's state. It fetches the relay's information document,
// posts a short-lived test event, and reads the event back. If the relay has asked this client to back off, Check
// returns the last known state without contacting it.
func (c *Client) Check(ctx context.Context, url string) RelayState {
	began := wallClock()
	c.mu.Lock()
	r, err := c.relay(url)
	if err != nil {
		c.mu.Unlock()
		return badAddress(url, err)
	}
	r.checks++
	r.resetBackoff()
	r.updateDemand()
	earlier := r.failures
	mayPost := r.sender.rateLimited == nil && r.sender.ban.wait() == 0
	if connected := r.conn; connected != nil && mayPost {
		c.start(func() { r.retest(connected) })
	}
	c.mu.Unlock()
	defer c.locked(func() {
		r.checks--
		r.updateDemand()
	})

	var state RelayState
	err = c.await(ctx, func() (bool, time.Duration) {
		state = r.state()
		failed := r.fault != nil && (r.failures != earlier || time.Until(r.retryAt) > 0)
		passed := r.conn != nil && !r.tested.Before(began)
		isPaused := state.State == Limited || r.sender.ban.wait() > 0
		return failed || isPaused || passed, forever
	})
	if err != nil {
		return RelayState{URL: r.url, State: Unreachable, Detail: "The server has not answered in time."}
	}
	return state
}

// badAddress returns the Refused state for a relay whose URL is invalid, with err as the explanation.
func badAddress(url string, err error) RelayState {
	cause := err.Error()
	state := RelayState{URL: sanitize(url), State: Refused, Detail: demes.Words(strings.ToUpper(cause[:1]) + cause[1:] + ".")}
	if errors.Is(err, errLocalServer) {
		state.Reason = demes.RelayLocalServer
	}
	return state
}

// isKnown reports whether the relay was tested or read before. The client's lock must be held.
func (r *relay) isKnown() bool {
	for rd := range r.readers {
		if rd.through > 0 {
			return true
		}
	}
	return !r.tested.IsZero()
}

// admit makes c the active connection to the relay, after testing the relay if necessary. It returns an error if
// the relay cannot be read.
func (r *relay) admit(c *conn) error {
	r.client.mu.Lock()
	defer r.client.mu.Unlock()
	// Test a relay that was never used before, or that a call to Client.Check is waiting for. The test posts an event
	// and reads it back.
	needsTest := !r.isKnown() || r.checks > 0
	if needsTest && r.sender.ban.wait() == 0 {
		r.client.mu.Unlock()
		err := r.test(c)
		r.client.mu.Lock()
		if err != nil {
			return err
		}
	}
	r.conn, r.fault = c, nil
	r.notifyStateChange()
	return nil
}

// retest posts a test event on the active connection c and reads it back. It closes c if that is broken.
func (r *relay) retest(c *conn) {
	if err := r.test(c); err != nil {
		c.fail(err)
	}
}

// test checks that the relay stores events, and suspends posting if it refuses them. It returns an error if c should
// be closed.
func (r *relay) test(c *conn) error {
	err := r.postTestEvent(c)
	r.client.mu.Lock()
	defer r.client.mu.Unlock()
	return r.sender.absorbRefusal(c, err)
}

// postTestEvent posts an event on c and reads it back. A sleeping device skips that if it needs proof of work.
func (r *relay) postTestEvent(c *conn) error {
	k := randomKeys()
	r.client.locked(r.sender.throttle.consume)
	err := r.publish(c, k, *k.seal(newLabel(nil, 0), 0, nil, c.clock.now()-1, testEventTTL))
	if errors.Is(err, errAsleep) {
		return nil
	}
	if err != nil {
		return err
	}
	author := k.signer.Author
	for _, pause := range testReadDelays {
		sleep(c.ctx, pause)
		found := false
		err := c.withSlot(func() error {
			return c.query(keyring{author: k}, nip01.Filter{Authors: []string{author}, Limit: 1}, func(*relayEvent) { found = true })
		})
		if err != nil {
			return err
		}
		if found {
			r.client.locked(func() {
				r.tested = wallClock()
				r.sender.liftBan()
				r.client.broadcast()
			})
			return nil
		}
	}
	return errNotStored
}
