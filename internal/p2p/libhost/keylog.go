package libhost

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"reflect"

	"github.com/flynn/noise"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	libp2pnoise "github.com/libp2p/go-libp2p/p2p/security/noise"
)

// disableGSO turns off UDP segmentation offload in quic-go, so that Wireshark 4.0 can decrypt a local packet
// capture. With offload, the capture would show several QUIC packets as one datagram.
func disableGSO() error { return os.Setenv("QUIC_GO_DISABLE_GSO", "true") }

// newNoise returns the Noise handshake for TCP and relayed connections. It writes their keys to keyLog unless that
// is nil.
func newNoise(key crypto.PrivKey, muxers []upgrader.StreamMuxer, keyLog io.Writer) (sec.SecureTransport, error) {
	security, err := libp2pnoise.New(libp2pnoise.ID, key, muxers)
	if err != nil || keyLog == nil {
		return security, err
	}
	return &loggedNoise{security, keyLog}, nil
}

// loggedNoise is Noise with a key log. The NSS format has no labels for Noise, so it adds two,
// which other readers skip. In place of TLS's client random is the initiator's ephemeral public key.
type loggedNoise struct {
	sec.SecureTransport
	keyLog io.Writer
}

// SecureInbound performs the Noise handshake as the responder, and logs the session keys.
func (n *loggedNoise) SecureInbound(ctx context.Context, conn net.Conn, id peer.ID) (sec.SecureConn, error) {
	start := &prefixRecorder{Conn: conn}
	session, err := n.SecureTransport.SecureInbound(ctx, start, id)
	if err != nil {
		return nil, err
	}
	return n.logKeys(session, start.read, "dec", "enc")
}

// SecureOutbound performs the Noise handshake as the initiator, and logs the session keys.
func (n *loggedNoise) SecureOutbound(ctx context.Context, conn net.Conn, id peer.ID) (sec.SecureConn, error) {
	start := &prefixRecorder{Conn: conn}
	session, err := n.SecureTransport.SecureOutbound(ctx, start, id)
	if err != nil {
		return nil, err
	}
	return n.logKeys(session, start.written, "enc", "dec")
}

// logKeys writes the two keys of a Noise session to the key log, and returns the session. handshakeStart holds the
// first bytes of the handshake. The last two arguments name the private libp2p fields that hold the keys.
func (n *loggedNoise) logKeys(session sec.SecureConn, handshakeStart []byte, initiatorField, responderField string) (sec.SecureConn, error) {
	var keys [2][32]byte
	for i, name := range []string{initiatorField, responderField} {
		field := reflect.ValueOf(session).Elem().FieldByName(name)
		if !field.IsValid() || field.Type() != reflect.TypeFor[*noise.CipherState]() {
			return nil, errors.Join(errors.New("libp2p keeps its Noise keys elsewhere"), session.Close())
		}
		keys[i] = (*noise.CipherState)(field.UnsafePointer()).UnsafeKey()
	}
	// The handshake's ephemeral key identifies the session in the log.
	ephemeral := handshakeStart[libp2pnoise.LengthPrefixLength:]
	_, _ = fmt.Fprintf(n.keyLog, "NOISE_INITIATOR_KEY %x %x\nNOISE_RESPONDER_KEY %x %x\n", ephemeral, keys[0], ephemeral, keys[1])
	return session, nil
}

// openingBytes is the length of a Noise handshake up to the end of the initiator's ephemeral key.
const openingBytes = libp2pnoise.LengthPrefixLength + 32

// prefixRecorder is a connection that records its first openingBytes in each direction.
type prefixRecorder struct {
	net.Conn
	read, written []byte
}

// Read reads from the connection, and saves a copy of the first openingBytes bytes received.
func (o *prefixRecorder) Read(p []byte) (int, error) {
	n, err := o.Conn.Read(p)
	o.read = append(o.read, p[:min(n, openingBytes-len(o.read))]...)
	return n, err
}

// Write writes to the connection, and saves a copy of the first openingBytes bytes sent.
func (o *prefixRecorder) Write(p []byte) (int, error) {
	n, err := o.Conn.Write(p)
	o.written = append(o.written, p[:min(n, openingBytes-len(o.written))]...)
	return n, err
}
