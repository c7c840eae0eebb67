//go:build !js

package libhost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	"github.com/quic-go/quic-go"
	"golang.org/x/net/ipv4"

	"github.com/demes-chat/demes/internal/p2p/dht"
	"github.com/demes-chat/demes/internal/p2p/holepunch"
)

// socket is a UDP socket shared by members' QUIC connections and DHT responses. Sharing is necessary: the external
// address that DHT nodes observe must be the one at which members can connect. quic-go reads it with ReadBatch
// where the system supports that, and otherwise with ReadFrom.
type socket struct {
	*net.UDPConn
	packets *ipv4.PacketConn
	owner   *Sockets
}

// Sockets opens and tracks the UDP sockets of a node.
type Sockets struct {
	onDHTPacket func(packet []byte, from netip.AddrPort) // called for each DHT packet
	onKnock     func(from netip.AddrPort)
	onProbe     func(from netip.AddrPort)

	main, main6 atomic.Pointer[socket] // for IPv4 and IPv6
	routes      routes
	quic        *quicreuse.ConnManager

	all sync.Map // by socketName: *socket
}

// NewSockets returns the manager of a node's UDP sockets. The callback forDHT receives each incoming DHT packet.
// knocked receives the source address of each NAT keep-alive datagram, and probed that of each hole punching probe.
func NewSockets(forDHT func(packet []byte, from netip.AddrPort), knocked, probed func(from netip.AddrPort)) *Sockets {
	return &Sockets{onDHTPacket: forDHT, onKnock: knocked, onProbe: probed}
}

// socketName identifies a socket within a node.
type socketName struct {
	port uint16
	ipv6 bool
}

// knock is the datagram by which a sleeping device keeps its NAT mapping open. It is neither a QUIC nor a DHT
// packet.
const knock = "\x00zzz"

// QUIC's own keep-alive and idle timeout are the last resort: heartbeats and pulses monitor the links.
const (
	quicKeepAlive   = 5 * time.Minute
	quicIdleTimeout = 15 * time.Minute
)

// newConnManager creates libp2p's QUIC connection manager with a long keep-alive period and idle timeout. The
// manager is closed by Sockets.Close, not by libp2p.
func (s *Sockets) newConnManager(reset quic.StatelessResetKey, token quic.TokenGeneratorKey, options ...quicreuse.Option) (manager *quicreuse.ConnManager, err error) {
	if s.quic, err = quicreuse.NewConnManager(reset, token, options...); err != nil {
		return nil, err
	}
	// libp2p has no option for these durations, and exposes only its client configuration.
	server := reflect.ValueOf(s.quic).Elem().FieldByName("serverConfig")
	if !server.IsValid() || server.Type() != reflect.TypeFor[*quic.Config]() {
		return nil, errors.New("libp2p keeps its QUIC configuration elsewhere")
	}
	for _, config := range []*quic.Config{s.quic.ClientConfig(), (*quic.Config)(server.UnsafePointer())} {
		config.KeepAlivePeriod, config.MaxIdleTimeout = quicKeepAlive, quicIdleTimeout
	}
	return s.quic, nil
}

// Close closes the QUIC sockets.
func (s *Sockets) Close() error {
	if s.quic == nil {
		return nil
	}
	return s.quic.Close()
}

// options returns the QUIC options that make libp2p open its UDP sockets through s. They also charge each incoming
// connection to the resource manager from its first packet, which libp2p does by default only for its own sockets.
func (s *Sockets) options(limits network.ResourceManager) []quicreuse.Option {
	return []quicreuse.Option{
		quicreuse.OverrideListenUDP(s.listen),
		quicreuse.VerifySourceAddress(limits.VerifySourceAddress),
		quicreuse.ConnContext(func(ctx context.Context, client *quic.ClientInfo) (context.Context, error) {
			addr, err := quicreuse.ToQuicMultiaddr(client.RemoteAddr, quic.Version1)
			if err != nil {
				addr = nil
			}
			scope, err := limits.OpenConnection(network.DirInbound, false, addr)
			if err != nil {
				return ctx, err
			}
			ctx = network.WithConnManagementScope(ctx, scope)
			context.AfterFunc(ctx, scope.Done)
			return ctx, nil
		}),
	}
}

