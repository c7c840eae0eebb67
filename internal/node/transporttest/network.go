package transporttest

import (
	"context"
	"crypto/ed25519"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// cutTimeout is how long a link may be cut before it disconnects.
	cutTimeout = 10 * time.Second
	// initialProbes is the number of heartbeats sent in quick succession on a new link.
	initialProbes = 5
	// browseInterval is the period of the search for members that advertise an invite.
	browseInterval = 3 * time.Second
)

// Network is an in-process simulated network whose endpoints implement node.Transport. Two endpoints connect when
// they list each other as peers. It runs on the real clock, or in a testing/synctest bubble.
type Network struct {
	// ReportsCuts makes IsUnreachable true for devices that a fault cuts off. Set it before any endpoint is opened.
	ReportsCuts bool

	mu    sync.Mutex
	nodes map[demes.DeviceID]*Endpoint
	links map[[2]demes.DeviceID]*networkLink
}

// NewNetwork returns an empty simulated network.
func NewNetwork() *Network {
	return &Network{
		nodes: make(map[demes.DeviceID]*Endpoint),
		links: make(map[[2]demes.DeviceID]*networkLink),
	}
}

// Endpoint is one device on a Network. Its address is its device id as text.
type Endpoint struct {
	net     *Network
	id      demes.DeviceID
	handler node.Handler
	inbox   *inbox

	expected atomic.Int32 // calls of Expect

	// Guarded by net.mu.
	closed          bool
	peers           map[demes.DeviceID]bool
	beatIntervals   map[demes.DeviceID]uint32
	faults          map[demes.DeviceID]wire.Fault
	hosting         map[demes.DeviceID][]*wire.Hosting
	rendezvousNames []string
	invites         []wire.OpenInvite
	power           demes.Power
	rosters         []wire.Roster
	needs           map[demes.DeviceID]wire.Need
}

var _ node.Transport = (*Endpoint)(nil)

// networkLink is a connection of two endpoints. Its fields are guarded by the
// network's mu.
type networkLink struct {
	ends     [2]*Endpoint
	halves   [2]halfLink // from ends[0], from ends[1]
	dead     bool
	cutSince time.Time // when the link was cut; zero if it is not
}

// halfLink is one direction of a link.
type halfLink struct {
	held   [][]byte // frames held back while the link is cut
	queued int      // bytes not delivered yet
	last   time.Time
	beat   *time.Timer
	beats  int
}

// Open adds the device with the given key to the network, and returns its transport.
func (n *Network) Open(key ed25519.PrivateKey, handler node.Handler) *Endpoint {
	e := &Endpoint{
		hosting: map[demes.DeviceID][]*wire.Hosting{},
		net:     n, handler: handler, inbox: newInbox(),
		peers: make(map[demes.DeviceID]bool), beatIntervals: make(map[demes.DeviceID]uint32),
		faults: make(map[demes.DeviceID]wire.Fault),
	}
	copy(e.id[:], key.Public().(ed25519.PublicKey))
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[e.id] = e
	return e
}

// linkKey returns the order-independent map key of the link between two devices.
func linkKey(a, b demes.DeviceID) [2]demes.DeviceID {
	if a.Compare(b) > 0 {
		a, b = b, a
	}
	return [2]demes.DeviceID{a, b}
}

// combinedFault returns the total delay, jitter, loss and partition state that a and b inject into the simulated
// link between them. The network's mu must be held.
func combinedFault(a, b *Endpoint) wire.Fault {
	one, two := a.faultOf(b.id), b.faultOf(a.id)
	return wire.Fault{
		DelayMs:  one.DelayMs + two.DelayMs,
		JitterMs: one.JitterMs + two.JitterMs,
		Loss:     1 - (1-one.Loss)*(1-two.Loss),
		Cut:      one.Cut || two.Cut,
	}
}

// faultOf returns the network fault (delay, loss or partition) that e injects into its link to peer. It falls back
// to e's default for all peers.
func (e *Endpoint) faultOf(peer demes.DeviceID) wire.Fault {
	if f, ok := e.faults[peer]; ok {
		return f
	}
	return e.faults[demes.DeviceID{}]
}

// sampleDelay returns a random one-way delay: the fault's delay plus up to its jitter.
func sampleDelay(f wire.Fault) time.Duration {
	return time.Duration((f.DelayMs + rand.Float64()*f.JitterMs) * float64(time.Millisecond))
}

