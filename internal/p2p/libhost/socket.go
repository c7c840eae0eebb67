package libhost

import (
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
)

// socket is where members' QUIC connections arrive, and answers of the DHT. It has to
// be one: what the DHT's nodes see of it is where members can be awaited. quic-go
// reads it by ReadBatch where the system has that, else by ReadFrom.
type socket struct {
	*net.UDPConn
	packets *ipv4.PacketConn
	owner   *Sockets
}

// Sockets opens the sockets of a node, and knows the one for IPv4.
type Sockets struct {
	take    func(packet []byte, from netip.AddrPort) // of the DHT
	knocked func(from netip.AddrPort)

	main atomic.Pointer[socket]
	quic *quicreuse.ConnManager

	all sync.Map // by socketName: *socket
}

// NewSockets makes the sockets of a node, which hand on the packets of the DHT and the knocks of sleepers.
func NewSockets(forDHT func(packet []byte, from netip.AddrPort), knocked func(from netip.AddrPort)) *Sockets {
	return &Sockets{take: forDHT, knocked: knocked}
}

// socketName tells the sockets of a node apart.
type socketName struct {
	port uint16
	ipv6 bool
}

// knock is the datagram by which a sleeper keeps its router open. It is neither QUIC nor the DHT's.
const knock = "\x00zzz"

// QUIC's own keep-alive and timeout are the last resort: beats and pulses watch the links. Towards
// an older release, the timeout is that one's 30 s, and QUIC sends its keep-alive after half of it.
const (
	quicKeepAlive = 5 * time.Minute
	quicIdle      = 15 * time.Minute
)

// manage makes what libp2p keeps its QUIC sockets by. libp2p closes only one that it
// made itself: close does it here.
func (s *Sockets) manage(reset quic.StatelessResetKey, token quic.TokenGeneratorKey, options ...quicreuse.Option) (manager *quicreuse.ConnManager, err error) {
	if s.quic, err = quicreuse.NewConnManager(reset, token, options...); err != nil {
		return nil, err
	}
	// libp2p has no option for these times, and shows only the configuration with which it dials.
	server := reflect.ValueOf(s.quic).Elem().FieldByName("serverConfig")
	if !server.IsValid() || server.Type() != reflect.TypeFor[*quic.Config]() {
		return nil, errors.New("libp2p keeps its QUIC configuration elsewhere")
	}
	for _, config := range []*quic.Config{s.quic.ClientConfig(), (*quic.Config)(server.UnsafePointer())} {
		config.KeepAlivePeriod, config.MaxIdleTimeout = quicKeepAlive, quicIdle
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

// options are libp2p's own, which it leaves out when somebody else opens the sockets:
// they count connections from their first packet on.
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

// listen is for libp2p.
func (s *Sockets) listen(network string, at *net.UDPAddr) (net.PacketConn, error) {
	conn, err := net.ListenUDP(network, at)
	if err != nil {
		return nil, err
	}
	opened := &socket{UDPConn: conn, packets: ipv4.NewPacketConn(conn), owner: s}
	if network == "udp4" {
		s.main.CompareAndSwap(nil, opened)
	}
	if local, is := conn.LocalAddr().(*net.UDPAddr); is {
		s.all.Store(socketName{local.AddrPort().Port(), network != "udp4"}, opened)
	}
	return opened, nil
}

// Knock sends a knock from the socket of a connection. One that is lost is made up for by a pulse.
func (s *Sockets) Knock(local net.Addr, to netip.AddrPort) {
	from, is := local.(*net.UDPAddr)
	if !is {
		return
	}
	if at, has := s.all.Load(socketName{from.AddrPort().Port(), to.Addr().Is6()}); has {
		_, _ = at.(*socket).WriteToUDPAddrPort([]byte(knock), to)
	}
}

// Unmapped returns an address, in the form of IPv4 if it is one.
func Unmapped(addr *net.UDPAddr) netip.AddrPort {
	at := addr.AddrPort()
	return netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
}

// Send sends a packet that is none of QUIC's.
func (s *Sockets) Send(packet []byte, to netip.AddrPort) error {
	main := s.main.Load()
	if main == nil {
		return fmt.Errorf("send to %s: %w", to, net.ErrClosed)
	}
	_, err := main.WriteToUDPAddrPort(packet, to)
	return err
}

// ReadBatch implements what quic-go reads by. A knock or a packet of the DHT becomes an empty
// one, which quic-go skips. It cannot be taken out of the batch, because each place there has its own buffer.
func (s *socket) ReadBatch(messages []ipv4.Message, flags int) (int, error) {
	n, err := s.packets.ReadBatch(messages, flags)
	for i := range messages[:max(n, 0)] {
		m := &messages[i]
		if from, is := m.Addr.(*net.UDPAddr); is && s.isTaken(m.Buffers[0][:m.N], from) {
			m.N = 0
		}
	}
	return n, err
}

// ReadFrom is ReadBatch for one packet.
func (s *socket) ReadFrom(p []byte) (int, net.Addr, error) {
	n, from, err := s.ReadFromUDP(p)
	if err == nil && s.isTaken(p[:n], from) {
		n = 0
	}
	return n, from, err
}

func (s *socket) isTaken(packet []byte, from *net.UDPAddr) bool {
	if string(packet) == knock {
		s.owner.knocked(Unmapped(from))
		return true
	}
	if !dht.IsPacket(packet) || from.IP.To4() == nil {
		return false
	}
	s.owner.take(slices.Clone(packet), from.AddrPort())
	return true
}
