package p2p

import (
	"errors"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/faults"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// quickBeats is how many initial heartbeats of a link are answered immediately, so that a new pair has at least
	// five samples after as many round trips (heartbeats that cross share one reply).
	quickBeats = 10
	// A link is closed when no heartbeat arrives for silenceTimeout, or for silentBeats intervals if that is longer.
	silenceTimeout = 10 * time.Second
	silentBeats    = 2.5
	// A heartbeat is presumed lost after missedBeats intervals, but not before minLossTimeout.
	missedBeats    = 3.5
	minLossTimeout = 300 * time.Millisecond
	// Intervals other than wire.NoBeat are clamped to this range, in ms.
	minBeatInterval = 20
	maxBeatInterval = wire.RareBeat
	// maxHosting bounds the chats of one hosting list before it is decoded.
	maxHosting = 4096
	// beatBurst and beatsPerSecond rate-limit the heartbeats of one peer. The burst covers the backlog that arrives
	// after this process was suspended.
	beatBurst      = 256
	beatsPerSecond = 64
	// The side that sends second waits 1/followSlack of an interval longer.
	followSlack = 8
	// sentHistory is how many sent heartbeats are remembered for matching with echoes.
	sentHistory = 64
	// maxEchoAge is the age beyond which the echo of a heartbeat yields no sample, because the two clocks drift apart.
	maxEchoAge = 2 * maxBeatInterval * time.Millisecond
	// maxGap bounds the losses that are reported for one gap in the sequence numbers.
	maxGap = 16
)

var (
	errMalformedBeat = errors.New("malformed beat")
	errBeatFlood     = errors.New("too many beats")
	errBeatOrder     = errors.New("beats out of order")
)

// heartbeats is the heartbeat stream of one link. Each heartbeat shows that its sender is alive, carries its list
// of chat hosts, and measures the round-trip time (spec/log.md#beats).
type heartbeats struct {
	link     *link
	due      chan struct{} // signals that a heartbeat must be sent now
	outDelay *faults.Delayer
	inDelay  *faults.Delayer

	mu       sync.Mutex
	served   bool
	seq      uint64 // of the last heartbeat sent
	sent     [sentHistory]sentBeat
	listSent uint64 // version of the hosting list that the other side has

	remoteSeq      uint64 // of the last heartbeat received
	receivedAt     time.Time
	remoteInterval uint32 // interval in ms that the peer requests
	hosting        []*wire.Hosting
	listReceived   uint64        // version of hosting
	echoed         uint64        // highest local sequence number that the peer has echoed
	ackedInterval  uint32        // interval in ms that this side requested in the echoed heartbeat
	samples        int           // round trips measured; the first is not reported
	missed         int           // losses reported since the last heartbeat received
	limiter        *rate.Limiter // for incoming heartbeats

	endsAt time.Time   // when the link is closed unless a heartbeat arrives
	end    *time.Timer // fires at endsAt; nil until the stream is served
}

// clampInterval limits a heartbeat interval to the supported range. wire.NoBeat is returned unchanged.
func clampInterval(intervalMs uint32) uint32 {
	if intervalMs == wire.NoBeat {
		return intervalMs
	}
	return min(max(intervalMs, minBeatInterval), maxBeatInterval)
}

// isRare reports whether a heartbeat interval is longer than the default, wire.SlowBeat.
func isRare(intervalMs uint32) bool { return intervalMs > wire.SlowBeat }

// faultDropsBeat reports whether a simulated network fault drops a heartbeat that is sent at the given interval.
func faultDropsBeat(fault wire.Fault, intervalMs uint32) bool {
	// Infrequent heartbeats are never dropped, because the next one would arrive too late.
	return !isRare(intervalMs) && (fault.Cut || faults.Lost(fault))
}

type sentBeat struct {
	seq      uint64
	at       time.Time
	interval uint32
}

