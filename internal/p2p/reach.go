package p2p

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	circuit "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

const (
	// maxObserved bounds the outside addresses kept of each kind.
	maxObserved = 4
	// wantedRelays is through how many members a node can be reached that cannot
	// be dialled itself.
	wantedRelays = 2
	// relayEvery is how often that is looked after.
	relayEvery  = 30 * time.Second
	reserveTime = 10 * time.Second
	// reserveAgain is the pause after a relay that gave no place.
	reserveAgain = 3 * time.Second
	// placeTime is how long a relay keeps a place that is not renewed.
	placeTime = time.Hour
	// probeAgain is how long an answer about this node's addresses is good for.
	probeAgain = 10 * time.Minute
	// maxPlaceAnswer bounds what a relay answers, in bytes, as libp2p does.
	maxPlaceAnswer = 4096
)

// reach knows how this node is reached from outside. An address where a member
// found it by a new connection is confirmed, and a node that has one passes
// connections on for members; a node that has none asks such members to pass on to it.
type reach struct {
	t      *Transport
	always bool           // the user says so
	public []ma.Multiaddr // where, if the user says that, too
	mapper *mapper        // nil: the router is never asked
	events event.Subscription
	look   chan struct{} // a relay may be found or lost now

	mu        sync.Mutex
	confirmed []ma.Multiaddr // newest first
	guesses   []ma.Multiaddr // newest first: the outside IP address with the own port
	observed  []ma.Multiaddr // newest first: where own connections seem to come from
	asked     time.Time      // when a member looked last whether it finds this node
	service   *relay.Relay
	reserved  map[peer.ID]reservation
	local     []ma.Multiaddr // what here returned last
	localAt   time.Time
}

type reservation struct {
	addr  ma.Multiaddr // of this node, through the relay
	renew time.Time
}

func newReach(t *Transport, cfg Config) *reach {
	r := &reach{t: t, always: cfg.Reachable || cfg.Public != "", public: publicAddresses(cfg.Public, t.port), look: make(chan struct{}, 1), reserved: make(map[peer.ID]reservation)}
	if cfg.mayMapPorts() {
		r.mapper = newMapper(t.port, t.reasons.forRouter, r.remapped)
	}
	return r
}

// publicAddresses reads what the user says: a host, and perhaps another port than the
// node's own.
func publicAddresses(text string, port int) []ma.Multiaddr {
	if text == "" {
		return nil
	}
	if _, _, err := net.SplitHostPort(text); err != nil {
		text = net.JoinHostPort(strings.Trim(text, "[]"), strconv.Itoa(port))
	}
	addrs, _, _ := parseAddress(text)
	return addrs
}

// remapped has members try the ports that the router has just opened.
func (r *reach) remapped() {
	r.mu.Lock()
	r.asked = time.Time{}
	r.mu.Unlock()
	r.checkAgain()
	r.t.tellAll()
}

// mapped lists where the home router lets others in.
func (r *reach) mapped() []ma.Multiaddr {
	if r.mapper == nil {
		return nil
	}
	return r.mapper.addresses()
}

// watch follows what libp2p learns about addresses.
func (r *reach) watch() (err error) {
	r.events, err = r.t.host.EventBus().Subscribe(
		new(event.EvtLocalAddressesUpdated), eventbus.BufSize(64), eventbus.Name("demes"))
	if err != nil {
		return fmt.Errorf("watch addresses: %w", err)
	}
	if r.always {
		r.offer()
	}
	if r.mapper != nil {
		r.t.spawn(func() { r.mapper.run(r.t.ctx) })
	}
	r.t.spawn(r.listen)
	r.t.spawn(func() { watchPlace(r.t.ctx, time.Now, r.place, r.moved) })
	r.t.spawn(r.maintain)
	return nil
}

func (r *reach) close() {
	_ = r.events.Close()
	r.mu.Lock()
	service := r.service
	r.service = nil
	r.mu.Unlock()
	if service != nil {
		_ = service.Close()
	}
}

// listen drains the events, because libp2p blocks on those who do not.
func (r *reach) listen() {
	for range r.events.Out() {
		r.nudge()
	}
}

// moved drops what was true at another place, and tells the members.
func (r *reach) moved() {
	r.forget()
	if r.mapper != nil {
		r.mapper.look()
	}
	r.t.addressesChanged()
	r.t.tellAll()
	r.nudge()
}

// place is where this machine is in the network.
func (r *reach) place() string {
	var texts []string
	for _, addr := range r.here() {
		texts = append(texts, addr.String())
	}
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

// here lists the addresses of this machine's interfaces. libp2p's own lists can be a minute
// old, and these a second.
func (r *reach) here() []ma.Multiaddr {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.localAt) < placeEvery/2 {
		return slices.Clone(r.local)
	}
	addrs, err := manet.ResolveUnspecifiedAddresses(r.t.swarm.ListenAddresses(), nil)
	if err != nil || len(addrs) == 0 {
		return nil
	}
	r.local, r.localAt = slices.DeleteFunc(addrs, relayed), time.Now()
	return slices.Clone(r.local)
}

