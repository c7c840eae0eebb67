package p2p

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// The bounds of the exponential backoff between dials of an unreachable device.
	minDialDelay = 250 * time.Millisecond
	maxDialDelay = 30 * time.Second
	// headStart is the lead of the device with the smaller id when both would dial at once: a LAN connection is set up
	// in less. It grows by headStartPerPeer for each peer, up to maxExtraHeadStart, because all of them are busy.
	headStart         = 150 * time.Millisecond
	headStartPerPeer  = 20 * time.Millisecond
	maxExtraHeadStart = 3 * time.Second
	// manyPeers is the number of peers above which a node assumes that all of them are busy connecting to each other,
	// and triples its delays.
	manyPeers = 16
	// minStableLifetime is how long a link must have lasted for its end to reset the backoff. Otherwise two clones of
	// one device would keep displacing each other.
	minStableLifetime = time.Second
	// minDialTimeout and maxDialTimeout bound a dial. The first dials are short, because much changes just after
	// startup and a dial in progress does not pick that up.
	minDialTimeout = 2 * time.Second
	// dialTimeoutPerPeer extends the timeout of the first dials for each peer.
	dialTimeoutPerPeer = 50 * time.Millisecond
	maxDialTimeout     = 10 * time.Second
	// idleCheckInterval is how often a dialer with nothing to dial rechecks its pair.
	idleCheckInterval = time.Minute
	// lanDialInterval is the minimum time between dials triggered by LAN discovery, and how long the device with the
	// larger id leaves the dial to the other.
	lanDialInterval = 2 * time.Second
	// rareSpreadPerPeer, times the number of peers, is the window over which the dials of peers with rare heartbeats
	// are spread: a member of a large chat must not connect to all of them at once.
	rareSpreadPerPeer = 20 * time.Second
)

// dialer keeps one peer connected. It holds the peer's candidate addresses and schedules the dials.
//
// Its mu is never held during a call to the pair.
type dialer struct {
	pair  *pair
	wake  chan struct{}
	alarm chan struct{} // triggers the next dial without resetting the backoff
	abort chan struct{} // cancels the dial in progress in favour of a new one

	mu           sync.Mutex
	texts        []string       // known, unparsed
	known        []ma.Multiaddr // recorded in the chats
	local        []ma.Multiaddr // seen on the local network
	advertised   []ma.Multiaddr // advertised by the device itself
	lanDialAt    time.Time
	backoff      time.Duration
	upgradeDelay time.Duration // between attempts to replace a relayed link
	rareDialAt   time.Time     // earliest first dial if the peer's heartbeats are rare
	policy       dialPolicy
}

func newDialer(p *pair) *dialer {
	d := &dialer{pair: p, wake: make(chan struct{}, 1), alarm: make(chan struct{}, 1), abort: make(chan struct{}, 1)}
	d.resetBackoff()
	return d
}

