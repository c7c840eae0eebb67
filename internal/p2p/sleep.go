package p2p

import (
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// minReconcileInterval is the minimum time between two reconciliations, each of which visits all pairs.
	minReconcileInterval = 20 * time.Millisecond
	// maxWards bounds the wards (sleeping devices that the sender relays for) listed in one sleep message.
	maxWards = 1024
)

// sleep manages the links while this node or its peers sleep (spec/wire.md#sleep). A sleeping device keeps a
// direct link to a sleep relay, which relays its other links; those carry no traffic while idle. On the wire and
// in the API, a sleep relay is called a minder, and the devices that it relays for are its wards.
//
// One goroutine takes a snapshot of all pairs after every change. From it, it derives the relays (relays.go), the
// sleep state sent to each peer (sleepstream.go) and each peer's dial policy (dialpolicy.go). Links without heartbeats are
// kept alive in pulse.go.
type sleep struct {
	t          *Transport
	wake       chan struct{}
	power      atomic.Pointer[demes.Power]
	rosters    atomic.Pointer[rosters]
	needs      atomic.Pointer[map[demes.DeviceID]wire.Need]
	relayState atomic.Pointer[relayState]
	period     keepAlivePeriod
	relays     sleepRelays // owned by the run goroutine
}

// relayState lists this node's sleep relays. It is immutable once published.
type relayState struct {
	wanted []demes.DeviceID // chosen as relays
	relays []demes.DeviceID // holding a reservation for this node
	idle   bool             // this node sleeps and has no peer to dial
}

// isChosen reports whether device d is one of this node's relays for low-power mode, whether already working or
// only selected.
func (c *relayState) isChosen(d demes.DeviceID) bool {
	return slices.Contains(c.wanted, d) || slices.Contains(c.relays, d)
}

// peerView is a snapshot of one peer's active link and sleep state.
type peerView struct {
	*pair
	link        *link       // the active one; nil: there is none
	remoteState *wire.Sleep // the peer's latest sleep state; nil: there is none
	linkPending bool        // another link is being set up, and may take its place
}

// isDirect reports whether the peer has an active link that uses no relay.
func (s peerView) isDirect() bool { return s.link != nil && !s.link.relayed }

func newSleep(t *Transport) *sleep {
	s := &sleep{t: t, wake: make(chan struct{}, 1), period: keepAlivePeriod{pulseTiming: defaultPulseTiming}}
	s.power.Store(&demes.Power{Mode: demes.PowerAwake})
	s.rosters.Store(newRosters(nil))
	s.relayState.Store(&relayState{})
	s.needs.Store(new(map[demes.DeviceID]wire.Need))
	return s
}

// SetPower sets this node's power state, such as low-power mode or running on battery. Peers in low-power mode use
// that state to judge whether this node would be a good relay.
func (t *Transport) SetPower(power demes.Power) {
	t.sleep.power.Store(&power)
	t.sleep.scheduleReconcile()
}

// SetRosters sets the list of member devices of each chat. This node relays between two devices only if they share
// a chat. The transport takes ownership of the list.
func (t *Transport) SetRosters(list []wire.Roster) {
	next := newRosters(list)
	if t.sleep.rosters.Swap(next).size < next.size {
		t.policy.RecordGuestJoined()
		t.failures.remove(demes.DeviceID{})
	}
	t.sleep.scheduleReconcile()
}

// NetworkChanged notifies the transport that this machine has moved to another network. After the first call, the
// transport stops polling for such changes.
func (t *Transport) NetworkChanged() {
	t.reach.NetworkChanged()
	if t.isBrowser {
		t.spawn(t.checkPipes)
	}
}

// Redial dials all disconnected peers now, if this node is in low-power mode. A phone calls it whenever its
// processor wakes, because the dial timers stop while the processor sleeps.
func (t *Transport) Redial() {
	for _, p := range t.allPairs() {
		if linked, _ := p.linked(); !linked && p.dialer.currentPolicy().slow {
			timing.Wake(p.dialer.alarm)
		}
	}
}

