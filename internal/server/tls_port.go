package server

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

// turnProtocol is TURN's name in ALPN (RFC 7443). Chromium and Firefox do not send it, so it cannot select the relay.
const turnProtocol = "stun.turn"

// acceptBackoff spaces the retries of a failed accept, such as when the process has no descriptors left.
var acceptBackoff = timing.Backoff[time.Duration]{Min: 5 * time.Millisecond, Max: time.Second}

// shareTLSPort terminates TLS on a listener until Close. It passes the connections of TURN clients to the relay for
// calls, and returns a listener with all others.
func (s *Server) shareTLSPort(listener net.Listener, config *tls.Config) net.Listener {
	web := newConnQueue()
	s.work.Go(func() {
		<-s.ctx.Done()
		_ = listener.Close()
	})
	s.work.Go(func() {
		var delay time.Duration
		for s.ctx.Err() == nil {
			conn, err := listener.Accept()
			if err != nil {
				s.log.Debug("no connection was accepted", "err", err)
				delay = acceptBackoff.Next(delay)
				timing.Sleep(s.ctx, delay)
				continue
			}
			delay = 0
			s.work.Go(func() { s.dispatch(tls.Server(conn, config), web) })
		}
	})
	return web
}

// dispatch hands a connection to the server of its protocol.
func (s *Server) dispatch(conn *tls.Conn, web *connQueue) {
	first, err := s.readFirstByte(conn)
	if err != nil { // also after a TLS-ALPN-01 challenge, which ends with its handshake
		s.log.Debug("a TLS connection ended without a request", "err", err)
		_ = conn.Close()
		return
	}
	peeked := &peekedConn{Conn: conn, unread: []byte{first}}
	if !isSTUN(first) || s.calls.overTLS == nil {
		web.put(peeked)
		return
	}
	// The relay has its own limits. A large call behind one router would otherwise lock its members out of the mailbox.
	if counted, is := conn.NetConn().(countedConn); is {
		counted.release()
	}
	s.calls.overTLS.put(peeked)
}

// isSTUN reports whether a stream with this first byte is STUN (RFC 7983). HTTP begins with a letter.
func isSTUN(first byte) bool { return first <= 3 }

// readFirstByte completes the handshake, and returns the first decrypted byte. It waits for at most requestTimeout.
func (s *Server) readFirstByte(conn *tls.Conn) (byte, error) {
	ctx, cancel := context.WithTimeout(s.ctx, requestTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.NetConn().Close() })
	defer stop()
	var first [1]byte
	_, err := io.ReadFull(conn, first[:])
	return first[0], err
}

// peekedConn is a TLS connection that returns the bytes again which were read from it.
type peekedConn struct {
	*tls.Conn
	unread []byte
}

func (c *peekedConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// connQueue is a net.Listener for connections that were accepted elsewhere.
type connQueue struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newConnQueue() *connQueue {
	return &connQueue{conns: make(chan net.Conn), closed: make(chan struct{})}
}

// put waits until Accept has taken the connection. If the queue is closed, it closes the connection.
func (q *connQueue) put(conn net.Conn) {
	select {
	case q.conns <- conn:
	case <-q.closed:
		_ = conn.Close()
	}
}

func (q *connQueue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

func (q *connQueue) Close() error {
	q.once.Do(func() { close(q.closed) })
	return nil
}

func (q *connQueue) Addr() net.Addr { return &net.TCPAddr{} }
