package p2p

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/faults"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxLinks bounds the connections of one pair.
	maxLinks = 6
	// switchTimeout is how long the frames of a new link wait for the old link to drain.
	switchTimeout = 5 * time.Second
)

// pair is the connection state between this node and one peer: their links, and the active one on which frames are
// sent. Its dialer creates the links.
//
// Lock order: calls before mu.
type pair struct {
	t      *Transport
	device demes.DeviceID
	id     peer.ID
	first  bool // this node has the smaller id: it dials first
	dialer *dialer
	signal signaller
	done   chan struct{} // closed when the peer is removed

	isBrowser     atomic.Bool                // the peer is one, according to SetPeers
	sleepMode     atomic.Bool                // one of the two sleeps, and the other knows it
	sleepState    atomic.Pointer[wire.Sleep] // the state sent to the peer; nil: none
	lastPulseLoss atomic.Pointer[pulseLoss]

	// calls serializes the Handler callbacks about the device.
	calls     sync.Mutex
	connected bool // as last reported to the Handler
	muted     bool // no more callbacks are made

	mu          sync.Mutex
	removed     bool // no new links are accepted
	ended       bool // done is closed
	links       []*link
	active      *link     // Invariant: nil, or in links and not dead
	relays      bool      // the peer offers to relay for members
	clockOffset int64     // ms that this clock is ahead of the device's
	awaySince   time.Time // when the last link ended, or else the peer was added
	hadLink     bool
	probed      time.Time // when the peer last requested a reachability probe
	interval    uint32    // heartbeat interval that this node requests, in ms
}

func newPair(t *Transport, device demes.DeviceID, id peer.ID) *pair {
	p := &pair{
		t: t, device: device, id: id,
		first:    t.self.Compare(device) < 0,
		done:     make(chan struct{}),
		interval: t.beatIntervalOf(device), awaySince: time.Now(),
	}
	p.dialer = newDialer(p)
	return p
}

// linked reports whether there is any link to the peer, and whether all such links are relayed.
func (p *pair) linked() (linked, relayedOnly bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	direct := slices.ContainsFunc(p.links, func(l *link) bool { return !l.relayed })
	return len(p.links) > 0, len(p.links) > 0 && !direct
}

// hasLinkThrough reports whether a link through one of the given relays is open or being set up.
func (p *pair) hasLinkThrough(relays []demes.DeviceID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.links, func(l *link) bool {
		return slices.Contains(relays, l.relay) && l.isOpen()
	})
}

// addLink creates a link for a connection. It returns nil if the peer has been removed or has maxLinks links, and
// during a pause. t.mu must be held.
func (p *pair) addLink(conn network.Conn) *link {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.removed || p.t.isPaused.Load() || len(p.links) >= maxLinks {
		return nil
	}
	l := newLink(p, conn)
	p.links = append(p.links, l)
	return l
}

// removeLink removes a closed link and reschedules the dialer. It resets the dial backoff if the link was stable.
func (p *pair) removeLink(l *link) {
	p.selectActive()
	p.mu.Lock()
	p.links = slices.DeleteFunc(p.links, func(other *link) bool { return other == l })
	lasted := l.ready && time.Since(l.createdAt) >= minStableLifetime
	if l.ready {
		p.awaySince, p.hadLink = time.Now(), true
	}
	p.mu.Unlock()
	if lasted {
		p.dialer.resetBackoff()
		p.signal.reset()
	}
	close(l.dropped)
	p.dialer.reschedule()
	p.t.reach.CheckRelays()
}

