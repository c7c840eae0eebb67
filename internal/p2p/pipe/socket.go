//go:build !js

package pipe

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/coder/websocket"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// acceptTimeout is how long a pipe waits for an upgrader that is busy with others.
const acceptTimeout = 5 * time.Second

// ServeHTTP accepts a pipe. r.RemoteAddr must be the client's, because the limits per address apply to it.
func (l *Listener) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// A page of any origin may connect: only the device key that it proves inside the pipe gives it access.
	ws, err := websocket.Accept(w, r, &websocket.AcceptOptions{OriginPatterns: []string{"*"}})
	if err != nil {
		return // Accept has responded
	}
	ctx, cancel := context.WithTimeout(l.ctx, acceptTimeout)
	defer cancel()
	pipe := conn{newSocket(ws), l.addr, clientAddress(r)}
	select {
	case l.accepted <- pipe:
	case <-ctx.Done():
		_ = pipe.Close()
	}
}

// clientAddress returns where a request comes from. Clients without a readable address share one limit.
func clientAddress(r *http.Request) ma.Multiaddr {
	from, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return unknownAddress
	}
	addr, err := manet.FromNetAddr(net.TCPAddrFromAddrPort(from))
	if err != nil {
		return unknownAddress
	}
	return addr.Encapsulate(ma.StringCast("/ws"))
}

// dialSocket opens a WebSocket, for a native node that stands in for a browser.
func dialSocket(ctx context.Context, url string) (net.Conn, error) {
	ws, _, err := websocket.Dial(ctx, url, nil)
	if err != nil {
		return nil, err
	}
	return newSocket(ws), nil
}

// socket is a WebSocket as a stream of bytes.
type socket struct {
	net.Conn
	ws *websocket.Conn
}

func newSocket(ws *websocket.Conn) socket {
	return socket{websocket.NetConn(context.Background(), ws, websocket.MessageBinary), ws}
}

// Close skips the closing handshake, with which a refused client could stall the accept loop.
func (s socket) Close() error {
	err := s.ws.CloseNow()
	_ = s.Conn.Close() // stops the timers of its deadlines
	return err
}