// IsAsleep reports whether this node is in low-power mode, like a phone whose app is in the background.
func (s *sleep) IsAsleep() bool { return s.power.Load().IsAsleep() }

// IsIdle reports whether this node is in low-power mode and has no peer to dial.
func (s *sleep) IsIdle() bool { return s.relayState.Load().idle }

// inSleepMode reports whether one end of the link is in low-power mode and the other end knows it. Such a link may
// have no heartbeats, so keep-alive pings monitor it.
func (l *link) inSleepMode() bool { return l.pair.sleepMode.Load() }

// scheduleReconcile wakes the goroutine that manages low-power mode. That goroutine then recomputes this node's
// relays, the power status to send to each peer, and how to dial each peer.
func (s *sleep) scheduleReconcile() { timing.Wake(s.wake) }

// run recomputes this node's relays and dial policies after each change or timer, until the transport closes.
func (s *sleep) run() {
	var due <-chan time.Time
	for {
		select {
		case <-s.t.ctx.Done():
			return
		case <-s.wake:
		case <-due:
		}
		due = nil
		if wait := s.reconcile(); wait > 0 {
			due = time.After(wait)
		}
		select {
		case <-s.t.ctx.Done():
		case <-time.After(minReconcileInterval):
		}
	}
}

// reconcile updates all links to match the current power states of this node and its peers. It chooses this node's
// relays, sends each peer this node's status, and decides how to dial each peer. It returns the delay until it
// must run again, or 0 if no timer is needed.
func (s *sleep) reconcile() (wait time.Duration) {
	a := s.snapshot()
	if a.power.IsAsleep() {
		a.relayState, wait = s.relays.update(s.t, a)
	} else {
		s.relays = sleepRelays{}
	}
	courses := make(map[*pair]dialPolicy, len(a.peers))
	a.relayState.idle = a.power.IsAsleep()
	for _, seen := range a.peers {
		c := a.dialPolicyFor(seen)
		if seen.hasBrowser() {
			c = c.withBrowser()
		}
		courses[seen.pair] = c
		a.relayState.idle = a.relayState.idle && (seen.link != nil || c.noDial)
	}
	s.publishRelayState(a.relayState)
	for _, seen := range a.peers {
		seen.publishSleepState(a.sleepStateFor(seen))
		seen.setSleepMode(a.wantsSleepMode(seen))
		seen.dialer.setPolicy(courses[seen.pair])
		a.closeIfNeedless(seen)
	}
	return wait
}

// publishRelayState makes this node's new relay state visible to other goroutines. If that state shows the node to
// be idle (in low-power mode, with no peer to dial), background network activity is paused.
func (s *sleep) publishRelayState(next relayState) {
	before := s.relayState.Swap(&next)
	if !slices.Equal(before.relays, next.relays) {
		s.t.log.Debug("the minders have changed", "minders", shortNames(next.relays))
	}
	// While the node is idle, mDNS, port mapping and the search for public relays are paused.
	if before.idle != next.idle {
		s.t.lan.SetIdle(next.idle)
		s.t.reach.CheckPort()
		s.t.reach.CheckRelays()
	}
}

func shortNames(devices []demes.DeviceID) (names []string) {
	for _, d := range devices {
		names = append(names, d.Short())
	}
	return names
}

// sleepSnapshot is the sleep state of this node and all its peers at one moment, and what is derived from it.
type sleepSnapshot struct {
	self         demes.DeviceID
	power        demes.Power
	open         bool // others reach this node from outside
	period       time.Duration
	rosters      *rosters
	needs        map[demes.DeviceID]wire.Need
	peers        []peerView       // sorted by device id
	wards        []demes.DeviceID // the sleeping devices that this node relays for
	indirect     []demes.DeviceID // the peers whose links are relayed: this node cannot relay for them
	remoteStates map[demes.DeviceID]*wire.Sleep
	relaying     map[uint32][]peerView // by the tag of a sleeping device: the peers that claim to relay for it
	relayState   relayState
}