// selectActive chooses the best link to the peer for sending frames, and gracefully shuts down the others. It
// notifies the Handler when the peer becomes connected or disconnected.
func (p *pair) selectActive() {
	p.calls.Lock()
	defer p.calls.Unlock()
	defer p.t.sleep.scheduleReconcile()
	p.mu.Lock()
	old := p.active
	if old != nil && old.isDead() {
		old, p.active = nil, nil
	}
	if old == nil && p.connected {
		p.mu.Unlock()
		p.connected = false
		if !p.muted {
			p.t.handler.Disconnected(p.device)
		}
		p.mu.Lock()
	}
	p.retireReplaced()
	best := p.bestLink()
	switch {
	case best != nil && best != old:
		p.active, best.spared = best, false // a link is used only once
		best.queueStart(old)
	case old != nil && old.ended && !p.hasPendingLink():
		// The other side left this link and there is no other.
		defer old.close("the other side left")
	case best == nil && old == nil && !p.hasPendingLink():
		for _, l := range p.links {
			defer l.close("no link left to send on")
		}
	}
	for _, l := range p.links {
		superseded := best != nil && l != best
		if superseded && l.ready && !l.spared {
			l.retire()
		}
	}
	p.mu.Unlock()
	if best != nil && !p.connected {
		p.connected = true
		p.t.failures.remove(p.device)
		if !p.muted {
			p.t.handler.Connected(p.device, p.knownAddresses(best))
		}
	}
}

// retireReplaced gracefully shuts down the links to the peer that a newer, preferred link has replaced. The peer
// then switches to the newer link. mu must be held.
func (p *pair) retireReplaced() {
	for _, l := range p.links {
		// A link is marked if this node is in low-power mode and the link runs through one of its chosen relays.
		if !l.replaces {
			continue
		}
		l.replaces = false
		for _, other := range p.links {
			if other.ready && other.relay != l.relay && l.isOpen() {
				other.retire()
			}
		}
	}
}

// readyLinks returns the links that are set up and not closed.
func (p *pair) readyLinks() []*link {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.links), func(l *link) bool { return !l.ready || l.isDead() })
}

// bestLink returns the ready, open link that both sides prefer, or nil if there is none. mu must be held.
func (p *pair) bestLink() *link {
	var best *link
	for _, l := range p.links {
		if !l.ready || !l.isOpen() {
			continue
		}
		if best == nil || l.betterThan(best) {
			best = l
		}
	}
	return best
}

// hasPendingLink reports whether a link is still being set up. mu must be held.
func (p *pair) hasPendingLink() bool {
	return slices.ContainsFunc(p.links, func(l *link) bool { return !l.ready && !l.isDead() })
}