func newHeartbeats(l *link) *heartbeats {
	table, device := l.pair.t.faults, l.pair.device
	now := time.Now()
	return &heartbeats{
		link:       l,
		due:        make(chan struct{}, 1),
		outDelay:   faults.NewDelayer(table, device, l.closed),
		inDelay:    faults.NewDelayer(table, device, l.closed),
		receivedAt: now, remoteInterval: wire.SlowBeat, ackedInterval: wire.SlowBeat,
		limiter: rate.NewLimiter(beatsPerSecond, beatBurst),
	}
}

// trigger makes the writer send a heartbeat immediately.
func (b *heartbeats) trigger() { timing.Wake(b.due) }

// startSetupTimer starts a timer that closes the link if its heartbeat stream is not opened within silenceTimeout.
func (b *heartbeats) startSetupTimer() {
	time.AfterFunc(silenceTimeout, func() {
		b.mu.Lock()
		taken := b.served
		b.mu.Unlock()
		if !taken && !b.link.isDead() {
			b.link.close("no beat stream")
		}
	})
}

// serve runs the heartbeat stream until the link closes: it reads on the calling goroutine and writes on a new
// one. A second stream on the same link closes the link.
func (b *heartbeats) serve(stream network.Stream) {
	b.mu.Lock()
	again := b.served
	b.served = true
	b.mu.Unlock()
	if again {
		_ = stream.Reset()
		b.link.close("second beat stream")
		return
	}
	select {
	case <-b.link.up:
	case <-b.link.closed:
		return
	}
	b.mu.Lock()
	b.receivedAt = time.Now()
	b.endsAt = b.receivedAt.Add(silenceTimeout)
	b.end = time.AfterFunc(silenceTimeout, func() { b.link.close("beats: silence") })
	defer b.end.Stop()
	b.mu.Unlock()
	b.link.pair.t.spawn(func() { b.writeLoop(stream) })
	in := framing.NewReader(stream, wire.MaxBeat)
	for {
		if err := b.read(in); err != nil {
			b.link.close("beats: " + err.Error())
			return
		}
	}
}

// writeLoop sends a heartbeat every interval, and whenever one is triggered, until the link closes.
func (b *heartbeats) writeLoop(stream network.Stream) {
	out := framing.NewWriter(stream)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-b.link.closed:
			return
		case <-b.due:
		case <-timer.C:
			b.detectLosses()
		}
		timer.Reset(b.untilNext())
		if err := b.send(out); err != nil {
			b.link.close("beats: " + err.Error())
			return
		}
	}
}

// untilNext returns the time until this side sends its next heartbeat.
func (b *heartbeats) untilNext() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	every := b.interval()
	// The device with the larger id waits slightly longer, so that it normally sends in reply to a received heartbeat.
	// The other device sends on all its links at the same moment. This saves packets and wake-ups.
	if b.sendsSecond() && b.remoteSeq > 0 {
		return every + every/followSlack
	}
	return timing.Next(every)
}

// sendsSecond reports whether this node sends each heartbeat second, that is, right after receiving the peer's. Of
// the two devices on a link, the one with the larger id sends second.
func (b *heartbeats) sendsSecond() bool { return !b.link.pair.first }

// interval returns the heartbeat interval in effect: the shorter of the two sides' requests. b.mu must be held.
func (b *heartbeats) interval() time.Duration {
	return time.Duration(min(b.remoteInterval, b.link.pair.beatInterval())) * time.Millisecond
}

// updateDeadline recomputes the time at which the link is closed for lack of heartbeats. Pass true if a heartbeat
// has just arrived, to restart the timeout. b.mu must be held.
func (b *heartbeats) updateDeadline(now time.Time, received bool) {
	wait := max(silenceTimeout, time.Duration(silentBeats*float64(b.interval())))
	// Without a received heartbeat the deadline only moves earlier, so that a change of the interval cannot prolong a
	// silent link.
	if at := now.Add(wait); (received || at.Before(b.endsAt)) && !b.link.isDead() {
		b.endsAt = at
		b.end.Reset(wait)
	}
}

