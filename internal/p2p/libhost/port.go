//go:build !js

package libhost

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	libp2pquic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/quic-go/quic-go"
)

// QUICConn is a QUIC connection. Other packages use this name, so that they compile for browsers without QUIC.
type QUICConn = quic.Conn

// openPort adds the QUIC and TCP transports, and listens on both.
func openPort(s *swarm.Swarm, cfg Config) error {
	if err := errors.Join(addQUIC(s, cfg), addTCP(s, cfg)); err != nil {
		return err
	}
	return listen(s, cfg)
}

// addQUIC adds the QUIC transport, on the node's own sockets.
func addQUIC(s *swarm.Swarm, cfg Config) error {
	// Both keys are the same after a restart, so that peers learn at once that their connections are gone.
	reset, err := deriveKey(cfg.Key, "libp2p quic stateless reset key")
	if err != nil {
		return err
	}
	token, err := deriveKey(cfg.Key, "libp2p quic token generator key")
	if err != nil {
		return err
	}
	limits := s.ResourceManager()
	manager, err := cfg.Sockets.newConnManager(quic.StatelessResetKey(reset), quic.TokenGeneratorKey(token), cfg.Sockets.options(limits)...)
	if err != nil {
		return err
	}
	transport, err := libp2pquic.NewTransport(cfg.Key, manager, nil, cfg.Gater, limits,
		libp2pquic.WithTLSIdentityOption(nonExpiringCert()), libp2pquic.WithTLSIdentityOption(libp2ptls.WithKeyLogWriter(cfg.KeyLog)))
	if err != nil {
		return err
	}
	return s.AddTransport(transport)
}

// deriveKey derives 32 bytes from the device's key. The labels are libp2p's, which earlier releases have used.
func deriveKey(key crypto.PrivKey, label string) ([]byte, error) {
	secret, err := key.Raw()
	if err != nil {
		return nil, err
	}
	return hkdf.Key(sha256.New, secret, nil, label, 32)
}

func addTCP(s *swarm.Swarm, cfg Config) error {
	transport, err := tcp.NewTCPTransport(cfg.Lifelines.Wrap(cfg.Circuits.upgrader), s.ResourceManager(), nil)
	if err != nil {
		return err
	}
	return s.AddTransport(transport)
}

// listen opens the node's port for QUIC and TCP. It fails only if no address can be opened.
func listen(s *swarm.Swarm, cfg Config) error {
	ip4, ip6 := "0.0.0.0", "::"
	if cfg.Loopback {
		ip4, ip6 = "127.0.0.1", "::1"
	}
	return s.Listen(
		ma.StringCast(fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", ip4, cfg.Port)),
		ma.StringCast(fmt.Sprintf("/ip6/%s/udp/%d/quic-v1", ip6, cfg.Port)),
		ma.StringCast(fmt.Sprintf("/ip4/%s/tcp/%d", ip4, cfg.Port)),
		ma.StringCast(fmt.Sprintf("/ip6/%s/tcp/%d", ip6, cfg.Port)),
	)
}

// nonExpiringCert returns an option that makes this node's TLS certificate valid at any date. libp2p's default
// certificate is valid only from one hour before its creation, so computers whose clocks differ by more could not
// connect. The dates are irrelevant, because the certificate proves only the device key, which does not expire.
//
// Do not reuse the option for a second TLS identity: libp2p modifies its certificate template.
func nonExpiringCert() libp2ptls.IdentityOption {
	number, _ := rand.Int(rand.Reader, big.NewInt(1<<62)) // never fails
	return libp2ptls.WithCertTemplate(&x509.Certificate{
		SerialNumber: number,
		Subject:      pkix.Name{SerialNumber: number.String()}, // an issuer has to have a name
		NotBefore:    time.Date(1950, 1, 1, 0, 0, 0, 0, time.UTC),
		NotAfter:     time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // "never", by RFC 5280
	})
}