// reconcileLinks opens and closes the simulated links of e to match the current peer lists. It also starts or
// heals injected partitions. n.mu must be held.
func (n *Network) reconcileLinks(e *Endpoint) {
	for _, other := range n.nodes {
		if other == e {
			continue
		}
		key := linkKey(e.id, other.id)
		link := n.links[key]
		bothOpen := !e.closed && !other.closed
		wanted := bothOpen && e.peers[other.id] && other.peers[e.id]
		cut := combinedFault(e, other).Cut
		dialled := e.needs[other.id] != wire.NeedNone || other.needs[e.id] != wire.NeedNone
		shouldConnect := wanted && dialled && !cut
		switch {
		case link == nil && shouldConnect:
			n.connect(key, e, other)
		case link != nil && !wanted:
			n.disconnect(key, link)
		case link != nil && cut && link.cutSince.IsZero():
			since := time.Now()
			link.cutSince = since
			time.AfterFunc(cutTimeout, func() { n.expireCutLink(key, link, since) })
		case link != nil && !cut && !link.cutSince.IsZero():
			link.cutSince = time.Time{}
			n.deliverHeld(link)
		}
		if bothOpen && !wanted && !cut {
			e.notifyReached(other)
			other.notifyReached(e)
		}
	}
}

// notifyReached simulates a successful dial from e to other by calling Reached on e's handler. It does nothing
// unless other is in e's peer list. The network's mu must be held.
func (e *Endpoint) notifyReached(other *Endpoint) {
	if e.peers[other.id] {
		e.inbox.put(time.Time{}, func() { e.handler.Reached(other.id) })
	}
}

// connect creates the link between a and b, notifies both handlers and starts the heartbeats. n.mu must be held.
func (n *Network) connect(key [2]demes.DeviceID, a, b *Endpoint) {
	link := &networkLink{ends: [2]*Endpoint{a, b}}
	n.links[key] = link
	for from, e := range link.ends {
		other := link.ends[1-from]
		e.inbox.put(time.Time{}, func() { e.handler.Connected(other.id, []string{other.id.String()}) })
		link.halves[from].beat = time.AfterFunc(0, func() { n.beat(link, from) })
	}
}

// disconnect removes a link, stops its heartbeats and notifies both handlers. n.mu must be held.
func (n *Network) disconnect(key [2]demes.DeviceID, link *networkLink) {
	delete(n.links, key)
	link.dead = true
	for from, e := range link.ends {
		other := link.ends[1-from]
		link.halves[from].beat.Stop()
		e.inbox.put(time.Time{}, func() { e.handler.Disconnected(other.id) })
	}
}

// expireCutLink disconnects a simulated link if it has been partitioned without interruption since the given time.
func (n *Network) expireCutLink(key [2]demes.DeviceID, link *networkLink, since time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !link.dead && link.cutSince.Equal(since) {
		n.disconnect(key, link)
	}
}

// deliverHeld sends the frames that were buffered while the simulated link was partitioned. n.mu must be held.
func (n *Network) deliverHeld(link *networkLink) {
	for from := range link.ends {
		held := link.halves[from].held
		link.halves[from].held = nil
		for _, frame := range held {
			n.forward(link, from, frame)
		}
	}
}

// forward schedules the in-order delivery of a frame from link.ends[from], after the link's delay. n.mu must be
// held.
func (n *Network) forward(link *networkLink, from int, frame []byte) {
	a, b := link.ends[from], link.ends[1-from]
	w := &link.halves[from]
	due := time.Now().Add(sampleDelay(combinedFault(a, b)))
	if due.Before(w.last) {
		due = w.last
	}
	w.last = due
	b.inbox.put(due, func() {
		n.mu.Lock()
		w.queued -= len(frame)
		dead := link.dead
		n.mu.Unlock()
		if !dead {
			b.handler.Frame(a.id, frame)
		}
	})
}

// beat sends one heartbeat over a simulated link from link.ends[from], and schedules the next one. It reports the
// round-trip time, or the loss, to the sender's handler.
func (n *Network) beat(link *networkLink, from int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if link.dead {
		return
	}
	a, b := link.ends[from], link.ends[1-from]
	w := &link.halves[from]
	interval := min(a.beatIntervalTo(b.id), b.beatIntervalTo(a.id))
	next := time.Duration(interval) * time.Millisecond
	w.beats++
	if w.beats < initialProbes {
		next = time.Millisecond
	}
	w.beat.Reset(next)
	f := combinedFault(a, b)
	if f.Cut || rand.Float64() < f.Loss {
		a.inbox.put(time.Time{}, func() { a.handler.Delay(b.id, 0, true, false) })
		return
	}
	there, back := sampleDelay(f), sampleDelay(f)
	hosting := slices.Clone(a.hosting[b.id])
	now := time.Now()
	b.inbox.put(now.Add(there), func() { b.handler.Beat(a.id, interval, hosting) })
	rtt := float64((there+back).Microseconds())/1000 + 0.01
	a.inbox.put(now.Add(there+back), func() { a.handler.Delay(b.id, rtt, false, false) })
}