// send writes the next heartbeat, unless an injected fault drops it.
func (b *heartbeats) send(out *framing.Writer) error {
	p := b.link.pair
	fault, _ := p.t.faults.Of(p.device)
	list := p.t.hostingOf(p.device)
	now, wish := time.Now(), p.beatInterval()
	b.mu.Lock()
	b.seq++
	seq := b.seq
	b.sent[seq%sentHistory] = sentBeat{seq, now, wish}
	b.updateDeadline(now, false)
	if faultDropsBeat(fault, min(wish, b.remoteInterval)) {
		b.mu.Unlock()
		return nil
	}
	heard, heardAt := b.remoteSeq, b.receivedAt
	full := b.listSent != list.version
	b.listSent = list.version
	b.mu.Unlock()
	beat := &wire.Beat{Seq: seq, IntervalMs: wish, Echo: heard, HostingVersion: list.version}
	if heard > 0 {
		beat.EchoDelayUs = uint64(max(0, now.Sub(heardAt).Microseconds()))
	}
	if full {
		beat.Hosting = list.chats
	}
	raw, err := proto.Marshal(beat)
	if err != nil || len(raw) > wire.MaxBeat {
		return errors.Join(err, framing.ErrOversized)
	}
	b.outDelay.Submit(len(raw), fault, p.t.spawn, func() {
		b.link.tapMessage(traffic.Out, traffic.Beat, raw)
		if err := out.Send(raw); err != nil {
			b.link.close("beats: " + err.Error())
		}
	})
	return nil
}

// detectLosses reports overdue heartbeats to the Handler as lost.
func (b *heartbeats) detectLosses() {
	b.mu.Lock()
	missing := b.countMissed(time.Now(), b.link.pair.beatInterval())
	b.mu.Unlock()
	if missing > 0 {
		b.reportLosses(missing)
	}
}

// countMissed returns 1 if another heartbeat from the peer has become overdue and counts as lost, and otherwise 0.
// requestedMs is the heartbeat interval that this node has requested. b.mu must be held.
func (b *heartbeats) countMissed(now time.Time, requestedMs uint32) (missing int) {
	// A shorter interval applies only once the peer has acknowledged it.
	every := time.Duration(min(b.remoteInterval, max(requestedMs, b.ackedInterval))) * time.Millisecond
	allowed := max(minLossTimeout, time.Duration(missedBeats*float64(every)))
	// After a grace period, each interval without a heartbeat counts as one loss.
	if quiet := now.Sub(b.receivedAt); b.remoteSeq > 0 && quiet > allowed {
		missing = max(0, min(1+int((quiet-allowed)/every), b.missed+1)-b.missed)
		b.missed += missing
	}
	return missing
}

// reportLosses reports n lost heartbeats to the Handler, at most maxGap.
func (b *heartbeats) reportLosses(n int) {
	b.link.pair.notify(func(h Handler) {
		for range min(n, maxGap) {
			h.Delay(b.link.pair.device, 0, true, b.link.relayed)
		}
	})
}

// read receives and handles one heartbeat. It fails if the heartbeat is malformed or exceeds the rate limit.
func (b *heartbeats) read(in *framing.Reader) error {
	raw, err := in.Next(time.Time{})
	if err != nil {
		return err
	}
	beat, err := parseBeat(raw)
	if err != nil {
		return err
	}
	if !b.limiter.Allow() {
		return errBeatFlood
	}
	p := b.link.pair
	fault, _ := p.t.faults.Of(p.device)
	// Store the list even if a fault drops the heartbeat: it is sent only once.
	b.storeHosting(beat)
	if faultDropsBeat(fault, min(beat.IntervalMs, p.beatInterval())) {
		return nil
	}
	b.inDelay.Submit(len(raw), fault, p.t.spawn, func() {
		b.link.tapMessage(traffic.In, traffic.Beat, raw)
		if err := b.handleBeat(beat, time.Now()); err != nil {
			b.link.close("beats: " + err.Error())
		}
	})
	return nil
}

