package p2p

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/p2p/nat"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// addressesProtocol exchanges candidate addresses between two members (spec/wire.md#finding-each-other). Over a
// relayed connection it also coordinates hole punching: both sides then dial at once, and a home router admits
// packets from an address to which its own side has just sent.
const addressesProtocol protocol.ID = "/demes/ways/1"

const (
	// maxAddressMessage bounds a message of the protocol, in bytes.
	maxAddressMessage = 16 << 10
	// minUpgradeDelay and maxUpgradeDelay bound the exponential backoff between attempts to replace a relayed link.
	minUpgradeDelay = 10 * time.Second
	maxUpgradeDelay = 10 * time.Minute
	// minExchangeDelay is the initial backoff after a failed address exchange.
	minExchangeDelay = time.Second
	// maxRelayRoutes bounds the relaying members through which a peer is dialled.
	maxRelayRoutes = 3
)

// candidateAddresses lists the addresses at which this node may be dialled. Addresses observed by other nodes come
// first, because hole punching must use the external address that the NAT has assigned.
func (t *Transport) candidateAddresses() []string {
	if t.isBrowser {
		return nil
	}
	var out []string
	for _, addr := range t.reach.Observed() {
		out = append(out, addr.String())
	}
	for _, addr := range t.Addresses() {
		if !slices.Contains(out, addr) {
			out = append(out, addr)
		}
	}
	return out[:min(len(out), wire.MaxAddresses)]
}

// addressMessageFor encodes the message that advertises this node's addresses to the peer on conn. The message
// also holds this node's clock, whether it offers relaying, and the peer's address as seen from here.
func (t *Transport) addressMessageFor(conn network.Conn) []byte {
	w := &wire.Ways{Addresses: t.candidateAddresses(), Relays: t.reach.Relays(), ClockMs: time.Now().UnixMilli()}
	if !address.Relayed(conn.RemoteMultiaddr()) && !address.IsPipe(conn.RemoteMultiaddr()) {
		w.Seen = conn.RemoteMultiaddr().String()
	}
	return wire.Marshal(w)
}

// exchangeAddresses sends this node's addresses to the peer over conn, and stores the addresses in the peer's
// reply.
func (p *pair) exchangeAddresses(conn network.Conn) error {
	ctx, cancel := context.WithTimeout(p.t.ctx, negotiateTimeout)
	defer cancel()
	stream, err := framing.OpenStream(ctx, conn, addressesProtocol)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Reset() }()
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()
	if err := p.t.writeMessage(stream, traffic.Ways, p.t.addressMessageFor(conn)); err != nil {
		return err
	}
	w, err := p.t.readAddressMessage(stream)
	if err == nil {
		p.applyAddressMessage(conn, w)
	}
	return err
}

// exchangeBackoff spaces the attempts to exchange addresses on a new link.
var exchangeBackoff = timing.Backoff[time.Duration]{Min: minExchangeDelay, Max: timing.Unbounded}

// exchangeAddressesWithRetry exchanges candidate addresses over a new link. It retries with backoff until it
// succeeds or the link closes, because the peer may be busy.
func (l *link) exchangeAddressesWithRetry() {
	for wait := exchangeBackoff.Min; ; wait = exchangeBackoff.Next(wait) {
		err := l.pair.exchangeAddresses(l.conn)
		if err == nil {
			return
		}
		l.pair.t.log.Debug("no ways told", "device", l.pair.device.Short(), "err", err)
		select {
		case <-time.After(wait):
		case <-l.closed:
			return
		}
	}
}

func (t *Transport) readAddressMessage(stream network.Stream) (*wire.Ways, error) {
	raw, err := t.readMessage(stream, traffic.Ways, maxAddressMessage, negotiateTimeout)
	if err != nil {
		return nil, err
	}
	w := &wire.Ways{}
	return w, wire.Unmarshal(raw, w)
}

// applyAddressMessage stores the addresses that a peer has advertised, and reports them to the Handler. It also
// records whether the peer offers relaying, the peer's clock offset, and this node's external address as the peer
// sees it.
func (p *pair) applyAddressMessage(conn network.Conn, w *wire.Ways) {
	ways := slices.DeleteFunc(address.ParseAll(w.GetAddresses(), p.id), address.Relayed)
	p.dialer.setAdvertised(ways)
	p.mu.Lock()
	p.relays = w.GetRelays()
	if w.GetClockMs() != 0 {
		p.clockOffset = time.Now().UnixMilli() - w.GetClockMs()
	}
	p.mu.Unlock()
	p.notify(func(h Handler) { h.Found(p.device, p.redialAddresses(conn, ways)) })
	p.t.reach.CheckRelays()
	if seen, err := ma.NewMultiaddr(w.GetSeen()); err == nil && !address.Relayed(conn.RemoteMultiaddr()) {
		p.t.reach.RecordObserved(conn, seen)
	}
}

