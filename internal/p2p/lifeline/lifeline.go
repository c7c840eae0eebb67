// Package lifeline detects that a peer's process has died (spec/wire.md#lifelines).
//
// QUIC runs inside the process, so it just falls silent. A lifeline is an idle TCP connection beside it, which the
// peer's kernel closes. Anybody on the path can close it too, so its end is only a hint, which a Probe must confirm.
package lifeline

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"time"
)

const (
	// marker precedes a token. libp2p's negotiation, which shares the port, never begins with it or greets with it.
	marker = 0
	// SecretSize is the size of a Secret in bytes.
	SecretSize = 2 * tokenSize
	tokenSize  = 16
	// maxGreeting bounds what a listener sends before its token, in bytes.
	maxGreeting = 64
	// setupTimeout bounds the dial, and then the handshake. A firewall usually drops the attempt silently.
	setupTimeout = 3 * time.Second
)

var errWrongToken = errors.New("lifeline: wrong token")

// Secret ties a lifeline to one QUIC connection. It holds the dialler's token, then the listener's.
type Secret [SecretSize]byte

type token [tokenSize]byte

func (s Secret) request() token  { return token(s[:tokenSize]) }
func (s Secret) response() token { return token(s[tokenSize:]) }

func (t token) writeTo(conn net.Conn) error {
	_, err := conn.Write(append([]byte{marker}, t[:]...))
	return err
}

// Dial opens a lifeline to the listener at address. It fails unless that listener expects the secret.
func Dial(ctx context.Context, address string, secret Secret) (net.Conn, error) {
	dialer := net.Dialer{Timeout: setupTimeout, KeepAlive: -1}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err = handshake(conn, secret)
	if !stop() || err != nil {
		return nil, errors.Join(ctx.Err(), err, conn.Close())
	}
	return conn, nil
}

// handshake sends the dialler's token and checks the listener's, which follows libp2p's greeting.
func handshake(conn net.Conn, secret Secret) error {
	if err := secret.request().writeTo(conn); err != nil {
		return err
	}
	in := bufio.NewReaderSize(conn, maxGreeting)
	if _, err := in.ReadSlice(marker); err != nil {
		return err
	}
	var got token
	if _, err := io.ReadFull(in, got[:]); err != nil {
		return err
	}
	if got != secret.response() {
		return errWrongToken
	}
	return nil
}

// Await blocks until a lifeline breaks or ctx ends, and closes it. It reports whether the lifeline broke.
func Await(ctx context.Context, conn net.Conn) (broke bool) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	_, _ = conn.Read(make([]byte, 1))
	_ = conn.Close()
	return stop()
}