// snapshot captures the current power, link and relay state of this node and all its peers.
func (s *sleep) snapshot() *sleepSnapshot {
	a := &sleepSnapshot{
		self: s.t.self, power: *s.power.Load(), open: s.t.reach.Relays(), period: s.period.current(),
		rosters: s.rosters.Load(), needs: *s.needs.Load(), relaying: map[uint32][]peerView{}, remoteStates: map[demes.DeviceID]*wire.Sleep{},
	}
	for _, p := range s.t.allPairs() {
		a.peers = append(a.peers, p.view())
	}
	slices.SortFunc(a.peers, func(x, y peerView) int { return x.device.Compare(y.device) })
	for _, seen := range a.peers {
		if seen.isRelayClient() {
			a.wards = append(a.wards, seen.device)
		}
		if seen.link != nil && seen.link.relayed {
			a.indirect = append(a.indirect, seen.device)
		}
		a.remoteStates[seen.device] = seen.remoteState
		for _, tag := range seen.remoteState.GetWards() {
			a.relaying[tag] = append(a.relaying[tag], seen)
		}
	}
	return a
}

// view returns a snapshot of the active link to the peer, and of the power and relay status that the peer last
// reported.
func (p *pair) view() peerView {
	p.mu.Lock()
	defer p.mu.Unlock()
	view := peerView{pair: p}
	if p.active == nil || p.active.isDead() {
		return view
	}
	view.link, view.linkPending = p.active, p.hasPendingLink()
	for _, l := range p.links {
		if notice := l.sleepStream.remoteState.Load(); !l.isDead() && notice.GetSeq() > view.remoteState.GetSeq() {
			view.remoteState = notice
		}
	}
	return view
}

// isRelayClient reports whether the peer is in low-power mode and uses this node as its relay.
func (s peerView) isRelayClient() bool {
	return s.isDirect() && s.remoteState.GetAsleep() && s.remoteState.GetMinder() == wire.Sleep_HELD
}

// sleeps reports whether the peer has announced that it is in low-power mode.
func (p *pair) sleeps() bool { return p.view().remoteState.GetAsleep() }

// shortID abbreviates a device id to its first four bytes. Relays use short ids to list the devices that they
// serve; a collision costs only one extra dial.
func shortID(d demes.DeviceID) uint32 { return binary.BigEndian.Uint32(d[:]) }

// wantsSleepMode reports whether the link to a peer should run in low-power (sleep) mode.
func (a *sleepSnapshot) wantsSleepMode(view peerView) bool {
	// It should once one end is in low-power mode and the other end knows that.
	return view.remoteState.GetAsleep() || a.power.IsAsleep() && view.remoteState.GetKnows()
}

// setSleepMode switches the links to the peer into or out of low-power mode. On a change it wakes their keep-alive
// goroutines.
func (p *pair) setSleepMode(enabled bool) {
	if p.sleepMode.Swap(enabled) != enabled {
		p.wakeSleepWriters()
	}
}

// sleepStateFor builds the power and relay status that this node sends to a peer. The status shows whether this
// node is in low-power mode, whether it uses the peer as a relay, and which devices use this node as a relay. It
// returns nil if the peer is not connected, and an empty message if there is nothing to report.
func (a *sleepSnapshot) sleepStateFor(view peerView) *wire.Sleep {
	state := &wire.Sleep{Asleep: a.power.IsAsleep(), Needless: a.isNeedless(view)}
	if view.link == nil {
		return nil
	}
	if view.remoteState.GetAsleep() {
		state.Knows, state.Phone, state.Battery, state.Open = true, a.power.Phone, a.power.Battery, a.open
	}
	switch {
	case slices.Contains(a.relayState.relays, view.device):
		state.Minder = wire.Sleep_HELD
	case slices.Contains(a.relayState.wanted, view.device):
		state.Minder = wire.Sleep_WANTED
	}
	if state.Asleep && view.isDirect() {
		state.PeriodMs = uint32(a.period.Milliseconds())
	}
	state.Wards = a.shortIDsFor(view.device, a.wards)
	if view.isRelayClient() {
		state.Apart = a.shortIDsFor(view.device, a.indirect)
	}
	return state
}