// redialAddresses lists the addresses at which to dial the peer next time. The remote address of conn comes first
// if this node dialled it directly; the advertised addresses follow. Of those a pipe is first, because the list gets
// truncated on its way into the log.
func (p *pair) redialAddresses(conn network.Conn, advertised []ma.Multiaddr) []string {
	var out []string
	if at := conn.RemoteMultiaddr(); conn.Stat().Direction == network.DirOutbound && !address.Relayed(at) {
		out = append(out, at.String())
	}
	for _, addr := range slices.Concat(ma.FilterAddrs(advertised, address.IsPipe), advertised) {
		if text := addr.String(); !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	return out
}

// serveAddressExchange replies to a member's address message with this node's addresses. If the connection is
// relayed, it immediately dials the member directly, to punch a hole.
func (t *Transport) serveAddressExchange(stream network.Stream) {
	conn := stream.Conn()
	p := t.pairByPeerID(conn.RemotePeer())
	if p == nil {
		_ = stream.Reset()
		return
	}
	w, err := t.readAddressMessage(stream)
	if err != nil {
		_ = stream.Reset()
		t.logPeerEvent("ways of a member not read", "device", p.device.Short(), "err", err)
		return
	}
	// A member that has the reply may close the stream before the write returns here. Its message is applied either
	// way, because it will not be repeated.
	if err := t.writeMessage(stream, traffic.Ways, t.addressMessageFor(conn)); err != nil {
		_ = stream.Reset()
		t.log.Debug("a member did not wait for the ways to this node", "device", p.device.Short(), "err", err)
	} else {
		_ = stream.Close()
	}
	p.applyAddressMessage(conn, w)
	if address.Relayed(conn.RemoteMultiaddr()) {
		t.spawn(func() { p.dialDirect(t.ctx) })
	}
}

// announceAddresses exchanges candidate addresses with every directly connected member, in the background.
func (t *Transport) announceAddresses() {
	for _, p := range t.allPairs() {
		if conn := p.directConn(); conn != nil {
			t.spawn(func() { _ = p.exchangeAddresses(conn) })
		}
	}
}

// upgradeToDirect tries to replace a relayed link with a direct one by hole punching. It exchanges addresses with
// the peer and then dials. Only the device with the smaller id initiates, unless alwaysInitiate is set.
func (p *pair) upgradeToDirect(ctx context.Context, alwaysInitiate bool) {
	p.dialer.backOffUpgrade()
	p.mu.Lock()
	i := slices.IndexFunc(p.links, func(l *link) bool { return l.ready && l.relayed && !l.isDead() })
	if i < 0 || !p.first && !alwaysInitiate {
		p.mu.Unlock()
		return
	}
	conn := p.links[i].conn
	p.mu.Unlock()
	if err := p.exchangeAddresses(conn); err != nil {
		p.t.log.Debug("no way around a relay was agreed on", "device", p.device.Short(), "err", err)
		return
	}
	p.dialDirect(ctx)
}

// dialDirect dials the peer without a relay, while the peer does the same, to punch a hole.
func (p *pair) dialDirect(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxDialTimeout)
	defer cancel()
	p.dialer.dial(network.WithForceDirectDial(ctx, "leave the relay"), p.dialer.addresses())
}

// relayAddressesFor returns up to maxRelayRoutes addresses at which to dial a peer through a relay. It builds them
// from the directly connected members that offer relaying, whether or not the peer is known to use those relays.
func (t *Transport) relayAddressesFor(to *pair) (out []ma.Multiaddr) {
	for _, p := range t.connectedPairs() {
		if len(out) == maxRelayRoutes {
			break
		}
		conn := p.directConn()
		if p == to || conn == nil {
			continue
		}
		isOutOfReach := to.hasBrowser() && !p.isServer()
		if !p.isRelay() || p.sleeps() || isOutOfReach {
			continue
		}
		if addr, err := ma.NewMultiaddr(fmt.Sprintf("%s/p2p/%s/p2p-circuit", conn.RemoteMultiaddr(), p.id)); err == nil {
			out = append(out, addr)
		}
	}
	return out
}

// redialDisconnected redials every peer that has no link. It is called when a new relay has been found.
func (t *Transport) redialDisconnected() {
	for _, p := range t.allPairs() {
		if linked, _ := p.linked(); !linked {
			p.dialer.redial()
		}
	}
}

