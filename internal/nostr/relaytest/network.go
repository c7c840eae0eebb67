package relaytest

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
)

// A Network is a set of relays that are reached through in-memory pipes, so it works inside testing/synctest. It
// has no TLS: a client leaves that to its Dial. Its goroutines end with their connections, so it needs no closing.
type Network struct {
	mu     sync.Mutex
	relays map[string]*Relay // by host and port
}

// NewNetwork returns a network without relays.
func NewNetwork() *Network { return &Network{relays: map[string]*Relay{}} }

// Add starts a relay at an address such as "wss://one.example".
func (n *Network) Add(address string) *Relay {
	u, err := url.Parse(address)
	if err != nil {
		panic(err)
	}
	port := cmp.Or(u.Port(), map[string]string{"ws": "80", "wss": "443"}[u.Scheme])
	r := &Relay{URL: address, sessions: map[*session]bool{}}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.relays[net.JoinHostPort(u.Hostname(), port)] = r
	return r
}

// Dial opens an in-memory connection to the relay at address (host:port). Use it as nostr.Config.Dial.
func (n *Network) Dial(_ context.Context, _, address string) (net.Conn, error) {
	n.mu.Lock()
	r := n.relays[address]
	n.mu.Unlock()
	if r == nil {
		return nil, fmt.Errorf("dial %s: no such relay", address)
	}
	client, server := net.Pipe()
	go http.Serve(&oneConn{server, server.LocalAddr()}, r)
	return client, nil
}

// oneConn is a net.Listener that accepts a single connection, which continues to be served after the listener
// ends.
type oneConn struct {
	conn net.Conn
	addr net.Addr
}

func (l *oneConn) Accept() (net.Conn, error) {
	conn := l.conn
	l.conn = nil
	if conn == nil {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (l *oneConn) Close() error   { return nil }
func (l *oneConn) Addr() net.Addr { return l.addr }

// Listen starts a fake relay on a loopback port, without TLS, and stops it when the test ends. Its clients need
// nostr.Config.Local.
func Listen(t testing.TB) *Relay {
	r := &Relay{sessions: map[*session]bool{}}
	server := httptest.NewServer(r)
	r.URL = "ws" + strings.TrimPrefix(server.URL, "http")
	t.Cleanup(func() {
		r.SetDown(true)
		server.Close()
	})
	return r
}
