// Package nostr posts and reads letters (opaque messages) at Nostr relays. It knows nothing of chats.
//
// A letter is split into relay events, which are encrypted with a [Secret]. Whoever has the secret can post and
// read in its [Box]. A relay sees a public key derived from the secret, and the events' times and padded sizes. No
// relay is trusted: each is read independently, and the results are merged.
//
//	Box.Post ─▶ sender ─▶ conn ═ relay ═ conn ─▶ reader ─▶ inbox ─▶ Box.Drain
//
// A relay has one goroutine that connects (relay.go). While it is connected, others post (sender.go,
// readback.go), subscribe (listen.go) and receive (conn.go). A box has one goroutine for each of its relays
// (reader.go). One mutex, the client's, guards all their state, and is never held while waiting.
//
// # Memory
//
// A relay cannot forge events, so it can fill these buffers only with what was really posted.
//
//	for each connection  one message (maxMessage), and maxQueries windows (maxWindow)
//	for each relay       letters to post (maxQueued)
//	for each reader      live events (maxLiveBytes), and incomplete letters (maxPartialBytes)
//	for each box         undrained letters (maxInboxBytes), and the ids of seen letters (maxSeen)
package nostr

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/platform/publicnet"
	"github.com/demes-chat/demes/internal/platform/webclient"
)

const (
	// EventTTL is how long relays are asked to retain an event.
	EventTTL = 14 * 24 * time.Hour
	// MaxLetter is the size of the largest letter.
	MaxLetter = 8 << 20
	// Kind is the Nostr kind of all events: a regular kind that no other program has registered, so that an operator
	// can block DeMes with one rule.
	Kind = nip01.KindNote

	// maxRelays is how many relays are tracked before the unused ones are evicted.
	maxRelays = 256
	// closeTimeout is how long Close waits for letters in flight.
	closeTimeout = time.Second
)

// Errors of [Box.Post] and [Box.Ready].
var (
	ErrClosed      = errors.New("the mailbox is closed")
	ErrTooLarge    = errors.New("the letter is too large")
	ErrNotAccepted = errors.New("no relay has taken the letter")
)

// The values of [RelayState.State].
const (
	Connecting  = "connecting"
	Ready       = "ready"
	Idle        = "idle"    // a sleeping device does not listen there
	Limited     = "limited" // the relay is rate-limiting this device
	Refused     = "refused" // the relay rejects this device or its events, or its requirements cannot be met
	Unreachable = "unreachable"
)

// A RelayState is the connection status of one relay.
type RelayState struct {
	URL    string
	State  string
	Detail demes.Words // a sentence for the user
	Reason demes.RelayReason
}

// Config restricts which relays a client may contact. If both Local and LoopbackOnly are set, it contacts this
// computer only; with LoopbackOnly alone, no relay.
type Config struct {
	Local        bool // also accept ws:// and private addresses
	LoopbackOnly bool // refuse all but loopback addresses, and never query the DNS

	// Browser is set if the client runs in a browser. It then cannot send WebSocket pings, read a handshake's
	// headers, or check the address of a name. So it pings with a query, and accepts relays only by name.
	Browser bool
	// TimeURL is a file whose Date header gives the time if a relay's own cannot be read; empty: there is none.
	TimeURL string

	// Proxy is the proxy through which relays are reached. A browser applies its own.
	Proxy publicnet.Proxy

	// VerifierFor returns nil unless a relay is a chat's own server, which may have a private address. It may be nil.
	VerifierFor func(relay string) ProofVerifier

	// Dial replaces the network in tests, and with it TLS and the guard on addresses.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	Log  *slog.Logger
}

// A Client maintains one connection to each relay, shared by all its boxes.
type Client struct {
	local      bool
	browser    bool
	timeSource *timeSource // nil: none
	log        *slog.Logger
	http       *webclient.Client
	miner      chan struct{} // semaphore that limits proof of work to one core

	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	asleep  bool
	relays  map[string]*relay
	boxes   map[*Box]bool
	written int64         // the time of the last letter, in nanoseconds
	changed chan struct{} // closed and replaced by broadcast
}

// New returns a Nostr client. It contacts no relay until Open or Check is called.
func New(cfg Config) *Client {
	c := &Client{
		local: cfg.Local, browser: cfg.Browser, log: cfg.Log, http: newHTTPClient(cfg), miner: make(chan struct{}, 1),
		relays: map[string]*relay{}, boxes: map[*Box]bool{}, changed: make(chan struct{}),
	}
	if cfg.TimeURL != "" {
		c.timeSource = &timeSource{url: cfg.TimeURL, http: c.http}
	}
	if c.log == nil {
		c.log = slog.New(slog.DiscardHandler)
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// Close stops all reading and posting, closes the relay connections, and waits for their goroutines. Before that,
// it waits up to closeTimeout for posts in progress to finish.
func (c *Client) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = c.await(ctx, func() (bool, time.Duration) { // it closes either way
		for _, r := range c.relays {
			if r.sender.busy() {
				return false, forever
			}
		}
		return true, 0
	})
	c.mu.Lock()
	c.cancel()
	for b := range c.boxes {
		b.detach()
	}
	c.mu.Unlock()
	c.running.Wait()
}

// relay normalizes address and returns the client's record for that relay, creating it if needed. c.mu must be
// held.
func (c *Client) relay(address string) (*relay, error) {
	url, err := c.NormalizeURL(address)
	if err != nil {
		return nil, err
	}
	if c.relays[url] == nil {
		if len(c.relays) >= maxRelays {
			maps.DeleteFunc(c.relays, func(_ string, r *relay) bool { return !r.running && len(r.readers) == 0 })
		}
		c.relays[url] = newRelay(c, url)
	}
	return c.relays[url], nil
}

// start runs f in a goroutine that Close waits for, unless the client is closed. c.mu must be held.
func (c *Client) start(f func()) {
	if c.ctx.Err() == nil {
		c.running.Go(f)
	}
}

// locked runs f with c.mu held.
func (c *Client) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// broadcast wakes all callers of await, so that they re-evaluate their conditions. c.mu must be held.
func (c *Client) broadcast() {
	close(c.changed)
	c.changed = make(chan struct{})
}

// await blocks until a condition holds, ctx ends or the client is closed. The check function tests the condition,
// with c.mu held. It is called again after each c.broadcast, or after the delay that it returns.
func (c *Client) await(ctx context.Context, check func() (done bool, again time.Duration)) error {
	for {
		c.mu.Lock()
		done, again := check()
		changed := c.changed
		c.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-time.After(again):
		case <-ctx.Done():
			return ctx.Err()
		case <-c.ctx.Done():
			return ErrClosed
		}
	}
}

// ClientForTypedAddress returns an HTTP client with the proxy and the limits of cfg, for an address that the user has
// entered. That may be in the user's own network.
func ClientForTypedAddress(cfg Config) *webclient.Client {
	cfg.Local = true
	return newHTTPClient(cfg)
}
