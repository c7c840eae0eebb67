//go:build !js

package libhost

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
)

// A hole that was punched from an extra socket is open only for that socket. libp2p cannot dial or listen on a socket
// for one peer, so the main socket hides it: it writes that peer's packets to the extra socket, and the extra socket
// forwards what it reads to the main one over loopback. QUIC sees an ordinary connection with the peer's address.

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// maxDatagram exceeds the size of every QUIC packet.
const maxDatagram = 2048

// ExtraSocket is an IPv4 socket on a port of its own.
type ExtraSocket struct {
	*net.UDPConn
	owner *Sockets
	port  uint16
	peer  netip.AddrPort // set by Route
}

// routes lists the extra sockets that carry the packets of a peer.
type routes struct {
	mu   sync.Mutex // serializes changes
	list atomic.Pointer[[]*ExtraSocket]
}

// OpenExtra opens an IPv4 socket on a free port.
func (s *Sockets) OpenExtra() (*ExtraSocket, error) {
	main, err := s.socketFor(loopback)
	if err != nil {
		return nil, err
	}
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: main.localAddr().IP})
	if err != nil {
		return nil, err
	}
	return &ExtraSocket{UDPConn: conn, owner: s, port: conn.LocalAddr().(*net.UDPAddr).AddrPort().Port()}, nil
}

// Route makes the main socket exchange its packets with peer through e, until e is closed. It replaces an earlier
// route to that address. The caller must not read from e any more.
func (e *ExtraSocket) Route(peer netip.AddrPort) {
	e.peer = peer
	e.owner.routes.update(func(list []*ExtraSocket) []*ExtraSocket { return slices.Insert(list, 0, e) })
	go e.forward() // ends when e is closed
}

// forward passes the peer's packets to the main socket.
func (e *ExtraSocket) forward() {
	main := netip.AddrPortFrom(loopback, e.owner.main.Load().localAddr().AddrPort().Port())
	packet := make([]byte, maxDatagram)
	for {
		n, from, err := e.ReadFromUDPAddrPort(packet)
		if err != nil {
			return
		}
		if from == e.peer {
			_, _ = e.WriteToUDPAddrPort(packet[:n], main) // QUIC retransmits
		}
	}
}

// Close ends the socket's route, if it has one, and closes it.
func (e *ExtraSocket) Close() error {
	e.owner.routes.update(func(list []*ExtraSocket) []*ExtraSocket {
		return slices.DeleteFunc(list, func(other *ExtraSocket) bool { return other == e })
	})
	return e.UDPConn.Close()
}

func (r *routes) all() []*ExtraSocket {
	if list := r.list.Load(); list != nil {
		return *list
	}
	return nil
}

func (r *routes) update(change func([]*ExtraSocket) []*ExtraSocket) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list.Store(new(change(slices.Clone(r.all()))))
}

// origin returns the peer whose packet an extra socket has forwarded from the given address, or nil if the address
// is not that of an extra socket.
func (r *routes) origin(from *net.UDPAddr) *net.UDPAddr {
	for _, e := range r.all() {
		if Unmapped(from) == netip.AddrPortFrom(loopback, e.port) {
			return net.UDPAddrFromAddrPort(e.peer)
		}
	}
	return nil
}

// connTo returns the socket from which packets to an address must be sent.
func (s *socket) connTo(to netip.AddrPort) *net.UDPConn {
	for _, e := range s.owner.routes.all() {
		if e.peer == to {
			return e.UDPConn
		}
	}
	return s.UDPConn
}

// WriteMsgUDP sends a packet for quic-go, through the address's route if it has one.
func (s *socket) WriteMsgUDP(packet, oob []byte, to *net.UDPAddr) (n, oobn int, err error) {
	return s.connTo(Unmapped(to)).WriteMsgUDP(packet, oob, to)
}

// WriteTo is WriteMsgUDP for systems without control messages.
func (s *socket) WriteTo(packet []byte, to net.Addr) (int, error) {
	if udp, is := to.(*net.UDPAddr); is {
		return s.connTo(Unmapped(udp)).WriteTo(packet, to)
	}
	return s.UDPConn.WriteTo(packet, to)
}