// nudge looks for relays now.
func (r *reach) nudge() {
	select {
	case r.look <- struct{}{}:
	default:
	}
}

// forget drops what was true at another place.
func (r *reach) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.confirmed, r.guesses, r.observed, r.asked = nil, nil, nil, time.Time{}
}

// see learns from a member where it sees this node, and has it tried.
func (r *reach) see(conn network.Conn, addr ma.Multiaddr) {
	if r.learn(addr) {
		r.t.spawn(func() { r.check(conn) })
	}
}

// seenAt learns from strangers where they see this node.
func (r *reach) seenAt(at netip.AddrPort) {
	if !at.IsValid() {
		return
	}
	if addr, err := ma.NewMultiaddr(fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", at.Addr(), at.Port())); err == nil {
		r.learn(addr)
	}
}

// learn takes note of an outside address, and guesses that the own port is open there.
func (r *reach) learn(addr ma.Multiaddr) bool {
	if relayed(addr) || !manet.IsPublicAddr(addr) {
		return false
	}
	ip, err := manet.ToIP(addr)
	if err != nil {
		return false
	}
	guesses, _, err := parseAddress(net.JoinHostPort(ip.String(), strconv.Itoa(r.t.port)))
	if err != nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observed = newest(r.observed, addr)
	for _, guess := range slices.Backward(guesses) {
		r.guesses = newest(r.guesses, guess)
	}
	return true
}

// doors lists the public addresses where others come in: a member has, or the router says so.
func (r *reach) doors() []ma.Multiaddr {
	confirmed, _ := r.seen()
	return ma.FilterAddrs(slices.Concat(confirmed, r.mapped()), manet.IsPublicAddr)
}

// check has the member at the other end of a connection look whether it finds this
// node under its outside addresses, unless one has done so lately.
func (r *reach) check(conn network.Conn) {
	r.mu.Lock()
	if time.Since(r.asked) < probeAgain {
		r.mu.Unlock()
		return
	}
	r.asked = time.Now()
	candidates := slices.Concat(r.guesses, r.observed)
	r.mu.Unlock()
	for _, addr := range slices.Concat(r.here(), r.mapped()) {
		if rankOf(addr) == rankPublic {
			candidates = append([]ma.Multiaddr{addr}, candidates...)
		}
	}
	candidates = ma.Unique(candidates)
	candidates = candidates[:min(len(candidates), maxProbed)]
	ctx, cancel := context.WithTimeout(r.t.ctx, 2*probeTime)
	defer cancel()
	found, err := r.t.askProbe(ctx, conn, candidates)
	r.mu.Lock()
	if err != nil {
		r.asked = time.Time{}
	} else {
		r.confirmed = slices.DeleteFunc(slices.Clone(r.confirmed), func(a ma.Multiaddr) bool { return ma.Contains(candidates, a) })
		for _, addr := range slices.Backward(found) {
			r.confirmed = newest(r.confirmed, addr)
		}
	}
	r.mu.Unlock()
	r.t.log.Debug("a member looked for this node", "at", candidates, "found", found, "err", err)
	if len(found) > 0 {
		r.offer()
	}
}

// outside lists where own connections seem to come from.
func (r *reach) outside() []ma.Multiaddr {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.observed
}

func newest(list []ma.Multiaddr, addr ma.Multiaddr) []ma.Multiaddr {
	out := []ma.Multiaddr{addr}
	for _, other := range list {
		if len(out) < maxObserved && !other.Equal(addr) {
			out = append(out, other)
		}
	}
	return out
}

func (r *reach) seen() (confirmed, guesses []ma.Multiaddr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.confirmed, r.guesses
}

func (r *reach) relays() []ma.Multiaddr {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []ma.Multiaddr
	for _, reservation := range r.reserved {
		out = append(out, reservation.addr)
	}
	return out
}

// offers reports whether this node passes connections on for members.
func (r *reach) offers() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.service != nil
}

// offer passes connections on for members from now on, and tells them.
func (r *reach) offer() {
	if r.serve() {
		r.t.tellAll()
	}
}

// serve starts the relay, and reports whether it did.
func (r *reach) serve() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.service != nil {
		return false
	}
	resources := relay.DefaultResources()
	// Members relay for members, for as long and as much as it takes.
	resources.Limit = nil
	resources.ReservationTTL = placeTime
	resources.MaxReservations = maxConns / 4
	resources.MaxReservationsPerIP = maxAddressConns
	resources.MaxReservationsPerASN = maxConns / 4
	resources.MaxCircuits = 64
	service, err := relay.New(r.t.host, relay.WithResources(resources), relay.WithACL(r),
		relay.WithReservationAddressFilter(func(ma.Multiaddr) bool { return true }))
	if err != nil {
		r.t.log.Warn("relaying for members did not start", "err", err)
		return false
	}
	r.service = service
	return true
}

