// Package admission implements admission control for connections. It admits members, devices to which this node
// sends a join request, and a few strangers (non-members) for a short time.
package admission

import (
	"net/netip"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
	"golang.org/x/time/rate"

	"github.com/demes-chat/demes/internal/p2p/address"
)

const (
	// At most MaxStrangers non-members may be connected at once, each for StrangerTimeout and with maxStrangerConns
	// connections. The join protocol needs two: one to learn the device's key and one for the request. A school class
	// that receives an invite link at the same time is admitted within seconds.
	MaxStrangers     = 64
	StrangerTimeout  = 10 * time.Second
	maxStrangerConns = 4
	// firstRequestTimeout is how long a stranger may stay connected without a request: former members that keep
	// dialling must not occupy the slots of joining devices.
	firstRequestTimeout = 3 * time.Second
	// maxStrangerRequests bounds the requests per admission: the lobby query, the join request itself, and its
	// retries.
	maxStrangerRequests = 4
	// The rate limit per address: a burst of strangerBurst strangers (an office that joins), then one per
	// strangerInterval.
	strangerBurst    = 96
	strangerInterval = 2 * time.Second
	// maxLimiters bounds the addresses for which a rate limiter is retained.
	maxLimiters = 1024
)

// Gater admits members, devices to which this node sends a join request, and a few strangers (non-members) for a
// short time. It implements libp2p's ConnectionGater, which is consulted only at connection setup; stream handlers
// check again with AllowRequest and IsMember.
type Gater struct {
	isCut func(peer.ID) bool
	evict func(peer.ID)

	mu          sync.Mutex
	open        bool // false before the handlers are set and from Close on
	members     map[peer.ID]struct{}
	outbound    map[peer.ID]int
	returnQuota map[peer.ID]int // requests that a device dialled by this node may still send back
	strangers   map[peer.ID]*stranger
	limiters    map[netip.Prefix]*rate.Limiter
}

// stranger is the state of a connected non-member.
type stranger struct {
	conns    int
	requests int // join streams so far
	timer    *time.Timer
	// extended is set once firstRequestTimeout has passed.
	extended bool
}

// New returns a connection gater that accepts no connections until SetOpen is called. isCut reports whether an
// injected fault disconnects a peer, and evict closes a non-member's connections.
func New(isCut func(peer.ID) bool, evict func(peer.ID)) *Gater {
	return &Gater{
		isCut: isCut, evict: evict,

		members:     make(map[peer.ID]struct{}),
		outbound:    make(map[peer.ID]int),
		returnQuota: make(map[peer.ID]int),
		strangers:   make(map[peer.ID]*stranger),
		limiters:    make(map[netip.Prefix]*rate.Limiter),
	}
}

// SetOpen enables or disables the acceptance of all incoming connections.
func (g *Gater) SetOpen(open bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open = open
}

// SetMembers replaces the set of members, which are always admitted. The Gater takes ownership of the map.
func (g *Gater) SetMembers(ids map[peer.ID]struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members = ids
	for id := range ids {
		g.releaseLocked(id)
	}
}

// IsMember reports whether a peer is in the current set of members.
func (g *Gater) IsMember(id peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, ok := g.members[id]
	return ok
}

// AllowDial permits connections to a non-member until the returned function is called. That function returns true
// if the connection can be closed: no other caller still needs it, and the peer has not become a member.
func (g *Gater) AllowDial(id peer.ID) (done func() (idle bool)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.outbound[id]++
	g.returnQuota[id] = maxStrangerRequests
	return func() bool {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.outbound[id]--
		if g.outbound[id] <= 0 {
			delete(g.outbound, id)
			delete(g.returnQuota, id)
		}
		_, member := g.members[id]
		return !member && g.outbound[id] == 0
	}
}

// AllowRequest reports whether a peer may send this node a join request, and counts the request against the peer's
// quota. Members have no limit.
func (g *Gater) AllowRequest(id peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, ok := g.members[id]; ok {
		return true
	}
	// A non-member may send maxStrangerRequests each time it is admitted.
	if s := g.strangers[id]; s != nil && s.requests < maxStrangerRequests {
		s.requests++
		return true
	}
	// A device that this node has just dialled gets the same quota, so that two devices can send each other requests.
	if g.returnQuota[id] == 0 {
		return false
	}
	g.returnQuota[id]--
	return true
}

// Release stops counting a peer against the limit on connected non-members. Call it when the peer's last
// connection has closed.
func (g *Gater) Release(id peer.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.releaseLocked(id)
}