// beatIntervalTo returns the heartbeat interval, in milliseconds, that e has requested for peer, or wire.SlowBeat
// by default.
func (e *Endpoint) beatIntervalTo(peer demes.DeviceID) uint32 {
	if pace := e.beatIntervals[peer]; pace > 0 {
		return pace
	}
	return wire.SlowBeat
}

// SetPeers replaces the set of devices that e connects to. Their addresses are ignored.
func (e *Endpoint) SetPeers(peers map[demes.DeviceID][]string) {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	e.peers = make(map[demes.DeviceID]bool, len(peers))
	for id := range peers {
		e.peers[id] = true
	}
	e.net.reconcileLinks(e)
}

// Send queues a frame for a peer, subject to the injected faults. It returns false if the peer is not connected,
// the frame is too large or the queue is full.
func (e *Endpoint) Send(to demes.DeviceID, frame []byte) bool {
	n := e.net
	n.mu.Lock()
	defer n.mu.Unlock()
	link := n.links[linkKey(e.id, to)]
	if link == nil || len(frame) > wire.MaxFrame {
		return false
	}
	from := slices.Index(link.ends[:], e)
	w := &link.halves[from]
	if w.queued+len(frame) > wire.MaxQueue {
		return false
	}
	f := combinedFault(link.ends[0], link.ends[1])
	if !f.Cut && rand.Float64() < f.Loss {
		return true
	}
	w.queued += len(frame)
	if f.Cut {
		w.held = append(w.held, frame)
	} else {
		n.forward(link, from, frame)
	}
	return true
}

// Queued returns the number of bytes that e has sent and that are not delivered yet.
func (e *Endpoint) Queued() (bytes int) {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	for _, link := range e.net.links {
		if from := slices.Index(link.ends[:], e); from >= 0 {
			bytes += link.halves[from].queued
		}
	}
	return bytes
}

// SetHosting sets the payload of e's heartbeats to a peer, and sends heartbeats at once. hosting names the Raft
// leader that e follows in each chat shared with that peer.
func (e *Endpoint) SetHosting(to demes.DeviceID, hosting []*wire.Hosting) {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	e.hosting[to] = hosting
	e.net.beatNow(e, to)
}

// SetBeatInterval requests a heartbeat interval for the link to a peer, and triggers heartbeats at once.
func (e *Endpoint) SetBeatInterval(to demes.DeviceID, intervalMs uint32) {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	e.beatIntervals[to] = intervalMs
	e.net.beatNow(e, to)
}

// beatNow triggers an immediate heartbeat in both directions on the link of e to a peer, if there is one. n.mu must
// be held.
func (n *Network) beatNow(e *Endpoint, to demes.DeviceID) {
	if link := n.links[linkKey(e.id, to)]; link != nil {
		link.halves[0].beat.Reset(0)
		link.halves[1].beat.Reset(0) // the other end responds
	}
}

// Join sends a request to join a chat to the given device. It returns the response and the id of the responding
// device. The two devices need not be connected.
func (e *Endpoint) Join(ctx context.Context, contact wire.Target, ask []byte) ([]byte, demes.DeviceID, error) {
	unreachable := demes.Problem(demes.CodeUnreachable, "This device does not answer.", "Try again later.")
	id, err := demes.ParseDeviceID(contact.Address)
	if contact.Address == "" {
		copy(id[:], contact.Device)
	} else if err != nil || (len(contact.Device) > 0 && string(contact.Device) != string(id[:])) {
		return nil, id, unreachable
	}
	n := e.net
	n.mu.Lock()
	other := n.nodes[id]
	targetOpen := other != nil && other != e && !other.closed
	reachable := targetOpen && !e.closed && !combinedFault(e, other).Cut
	if !reachable || len(ask) > wire.MaxJoinAsk {
		n.mu.Unlock()
		return nil, id, unreachable
	}
	there, back := sampleDelay(combinedFault(e, other)), sampleDelay(combinedFault(e, other))
	n.mu.Unlock()
	answers := make(chan []byte, 1)
	time.AfterFunc(there, func() {
		answer := other.handler.HandleJoin(ctx, e.id, e.id.String(), ask)
		time.AfterFunc(back, func() { answers <- answer })
	})
	select {
	case answer := <-answers:
		if answer == nil || len(answer) > wire.MaxJoinAnswer {
			unreachable.Cause = wire.ErrBusy
			return nil, id, unreachable
		}
		return answer, id, nil
	case <-ctx.Done():
		return nil, id, unreachable
	}
}

