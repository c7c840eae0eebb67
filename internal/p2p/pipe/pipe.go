// Package pipe carries libp2p connections over WebSockets, from browsers to a server (spec/wire.md#pipes). A pipe is
// only a stream of bytes. libp2p's upgrader authenticates, admits and multiplexes it, as it does a TCP connection.
package pipe

import (
	"context"
	"errors"
	"net"
	"net/url"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
)

// Path is where a server accepts pipes.
const Path = "/demes/link"

// unknownAddress stands for an address that a browser or a proxy hides.
var unknownAddress = ma.StringCast("/ip4/0.0.0.0/tcp/0/ws")

// Transport is the libp2p transport for pipes.
type Transport struct {
	Upgrader transport.Upgrader
	Limits   network.ResourceManager
	// Listener is nil in a browser. A transport that has one does not dial.
	Listener *Listener

	received sync.Map // an *atomic.Int64 of bytes for each address that was dialled
}

// Received returns how many bytes have arrived on the pipes that were dialled to addr.
func (t *Transport) Received(addr ma.Multiaddr) int64 { return t.counterOf(addr).Load() }

func (t *Transport) counterOf(addr ma.Multiaddr) *atomic.Int64 {
	counter, _ := t.received.LoadOrStore(addr.String(), new(atomic.Int64))
	return counter.(*atomic.Int64)
}

// CanDial reports whether this transport dials, and addr is that of a pipe.
func (t *Transport) CanDial(addr ma.Multiaddr) bool { return t.Listener == nil && address.IsPipe(addr) }

// Protocols lists the multiaddress protocols of pipes.
func (*Transport) Protocols() []int { return []int{ma.P_WS, ma.P_WSS} }

// Proxy reports that a pipe is a direct connection.
func (*Transport) Proxy() bool { return false }

// Dial opens a pipe, and authenticates the server as id.
func (t *Transport) Dial(ctx context.Context, addr ma.Multiaddr, id peer.ID) (transport.CapableConn, error) {
	scope, err := t.Limits.OpenConnection(network.DirOutbound, false, addr)
	if err != nil {
		return nil, err
	}
	socket, err := dialSocket(ctx, urlOf(addr))
	if err != nil {
		scope.Done()
		return nil, err
	}
	counted := countedSocket{socket, t.counterOf(addr)}
	return t.Upgrader.Upgrade(ctx, t, conn{counted, unknownAddress, addr}, network.DirOutbound, id, scope)
}

// Listen returns the Listener's pipes as authenticated connections.
func (t *Transport) Listen(ma.Multiaddr) (transport.Listener, error) {
	if t.Listener == nil {
		return nil, errors.ErrUnsupported
	}
	return t.Upgrader.UpgradeGatedMaListener(t, t.Upgrader.GateMaListener(t.Listener)), nil
}

// urlOf returns the URL of a pipe's address. It escapes the host, so an address cannot choose the path.
func urlOf(addr ma.Multiaddr) string {
	hostPort, _ := address.HostPort(addr) // without a host, the dial fails
	at := url.URL{Scheme: addr[len(addr)-1].Protocol().Name, Host: hostPort, Path: Path}
	return at.String()
}

// countedSocket counts the bytes that are read.
type countedSocket struct {
	net.Conn
	received *atomic.Int64
}

func (s countedSocket) Read(data []byte) (int, error) {
	n, err := s.Conn.Read(data)
	s.received.Add(int64(n))
	return n, err
}

// conn is a pipe with the addresses of its ends.
type conn struct {
	net.Conn
	local, remote ma.Multiaddr
}

func (c conn) LocalMultiaddr() ma.Multiaddr  { return c.local }
func (c conn) RemoteMultiaddr() ma.Multiaddr { return c.remote }
