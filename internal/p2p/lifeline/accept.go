package lifeline

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/transport"
	manet "github.com/multiformats/go-multiaddr/net"
)

var errDiverted = errors.New("the connection is a lifeline")

// Acceptor diverts lifelines from libp2p's TCP listeners. Until a connection has presented an expected token, it is
// subject to libp2p's limits and timeouts. The zero value is ready to use.
type Acceptor struct {
	expected sync.Map // by the dialler's token: *expectation
}

type expectation struct {
	response token
	accept   func(net.Conn)
}

// expect admits one lifeline with the given secret, until ctx ends. accept then owns it, and must not block.
func (a *Acceptor) expect(ctx context.Context, secret Secret, accept func(net.Conn)) {
	expected := &expectation{secret.response(), accept}
	a.expected.Store(secret.request(), expected)
	context.AfterFunc(ctx, func() { a.expected.CompareAndDelete(secret.request(), expected) })
}

// Wrap returns an upgrader whose listeners also accept lifelines.
func (a *Acceptor) Wrap(inner transport.Upgrader) transport.Upgrader { return upgrader{inner, a} }

type upgrader struct {
	transport.Upgrader
	acceptor *Acceptor
}

func (u upgrader) UpgradeGatedMaListener(t transport.Transport, inner transport.GatedMaListener) transport.Listener {
	return u.Upgrader.UpgradeGatedMaListener(t, listener{inner, u.acceptor})
}

type listener struct {
	transport.GatedMaListener
	acceptor *Acceptor
}

func (l listener) Accept() (manet.Conn, network.ConnManagementScope, error) {
	conn, scope, err := l.GatedMaListener.Accept()
	if err != nil {
		return nil, nil, err
	}
	return &inbound{Conn: conn, acceptor: l.acceptor}, scope, nil
}

// inbound is an accepted connection as libp2p sees it. If it is a lifeline, its first Read fails and Close does
// nothing.
type inbound struct {
	manet.Conn
	acceptor          *Acceptor
	sniffed, diverted atomic.Bool
}

func (c *inbound) Read(p []byte) (int, error) {
	if len(p) == 0 || c.sniffed.Swap(true) {
		return c.Conn.Read(p)
	}
	n, err := c.Conn.Read(p[:1])
	if n == 0 || p[0] != marker {
		return n, err
	}
	return 0, c.divert()
}

// divert completes the handshake of a lifeline, and passes the connection on. It returns the error for libp2p.
func (c *inbound) divert() error {
	var got token
	if _, err := io.ReadFull(c.Conn, got[:]); err != nil {
		return err
	}
	found, _ := c.acceptor.expected.LoadAndDelete(got)
	expected, ok := found.(*expectation)
	if !ok {
		return errWrongToken
	}
	if tcp, is := c.Conn.(interface{ SetKeepAlive(bool) error }); is {
		_ = tcp.SetKeepAlive(false) // it fails only on a broken connection, as the write does
	}
	if err := expected.response.writeTo(c.Conn); err != nil {
		return err
	}
	c.diverted.Store(true)
	expected.accept(c.Conn)
	return errDiverted
}

func (c *inbound) Close() error {
	if c.diverted.Load() {
		return nil
	}
	return c.Conn.Close()
}