// Addresses returns the endpoint's only address, which is its device id as text.
func (e *Endpoint) Addresses() []string { return []string{e.id.String()} }

// PeerID returns the device id as text, in place of a libp2p peer id.
func (e *Endpoint) PeerID() string { return e.id.String() }

// SetFaults replaces the network faults (delay, loss and partitions) that e injects into its links.
func (e *Endpoint) SetFaults(faults []wire.Fault) {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	e.faults = make(map[demes.DeviceID]wire.Fault, len(faults))
	for _, f := range faults {
		e.faults[f.Peer] = f
	}
	e.net.reconcileLinks(e)
}

// Close disconnects e and removes it from the simulated network. It waits for any running handler callback to
// return, and is idempotent.
func (e *Endpoint) Close() error {
	e.net.mu.Lock()
	if e.closed {
		e.net.mu.Unlock()
		return nil
	}
	e.closed = true
	e.net.reconcileLinks(e)
	if e.net.nodes[e.id] == e {
		delete(e.net.nodes, e.id)
	}
	e.net.mu.Unlock()
	e.inbox.close()
	return nil
}

// SetRendezvous records the names under which the device would advertise itself on the LAN. Only tests read them:
// the simulated network needs no discovery.
func (e *Endpoint) SetRendezvous(names []string) {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	e.rendezvousNames = names
}

// Rendezvous returns the LAN discovery names last passed to SetRendezvous.
func (e *Endpoint) Rendezvous() []string {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	return slices.Clone(e.rendezvousNames)
}

// Path always reports a direct connection, because the simulated network has no relays.
func (e *Endpoint) Path(demes.DeviceID) (relay demes.DeviceID, relayed bool) { return relay, false }

// Signal does nothing, because the simulated network has no NAT.
func (e *Endpoint) Signal(demes.DeviceID, *wire.Ways, func(*wire.Ways)) {}

// IsUnreachable reports whether a device runs, and a fault cuts it off from e.
func (e *Endpoint) IsUnreachable(device demes.DeviceID) bool {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	other := e.net.nodes[device]
	return e.net.ReportsCuts && other != nil && combinedFault(e, other).Cut
}

// SetInvites sets the chat invites that e advertises on the simulated network. Another endpoint can then discover
// e by passing an invite's key to FindMembers.
func (e *Endpoint) SetInvites(open []wire.OpenInvite) {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	e.invites = open
}

// FindMembers starts a goroutine that polls for endpoints advertising invite, and calls found for each, until ctx
// is done. The whole simulated network acts as one LAN.
func (e *Endpoint) FindMembers(ctx context.Context, invite ed25519.PublicKey, found func(*wire.Contact)) {
	go func() {
		for timing.Sleep(ctx, browseInterval) {
			for _, d := range e.devicesWithInvite(invite) {
				found(&wire.Contact{Device: d[:], Addresses: []string{d.String()}})
			}
		}
	}()
}

// devicesWithInvite returns the other reachable devices that advertise invite.
func (e *Endpoint) devicesWithInvite(invite ed25519.PublicKey) []demes.DeviceID {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	return slices.DeleteFunc(demes.SortedDevices(e.net.nodes), func(d demes.DeviceID) bool {
		other := e.net.nodes[d]
		return other == e || combinedFault(e, other).Cut || !slices.ContainsFunc(other.invites, func(i wire.OpenInvite) bool { return i.Key == [32]byte(invite) })
	})
}

// Seek is a stub for peer discovery that always returns false. On the simulated network every device is reachable
// without a lookup.
func (e *Endpoint) Seek(context.Context, []*wire.Rendezvous) bool { return false }

// Network returns a fixed connectivity status: reachable on the local network only, with the DHT and port mapping
// off.
func (e *Endpoint) Network(context.Context) demes.NetworkView {
	return demes.NetworkView{Reach: demes.ReachNear, Open: []string{}, Search: demes.SearchOff, Router: demes.RouterOff}
}
