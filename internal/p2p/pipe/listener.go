package pipe

import (
	"context"
	"net"

	"github.com/libp2p/go-libp2p/core/transport"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes/internal/p2p/address"
)

// Listener yields the pipes that browsers open. It has no port: a web server routes Path to it.
type Listener struct {
	addr     ma.Multiaddr
	accepted chan manet.Conn
	ctx      context.Context
	cancel   context.CancelFunc
}

// NewListener returns the listener of the web server at an origin.
func NewListener(origin string) (*Listener, error) {
	addr, err := address.PipeAt(origin)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &Listener{addr: addr, accepted: make(chan manet.Conn), ctx: ctx, cancel: cancel}, nil
}

// Accept returns the next pipe.
func (l *Listener) Accept() (manet.Conn, error) {
	select {
	case pipe := <-l.accepted:
		return pipe, nil
	case <-l.ctx.Done():
		return nil, transport.ErrListenerClosed
	}
}

// Close refuses further pipes.
func (l *Listener) Close() error {
	l.cancel()
	return nil
}

// Multiaddr returns the address that browsers dial.
func (l *Listener) Multiaddr() ma.Multiaddr { return l.addr }

// Addr returns an empty address.
func (*Listener) Addr() net.Addr { return &net.TCPAddr{} }
