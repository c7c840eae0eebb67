package call

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

const (
	minVideoRate  = 60_000
	maxCameraRate = 900_000 // and twice that for all cameras together
	maxScreenRate = 1_500_000
	screenWeight  = 3 // against a camera
	// pauseAfter is how long a video stream may exceed a link's bandwidth before it is paused.
	pauseAfter = 1_000

	// limitedAfter is how long most links must be congested before the local uplink is considered the bottleneck.
	limitedAfter      = 5_000
	uploadEstimateTTL = 5 * 60_000

	poorLoss, poorQueue, poorPeriod = 0.08, 200, 3_000
	lossyThreshold, lossyPeriod     = 0.02, 10_000
)

// flow is a video stream that this device sends or forwards, with the peers that it is sent to.
type flow struct {
	*source
	to []*peer
}

func (f flow) weight() int {
	if f.shows == wire.CallPresence_SCREEN {
		return screenWeight
	}
	return 1
}

// flows returns the video streams that this device sends or forwards, screen shares first.
func (c *Call) flows() (all []flow) {
	add := func(s *source, gets func(*peer) bool) {
		if s.shows != wire.CallPresence_NONE {
			all = append(all, flow{s, slices.DeleteFunc(slices.Clone(c.peers), func(p *peer) bool { return !gets(p) })})
		}
	}
	add(&c.own, func(p *peer) bool {
		if c.via == nil {
			return c.exchangesPackets(p)
		}
		return p == c.via || c.isLeftOut(p)
	})
	for _, from := range c.peers {
		if from.isIn() && c.now < from.reliesUntil {
			add(&from.source, func(p *peer) bool { return p != from && c.exchangesPackets(p) })
		}
	}
	slices.SortStableFunc(all, func(a, b flow) int { return cmp.Compare(b.weight(), a.weight()) })
	return all
}

// allocateBandwidth updates the rate of each link and the bitrate of each video stream, and gives file transfers
// the remainder.
func (c *Call) allocateBandwidth() {
	span := min(c.now-c.plannedAt, maxReportedDelay)
	c.plannedAt = c.now
	c.own.sampleRate(span)
	got := 0
	for _, p := range c.peers {
		p.sampleRate(span)
		p.received.sample(span)
		p.sentVoice.sample(span)
		p.sentPicture.sample(span)
		got += p.received.rate
	}
	c.peakDownload = max(got, c.peakDownload*98/100)
	flows, weights := c.flows(), map[*peer]int{}
	for _, f := range flows {
		for _, p := range f.to {
			weights[p] += f.weight()
		}
	}
	for _, f := range flows {
		c.allocateFlowRate(f, weights)
	}
	if c.own.shows != wire.CallPresence_NONE {
		c.world.SetVideoRate(c.own.allowed)
	}
	limited := 0
	for _, p := range c.peers {
		if c.admit(p, slices.DeleteFunc(slices.Clone(flows), func(f flow) bool { return !slices.Contains(f.to, p) })) {
			limited++
		}
	}
	c.assessConnection(limited)
	c.limitFiles(span)
}

func (s *source) sampleRate(span int64) {
	s.sent.sample(span)
	s.needs = max(s.sent.rate, s.needs*98/100)
}

// maxFlowRate returns the maximum bitrate of a video stream. For a camera, it falls with the number of cameras in
// the call.
func (c *Call) maxFlowRate(f flow) int {
	if f.shows == wire.CallPresence_SCREEN {
		return maxScreenRate
	}
	cameras := 0
	for _, p := range c.peers {
		if p.isIn() && p.shows == wire.CallPresence_CAMERA {
			cameras++
		}
	}
	if c.own.shows == wire.CallPresence_CAMERA {
		cameras++
	}
	return 2 * maxCameraRate / max(cameras, 2)
}