// releaseLocked stops counting a peer against the limit on connected non-members, and cancels its eviction timer.
// g.mu must be held.
func (g *Gater) releaseLocked(id peer.ID) {
	if s := g.strangers[id]; s != nil {
		s.timer.Stop()
		delete(g.strangers, id)
	}
}

// InterceptPeerDial reports whether this node may dial a peer. The peer must be a member or be permitted by
// AllowDial, and must not be cut off by a simulated network fault.
func (g *Gater) InterceptPeerDial(id peer.ID) bool {
	g.mu.Lock()
	_, member := g.members[id]
	allowed := member || g.outbound[id] > 0
	g.mu.Unlock()
	return allowed && !g.isCut(id)
}

func (g *Gater) InterceptAddrDial(peer.ID, ma.Multiaddr) bool { return true }

// InterceptAccept reports whether incoming connections are currently accepted, as set by SetOpen.
func (g *Gater) InterceptAccept(network.ConnMultiaddrs) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.open
}

// InterceptSecured reports whether to accept a connection whose peer has just been authenticated. An unknown peer
// is accepted only inbound, without a relay, and within the limits for non-members.
func (g *Gater) InterceptSecured(dir network.Direction, id peer.ID, addrs network.ConnMultiaddrs) bool {
	if g.isCut(id) {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, member := g.members[id]; member || g.outbound[id] > 0 {
		return g.open || dir == network.DirOutbound
	}
	if address.Relayed(addrs.RemoteMultiaddr()) { // identify would tell it this node's addresses
		return false
	}
	return dir == network.DirInbound && g.open && g.admit(id, addrs.RemoteMultiaddr())
}

func (g *Gater) InterceptUpgraded(network.Conn) (bool, control.DisconnectReason) { return true, 0 }

// admit reports whether a non-member's new connection is within the limits, and counts it. The peer's first
// connection starts its eviction timer. g.mu must be held.
func (g *Gater) admit(id peer.ID, from ma.Multiaddr) bool {
	if s := g.strangers[id]; s != nil {
		s.conns++
		return s.conns <= maxStrangerConns
	}
	if len(g.strangers) >= MaxStrangers || !g.allow(from, time.Now()) {
		return false
	}
	s := &stranger{conns: 1}
	s.timer = time.AfterFunc(firstRequestTimeout, func() { g.handleTimeout(id, s) })
	g.strangers[id] = s
	return true
}

// handleTimeout disconnects a non-member whose allowed connection time has expired. If the non-member has sent a
// join request, its time is first extended once, to StrangerTimeout in total.
func (g *Gater) handleTimeout(id peer.ID, s *stranger) {
	g.mu.Lock()
	if g.strangers[id] != s {
		g.mu.Unlock()
		return
	}
	if s.requests > 0 && !s.extended {
		s.extended = true
		s.timer.Reset(StrangerTimeout - firstRequestTimeout)
		g.mu.Unlock()
		return
	}
	g.releaseLocked(id)
	g.mu.Unlock()
	g.evict(id)
}

// allow reports whether a non-member's address is within its rate limit, and if so consumes a token. g.mu must be
// held.
func (g *Gater) allow(from ma.Multiaddr, now time.Time) bool {
	key := addressKey(from)
	if g.limiters[key] == nil {
		if len(g.limiters) >= maxLimiters {
			g.evictFullestLimiter(now)
		}
		g.limiters[key] = rate.NewLimiter(rate.Every(strangerInterval), strangerBurst)
	}
	return g.limiters[key].AllowN(now, 1)
}

// evictFullestLimiter makes room in the table of per-address rate limiters. It deletes the limiter with the most
// tokens left, because forgetting that one matters least.
func (g *Gater) evictFullestLimiter(now time.Time) {
	var fullest netip.Prefix
	most := -1.0
	for key, limiter := range g.limiters {
		if tokens := limiter.TokensAt(now); tokens > most {
			fullest, most = key, tokens
		}
	}
	delete(g.limiters, fullest)
}

// addressKey returns the rate limit key of an address: the IPv4 address, or the IPv6 /56 that a home is assigned.
// All relayed addresses share one key.
func addressKey(addr ma.Multiaddr) netip.Prefix {
	if address.Relayed(addr) {
		return netip.Prefix{}
	}
	ip, err := manet.ToIP(addr)
	if err != nil {
		return netip.Prefix{}
	}
	a, ok := netip.AddrFromSlice(ip)
	if !ok {
		return netip.Prefix{}
	}
	a = a.Unmap()
	bits := 32
	if a.Is6() {
		bits = 56
	}
	prefix, err := a.Prefix(bits)
	if err != nil {
		return netip.Prefix{}
	}
	return prefix
}
