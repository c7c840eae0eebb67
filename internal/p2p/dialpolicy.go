package p2p

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxSleepDialDelay is the longest backoff between two dials by a sleeping device. These dials are aligned to the
	// wall clock on all devices, so that two sleeping devices punch holes for each other.
	maxSleepDialDelay = 10 * time.Minute
	// sleepDialTimeout bounds a clock-aligned dial.
	sleepDialTimeout = 4 * time.Second
	// maxRelayOnlyDelay is the backoff up to which a disconnected sleeping device is dialled only through its relay.
	maxRelayOnlyDelay = 2 * time.Second
)

// dialPolicy adjusts how a peer is dialled while it or this node sleeps. The zero value is the default behaviour.
type dialPolicy struct {
	via            []demes.DeviceID // relays to connect through, even if a link exists
	keepRelayed    bool             // do not upgrade a relayed link to a direct one
	initiateDirect bool             // this side initiates the upgrade of a relayed link to a direct one
	noDial         bool             // do not dial: the peer connects through a relay when it is online
	slow           bool             // the backoff grows to maxSleepDialDelay
	needless       bool             // noDial is set because no link is needed
}

// dialPolicyFor decides whether to dial a peer, and through which relays. The decision depends on whether the peer
// or this node is in low-power mode.
func (a *sleepSnapshot) dialPolicyFor(view peerView) (c dialPolicy) {
	asleep := a.power.IsAsleep()
	claimed, usable := a.relaysOf(view.device)
	sleeps := view.remoteState.GetAsleep() || view.remoteState == nil && claimed
	c.slow = asleep
	c.initiateDirect = slices.Contains(a.relayState.wanted, view.device) && !view.isDirect()
	c.keepRelayed = (asleep || sleeps) && !c.initiateDirect
	c.needless = a.isNeedless(view)
	c.noDial = c.needless
	if c.needless && (view.link == nil || view.remoteState.GetNeedless()) {
		return c
	}
	if view.link == nil {
		c.via = usable
		expectedViaRelay := asleep && !claimed && a.canSkipDial(view.device)
		c.noDial = expectedViaRelay && a.needs[view.device] != wire.NeedNow
		return c
	}
	isRelay := view.remoteState.GetMinder() != wire.Sleep_NONE || a.relayState.isChosen(view.device)
	if view.remoteState.GetAsleep() && !isRelay && !slices.Contains(usable, view.link.relay) {
		c.via = usable
	}
	return c
}

// relaysOf finds the relays through which this node can dial d, a device in low-power mode. claimed reports
// whether any peer has announced that it is a relay for d, and usable lists those of them that this node can use.
func (a *sleepSnapshot) relaysOf(d demes.DeviceID) (claimed bool, usable []demes.DeviceID) {
	for _, relay := range a.relaying[shortID(d)] {
		if relay.device == d || !a.rosters.share(relay.device, d) {
			continue
		}
		claimed = true
		// A usable relay is directly connected to this node. A node in low-power mode uses only its own relays.
		if relay.isDirect() && (!a.power.IsAsleep() || slices.Contains(a.relayState.relays, relay.device)) {
			usable = append(usable, relay.device)
		}
	}
	return claimed, usable
}

// canSkipDial reports whether this node, which is in low-power mode, need not dial device d. That is mainly so
// when d can itself connect to this node through a relay.
func (a *sleepSnapshot) canSkipDial(d demes.DeviceID) bool {
	// Either d can connect through one of this node's relays, or it shares no chat with this node.
	return !a.rosters.has(d) || slices.ContainsFunc(a.relayState.relays, func(relay demes.DeviceID) bool {
		return a.rosters.share(relay, d) && !slices.Contains(a.remoteStates[relay].GetApart(), shortID(d))
	})
}

// setPolicy replaces the rules for dialling the peer. It redials immediately if the new rules name other relays or
// lift a restriction.
func (d *dialer) setPolicy(c dialPolicy) {
	d.mu.Lock()
	before := d.policy
	d.policy = c
	d.mu.Unlock()
	if before.needless && !c.needless {
		d.resetBackoff() // a device that wakes in a large chat must not dial all peers at once
	}
	newWay := len(c.via) > 0 && !slices.Equal(c.via, before.via)
	mayGoDirect := before.keepRelayed && !c.keepRelayed
	wokeUp := before.slow && !c.slow
	freed := mayGoDirect || wokeUp
	if newWay || freed || c.noDial != before.noDial {
		d.redial()
	}
}

func (d *dialer) currentPolicy() dialPolicy {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.policy
}

// untilSleepDial returns the time until a device in low-power mode next dials its disconnected peers. All such
// devices dial at the same moments: the multiples of maxSleepDialDelay on the wall clock.
func untilSleepDial(now time.Time) time.Duration {
	return now.Truncate(maxSleepDialDelay).Add(maxSleepDialDelay).Sub(now)
}

// dialThrough connects to the peer through a random one of the given relays, and reports whether it succeeded.
func (d *dialer) dialThrough(ctx context.Context, relays []demes.DeviceID) bool {
	t := d.pair.t
	relay := t.pairOf(relays[rand.N(len(relays))])
	if relay == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, maxDialTimeout)
	defer cancel()
	err := t.circuits.Connect(ctx, relay.id, d.pair.id)
	if err != nil {
		t.log.Debug("dial through a minder failed", "device", d.pair.device.Short(), "minder", relay.device.Short(), "err", err)
		return false
	}
	d.pair.reportReached()
	return true
}