// storeHosting stores the peer's list of chat hosts (Raft leaders) if the heartbeat carries a new version of the
// list.
func (b *heartbeats) storeHosting(beat *wire.Beat) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if beat.HostingVersion != b.listReceived {
		b.listReceived, b.hosting = beat.HostingVersion, beat.Hosting
	}
}

// handleBeat records a received heartbeat and postpones the link's timeout. It passes the heartbeat, any losses
// before it and the round-trip time to the Handler. It fails if the sequence numbers are out of order.
func (b *heartbeats) handleBeat(beat *wire.Beat, now time.Time) error {
	b.mu.Lock()
	if beat.Seq <= b.remoteSeq || beat.Echo > b.seq {
		b.mu.Unlock()
		return errBeatOrder
	}
	gap := 0
	if skipped := beat.Seq - b.remoteSeq - 1; b.remoteSeq > 0 {
		gap = max(0, int(min(skipped, sentHistory))-b.missed)
	}
	b.remoteSeq, b.receivedAt, b.missed = beat.Seq, now, 0
	wish := clampInterval(beat.IntervalMs)
	changed := wish != b.remoteInterval
	b.remoteInterval = wish
	b.updateDeadline(now, true)
	rtt, measured := b.roundTrip(beat, now)
	every, hosting := b.interval(), b.hosting
	p := b.link.pair
	due := changed || b.sendsSecond() && now.Sub(b.sent[b.seq%sentHistory].at) > every/2
	b.mu.Unlock()
	if !b.link.inSleepMode() {
		b.link.dialLifeline(every < wire.SlowBeat*time.Millisecond) // a chat wants to know soon if this peer fails
	}
	if beat.Seq <= quickBeats || due {
		b.trigger()
	}
	p.notify(func(h Handler) {
		for range min(gap, maxGap) {
			h.Delay(p.device, 0, true, b.link.relayed)
		}
		if measured {
			h.Delay(p.device, rtt, false, b.link.relayed)
		}
		h.Beat(p.device, uint32(every.Milliseconds()), hosting)
	})
	return nil
}

// roundTrip computes the round-trip time from a received heartbeat, which echoes the sequence number of a sent
// one. ok is false if there is no usable sample. b.mu must be held.
func (b *heartbeats) roundTrip(beat *wire.Beat, now time.Time) (ms float64, ok bool) {
	if beat.Echo <= b.echoed {
		return 0, false
	}
	sent := b.sent[beat.Echo%sentHistory]
	b.echoed = beat.Echo
	if sent.seq != beat.Echo {
		return 0, false
	}
	b.ackedInterval = sent.interval
	took := now.Sub(sent.at)
	held := time.Duration(min(beat.EchoDelayUs, uint64(time.Hour/time.Microsecond))) * time.Microsecond
	if held > took || took > maxEchoAge {
		return 0, false
	}
	b.samples++
	return float64((took - held).Microseconds()) / 1000, b.samples > 1
}

// parseBeat decodes a heartbeat. To bound allocation, a heartbeat that lists more than maxHosting chats is
// rejected before decoding.
func parseBeat(raw []byte) (*wire.Beat, error) {
	lists := 0
	for rest := raw; len(rest) > 0; {
		field, kind, n := protowire.ConsumeTag(rest)
		if n < 0 {
			return nil, errMalformedBeat
		}
		if field == 6 {
			lists++
		}
		m := protowire.ConsumeFieldValue(field, kind, rest[n:])
		if m < 0 || lists > maxHosting {
			return nil, errMalformedBeat
		}
		rest = rest[n+m:]
	}
	beat := new(wire.Beat)
	if err := proto.Unmarshal(raw, beat); err != nil || beat.Seq == 0 {
		return nil, errMalformedBeat
	}
	return beat, nil
}
