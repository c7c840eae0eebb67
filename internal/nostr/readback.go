package nostr

import (
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// maxMissing is how many consecutive events a relay must acknowledge and fail to return before it counts as
// refusing.
const maxMissing = 2

// readBackDelays are how long to wait for a posted event to come back on a subscription, before each query for it.
var readBackDelays = []time.Duration{2 * time.Second, 3 * time.Second}

// overtakenDelay precedes those if the event may have overtaken its subscription, which then never brings it. The wait
// holds up all other letters.
const overtakenDelay = 100 * time.Millisecond

var errNotStored = &relayError{state: Refused, detail: "The server takes messages, but does not return them.", pause: softRefusalDelay}

// An echo is a posted event that the relay is expected to return.
type echo struct {
	content  string
	returned chan struct{} // closed when the event arrives
}

// expect returns a channel that is closed when the relay sends e on any subscription. It replaces the previous
// expectation.
func (c *conn) expect(e *nip01.Event) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.echo = &echo{content: e.Content, returned: make(chan struct{})}
	return c.echo.returned
}

// matchEcho notifies the sender if the authenticated event e is the one that it expects. c.mu must be held.
func (c *conn) matchEcho(e *nip01.Event) {
	if c.echo != nil && c.echo.content == e.Content {
		close(c.echo.returned)
		c.echo = nil
	}
}

// publishAndReadBack posts event, the fragment of p that ends at byte end, and waits until the relay has returned
// it. It returns errNotStored if the relay acknowledges the event but does not have it.
//
// The event normally comes back on the subscription that is open anyway. Where there is none, as on a sleeping
// device, it is fetched only if no other relay has returned these bytes.
func (s *sender) publishAndReadBack(c *conn, p *post, event *nip01.Event, end int) error {
	returned, delays := c.expect(event), readBackDelays
	if s.relay.isSubscribing(c, p.keys) {
		delays = append([]time.Duration{overtakenDelay}, delays...)
	}
	if err := s.relay.publish(c, p.keys, *event); err != nil {
		return err
	}
	author := event.Author
	filter := nip01.Filter{Authors: []string{author}, Since: event.CreatedAt, Until: event.CreatedAt, Limit: c.limits.page}
	for _, delay := range delays {
		if s.awaitEcho(c, p, end, returned, delay) {
			return nil
		}
		err := c.withSlot(func() error { return c.query(keyring{author: p.keys}, filter, func(*relayEvent) {}) })
		if err != nil {
			return err
		}
	}
	select {
	case <-returned:
		return nil
	default:
		return errNotStored
	}
}

// awaitEcho waits up to timeout for the channel returned to be closed, and reports whether it was. If this device
// does not listen at the relay, it is enough that another relay has returned p up to byte end.
func (s *sender) awaitEcho(c *conn, p *post, end int, returned <-chan struct{}, timeout time.Duration) bool {
	client, expired := s.relay.client, time.After(timeout)
	for {
		client.mu.Lock()
		storedElsewhere := p.isReadBack(end) && !s.relay.listensTo(p.keys)
		changed := client.changed
		client.mu.Unlock()
		if storedElsewhere {
			return true
		}
		select {
		case <-returned:
			return true
		case <-changed:
		case <-expired:
			return false
		case <-c.ctx.Done():
			return false
		}
	}
}

// isReadBack reports whether relays have returned the letter's bytes up to end.
func (p *post) isReadBack(end int) bool {
	return p.accepted || end < len(p.body) && end <= p.readBack
}

// listensTo reports whether this device subscribes to the events of k at the relay. The client's lock must be held.
func (r *relay) listensTo(k *keys) bool {
	for rd := range r.readers {
		if rd.active && rd.box.keys[k.signer.Author] != nil {
			return true
		}
	}
	return false
}

// isSubscribing reports whether a box that was opened for posting the events of k has yet to get its subscription on c.
func (r *relay) isSubscribing(c *conn, k *keys) bool {
	r.client.mu.Lock()
	defer r.client.mu.Unlock()
	for rd := range r.readers {
		postsThem := rd.box.skipsStored && rd.box.keys[k.signer.Author] != nil
		if postsThem && rd.active && rd.conn != c {
			return true
		}
	}
	return false
}
