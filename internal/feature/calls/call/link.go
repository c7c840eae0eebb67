package call

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

const (
	// Heartbeats are sent in every tick while a link is busy, and otherwise every slowBeat.
	slowBeat    = 500
	busyTimeout = 1_000 // after its last audio or video packet
	// relyTimeout is how long this device remains a peer's forwarder after the peer's last request.
	relyTimeout = 500
	// minFilterWindow is the window of the minimum delay. A sample lasts up to two windows, and then expires because
	// the route may change.
	minFilterWindow = 10_000
	// queueDelayWindow is how long heartbeats must arrive late before the delay is attributed to a queue.
	queueDelayWindow = 90
	maxDelaySamples  = 32
	// wireBytes is what QUIC, UDP and IP add to a packet.
	wireBytes = 56
	// maxReportedDelay bounds the times that peers report.
	maxReportedDelay = 5_000
)

// link is the state of the direct connection to another device, as measured by heartbeats.
type link struct {
	packetAt    int64 // when the last packet arrived
	alive       bool
	trustAt     int64 // the link is not considered alive again before this time
	busyUntil   int64
	reliesUntil int64 // until then, this device is the peer's forwarder

	beatAt                  int64 // when the last beat was sent
	beats                   uint32
	beatsFast, theyBeatFast bool // as the last beats have promised
	theirBeats              uint32
	stamp                   int64 // of the last heartbeat received, by the peer's clock
	stampAt                 int64 // when it arrived; 0: none has
	delays                  []arrival
	minDelay                minFilter // includes the offset between the two clocks
	jitter                  float64
	roundTrip               int64
	in, out                 quality // out is what the other device reports
	queuedAt                int64   // when either direction last had a long queue; 0: never
	allows                  int     // the bitrate of this device's video that the peer can forward; 0: unknown
	received                meter
	sentVoice               meter
	sentPicture             meter

	minRoundTrip minFilter
	bundled      []byte // audio packets queued for the next bundle; nil: none
	rate         rate
	pacer        pacer
}

// quality holds the measurements of one direction of a link.
type quality struct {
	queue int64   // queuing delay: the delay above the minimum
	loss  float64 // from 0 to 1
	rate  int     // the bitrate that arrives
}

func newLink(now int64) link {
	return link{rate: rate{allowed: initialRate}, pacer: pacer{at: now}}
}

func (l *link) isBusy(now int64) bool { return now < l.busyUntil || now < l.reliesUntil }

// sendBeats sends a heartbeat with the link's measurements to each active peer whose heartbeat interval has
// elapsed.
func (c *Call) sendBeats() {
	for _, p := range c.peers {
		fast := p.isBusy(c.now) || p == c.via
		bothKeepers := !p.isIn() && c.Session() == 0
		isDue := fast || p.beatsFast || c.now >= p.beatAt+slowBeat
		if !p.handlesPackets() || bothKeepers || !isDue {
			continue
		}
		p.beatAt, p.beats, p.beatsFast = c.now, p.beats+1, fast
		beat := &wire.CallBeat{
			Session: uint64(p.session), Number: p.beats, Stamp: c.now, Relies: p == c.via, Fast: fast,
			QueueMs: uint32(p.in.queue), LossPermille: uint32(1000 * p.in.loss), Rate: uint32(p.received.rate), Takes: uint32(c.peakDownload),
		}
		if p.stampAt != 0 {
			beat.Echo = p.stamp + c.now - p.stampAt
		}
		if c.now < p.reliesUntil {
			beat.Allows, beat.WantsKey, p.wantsKey = uint32(p.allowed), p.wantsKey, false
		}
		c.out.sendNow(p, append(header{kind: kindBeat}.append(nil, c.cfg.Chat), wire.Marshal(beat)...))
	}
}