// resetBackoff resets the backoff for dialling the peer. It also picks a new random start time for dialling, so
// that a node in a large chat does not dial all its peers at once.
func (d *dialer) resetBackoff() {
	// The start time applies only to peers with the longest heartbeat interval; see nextDelay.
	half := time.Duration(d.pair.t.peerCount.Load()) * rareSpreadPerPeer / 2
	wait := rand.N(half + 1)
	// The device with the smaller id picks the earlier time, so it dials first.
	if !d.pair.first {
		wait += half
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.backoff, d.upgradeDelay, d.rareDialAt = 0, 0, time.Now().Add(wait)
}

// run dials the peer whenever a dial is due, until the peer is removed or the transport closes.
func (d *dialer) run() {
	timer := time.NewTimer(d.nextDelay())
	defer timer.Stop()
	for {
		select {
		case <-d.pair.done:
			return
		case <-d.pair.t.ctx.Done():
			return
		case <-d.wake:
			timer.Reset(d.nextDelay())
			continue
		case <-d.alarm:
		case <-timer.C:
		}
		d.runAttempt()
		timer.Reset(d.nextDelay())
	}
}

// runAttempt makes one dial attempt, and cancels it if a redial is requested or the peer is removed.
func (d *dialer) runAttempt() {
	select {
	case <-d.abort: // discard a stale signal
	default:
	}
	t := d.pair.t
	ctx, cancel := context.WithCancel(t.ctx)
	defer cancel()
	done := make(chan struct{})
	t.spawn(func() {
		defer close(done)
		d.attempt(ctx)
	})
	select {
	case <-done:
	case <-d.abort:
	case <-d.pair.done:
	case <-t.ctx.Done():
	}
}

// nextDelay returns how long to wait before the next dial attempt.
func (d *dialer) nextDelay() time.Duration {
	linked, relayedOnly := d.pair.linked()
	isOwnServer := d.pair.t.isBrowser && slices.ContainsFunc(d.addresses(), address.IsPipe) // all other links need it
	rare := d.pair.beatInterval() == wire.RareBeat && !isOwnServer
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.policy
	switchesRelay := linked && len(c.via) > 0
	switch {
	case switchesRelay && c.slow && !d.pair.first:
		return max(d.upgradeDelay, lanDialInterval) // both sleep, and both would dial
	case switchesRelay, relayedOnly && !c.keepRelayed:
		return d.upgradeDelay
	case linked, c.noDial:
		return idleCheckInterval
	case c.slow && d.backoff == maxSleepDialDelay:
		return untilSleepDial(time.Now())
	}
	wait := d.backoff
	if left := time.Until(d.rareDialAt); wait == 0 && rare && left > 0 {
		return left
	}
	if wait == 0 && !d.pair.first {
		wait = headStart + min(d.pair.t.scaleForLoad(time.Duration(d.pair.t.peerCount.Load())*headStartPerPeer), maxExtraHeadStart)
	}
	return wait/2 + rand.N(wait/2+time.Millisecond)
}

// attempt dials the peer once if that is needed: to reconnect, to move the link to a preferred relay, or to
// replace a relayed link with a direct one. The peer's dial policy decides which applies.
func (d *dialer) attempt(ctx context.Context) {
	c := d.currentPolicy()
	switch linked, relayedOnly := d.pair.linked(); {
	case linked && len(c.via) > 0:
		d.backOffUpgrade()
		if !d.pair.hasLinkThrough(c.via) { // the policy may be older than the link
			d.dialThrough(ctx, c.via)
		}
	case relayedOnly && !c.keepRelayed:
		d.pair.upgradeToDirect(ctx, c.initiateDirect)
	case !linked && !c.noDial && d.awaitRateLimit(ctx, c):
		d.reconnect(ctx, c)
	}
}

// awaitRateLimit blocks while the handler delays the dial, and reports whether the peer still has to be dialled. A
// sleeping node does not wait, because its dials are aligned with those of its peers.
func (d *dialer) awaitRateLimit(ctx context.Context, c dialPolicy) bool {
	if c.slow {
		return true
	}
	err := d.pair.t.handler.AwaitDial(ctx, d.pair.device)
	linked, _ := d.pair.linked()
	return err == nil && !linked
}

// dialBackoff spaces the dials of one device. Unless this node sleeps, the delay is capped at maxDialDelay.
var dialBackoff = timing.Backoff[time.Duration]{Min: minDialDelay, Max: maxSleepDialDelay}

// reconnect dials a disconnected peer, and increases the backoff. If the dial policy lists relays for the peer, it
// tries those first.
func (d *dialer) reconnect(ctx context.Context, c dialPolicy) {
	p := d.pair
	d.mu.Lock()
	d.backoff = dialBackoff.Next(d.backoff)
	timeouts := timing.Backoff[time.Duration]{Min: minDialTimeout + time.Duration(p.t.peerCount.Load())*dialTimeoutPerPeer, Max: maxDialTimeout}
	limit := timeouts.Next(d.backoff)
	switch {
	case c.slow && d.backoff > 4*maxDialDelay:
		d.backoff, limit = maxSleepDialDelay, sleepDialTimeout
	case !c.slow:
		d.backoff = min(d.backoff, maxDialDelay)
	}
	early := d.backoff <= maxRelayOnlyDelay
	d.mu.Unlock()
	if len(c.via) > 0 && (d.dialThrough(ctx, c.via) || early) {
		return
	}
	if p.hasBrowser() {
		limit = libhost.BrowserDialTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	d.dial(ctx, append(d.addresses(), p.t.relayAddressesFor(p)...))
}

// dial connects to the peer at the given addresses or those in libp2p's peerstore, and sets up a link on success.
func (d *dialer) dial(ctx context.Context, addrs []ma.Multiaddr) {
	t, id := d.pair.t, d.pair.id
	// libp2p's own back-off grows to minutes; this loop has one already.
	t.swarm.Backoff().Clear(id)
	t.host.Peerstore().AddAddrs(id, addrs, peerstore.TempAddrTTL)
	t.dialling.Add(1)
	defer t.dialling.Add(-1)
	conn, err := t.swarm.DialPeer(ctx, id)
	if err != nil {
		t.log.Debug("dial failed", "device", d.pair.device.Short(), "err", err)
		return
	}
	d.pair.reportReached()
	t.linkOf(conn)
}

// redial resets the backoff, cancels any dial in progress and schedules a new one.
func (d *dialer) redial() {
	d.mu.Lock()
	d.backoff, d.upgradeDelay = 0, 0
	d.mu.Unlock()
	timing.Wake(d.abort)
	d.reschedule()
}

// reschedule makes the dial loop recompute its delay.
func (d *dialer) reschedule() { timing.Wake(d.wake) }

// upgradeBackoff spaces the attempts to replace a relayed link.
var upgradeBackoff = timing.Backoff[time.Duration]{Min: minUpgradeDelay, Max: maxUpgradeDelay}

// backOffUpgrade doubles the delay before the next attempt to replace a relayed link with a better one.
func (d *dialer) backOffUpgrade() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.upgradeDelay = upgradeBackoff.Next(d.upgradeDelay)
}

// setKnownAddresses stores the peer's addresses that are recorded in the shared chats, and reports whether any
// address is new. An unchanged list is not parsed again, because SetPeers calls this for every peer.
func (d *dialer) setKnownAddresses(texts []string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.Equal(texts, d.texts) {
		return false
	}
	addrs := address.ParseAll(texts, d.pair.id)
	fresh := hasNew(addrs, d.known)
	d.texts, d.known = slices.Clone(texts), addrs
	return fresh
}

// setAdvertised stores the addresses that the peer itself advertises, and reports whether they changed.
func (d *dialer) setAdvertised(addrs []ma.Multiaddr) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	same := len(addrs) == len(d.advertised) && !hasNew(addrs, d.advertised)
	d.advertised = addrs
	return !same
}