// Path returns the device that relays the active link to a peer. isRelayed is false if the link is direct or there
// is none.
func (t *Transport) Path(device demes.DeviceID) (relay demes.DeviceID, isRelayed bool) {
	p := t.pairOf(device)
	if p == nil {
		return relay, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.active == nil || !p.active.relayed {
		return relay, false
	}
	return p.active.relay, true
}

// relayOf returns the relaying device named in a circuit address.
func relayOf(addr ma.Multiaddr) (device demes.DeviceID, err error) {
	text, err := addr.ValueForProtocol(ma.P_P2P)
	if err != nil {
		return device, err
	}
	id, err := peer.Decode(text)
	if err != nil {
		return device, err
	}
	return libhost.DeviceOf(id)
}

// probeProtocol has a member test whether it can reach this node by a new connection. Nothing else distinguishes
// an open port from a NAT hole that this node made itself.
const probeProtocol protocol.ID = "/demes/probe/1"

// minProbeInterval is the minimum time between two probes requested by one member.
const minProbeInterval = 10 * time.Second

var errProbeRateLimit = errors.New("asked too often")

// requestProbe tests this node's reachability by having the member on conn dial it back at addrs. It returns the
// addresses that worked.
func (t *Transport) requestProbe(ctx context.Context, conn network.Conn, addrs []ma.Multiaddr) ([]ma.Multiaddr, error) {
	stream, err := framing.OpenStream(ctx, conn, probeProtocol)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Reset() }()
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()
	question := &wire.Ways{}
	for _, addr := range addrs[:min(len(addrs), nat.MaxProbed)] {
		question.Addresses = append(question.Addresses, addr.String())
	}
	if err := t.writeMessage(stream, traffic.Ways, wire.Marshal(question)); err != nil {
		return nil, err
	}
	answer, err := t.readAddressMessage(stream)
	if err != nil {
		return nil, err
	}
	found := address.ParseAll(answer.GetAddresses(), t.host.ID())
	return slices.DeleteFunc(found, func(a ma.Multiaddr) bool { return !ma.Contains(addrs, a) }), nil
}

// serveProbe serves a member's request to be dialled back as a reachability test, and resets the stream on
// failure. Only addresses with the requester's own IP are dialled, so that this node cannot be aimed at a third
// party.
func (t *Transport) serveProbe(stream network.Stream) {
	defer func() { _ = stream.Close() }()
	err := t.answerProbe(stream)
	if err != nil {
		_ = stream.Reset()
		t.logPeerEvent("probe not answered", "err", err)
	}
}

// answerProbe dials a member back at the addresses in its request, and replies with the addresses that worked. It
// skips addresses whose IP differs from the requester's.
func (t *Transport) answerProbe(stream network.Stream) error {
	from := stream.Conn()
	device, err := libhost.DeviceOf(from.RemotePeer())
	if err != nil {
		return err
	}
	p := t.pairOf(device)
	if p == nil || !p.allowProbe(time.Now()) {
		return errProbeRateLimit
	}
	question, err := t.readAddressMessage(stream)
	if err != nil {
		return err
	}
	asked := address.ParseAll(question.GetAddresses(), p.id)
	ctx, cancel := context.WithTimeout(t.ctx, nat.ProbeTimeout)
	defer cancel()
	found := make(chan string, nat.MaxProbed)
	tries := 0
	for _, addr := range asked[:min(len(asked), nat.MaxProbed)] {
		hello := libhost.HandshakeFor(t.key, addr)
		if hello == nil || !sameIP(addr, from.RemoteMultiaddr()) {
			continue
		}
		tries++
		t.spawn(func() {
			text := ""
			if id, err := hello(ctx); err == nil && id == p.id {
				text = addr.String()
			}
			found <- text
		})
	}
	answer := &wire.Ways{}
	for range tries {
		select {
		case text := <-found:
			if text != "" {
				answer.Addresses = append(answer.Addresses, text)
			}
		case <-ctx.Done():
		}
	}
	return t.writeMessage(stream, traffic.Ways, wire.Marshal(answer))
}

// isRelay reports whether the peer offers to relay connections for members.
func (p *pair) isRelay() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.relays
}

// allowProbe reports whether the peer's request for a reachability probe is within the rate limit, and if so
// records it.
func (p *pair) allowProbe(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.probed) < minProbeInterval {
		return false
	}
	p.probed = now
	return true
}

func sameIP(a, b ma.Multiaddr) bool {
	one, err := manet.ToIP(a)
	if err != nil {
		return false
	}
	two, err := manet.ToIP(b)
	return err == nil && one.Equal(two)
}
