package libhost

import (
	"math"
	"net/netip"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	circuit "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/x/rate"

	"github.com/demes-chat/demes/internal/p2p/nat"
)

const (
	// MaxConns bounds all connections: four per member of a node's chats at 1,000
	// members, plus strangers.
	MaxConns = 4096
	// maxPeerStreams bounds the streams one peer can hold open: two frame streams, heartbeats, joins and libp2p's own,
	// on two connections. Relayed connections are not counted.
	maxPeerStreams = 48
	// maxIdentifyStreams bounds one peer's streams of libp2p's identify protocol, in each direction.
	maxIdentifyStreams = 16
	// MaxAddressConns bounds the connections from one IPv4 address: a whole
	// office or a provider's NAT may sit behind it.
	MaxAddressConns = 512
)

const (
	// maxCircuits is one relayed connection for each pair of 256 devices, which takes 1 GiB. All pairs of the largest
	// chat would take 16 GiB.
	maxCircuits = 256 * 255 / 2
	// circuitMemory is the memory that a relay needs per connection: two streams, goroutines and buffers.
	circuitMemory = 32 << 10
	// minMemory is the smallest machine that docs/server.md allows.
	minMemory = 256 << 20
)

// circuitsFor returns how many connections a machine may relay, given its memory in bytes. That is as many as fit
// into half of the memory, at most maxCircuits.
func circuitsFor(memory uint64) int {
	return int(min(max(memory, minMemory)/2/circuitMemory, maxCircuits))
}

// newLimits returns a libp2p resource manager with limits suited to group chats. Compared with libp2p's defaults,
// it allows more peers behind one IP address, more relayed connections on a small machine, and fewer resources per
// peer. memory is the machine's total RAM in bytes.
func newLimits(memory uint64) (network.ResourceManager, error) {
	streams := func(n int) rcmgr.ResourceLimits { // in each direction
		return rcmgr.ResourceLimits{Streams: rcmgr.LimitVal(2 * n), StreamsInbound: rcmgr.LimitVal(n), StreamsOutbound: rcmgr.LimitVal(n)}
	}
	// The system's limit on memory holds for relayed connections, too.
	relayed, relayedOfPeer := streams(circuitsFor(memory)), streams(nat.MaxPeerCircuits)
	relayed.Memory, relayedOfPeer.Memory = rcmgr.Unlimited64, rcmgr.Unlimited64
	identifying := streams(maxIdentifyStreams)
	const ofPeer = maxPeerStreams + nat.MaxPeerCircuits
	all := rcmgr.LimitVal(4*MaxConns) + relayed.Streams
	limits := rcmgr.PartialLimitConfig{
		System: rcmgr.ResourceLimits{
			Conns: MaxConns, ConnsInbound: MaxConns, ConnsOutbound: MaxConns,
			Streams: all, StreamsInbound: all, StreamsOutbound: all,
		},
		Transient: rcmgr.ResourceLimits{
			Conns: 256, ConnsInbound: 128, ConnsOutbound: 256,
			Streams: 512, StreamsInbound: 256, StreamsOutbound: 512,
		},
		PeerDefault: rcmgr.ResourceLimits{
			Conns: 16, ConnsInbound: 8, ConnsOutbound: 16,
			Streams: 2 * ofPeer, StreamsInbound: ofPeer, StreamsOutbound: ofPeer,
		},
		ProtocolDefault: streams(MaxConns), // a voter has one of each protocol with every member
		Service:         map[string]rcmgr.ResourceLimits{relay.ServiceName: relayed},
		ServicePeer:     map[string]rcmgr.ResourceLimits{relay.ServiceName: relayedOfPeer, identify.ServiceName: identifying},
		Protocol:        map[protocol.ID]rcmgr.ResourceLimits{circuit.ProtoIDv2Hop: relayed, circuit.ProtoIDv2Stop: relayed},
		ProtocolPeer:    map[protocol.ID]rcmgr.ResourceLimits{circuit.ProtoIDv2Hop: relayedOfPeer, circuit.ProtoIDv2Stop: relayedOfPeer, identify.ID: identifying, identify.IDPush: identifying},
	}.Build(rcmgr.DefaultLimits.AutoScale())
	manager, err := rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(limits),
		rcmgr.WithMetricsDisabled(),
		rcmgr.WithLimitPerSubnet(
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: MaxAddressConns}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 56, ConnCount: MaxAddressConns}}),
		rcmgr.WithNetworkPrefixLimit(
			[]rcmgr.NetworkPrefixLimit{{Network: netip.MustParsePrefix("127.0.0.0/8"), ConnCount: math.MaxInt}},
			[]rcmgr.NetworkPrefixLimit{{Network: netip.MustParsePrefix("::1/128"), ConnCount: math.MaxInt}}),
		rcmgr.WithConnRateLimiters(&rate.Limiter{
			NetworkPrefixLimits: []rate.PrefixLimit{
				{Prefix: netip.MustParsePrefix("127.0.0.0/8")},
				{Prefix: netip.MustParsePrefix("::1/128")},
			},
			SubnetRateLimiter: rate.SubnetLimiter{
				IPv4SubnetLimits: []rate.SubnetLimit{{PrefixLength: 32, Limit: rate.Limit{RPS: 5, Burst: MaxAddressConns}}},
				IPv6SubnetLimits: []rate.SubnetLimit{{PrefixLength: 56, Limit: rate.Limit{RPS: 5, Burst: MaxAddressConns}}},
			},
		}))
	return &peerStreams{ResourceManager: manager, open: map[streamsOf]int{}}, err
}

// peerStreams limits each peer to maxPeerStreams in each direction, excluding streams that carry a relayed
// connection. libp2p's own limit per peer counts them all.
type peerStreams struct {
	network.ResourceManager

	mu   sync.Mutex
	open map[streamsOf]int
}

type streamsOf struct {
	peer      peer.ID
	direction network.Direction
}

// OpenStream reserves resources for a new stream. It fails if the peer already has maxPeerStreams in that
// direction.
func (l *peerStreams) OpenStream(id peer.ID, direction network.Direction) (network.StreamManagementScope, error) {
	of := streamsOf{id, direction}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[of] >= maxPeerStreams {
		return nil, network.ErrResourceLimitExceeded
	}
	scope, err := l.ResourceManager.OpenStream(id, direction)
	if err != nil {
		return nil, err
	}
	l.open[of]++
	return countedStream{scope, sync.OnceFunc(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.open[of]--
		if l.open[of] == 0 {
			delete(l.open, of)
		}
	})}, nil
}

// countedStream counts against its peer's stream limit until it ends, or negotiates a relay protocol.
type countedStream struct {
	network.StreamManagementScope
	release func()
}

// SetProtocol sets the stream's protocol, and exempts the stream from its peer's limit if it carries a relayed
// connection.
func (s countedStream) SetProtocol(id protocol.ID) error {
	err := s.StreamManagementScope.SetProtocol(id)
	if err == nil && (id == circuit.ProtoIDv2Hop || id == circuit.ProtoIDv2Stop) {
		s.release()
	}
	return err
}

// Done releases the stream's resources and its share of the peer's stream limit.
func (s countedStream) Done() {
	s.StreamManagementScope.Done()
	s.release()
}
