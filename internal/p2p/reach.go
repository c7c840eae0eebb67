package p2p

import (
	"context"
	"net"
	"net/netip"
	"slices"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/discovery"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/p2p/nat"
)

// Addresses lists the addresses at which this node can be dialled, best first, at most wire.MaxAddresses.
func (t *Transport) Addresses() []string { return t.reach.Addresses() }

// newReach creates the NAT traversal component for this transport.
func (t *Transport) newReach(cfg Config) *nat.Reach {
	reach := nat.Config{
		Host: linkedHost{t.host, t}, Port: t.port, Members: natMembers{t}, Log: t.log, Spawn: t.spawn,
		Public: cfg.Public, Reachable: cfg.Reachable, MaxConns: libhost.MaxConns, MaxAddressConns: libhost.MaxAddressConns,
	}
	if cfg.mayMapPorts() {
		reach.WantsPort, reach.PortMappingPaused = t.policy.WantsPortMapping, t.policy.PortMappingPaused
	}
	if cfg.Pipes != nil {
		reach.Pipe = cfg.Pipes.Multiaddr()
	}
	reach.Sleep = t.sleep
	return nat.New(t.ctx, reach)
}

// natMembers adapts the transport to nat.Members.
type natMembers struct{ t *Transport }

func (m natMembers) IsMember(id peer.ID) bool { return m.t.gater.IsMember(id) }
func (m natMembers) Announce()                { m.t.announceAddresses() }
func (m natMembers) HandleNetworkChange()     { m.t.handleAddressChange() }
func (m natMembers) HandleNewRelay()          { m.t.redialDisconnected() }

// Links lists the direct connections to members, omitting browsers and members in low-power mode.
func (m natMembers) Links() (links []nat.Link) {
	for _, p := range m.t.allPairs() {
		if conn := p.directConn(); conn != nil && !p.sleeps() && !p.isBrowser.Load() {
			links = append(links, nat.Link{Conn: conn, Relays: p.isRelay(), IsServer: p.isServer()})
		}
	}
	return links
}

// Probe tests this node's reachability by having the member on conn dial it back at addrs. It returns the
// addresses that worked.
func (m natMembers) Probe(ctx context.Context, conn network.Conn, addrs []ma.Multiaddr) ([]ma.Multiaddr, error) {
	return m.t.requestProbe(ctx, conn, addrs)
}

func (natMembers) OpenStream(ctx context.Context, conn network.Conn, id protocol.ID) (network.Stream, error) {
	return framing.OpenStream(ctx, conn, id)
}

// newDHT creates the DHT discovery component, which shares this transport's UDP socket.
func (t *Transport) newDHT(cfg Config) *discovery.DHT {
	return discovery.NewDHT(discovery.DHTConfig{
		Key: t.key, Entries: cfg.DHT, Values: cfg.Values, Log: t.log, Wanted: t.policy.DHTTargets, Punch: t.puncher.Start,
		Send: func(packet []byte, to netip.AddrPort) error {
			if !t.settings.Get().DHT { // a round may be in progress when the user disables the DHT
				return net.ErrClosed
			}
			return t.sockets.Send(packet, to)
		},
		Addresses: func(seen netip.AddrPort) []string {
			t.reach.RecordDHTObserved(seen)
			return t.candidateAddresses()
		},
	})
}

// handleAddressChange reconnects after this node has moved to another network. It redials all peers, pings the
// links that are in low-power mode, and restarts mDNS and DHT discovery.
func (t *Transport) handleAddressChange() {
	for _, p := range t.allPairs() {
		p.dialer.redial()
	}
	t.sleep.period.reset()
	t.sleep.checkLiveness()
	t.lan.Restart()
	t.restartPunching()
	if t.dht != nil {
		t.dht.Restart()
	}
}

// needsLANDiscovery reports whether any peer should be searched for by mDNS, because it is disconnected or only
// relayed. A link that is relayed on purpose, to save power, does not count.
func (t *Transport) needsLANDiscovery() bool {
	return slices.ContainsFunc(t.allPairs(), func(p *pair) bool {
		if p.hasBrowser() {
			return false
		}
		linked, relayedOnly := p.linked()
		return !linked || relayedOnly && !p.dialer.currentPolicy().keepRelayed
	})
}

// handleLANPeer stores the addresses at which mDNS has found a device, and triggers a dial if the device is
// disconnected. Devices that are not peers of this node are ignored.
func (t *Transport) handleLANPeer(id peer.ID, addrs []ma.Multiaddr) {
	if p := t.pairByPeerID(id); p != nil {
		p.dialer.handleLANAddresses(addrs)
	}
}

// linkedHost is the libp2p host as used by the circuit relay and its clients. It opens their streams on the active
// link, because libp2p might choose a second connection that is about to be closed.
type linkedHost struct {
	host.Host
	t *Transport
}

// NewStream opens a stream on the peer's active link if that is direct, and otherwise lets libp2p choose the
// connection.
func (h linkedHost) NewStream(ctx context.Context, id peer.ID, protocols ...protocol.ID) (network.Stream, error) {
	if p := h.t.pairByPeerID(id); p != nil && len(protocols) == 1 {
		if seen := p.view(); seen.isDirect() {
			return framing.OpenStream(ctx, seen.link.conn, protocols[0])
		}
	}
	return h.Host.NewStream(ctx, id, protocols...)
}