func hasNew(addrs, old []ma.Multiaddr) bool {
	return slices.ContainsFunc(addrs, func(addr ma.Multiaddr) bool { return !ma.Contains(old, addr) })
}

// advertisedAddresses returns the addresses that the peer itself last advertised.
func (d *dialer) advertisedAddresses() []ma.Multiaddr {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.advertised
}

// handleLANAddresses stores the addresses at which mDNS found the peer, and triggers a dial. It skips the dial if
// the peer is connected, or if mDNS triggered one within lanDialInterval.
func (d *dialer) handleLANAddresses(addrs []ma.Multiaddr) {
	linked, _ := d.pair.linked()
	d.mu.Lock()
	d.local = addrs[:min(len(addrs), wire.MaxAddresses)]
	known := linked || time.Since(d.lanDialAt) < lanDialInterval
	if !known {
		d.lanDialAt = time.Now()
	}
	d.mu.Unlock()
	switch {
	case known:
	case d.pair.first:
		d.redial()
	default:
		time.AfterFunc(lanDialInterval, d.redial)
	}
}

// addresses returns all candidate addresses of the peer: from the chats, from the LAN and from the peer itself.
func (d *dialer) addresses() []ma.Multiaddr {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Concat(d.known, d.local, d.advertised)
}

// isDialled reports whether this node tries to reach the peer. It does not if no chat has an address for it, as for a
// former member. A pair with a browser does not count, because only a server can connect it.
func (d *dialer) isDialled() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.known) > 0 && !d.policy.noDial && !d.pair.hasBrowser()
}

// The addresses of one device are dialled addressStep apart for each dial in progress, but at most maxAddressStep
// apart.
const (
	addressStep    = 20 * time.Millisecond
	maxAddressStep = 500 * time.Millisecond
)

// scaleForLoad triples a delay if this node has more than manyPeers peers, since many devices that start together
// respond slowly.
func (t *Transport) scaleForLoad(wait time.Duration) time.Duration {
	if t.peerCount.Load() > manyPeers {
		return 3 * wait
	}
	return wait
}

// rankAddresses assigns each of a device's addresses a delay, so that they are dialled one after another. The
// delays grow with the number of dials in progress. With libp2p's fixed 30 ms, a busy machine would start dialling
// every address before the first dial could finish.
func (t *Transport) rankAddresses(addrs []ma.Multiaddr) []network.AddrDelay {
	ranked := swarm.DefaultDialRanker(addrs)
	slices.SortStableFunc(ranked, func(a, b network.AddrDelay) int { return cmp.Compare(a.Delay, b.Delay) })
	step := min(t.scaleForLoad(time.Duration(t.dialling.Load())*addressStep), maxAddressStep)
	for i := range ranked {
		ranked[i].Delay = max(ranked[i].Delay, time.Duration(i)*step)
	}
	return ranked
}