// AllowReserve implements relay.ACLFilter: members only.
func (r *reach) AllowReserve(id peer.ID, _ ma.Multiaddr) bool { return r.t.gate.member(id) }

// AllowConnect implements relay.ACLFilter: members only.
func (r *reach) AllowConnect(from peer.ID, _ ma.Multiaddr, to peer.ID) bool {
	return r.t.gate.member(from) && r.t.gate.member(to)
}

// maintain keeps reservations with members that relay.
func (r *reach) maintain() {
	ticker := time.NewTicker(relayEvery)
	defer ticker.Stop()
	for {
		select {
		case <-r.t.ctx.Done():
			return
		case <-ticker.C:
			r.checkAgain()
		case <-r.look:
		}
		if r.always {
			continue
		}
		if confirmed, _ := r.seen(); len(confirmed) == 0 {
			r.reserve()
		}
	}
}

// checkAgain has some member look whether this node is still found.
func (r *reach) checkAgain() {
	for _, p := range r.t.allPairs() {
		if conn := p.direct(); conn != nil && manet.IsPublicAddr(conn.RemoteMultiaddr()) {
			r.check(conn)
			return
		}
	}
}

// reserve drops what is lost, renews what is old and asks for what lacks.
func (r *reach) reserve() {
	var fresh, candidates []peer.ID
	r.mu.Lock()
	for id, reservation := range r.reserved {
		switch {
		case r.t.swarm.Connectedness(id) != network.Connected:
			delete(r.reserved, id)
		case time.Now().After(reservation.renew):
			candidates = append(candidates, id)
		default:
			fresh = append(fresh, id)
		}
	}
	r.mu.Unlock()
	for _, p := range r.t.allPairs() {
		if p.direct() != nil && !r.holds(p.id) && p.isRelay() {
			candidates = append(candidates, p.id)
		}
	}
	lacking := max(0, wantedRelays-len(fresh))
	for _, id := range candidates[:min(len(candidates), lacking)] {
		r.reserveAt(id)
	}
}

func (r *reach) holds(id peer.ID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.reserved[id]
	return ok
}

func (r *reach) reserveAt(id peer.ID) {
	device, err := deviceOf(id)
	if err != nil {
		return
	}
	p := r.t.pairOf(device)
	if p == nil {
		return
	}
	conn := p.direct()
	if conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.t.ctx, reserveTime)
	defer cancel()
	addrs, err := r.askForPlace(ctx, conn)
	inbound := conn.Stat().Direction == network.DirInbound
	if err == nil && inbound && len(addrs) == 0 {
		err = errors.New("it does not say where it is")
	}
	if err != nil {
		r.t.log.Debug("no place at a relay", "err", err)
		time.AfterFunc(reserveAgain, r.nudge)
		return
	}
	// Where this node reached the relay, others may; else what the relay says.
	addr := conn.RemoteMultiaddr()
	if inbound {
		addr, _ = peer.SplitAddr(addrs[0])
	}
	through, err := ma.NewMultiaddr(fmt.Sprintf("%s/p2p/%s/p2p-circuit", addr, id))
	if err != nil {
		return
	}
	r.mu.Lock()
	_, before := r.reserved[id]
	r.reserved[id] = reservation{through, time.Now().Add(placeTime / 2)}
	r.mu.Unlock()
	if !before {
		r.t.seekThrough()
	}
}

// askForPlace reserves a place at a relay and returns the relay's addresses. libp2p's
// own client refuses a place whose end is past by this computer's clock; here the
// relay's clock does not matter, because all relays keep a place for placeTime.
func (r *reach) askForPlace(ctx context.Context, conn network.Conn) ([]ma.Multiaddr, error) {
	stream, err := openStream(ctx, conn, circuit.ProtoIDv2Hop)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Reset() }()
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()
	if err := util.NewDelimitedWriter(stream).WriteMsg(&pb.HopMessage{Type: pb.HopMessage_RESERVE.Enum()}); err != nil {
		return nil, err
	}
	reader := util.NewDelimitedReader(stream, maxPlaceAnswer)
	defer reader.Close()
	answer := &pb.HopMessage{}
	if err := reader.ReadMsg(answer); err != nil {
		return nil, err
	}
	if answer.GetType() != pb.HopMessage_STATUS || answer.GetStatus() != pb.Status_OK {
		return nil, fmt.Errorf("relay answers %s %s", answer.GetType(), answer.GetStatus())
	}
	var addrs []ma.Multiaddr
	for _, raw := range answer.GetReservation().GetAddrs() {
		if addr, err := ma.NewMultiaddrBytes(raw); err == nil {
			addrs = append(addrs, addr)
		}
	}
	return addrs, nil
}