// allocateFlowRate sets the bitrate of a video stream. weights holds the total weight of the streams on each link.
// There is no simulcast, so the slowest link decides. But a link with less than half the bandwidth of the best one
// is ignored, and does not get the stream.
func (c *Call) allocateFlowRate(f flow, weights map[*peer]int) {
	most, best := c.maxFlowRate(f), 0
	part := func(p *peer, room int) int { return min(most, room*f.weight()/weights[p]) }
	for _, p := range f.to {
		best = max(best, part(p, p.rate.targetRate(c.now)))
	}
	f.allowed = most
	for _, p := range f.to {
		if room := p.rate.targetRate(c.now); 2*part(p, room) >= best || p == c.via {
			f.allowed = min(f.allowed, part(p, max(room-8*p.pacer.bytes/2, room/2))) // the queue must drain within two seconds
		}
	}
	if f.source == &c.own && c.via != nil && c.via.allows > 0 {
		f.allowed = min(f.allowed, c.via.allows)
	}
	f.allowed = max(f.allowed, minVideoRate)
}

// admit pauses the video streams that exceed the bandwidth of the link to p, resumes those that fit, and adapts
// the link's rate. It reports whether the link is a bottleneck.
func (c *Call) admit(p *peer, flows []flow) (limited bool) {
	maps.DeleteFunc(p.pacer.streams, func(s Session, _ *streamState) bool {
		return !slices.ContainsFunc(flows, func(f flow) bool { return f.session == s })
	})
	room, taken, wanted, starved := p.rate.targetRate(c.now), 0, 0, false
	for _, f := range flows {
		g, needs := p.pacer.stream(f.session), min(f.allowed, max(f.needs, minVideoRate))
		switch {
		case taken+needs <= room || !g.paused && taken+needs <= room*13/10:
			g.paused, g.overSince = false, 0
		case g.overSince == 0:
			g.overSince = c.now
		case !g.paused && c.now >= g.overSince+pauseAfter:
			g.paused = true
			p.pacer.dropStream(f.session)
		}
		wanted += c.maxFlowRate(f)
		if !g.paused {
			taken += needs
		}
		starved = starved || g.overSince != 0
	}
	p.pacer.padding = false
	if len(flows) > 0 {
		p.adapt(c.now, len(flows), starved)
	}
	recentlyFull := p.rate.fullAt != 0 && c.now < p.rate.fullAt+2*slowIncreasePeriod
	hasDemand := room < wanted && (starved || p.isUsed())
	congested := recentlyFull && hasDemand || p.out.queue > chokedQueue
	return p.alive && p.isBusy(c.now) && congested
}

// assessConnection infers from the state of most links whether this device's own connection is poor, lossy or
// saturated. limited is the number of links that are bottlenecks.
func (c *Call) assessConnection(limited int) {
	var busy, poor, sent int
	for _, p := range c.peers {
		if !p.alive || !p.isActive() || !p.isBusy(c.now) {
			continue
		}
		busy, sent = busy+1, sent+p.out.rate
		loss, queue := max(p.in.loss, p.out.loss), max(p.in.queue, p.out.queue)
		if loss > poorLoss || queue > poorQueue {
			poor++
		}
		if queue > chokedQueue { // a full connection loses packets too, and more copies would only fill it further
			c.lossyUntil, p.queuedAt = 0, c.now
		} else if loss > lossyThreshold && (p.queuedAt == 0 || c.now > p.queuedAt+lossyPeriod) {
			c.lossyUntil = c.now + lossyPeriod
		}
	}
	// Of two who do not hear each other, it could be either.
	cutOff := c.countPacketPeers() > 1 && !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.alive || c.now < p.since+suspectTimeout })
	if 2*poor > busy || cutOff {
		c.poorUntil = c.now + poorPeriod
	}
	c.upload = max(c.upload, sent)
	switch {
	case 2*limited <= busy:
		c.limitedSince = 0
	case c.limitedSince == 0:
		c.limitedSince = c.now
	case c.now >= c.limitedSince+limitedAfter:
		if c.now >= c.uploadUntil {
			c.upload = sent
		}
		c.upload, c.uploadUntil = max(sent, c.upload*99/100), c.now+uploadEstimateTTL
	}
}
