package nostr

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// authTimeout is how long the OK for an AUTH message is awaited. Relays older than that rule of NIP-42 send none.
const authTimeout = 3 * time.Second

// authState is the state of authentication (NIP-42) on one connection.
type authState struct {
	url       string                 // of the relay
	challenge atomic.Pointer[string] // nil until the relay sends one
	attempts  atomic.Int64           // finished attempts to authenticate
	turn      chan struct{}          // semaphore that serializes the attempts
}

// withAuth runs request. If the relay refuses it for lack of authentication, withAuth authenticates with k and runs
// it once more.
//
// Authenticating proves to the relay that this IP address holds a box's secret, which merely reading does not. So
// it happens only on demand, and with the key of a box that the refused request names anyway.
func (c *conn) withAuth(k *keys, request func() error) error {
	for {
		before := c.auth.attempts.Load()
		err := request()
		t, _ := errors.AsType[*relayError](err)
		if t == nil || !t.auth || c.auth.challenge.Load() == nil {
			return err
		}
		if c.authenticate(k, before) {
			return request()
		}
	}
}

// authenticate responds to the relay's challenge with k, and returns true. It does nothing and returns false if the
// number of attempts is no longer before, because another request's attempt may be enough. The relay's verdict
// shows in its response to the next request.
func (c *conn) authenticate(k *keys, before int64) bool {
	c.auth.turn <- struct{}{}
	defer func() { <-c.auth.turn }()
	if c.auth.attempts.Load() != before {
		return false
	}
	defer c.auth.attempts.Add(1)
	e := k.signer.Auth(c.auth.url, *c.auth.challenge.Load(), c.clock.now())
	verdict := c.expectOK(e)
	defer c.forgetOK(e)
	if c.send("AUTH", e) != nil {
		return true
	}
	select {
	case <-verdict:
	case <-time.After(authTimeout):
	case <-c.ctx.Done():
	}
	return true
}

func (c *conn) forgetOK(e *nip01.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.pendingOKs, e.ID)
}