// handleBeat updates the round trip, delay and loss of the link to p from an encoded heartbeat. It ignores
// heartbeats for an earlier session of this device.
func (c *Call) handleBeat(p *peer, raw []byte) {
	beat := &wire.CallBeat{}
	if wire.Unmarshal(raw, beat) != nil || Session(beat.GetSession()) != c.own.session {
		return
	}
	if beat.GetRelies() {
		p.reliesUntil = c.now + relyTimeout
	}
	if p == c.via {
		c.own.wantsKey = c.own.wantsKey || beat.GetWantsKey()
	}
	p.allows, p.theyBeatFast = int(beat.GetAllows()), beat.GetFast()
	p.out = quality{int64(min(beat.GetQueueMs(), maxReportedDelay)), float64(min(beat.GetLossPermille(), 1000)) / 1000, int(beat.GetRate())}
	if p.rate.fullAt == 0 { // so a new forwarder need not begin slowly
		p.rate.allowed = max(p.rate.allowed, int(min(beat.GetTakes(), maxReportedRate)))
	}
	if echo := beat.GetEcho(); echo != 0 {
		p.roundTrip = min(max(c.now-echo, 0), maxReportedDelay)
		p.minRoundTrip.add(c.now, p.roundTrip)
	}
	p.countLoss(beat.GetNumber())
	p.measureDelay(c.now, beat.GetStamp())
}

// countLoss updates the loss rate, a moving average over about 64 heartbeats, from the sequence number of a
// received heartbeat.
func (l *link) countLoss(number uint32) {
	const weight, maxJump = 1.0 / 64, 20
	switch ahead := int32(number - l.theirBeats); {
	case l.stampAt == 0 || ahead > maxJump || ahead < -maxJump: // one of the two devices has restarted
	case ahead <= 0: // reordered, and so not lost after all
		l.in.loss = max(0, l.in.loss-weight)
		return
	default:
		for range ahead - 1 {
			l.in.loss += (1 - l.in.loss) * weight
		}
		l.in.loss -= l.in.loss * weight
	}
	l.theirBeats = number
}

// measureDelay updates the inbound jitter and queuing delay from a heartbeat's timestamp. Wi-Fi and busy
// processors delay packets too, in bursts, and less traffic would not help against that. So only a sustained delay
// is included, and only as far as it exceeds the jitter.
func (l *link) measureDelay(now, stamp int64) {
	delay := now - stamp
	if n := len(l.delays); n > 0 {
		change := delay - l.delays[n-1].delay
		l.jitter += (float64(min(max(change, -change, 0), busyLinkTimeout)) - l.jitter) / 32
	}
	l.delays = append(l.delays, arrival{now, delay})
	for len(l.delays) > maxDelaySamples || len(l.delays) > 3 && l.delays[1].at <= now-queueDelayWindow {
		l.delays = slices.Delete(l.delays, 0, 1)
	}
	l.minDelay.add(now, delay)
	base, _ := l.minDelay.get()
	lasting := slices.MinFunc(l.delays, func(a, b arrival) int { return cmp.Compare(a.delay, b.delay) }).delay
	l.in.queue = min(max(lasting-base-int64(2*l.jitter), 0), maxReportedDelay)
	l.stamp, l.stampAt = stamp, now
}

// arrival is a heartbeat's arrival time and one-way delay.
type arrival struct{ at, delay int64 }

// minFilter tracks the minimum of a value over the current and the previous time window.
type minFilter struct {
	now, before int64
	until       int64 // when now becomes before; 0: there is no value
}

func (l *minFilter) add(now, value int64) {
	switch {
	case l.until == 0:
		*l = minFilter{value, value, now + minFilterWindow}
	case now >= l.until:
		*l = minFilter{value, l.now, now + minFilterWindow}
	default:
		l.now = min(l.now, value)
	}
}

func (l *minFilter) get() (value int64, any bool) { return min(l.now, l.before), l.until != 0 }

// meter measures a rate over the last third of a second or so.
type meter struct {
	bytes int
	rate  int
}

func (m *meter) add(packet []byte) { m.bytes += len(packet) + wireBytes }

// sample folds the bytes counted during the last span milliseconds into the moving average, and resets the count.
func (m *meter) sample(span int64) {
	m.rate += (m.bytes*8000/int(span) - m.rate) * 3 / 10
	m.bytes = 0
}
