package p2p

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/nat"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// capabilityTimeout is how long relay selection waits for peers that have not reported their capabilities.
	capabilityTimeout = time.Second
	// relayConnectTimeout is how long a chosen relay has to become directly connected: a hole may have to be punched.
	relayConnectTimeout = maxDialTimeout + 5*time.Second
	// renewalCheckInterval is how often a sleeping node checks whether a reservation must be renewed.
	renewalCheckInterval = time.Minute
)

// sleepRelays chooses the relays of a sleeping node, and maintains a reservation at each.
type sleepRelays struct {
	since        time.Time                    // when the node fell asleep
	wanted       map[demes.DeviceID]time.Time // the chosen relays, and when each was chosen
	reservations map[demes.DeviceID]*relayReservation
	unfit        map[demes.DeviceID]*link // did not become a relay over this link
}

// relayReservation is this node's reservation at one sleep relay.
type relayReservation struct {
	link          *link
	requestedAt   time.Time
	held, refused atomic.Bool
}

// update chooses the peers that will relay connections to this node while it is in low-power mode, and reserves a
// slot at each. It returns the resulting set of relays, and the delay until the next call.
func (m *sleepRelays) update(t *Transport, a *sleepSnapshot) (c relayState, wait time.Duration) {
	if m.since.IsZero() {
		*m = sleepRelays{since: time.Now(), reservations: map[demes.DeviceID]*relayReservation{}, unfit: map[demes.DeviceID]*link{}}
	}
	fit := m.eligiblePeers(a.peers)
	wait = renewalCheckInterval
	if slices.ContainsFunc(a.peers, m.awaitsCapabilities) {
		wait = capabilityTimeout / 4
		maps.DeleteFunc(m.wanted, func(d demes.DeviceID, _ time.Time) bool { return fit[d].link == nil })
	} else {
		m.setWanted(chooseRelays(a.self, m.candidates(fit, a.rosters), a.rosters))
	}
	complete := true
	for d := range m.wanted {
		// This requests the reservation, or renews it.
		if !m.ensureReservation(t, fit[d]) {
			complete, wait = false, min(wait, time.Second)
		}
	}
	for d, p := range m.reservations {
		if _, wanted := m.wanted[d]; !wanted && complete { // a relay stays until the next one works
			delete(m.reservations, d)
		} else if p.held.Load() {
			c.relays = append(c.relays, d)
		}
	}
	slices.SortFunc(c.relays, demes.DeviceID.Compare)
	c.wanted = slices.Collect(maps.Keys(m.wanted))
	return c, wait
}

// eligiblePeers returns the connected peers that could relay connections to this node while it is in low-power
// mode. It also forgets the reservations and failures recorded for links that have closed.
func (m *sleepRelays) eligiblePeers(views []peerView) map[demes.DeviceID]peerView {
	fit, unfit := map[demes.DeviceID]peerView{}, map[demes.DeviceID]*link{}
	for _, view := range views {
		switch {
		case view.link == nil, view.isBrowser.Load():
		case m.unfit[view.device] == view.link || m.hasProvedUnusable(view):
			unfit[view.device] = view.link
		case view.remoteState.GetKnows():
			fit[view.device] = view
		}
	}
	m.unfit = unfit
	maps.DeleteFunc(m.reservations, func(d demes.DeviceID, p *relayReservation) bool { return fit[d].link != p.link })
	return fit
}

// hasProvedUnusable reports whether a peer that was chosen as this node's relay cannot serve as one. Either the
// peer refused the reservation, or no direct connection to it was made in time.
func (m *sleepRelays) hasProvedUnusable(view peerView) bool {
	if p := m.reservations[view.device]; p != nil {
		return p.link == view.link && p.refused.Load()
	}
	since, wanted := m.wanted[view.device]
	return wanted && !view.isDirect() && time.Since(since) > relayConnectTimeout
}

// awaitsCapabilities reports whether this node is still waiting for a peer to report its capabilities as a relay.
// This node postpones choosing its relays meanwhile, for at most capabilityTimeout.
func (m *sleepRelays) awaitsCapabilities(view peerView) bool {
	unanswered := view.link != nil && !view.remoteState.GetKnows() && !view.link.sleepStream.unsupported.Load()
	return unanswered && min(time.Since(m.since), time.Since(view.link.createdAt)) < capabilityTimeout
}

// setWanted replaces the set of chosen relays, preserving the time at which each was first chosen.
func (m *sleepRelays) setWanted(devices []demes.DeviceID) {
	next := make(map[demes.DeviceID]time.Time, len(devices))
	for _, d := range devices {
		next[d] = cmp.Or(m.wanted[d], time.Now())
	}
	m.wanted = next
}

