//go:build !js

package libhost

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/multiformats/go-multistream"
	"github.com/quic-go/quic-go"

	"github.com/demes-chat/demes/internal/p2p/address"
)

// IdentifyPeer discovers the peer id of the device that listens at addrs; libp2p can dial only known ids. It
// performs libp2p's handshake, accepts any key that the other side proves, and disconnects. QUIC and TCP are tried
// concurrently.
func IdentifyPeer(ctx context.Context, key ed25519.PrivateKey, addrs []ma.Multiaddr, spawn func(func())) (peer.ID, error) {
	type result struct {
		id  peer.ID
		err error
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	results := make(chan result, len(addrs))
	tries := 0
	for _, addr := range addrs {
		hello := HandshakeFor(key, addr)
		if hello == nil {
			continue
		}
		tries++
		spawn(func() {
			id, err := hello(ctx)
			results <- result{id, err}
		})
	}
	err := errors.New("no address to dial")
	for range tries {
		select {
		case r := <-results:
			if r.err == nil {
				return r.id, nil
			}
			err = r.err
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	return "", err
}

// handshakeTimeout bounds one handshake.
const handshakeTimeout = 5 * time.Second

// HandshakeFor returns a function that connects to addr and returns the listener's authenticated peer id. It
// returns nil if addr cannot be dialled directly.
func HandshakeFor(key ed25519.PrivateKey, addr ma.Multiaddr) func(context.Context) (peer.ID, error) {
	hostPort, ok := address.HostPort(addr)
	if !ok || address.Relayed(addr) || address.IsPipe(addr) {
		return nil
	}
	if _, err := addr.ValueForProtocol(ma.P_QUIC_V1); err == nil {
		return func(ctx context.Context) (peer.ID, error) { return quicHandshake(ctx, key, hostPort) }
	}
	if _, err := addr.ValueForProtocol(ma.P_TCP); err == nil {
		return func(ctx context.Context) (peer.ID, error) { return tcpHandshake(ctx, key, hostPort) }
	}
	return nil
}

// tcpHandshake performs a Noise handshake over a temporary TCP connection, and returns the remote peer id.
func tcpHandshake(ctx context.Context, device ed25519.PrivateKey, hostPort string) (peer.ID, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close() }()
	if err := conn.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return "", err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := multistream.SelectProtoOrFail(noise.ID, conn); err != nil {
		return "", err
	}
	key, err := PrivateKey(device)
	if err != nil {
		return "", err
	}
	security, err := noise.New(noise.ID, key, nil)
	if err != nil {
		return "", err
	}
	anybody, err := security.WithSessionOptions(noise.DisablePeerIDCheck())
	if err != nil {
		return "", err
	}
	secured, err := anybody.SecureOutbound(ctx, conn, "")
	if err != nil {
		return "", err
	}
	return secured.RemotePeer(), nil
}

// quicHandshake performs a TLS handshake over a temporary QUIC connection, and returns the remote peer id.
func quicHandshake(ctx context.Context, device ed25519.PrivateKey, hostPort string) (peer.ID, error) {
	key, err := PrivateKey(device)
	if err != nil {
		return "", err
	}
	own, err := libp2ptls.NewIdentity(key, nonExpiringCert())
	if err != nil {
		return "", err
	}
	config, keys := own.ConfigForPeer("")
	conn, err := quic.DialAddr(ctx, hostPort, config, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.CloseWithError(0, "") }()
	select {
	case remote := <-keys:
		if remote == nil {
			return "", ErrNoDevice
		}
		return peer.IDFromPublicKey(remote)
	default:
		return "", ErrNoDevice
	}
}