// shortIDsFor abbreviates the given device ids to four bytes each, for sending to a peer. It includes only other
// devices that share a chat with that peer, at most maxWards of them.
func (a *sleepSnapshot) shortIDsFor(recipient demes.DeviceID, devices []demes.DeviceID) (tags []uint32) {
	for _, d := range devices {
		if d != recipient && len(tags) < maxWards && a.rosters.share(d, recipient) {
			tags = append(tags, shortID(d))
		}
	}
	return tags
}

// MayReserve reports whether a peer is a member in low-power mode, and so may reserve a slot at this node's relay.
func (s *sleep) MayReserve(id peer.ID) bool {
	p := s.t.pairByPeerID(id)
	return p != nil && p.sleeps() && s.rosters.Load().has(p.device)
}

// MayConnect reports whether this node will relay a connection to a peer that is in low-power mode. The
// destination must have chosen this node as its relay, and must share a chat with the source.
func (s *sleep) MayConnect(from, to peer.ID) bool {
	caller, ward := s.t.pairByPeerID(from), s.t.pairByPeerID(to)
	if caller == nil || ward == nil {
		return false
	}
	return ward.view().isRelayClient() && s.rosters.Load().share(caller.device, ward.device)
}

// prefers reports whether a new link should replace the existing links to the same peer. In low-power mode, this
// node prefers links that run through the relays it has chosen.
func (s *sleep) prefers(l *link) bool {
	c := s.relayState.Load()
	viaOwnRelay := l.relayed && slices.Contains(c.relays, l.relay)
	// The exception is a peer that relays for this node, or for which this node relays.
	return viaOwnRelay && !c.isChosen(l.pair.device) && l.pair.view().remoteState.GetMinder() == wire.Sleep_NONE
}

// checkLiveness immediately pings the peer of every direct link that is in low-power mode, to detect dead links.
func (s *sleep) checkLiveness() {
	for _, p := range s.t.allPairs() {
		if seen := p.view(); seen.isDirect() && seen.link.inSleepMode() {
			seen.link.sleepStream.requestLivenessCheck()
		}
	}
}

// rosters indexes the device lists of this node's chats by device. It is immutable.
type rosters struct {
	of   map[demes.DeviceID][]wire.Roster
	size int // total length of all lists
}

func newRosters(list []wire.Roster) *rosters {
	r := &rosters{of: map[demes.DeviceID][]wire.Roster{}}
	for _, roster := range list {
		r.size += len(roster)
		for d := range roster {
			r.of[d] = append(r.of[d], roster)
		}
	}
	return r
}

// has reports whether d is in any of this node's chats.
func (r *rosters) has(d demes.DeviceID) bool { return len(r.of[d]) > 0 }

// share reports whether a and b are both in one of this node's chats.
func (r *rosters) share(a, b demes.DeviceID) bool {
	return slices.ContainsFunc(r.of[a], func(roster wire.Roster) bool {
		_, in := roster[b]
		return in
	})
}

// hasKeeperFor reports whether d is in one of this node's chats that has the given keeper.
func (r *rosters) hasKeeperFor(d, keeper demes.DeviceID) bool {
	return slices.ContainsFunc(r.of[d], func(roster wire.Roster) bool { return roster[keeper] })
}

// isKeeper reports whether d is a keeper (storage-only peer) in any of this node's chats.
func (r *rosters) isKeeper(d demes.DeviceID) bool {
	return slices.ContainsFunc(r.of[d], func(roster wire.Roster) bool { return roster[d] })
}