// send queues a frame on the active link. It returns false if the frame is too large, there is no active link, or
// the queue is full.
func (p *pair) send(frame []byte) bool {
	if len(frame) > wire.MaxFrame {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.active == nil || p.active.isDead() {
		return false
	}
	fault, _ := p.t.faults.Of(p.device)
	if faults.Lost(fault) {
		return true
	}
	var due time.Time
	if late := faults.RandomDelay(fault); late > 0 {
		due = time.Now().Add(late)
	}
	if p.sleepMode.Load() {
		p.active.sleepStream.recordActivity(func(got *linkActivity) { got.sent = true })
	}
	return p.active.queue.Push(frame, due)
}

// linkBefore returns the link that the peer used before it switched to l. It looks the link up by remoteSerial,
// the number that the peer gave it.
//
// If no link matches, the first result is nil. The second result may then be a link whose number is still unknown,
// and which the caller can wait for.
func (p *pair) linkBefore(l *link, remoteSerial uint64) (before, unknown *link) {
	if remoteSerial == 0 {
		return nil, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, other := range p.links {
		switch {
		case other == l || other.isDead():
		case other.session == 0:
			unknown = other
		case other.session == l.session && other.remote == remoteSerial:
			return other, nil
		}
	}
	return nil, unknown
}

// handleStart records that the peer has started sending on link l. previousSerial is the number of the link that
// the peer used before. If it is 0, the peer has no earlier link left, so this node closes its own ends of those
// links.
func (p *pair) handleStart(l *link, previousSerial uint64) {
	var lost []*link
	p.mu.Lock()
	l.begun, l.after = true, previousSerial
	for _, other := range p.links {
		peerSends := other.begun && !other.ended
		inUse := other != l && peerSends && other.session == l.session
		// Unless the lost links are closed, this node would keep using them until they time out.
		if previousSerial == 0 && inUse && p.chainStart(other) < l.remote {
			lost = append(lost, other)
		}
	}
	p.mu.Unlock()
	for _, other := range lost {
		other.close("the other side has lost it")
	}
}

// chainStart returns the serial number of the oldest predecessor of link l, or of l itself if it has none. A
// link's predecessor is the link that the peer sent on before it. The result is math.MaxUint64 if some predecessor
// is unknown. mu must be held.
func (p *pair) chainStart(l *link) uint64 {
	for range maxLinks {
		if l.after == 0 {
			return l.remote
		}
		// Each link names the link that it replaced. That link may not be known yet, because the peer's messages can
		// arrive out of order.
		i := slices.IndexFunc(p.links, func(other *link) bool { return other.begun && other.session == l.session && other.remote == l.after })
		if i < 0 {
			break
		}
		l = p.links[i]
	}
	return math.MaxUint64
}

// notify runs a Handler callback, serialized with all other callbacks about this peer. It does nothing if the peer
// is disconnected, or the transport has closed.
func (p *pair) notify(call func(Handler)) {
	p.calls.Lock()
	defer p.calls.Unlock()
	if p.connected && !p.muted {
		call(p.t.handler)
	}
}

// remove stops dialling the peer and closes all links to it.
func (p *pair) remove(reason string) {
	p.mu.Lock()
	p.removed = true
	links := slices.Clone(p.links)
	if !p.ended {
		p.ended = true
		close(p.done)
	}
	p.mu.Unlock()
	for _, l := range links {
		l.close(reason)
	}
}

// retireAll gracefully shuts down all links to the peer, letting each drain its send queue. New links are
// rejected.
func (p *pair) retireAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.removed = true
	for _, l := range p.links {
		l.retire()
	}
}

// awaitEmpty blocks until all links to the peer have closed, or ctx ends.
func (p *pair) awaitEmpty(ctx context.Context) {
	for {
		p.mu.Lock()
		var l *link
		if len(p.links) > 0 {
			l = p.links[0]
		}
		p.mu.Unlock()
		if l == nil {
			return
		}
		select {
		case <-l.dropped:
		case <-ctx.Done():
			return
		}
	}
}

// mute stops all further Handler callbacks about the peer, after waiting for the one in progress.
func (p *pair) mute() {
	p.calls.Lock()
	defer p.calls.Unlock()
	p.muted = true
}

// setBeatInterval sets the heartbeat interval that this node requests, in ms. If it changed, a heartbeat is sent
// immediately.
func (p *pair) setBeatInterval(interval uint32) {
	p.mu.Lock()
	same := p.interval == interval
	p.interval = interval
	p.mu.Unlock()
	if !same {
		p.beatNow()
		p.dialer.reschedule()
	}
}

// beatNow sends a heartbeat on every link to the peer immediately, so that the peer learns of a change.
func (p *pair) beatNow() {
	p.mu.Lock()
	links := slices.Clone(p.links)
	p.mu.Unlock()
	for _, l := range links {
		l.beats.trigger()
	}
}

// beatInterval returns the heartbeat interval that this node requests from the peer, in ms.
func (p *pair) beatInterval() uint32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasBrowser() { // its only thread is often busy for longer than a fast interval
		return max(p.interval, wire.SlowBeat)
	}
	return p.interval
}

// directConn returns a ready connection to the peer that uses no relay, or nil if there is none.
func (p *pair) directConn() network.Conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.links {
		if l.ready && !l.relayed && !l.isDead() {
			return l.conn
		}
	}
	return nil
}

// knownAddresses lists the peer's addresses, at most wire.MaxAddresses. The address at which l was dialled comes
// first, then the addresses that the peer advertises.
func (p *pair) knownAddresses(l *link) []string {
	if p.isBrowser.Load() {
		return nil
	}
	var addrs []ma.Multiaddr
	if l.dialled {
		addrs = append(addrs, l.conn.RemoteMultiaddr())
	}
	stored := p.t.host.Peerstore().Addrs(p.id)
	slices.SortFunc(stored, ma.Multiaddr.Compare) // the peerstore's order is random
	addrs = address.Unique(slices.Concat(addrs, p.dialer.advertisedAddresses(), stored))
	out := make([]string, 0, wire.MaxAddresses)
	for _, addr := range addrs[:min(len(addrs), wire.MaxAddresses)] {
		out = append(out, addr.String())
	}
	return out
}
