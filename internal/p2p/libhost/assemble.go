package libhost

import (
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/observedaddrs"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	libp2pquic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/quic-go/quic-go"
)

// The host is assembled from its parts, because libp2p.New links a dependency injection framework, a logger, and the
// transports for browsers.

// assembledHost is a host that also closes its record of the addresses that peers have observed.
type assembledHost struct {
	*basichost.BasicHost
	observed *observedaddrs.Manager
}

// Close closes the host with its swarm, peer store and limits.
func (h assembledHost) Close() error {
	return errors.Join(h.observed.Close(), h.BasicHost.Close())
}

// assemble returns a host that has no transports yet, and is not started. The host takes over limits.
func assemble(cfg Config, limits network.ResourceManager) (h assembledHost, s *swarm.Swarm, err error) {
	id, err := peer.IDFromPrivateKey(cfg.Key)
	if err != nil {
		return h, nil, err
	}
	peers, err := pstoremem.NewPeerstore()
	if err != nil {
		return h, nil, err
	}
	if err := errors.Join(peers.AddPrivKey(id, cfg.Key), peers.AddPubKey(id, cfg.Key.GetPublic())); err != nil {
		return h, nil, err
	}
	events := eventbus.NewBus()
	options := []swarm.Option{
		swarm.WithConnectionGater(cfg.Gater), swarm.WithResourceManager(limits), swarm.WithDialRanker(cfg.Rank),
		// A night of dialling sleeping members is no sign of a blocked protocol.
		swarm.WithUDPBlackHoleSuccessCounter(nil), swarm.WithIPv6BlackHoleSuccessCounter(nil),
	}
	if s, err = swarm.NewSwarm(id, peers, events, options...); err != nil {
		return h, nil, err
	}
	if h.observed, err = observedaddrs.NewManager(events, s); err != nil {
		return h, nil, err
	}
	trimmer, err := connmgr.NewConnManager(MaxConns-1, MaxConns)
	if err != nil {
		return h, nil, err
	}
	h.BasicHost, err = basichost.NewHost(s, &basichost.HostOpts{
		EventBus: events, ConnManager: trimmer, ObservedAddrsManager: h.observed, AddrsFactory: publishable, UserAgent: "demes",
	})
	return h, s, err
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

// addTCP adds the TCP transport, and gives its upgrader to the relayed connections. Both use Noise, because libp2p
// offers TLS over TCP only with certificates that expire.
func addTCP(s *swarm.Swarm, cfg Config) (err error) {
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: yamuxWithoutPings()}}
	security, err := newNoise(cfg.Key, muxers, cfg.KeyLog)
	if err != nil {
		return err
	}
	cfg.Circuits.upgrader, err = upgrader.New([]sec.SecureTransport{security}, muxers, nil, s.ResourceManager(), cfg.Gater)
	if err != nil {
		return err
	}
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