// listen opens a UDP socket for libp2p's QUIC transport, and registers it for sending DHT packets and keep-alive
// datagrams.
func (s *Sockets) listen(network string, at *net.UDPAddr) (net.PacketConn, error) {
	conn, err := net.ListenUDP(network, at)
	if err != nil {
		return nil, err
	}
	opened := &socket{UDPConn: conn, packets: ipv4.NewPacketConn(conn), owner: s}
	if network == "udp4" {
		s.main.CompareAndSwap(nil, opened)
	} else {
		s.main6.CompareAndSwap(nil, opened)
	}
	s.all.Store(socketName{opened.localAddr().AddrPort().Port(), network != "udp4"}, opened)
	return opened, nil
}

func (s *socket) localAddr() *net.UDPAddr { return s.LocalAddr().(*net.UDPAddr) }

// Knock sends a knock, a tiny datagram that keeps a NAT mapping open, from the socket with the given local
// address. Errors are ignored, because the peer's next ping makes up for a lost datagram.
func (s *Sockets) Knock(local net.Addr, to netip.AddrPort) {
	from, is := local.(*net.UDPAddr)
	if !is {
		return
	}
	if at, has := s.all.Load(socketName{from.AddrPort().Port(), to.Addr().Is6()}); has {
		_, _ = at.(*socket).connTo(to).WriteToUDPAddrPort([]byte(knock), to)
	}
}

// Send sends a raw, non-QUIC packet from the socket on which the node accepts connections.
func (s *Sockets) Send(packet []byte, to netip.AddrPort) error {
	main, err := s.socketFor(to.Addr())
	if err == nil {
		_, err = main.WriteToUDPAddrPort(packet, to)
	}
	return err
}

// socketFor returns the main socket of an address's IP version.
func (s *Sockets) socketFor(to netip.Addr) (*socket, error) {
	main := s.main.Load()
	if to.Unmap().Is6() {
		main = s.main6.Load()
	}
	if main == nil {
		return nil, fmt.Errorf("no socket for %s: %w", to, net.ErrClosed)
	}
	return main, nil
}

// ReadBatch reads packets for quic-go. It diverts keep-alive datagrams and DHT packets to their callbacks and sets
// their length to 0, so that quic-go skips them. They cannot be removed from the batch, because each slot has its
// own buffer.
func (s *socket) ReadBatch(messages []ipv4.Message, flags int) (int, error) {
	n, err := s.packets.ReadBatch(messages, flags)
	for i := range messages[:max(n, 0)] {
		m := &messages[i]
		from, is := m.Addr.(*net.UDPAddr)
		if !is {
			continue
		}
		if peer := s.owner.routes.origin(from); peer != nil {
			// Without the control messages, because they name loopback as the address to answer from.
			from, m.Addr, m.NN = peer, peer, 0
		}
		if s.intercept(m.Buffers[0][:m.N], from) {
			m.N = 0
		}
	}
	return n, err
}

// ReadFrom reads one packet for quic-go. A keep-alive datagram or DHT packet is diverted to its callback, and
// returned with length 0.
func (s *socket) ReadFrom(p []byte) (int, net.Addr, error) {
	n, from, err := s.ReadFromUDP(p)
	if err != nil {
		return n, from, err
	}
	from = cmp.Or(s.owner.routes.origin(from), from)
	if s.intercept(p[:n], from) {
		n = 0
	}
	return n, from, nil
}

// intercept passes a keep-alive datagram, probe or DHT packet to its callback and returns true. It returns false for
// any other packet.
func (s *socket) intercept(packet []byte, from *net.UDPAddr) bool {
	switch string(packet) {
	case knock:
		s.owner.onKnock(Unmapped(from))
		return true
	case holepunch.Probe:
		s.owner.onProbe(Unmapped(from))
		return true
	}
	if !dht.IsPacket(packet) || from.IP.To4() == nil {
		return false
	}
	s.owner.onDHTPacket(slices.Clone(packet), from.AddrPort())
	return true
}
