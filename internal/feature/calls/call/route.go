package call

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
)

const (
	// busyLinkTimeout is the silence after which a link with fast heartbeats is considered down. Twice its jitter is
	// added, up to as much again.
	busyLinkTimeout = 250
	// holdDownPeriod is how long a device that fell silent is not chosen as forwarder, so that a flapping link changes
	// no route.
	holdDownPeriod = 3_000
	// joinGracePeriod is how long a device that has just joined is not expected to have links to everybody.
	joinGracePeriod = 1_000
)

// The costs of a forwarder, in milliseconds of a round trip.
const (
	unknownCost = 1_000
	relayedCost = 30 // of each link through a relay
	memberCost  = 40 // a keeper does not hang up, and mostly has the better connection
	batteryCost = 20
	phoneCost   = 150
	changeCost  = 5       // and a quarter more: the present forwarder keeps its job against one that is slightly better
	uploadCost  = 500_000 // divided by the upload in kbit/s, once the device has met its limit
)

// route holds this device's forwarder, and how well this device would forward for others.
type route struct {
	via      *peer // nil: this device sends to everybody itself
	viaSince int64
	cost     uint32 // as announced to the others, so that all compare the same numbers
	costAt   int64

	upload       int   // the rate at which the local uplink was saturated; 0: it never was
	uploadUntil  int64 // when that measurement expires
	limitedSince int64 // 0: the local uplink is not saturated
	peakDownload int   // the recent peak of the bitrate received from all peers
	poorUntil    int64
	lossyUntil   int64
}

// updateLiveness marks each direct link as up or down by the time since its last packet, and schedules new
// presences if any has changed.
func (c *Call) updateLiveness() {
	for _, p := range c.peers {
		silence := c.now - p.packetAt
		gone := silence > suspectTimeout
		if limit := busyLinkTimeout + min(2*int64(p.jitter), busyLinkTimeout); silence > limit && !c.cfg.Planted.Has(planted.Loyal) {
			asked := c.viaSince + p.roundTrip + tickInterval // a forwarder sends fast heartbeats once it knows that it is one
			forwarderSilent := p == c.via && c.now > asked+limit
			gone = gone || p.theyBeatFast || forwarderSilent
		}
		recentPacket := p.packetAt != 0 && silence <= slowBeat+2*tickInterval
		switch {
		case p.alive && gone:
			p.alive, p.trustAt = false, c.now+holdDownPeriod
		case !p.alive && recentPacket && c.now >= p.trustAt:
			p.alive = true
		default:
			continue
		}
		c.schedulePresences()
	}
}

// reaches reports whether forwarder and p have a working direct link in both directions. A nil forwarder means
// this device.
func (c *Call) reaches(forwarder, p *peer) bool {
	if forwarder == nil {
		return p.alive && p.hears(c.own.session)
	}
	return forwarder == p || forwarder.hears(p.session) && p.hears(forwarder.session)
}

// rank orders candidate forwarders: by the number of participants that they cannot reach, then by cost.
type rank struct {
	misses int
	cost   uint32
	device demes.DeviceID
}

func (r rank) isBefore(other rank) bool {
	return cmp.Or(cmp.Compare(r.misses, other.misses), cmp.Compare(r.cost, other.cost), r.device.Compare(other.device)) < 0
}

func (c *Call) rankOf(forwarder *peer) rank {
	r := rank{cost: c.cost, device: c.self}
	if forwarder != nil {
		r.cost, r.device = cmp.Or(forwarder.presence.GetCost(), unknownCost), forwarder.device
	}
	for _, p := range c.peers {
		established := c.now >= p.since+joinGracePeriod
		responsive := c.now <= p.aliveAt+suspectTimeout
		shouldBeReached := c.exchangesPackets(p) && established && responsive
		if shouldBeReached && !c.reaches(forwarder, p) {
			r.misses++
		}
	}
	return r
}

// chooseForwarder selects the best-ranked peer to relay this device's packets, or none if this device should send
// them directly.
func (c *Call) chooseForwarder() {
	var next *peer
	best := c.rankOf(nil)
	if direct := c.countPacketPeers() <= 1 && best.misses == 0; !direct && c.Session() != 0 {
		for _, p := range c.peers {
			if r := c.rankOf(p); p.isActive() && c.reaches(nil, p) && r.isBefore(best) {
				next, best = p, r
			}
		}
	}
	if next == c.via {
		return
	}
	if c.via != nil && !c.via.alive { // video was lost with it
		c.own.wantsKey, c.sender.keyAt = true, 0
	}
	if c.via != nil && next != nil && next.rate.fullAt == 0 { // the local uplink is the same
		next.rate.allowed = max(next.rate.allowed, c.via.rate.allowed)
	}
	c.via, c.viaSince = next, c.now
}

// isMainForwarder reports whether more than half of the other participants use this device as their forwarder.
func (c *Call) isMainForwarder() bool {
	relying := 0
	for _, p := range c.peers {
		if p.isIn() && c.now < p.reliesUntil {
			relying++
		}
	}
	return 2*relying > c.countPacketPeers()
}

// ownCost returns this device's cost as a forwarder; lower is better. It is the mean round trip to the
// participants, which equals the mean delay between two of them, plus penalties such as for a slow uplink or
// battery power.
func (c *Call) ownCost() uint32 {
	var sum, count int64
	for _, p := range c.peers {
		if least, measured := p.minRoundTrip.get(); p.isIn() && p.alive && measured {
			sum, count = sum+least, count+1
			if c.room.Members[p.device].Relayed {
				sum += relayedCost
			}
		}
	}
	if count == 0 {
		return unknownCost
	}
	keeper := c.me().Keeper
	if !keeper {
		count++ // its own audio has no delay
	}
	cost := 1 + sum/count
	if c.now < c.uploadUntil {
		cost += uploadCost / int64(max(c.upload/1000, 100))
	}
	if !c.isMainForwarder() {
		cost += changeCost + cost/4
	}
	if !keeper {
		cost += memberCost
	}
	if c.room.Power.Battery {
		cost += batteryCost
	}
	if c.room.Power.Phone {
		cost += phoneCost
	}
	return uint32(cost)
}
