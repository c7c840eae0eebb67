// Package nat makes a node reachable from behind a home router: it requests a port mapping, learns its external
// addresses, and relays through members (spec/wire.md#finding-each-other).
//
// Members are the only helpers. An address is confirmed when a member has reached this node there by a new
// connection. A node with a confirmed address relays for members; a node without one reserves slots at such
// relays.
//
// The package does not know the members or their links: it gets them from the Members interface.
//
//	addresses.go  this node's addresses, best first
//	observed.go   the addresses that others observe, and their probing
//	relay.go      relaying for members, and through them
//	router.go     the port mapping, which package portmap maintains
package nat

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
)

// Members is the part of the transport that Reach uses. It must be safe for concurrent use.
type Members interface {
	IsMember(peer.ID) bool
	// Links lists the members that are awake and connected without a relay.
	Links() []Link
	// Probe requests that the member on a connection dial the addresses, and returns those at which it reached this
	// node.
	Probe(context.Context, network.Conn, []ma.Multiaddr) ([]ma.Multiaddr, error)
	// OpenStream opens a stream on the given connection.
	OpenStream(context.Context, network.Conn, protocol.ID) (network.Stream, error)
	// Announce sends the members this node's addresses, and whether it relays.
	Announce()
	// HandleNetworkChange is called when this machine has changed networks, or was suspended.
	HandleNetworkChange()
	// HandleNewRelay is called when another member has begun to relay for this node.
	HandleNewRelay()
}

// Sleep is the sleep state that Reach consults. It must be safe for concurrent use.
type Sleep interface {
	// IsAsleep reports whether this node sleeps, and IsIdle whether it also has no peer to dial.
	IsAsleep() bool
	IsIdle() bool
	// MayReserve and MayConnect report what is relayed even if this node is not publicly reachable.
	MayReserve(peer.ID) bool
	MayConnect(from, to peer.ID) bool
}

// awake is the Sleep implementation for a node on which no device ever sleeps.
type awake struct{}

func (awake) IsAsleep() bool               { return false }
func (awake) IsIdle() bool                 { return false }
func (awake) MayReserve(peer.ID) bool      { return false }
func (awake) MayConnect(_, _ peer.ID) bool { return false }

// Link is a direct connection to a member.
type Link struct {
	Conn     network.Conn
	Relays   bool // the member offers to relay connections
	IsServer bool // browsers reach this node only through that member
}

// Config configures a Reach.
type Config struct {
	Host    host.Host
	Port    int // where the host listens, for UDP and TCP
	Members Members
	Sleep   Sleep // nil: nobody sleeps
	Log     *slog.Logger
	Spawn   func(func()) // starts a goroutine that the caller waits for when it closes

	// Public is the HOST or HOST:PORT at which this node is publicly reachable, according to its user. Reachable
	// declares the same without an address.
	Public    string
	Reachable bool
	// Pipe is the address at which browsers dial this node, or nil. A node that has one relays for members.
	Pipe ma.Multiaddr
	// WantsPort reports whether a port mapping is wanted; nil disables port mapping.
	WantsPort func() bool
	// PortMappingPaused reports whether requests to the router are suspended; nil: never.
	PortMappingPaused func() bool
	// MaxConns and MaxAddressConns are the host's limits for all connections and for those from one IP address. The
	// relay stays within them.
	MaxConns, MaxAddressConns int
}