// ensureReservation reports whether this node holds a circuit relay reservation at the peer. If necessary, it
// requests or renews one in the background.
func (m *sleepRelays) ensureReservation(t *Transport, view peerView) bool {
	if !view.isDirect() {
		return false // the dialer establishes a direct link first
	}
	p := m.reservations[view.device]
	if p == nil {
		if view.linkPending {
			return false // circuits end with the link that carries them
		}
		p = &relayReservation{link: view.link}
		m.reservations[view.device] = p
	}
	if p.requestedAt.IsZero() || timing.Elapsed(p.requestedAt) > nat.RenewAfter {
		p.requestedAt = time.Now()
		t.spawn(func() {
			err := t.reach.Reserve(p.link.conn)
			if err != nil {
				t.log.Debug("no place at a minder", "device", view.device.Short(), "err", err)
			}
			p.held.Store(err == nil)
			p.refused.Store(err != nil)
			t.sleep.scheduleReconcile()
		})
	}
	return p.held.Load()
}

// relayCandidate is a peer that could be a sleep relay for this node.
type relayCandidate struct {
	device demes.DeviceID
	state  *wire.Sleep
	keeper bool
	wards  int // the sleeping devices of this node's chats that it relays for, this node included
}

// candidates returns, for each eligible peer, the data needed to judge it as a relay for this node, such as its
// power state and load.
func (m *sleepRelays) candidates(eligible map[demes.DeviceID]peerView, r *rosters) (list []relayCandidate) {
	for d, view := range eligible {
		c := relayCandidate{device: d, state: view.remoteState, keeper: r.isKeeper(d), wards: len(view.remoteState.GetWards())}
		if m.reservations[d] != nil {
			c.wards++
		}
		list = append(list, c)
	}
	return list
}

// chooseRelays picks the peers that will relay connections to this node while it is in low-power mode. It adds
// relays greedily until all members of this node's chats can reach it, or no candidate helps.
func chooseRelays(self demes.DeviceID, candidates []relayCandidate, r *rosters) (chosen []demes.DeviceID) {
	// A peer that is in low-power mode too qualifies only if its id is smaller than this node's.
	candidates = slices.DeleteFunc(candidates, func(c relayCandidate) bool { return c.state.GetAsleep() && self.Compare(c.device) < 0 })
	// A device is covered once it shares a chat with a chosen relay.
	covered := map[demes.DeviceID]bool{}
	for {
		gains := map[demes.DeviceID]int{}
		candidates = slices.DeleteFunc(candidates, func(c relayCandidate) bool {
			gains[c.device] = len(r.chatmates(c.device, covered))
			return gains[c.device] == 0
		})
		if len(candidates) == 0 {
			return chosen
		}
		best := slices.MinFunc(candidates, func(x, y relayCandidate) int { return compareRelays(x, y, gains) })
		chosen = append(chosen, best.device)
		maps.Copy(covered, r.chatmates(best.device, covered))
	}
}

// compareRelays orders two peers by their suitability as this node's relay, the better first. gains holds, for
// each peer, how many more devices could reach this node through it. The order is deterministic, so that devices
// with the same chats choose the same relays.
func compareRelays(x, y relayCandidate, gains map[demes.DeviceID]int) int {
	if x.state.GetAsleep() || y.state.GetAsleep() {
		return cmp.Or(trueFirst(!x.state.GetAsleep(), !y.state.GetAsleep()), x.device.Compare(y.device))
	}
	return cmp.Or(
		cmp.Compare(gains[y.device], gains[x.device]),
		trueFirst(x.keeper, y.keeper),
		trueFirst(!x.state.GetPhone(), !y.state.GetPhone()),
		trueFirst(x.state.GetOpen(), y.state.GetOpen()),
		trueFirst(!x.state.GetBattery(), !y.state.GetBattery()),
		cmp.Compare(y.wards, x.wards),
		x.device.Compare(y.device),
	)
}

// trueFirst compares two booleans so that true sorts before false.
func trueFirst(x, y bool) int {
	switch {
	case x == y:
		return 0
	case x:
		return -1
	}
	return 1
}

// chatmates returns d and the devices that share a chat with d, except for the excluded devices.
func (r *rosters) chatmates(d demes.DeviceID, excluded map[demes.DeviceID]bool) map[demes.DeviceID]bool {
	out := map[demes.DeviceID]bool{}
	for _, roster := range r.of[d] {
		for other := range roster {
			if !excluded[other] {
				out[other] = true
			}
		}
	}
	return out
}
