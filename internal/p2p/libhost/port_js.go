package libhost

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net"
	"net/netip"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"
)

// A browser has no UDP or TCP. These stubs keep both transports out of its module.

var errNoPort = errors.New("a browser has no port")

func openPort(*swarm.Swarm, Config) error { return errNoPort }

// IdentifyPeer returns an error.
func IdentifyPeer(context.Context, ed25519.PrivateKey, []ma.Multiaddr, func(func())) (peer.ID, error) {
	return "", errNoPort
}

// HandshakeFor returns nil.
func HandshakeFor(ed25519.PrivateKey, ma.Multiaddr) func(context.Context) (peer.ID, error) {
	return nil
}

// Sockets sends and receives nothing.
type Sockets struct{}

// NewSockets ignores its callbacks.
func NewSockets(_ func([]byte, netip.AddrPort), _, _ func(netip.AddrPort)) *Sockets {
	return &Sockets{}
}

func (*Sockets) Close() error                      { return nil }
func (*Sockets) Knock(net.Addr, netip.AddrPort)    {}
func (*Sockets) Send([]byte, netip.AddrPort) error { return errNoPort }
func (*Sockets) OpenExtra() (*ExtraSocket, error)  { return nil, errNoPort }

// ExtraSocket is never created.
type ExtraSocket struct{ *net.UDPConn }

func (*ExtraSocket) Route(netip.AddrPort) {}

// QUICConn is never created.
type QUICConn struct{}

func (*QUICConn) LocalAddr() net.Addr                                       { return nil }
func (*QUICConn) RemoteAddr() net.Addr                                      { return nil }
func (*QUICConn) SendDatagram([]byte) error                                 { return errNoPort }
func (*QUICConn) ReceiveDatagram(context.Context) ([]byte, error)           { return nil, errNoPort }
func (*QUICConn) ConnectionStats() (stats struct{ PacketsReceived uint64 }) { return stats }