// Reach tracks and maintains this node's reachability from other networks.
type Reach struct {
	ctx     context.Context
	host    host.Host
	port    int
	members Members
	sleep   Sleep
	log     *slog.Logger
	spawn   func(func())

	maxConns, maxAddressConns int

	always         bool           // the user has declared this node publicly reachable
	public         []ma.Multiaddr // the addresses that the user has configured, if any
	pipe           ma.Multiaddr
	router         router
	events         event.Subscription
	wake           chan struct{} // triggers a check of the relay reservations
	networkChanged chan struct{} // signalled by NetworkChanged

	mu        sync.Mutex
	confirmed []ma.Multiaddr // newest first
	guesses   []ma.Multiaddr // newest first: the external IP address with the listening port
	observed  []ma.Multiaddr // newest first: the source addresses that others observe
	opened    []ma.Multiaddr // the addresses of the last port mapping
	probedAt  time.Time      // when a member was last requested to probe this node
	service   *relay.Relay
	offered   bool // the relay serves all members, not only sleeping devices
	reserved  map[peer.ID]reservation
	local     []ma.Multiaddr // what Local returned last
	localAt   time.Time
}

// New returns a Reach, the NAT traversal component, which does nothing before Start. To stop it, call Close and
// cancel ctx.
func New(ctx context.Context, cfg Config) *Reach {
	r := &Reach{
		ctx: ctx, host: cfg.Host, port: cfg.Port, members: cfg.Members, log: cfg.Log, spawn: cfg.Spawn,
		maxConns: cfg.MaxConns, maxAddressConns: cfg.MaxAddressConns,
		always: cfg.Reachable || cfg.Public != "", public: publicAddresses(cfg.Public, cfg.Port), pipe: cfg.Pipe,
		sleep: cmp.Or[Sleep](cfg.Sleep, awake{}),
		wake:  make(chan struct{}, 1), networkChanged: make(chan struct{}, 1), reserved: make(map[peer.ID]reservation),
	}
	if address.HasSockets && cfg.WantsPort != nil {
		r.router = r.newRouter(cfg.WantsPort, cfg.PortMappingPaused)
	}
	return r
}

// Start starts the relay service, and the goroutines for port mapping, address monitoring and relay reservations.
// They run until the context ends.
func (r *Reach) Start() (err error) {
	r.events, err = r.host.EventBus().Subscribe(
		new(event.EvtLocalAddressesUpdated), eventbus.BufSize(64), eventbus.Name("demes"))
	if err != nil {
		return fmt.Errorf("watch addresses: %w", err)
	}
	r.startRelay()
	if r.always || r.pipe != nil {
		r.offerRelay()
	}
	r.startMappers()
	r.spawn(r.drainEvents)
	r.spawn(func() { address.Watch(r.ctx, time.Now, r.localFingerprint, r.networkChanged, r.HandleNetworkChange) })
	r.spawn(r.maintain)
	return nil
}

// Close stops relaying for members.
func (r *Reach) Close() {
	_ = r.events.Close()
	r.mu.Lock()
	service := r.service
	r.service = nil
	r.mu.Unlock()
	if service != nil {
		_ = service.Close()
	}
}

// drainEvents consumes libp2p's address change events, and triggers a check of the relay reservations for each.
// The events must be consumed, because libp2p blocks on slow subscribers.
func (r *Reach) drainEvents() {
	for range r.events.Out() {
		r.CheckRelays()
	}
}

// NetworkChanged signals that this machine has moved to another network, so that NAT traversal starts afresh.
// After the first call, polling for such changes stops.
func (r *Reach) NetworkChanged() {
	r.mu.Lock()
	r.localAt = time.Time{}
	r.mu.Unlock()
	select {
	case r.networkChanged <- struct{}{}:
	default:
	}
}

// HandleNetworkChange restarts NAT traversal after this machine has changed networks or resumed from system sleep. It
// discards the known external addresses, renews the port mappings and relay reservations, and announces the new
// addresses to the members.
func (r *Reach) HandleNetworkChange() {
	r.resetExternal()
	for _, mapper := range r.router.mappers() {
		mapper.HandleNetworkChange()
	}
	r.members.HandleNetworkChange()
	r.members.Announce()
	r.CheckRelays()
}

// AlwaysReachable reports whether the user has declared this node publicly reachable.
func (r *Reach) AlwaysReachable() bool { return r.always }
