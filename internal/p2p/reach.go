package p2p

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/discovery"
	"github.com/demes-chat/demes/internal/p2p/nat"
)

// Addresses lists what others can dial, best first, at most wire.MaxAddresses.
func (t *Transport) Addresses() []string { return t.reach.Addresses() }

// newReach connects package nat with this transport.
func (t *Transport) newReach(cfg Config) *nat.Reach {
	reach := nat.Config{
		Host: linkedHost{t.host, t}, Port: t.port, Members: members{t}, Log: t.log, Spawn: t.spawn,
		Public: cfg.Public, Reachable: cfg.Reachable, MaxConns: maxConns, MaxAddressConns: maxAddressConns,
	}
	if cfg.mayMapPorts() {
		reach.WantsPort, reach.PortRests = t.reasons.forRouter, t.reasons.routerRests
	}
	reach.Sleep = t.sleep
	return nat.New(t.ctx, reach)
}

// members is the transport as a nat.Members.
type members struct{ t *Transport }

func (m members) IsMember(id peer.ID) bool { return m.t.gate.member(id) }
func (m members) Announce()                { m.t.tellAll() }
func (m members) Moved()                   { m.t.addressesChanged() }
func (m members) RelayFound()              { m.t.seekThrough() }

func (m members) Links() (links []nat.Link) {
	for _, p := range m.t.allPairs() {
		if conn := p.direct(); conn != nil && !p.sleeps() {
			links = append(links, nat.Link{Conn: conn, Relays: p.isRelay()})
		}
	}
	return links
}

func (m members) Probe(ctx context.Context, conn network.Conn, addrs []ma.Multiaddr) ([]ma.Multiaddr, error) {
	return m.t.askProbe(ctx, conn, addrs)
}

func (members) OpenStream(ctx context.Context, conn network.Conn, id protocol.ID) (network.Stream, error) {
	return openStream(ctx, conn, id)
}

// letIn opens the router for somebody who comes by an invite.
func (t *Transport) letIn(from []ma.Multiaddr) {
	guest := fmt.Sprint(from)
	if _, underWay := t.reasons.punching.LoadOrStore(guest, nil); underWay {
		return
	}
	t.spawn(func() {
		defer t.reasons.punching.Delete(guest)
		nat.Punch(t.ctx, t.sockets.send, from)
	})
}

// newDHT connects the search in the DHT with this transport.
func (t *Transport) newDHT(cfg Config) *discovery.DHT {
	return discovery.NewDHT(discovery.DHTConfig{
		Key: t.key, Entries: cfg.DHT, Values: cfg.Values, Log: t.log, Wanted: t.reasons.forDHT,
		Send: func(packet []byte, to netip.AddrPort) error {
			if !t.settings.get().DHT { // a round may be under way when the user turns it off
				return net.ErrClosed
			}
			return t.sockets.send(packet, to)
		},
		Addresses: func(seen netip.AddrPort) []string {
			t.reach.SeenAt(seen)
			return t.ways()
		},
	})
}

// addressesChanged makes every pair try again: this node is somewhere else.
func (t *Transport) addressesChanged() {
	for _, p := range t.allPairs() {
		p.dialer.hurry()
	}
	t.sleep.period.reset()
	t.sleep.doubt()
	t.lan.Restart()
	if t.dht != nil {
		t.dht.Moved()
	}
}

// missesAnybody reports whether a peer is not linked, or is relayed although neither end sleeps.
func (t *Transport) missesAnybody() bool {
	return slices.ContainsFunc(t.allPairs(), func(p *pair) bool {
		linked, relayedOnly := p.linked()
		return !linked || relayedOnly && !p.dialer.steered().stay
	})
}

// met hears that a peer is on the local network. The smaller id dials at once.
func (t *Transport) met(id peer.ID, addrs []ma.Multiaddr) {
	device, err := deviceOf(id)
	if err != nil {
		return
	}
	if p := t.pairOf(device); p != nil {
		p.dialer.meet(addrs)
	}
}
