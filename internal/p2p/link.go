package p2p

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/faults"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/p2p/lifeline"
)

// The protocols between members (spec/wire.md#links).
const (
	framesProtocol protocol.ID = "/demes/frames/3"
	beatsProtocol  protocol.ID = "/demes/beats/1"
)

// lingerTime is how long a retired link stays open, so that data in flight arrives.
const lingerTime = 5 * time.Second

// link is one connection to a peer with its streams: frames and heartbeats in both directions. Its goroutines are
// run (setup, then writing frames), the frame reader, and two for heartbeats; all end when the link is closed.
type link struct {
	pair        *pair
	conn        network.Conn
	dialled     bool
	relayed     bool
	relay       demes.DeviceID // zero unless it is relayed
	createdAt   time.Time
	serial      uint64
	queue       *framing.Queue
	beats       *heartbeats
	sleepStream *sleepStream
	inDelay     *faults.Delayer
	greeted     chan struct{} // closed when the peer's greeting has been read
	arrived     chan struct{} // closed when the peer's frame stream is open
	up          chan struct{} // closed when the link is ready
	closed      chan struct{}
	over        chan struct{} // closed when the other side has sent its last frame
	dropped     chan struct{} // closed when the pair has removed the link

	lifeline     lifeline.Renewer
	dialLifeline func(isWanted bool) // set before up is closed

	once     sync.Once
	overOnce sync.Once

	// Guarded by pair.mu.
	ready   bool
	retired bool   // this side sends no more on it
	ended   bool   // the other side sends no more on it
	inbound bool   // the peer's frame stream has been claimed
	begun   bool   // the other side has sent on it
	after   uint64 // the peer's serial number of the link that it used before; 0: none
	session uint64
	remote  uint64 // serial number at the other side

	// For a new link of a sleeping device. Guarded by pair.mu.
	spared   bool // not retired for switchTimeout, even if another link is better
	replaces bool // this side wants it in place of the others
}

func newLink(p *pair, conn network.Conn) *link {
	l := &link{
		pair: p, conn: conn,
		dialled:   libhost.IsDialled(conn),
		relayed:   address.Relayed(conn.RemoteMultiaddr()),
		createdAt: time.Now(),
		serial:    p.t.serial.Add(1),
		queue:     framing.NewQueue(),
		greeted:   make(chan struct{}),
		arrived:   make(chan struct{}),
		up:        make(chan struct{}),
		closed:    make(chan struct{}),
		over:      make(chan struct{}),
		dropped:   make(chan struct{}),
	}
	l.inDelay = faults.NewDelayer(p.t.faults, p.device, l.closed)
	l.beats, l.sleepStream = newHeartbeats(l), newSleepStream(l)
	if l.relayed {
		l.relay, _ = relayOf(conn.RemoteMultiaddr())
	}
	return l
}

// isOpen reports whether the link is alive and neither side has stopped sending on it. pair.mu must be held.
func (l *link) isOpen() bool { return !l.retired && !l.ended && !l.isDead() }

// isDead reports whether the link has been closed.
func (l *link) isDead() bool { return isClosed(l.closed) }

// tapMessage reports a message sent or received on the link to the traffic inspector.
func (l *link) tapMessage(direction traffic.Direction, of traffic.Type, raw []byte) {
	l.pair.t.tap.Observe(direction, l.pair.device, of, raw)
}

// betterThan reports whether l is preferred to another link to the same peer. Both devices rank their links in the
// same order, so they choose the same one. pair.mu must be held, and both links must be ready.
func (l *link) betterThan(other *link) bool {
	// A direct link beats a relayed one.
	if l.relayed != other.relayed {
		return other.relayed
	}
	// Ties go to the link dialled by the device with the smaller id, and then to the link that was dialled first.
	bySmaller := l.dialled == l.pair.first
	if otherBySmaller := other.dialled == other.pair.first; bySmaller != otherBySmaller {
		return bySmaller
	}
	return l.diallersSerial() < other.diallersSerial()
}

// diallersSerial returns the serial number that the dialling side gave the link.
func (l *link) diallersSerial() uint64 {
	if l.dialled {
		return l.serial
	}
	return l.remote
}

// close closes the link and its connection, discarding queued frames, and removes it from the peer's links. It is
// idempotent.
func (l *link) close(reason string) {
	l.once.Do(func() {
		close(l.closed)
		t := l.pair.t
		t.logPeerEvent("link closed", "device", l.pair.device.Short(), "reason", reason)
		t.spawn(l.pair.selectActive)
		if l.relayed && t.sleep.IsAsleep() {
			t.spawn(t.sleep.checkLiveness) // the relay may be unreachable
		}
		t.spawn(func() {
			_ = l.conn.Close()
			l.pair.removeLink(l)
		})
	})
}

// run sets the link up and then writes its frames until it ends.
func (l *link) run() {
	ctx, cancel := context.WithCancel(l.pair.t.ctx)
	defer cancel()
	l.dialLifeline = l.prepareLifeline(ctx)
	stream, err := l.open()
	if err != nil {
		l.close(err.Error())
		return
	}
	p := l.pair
	l.markReady()
	close(l.up)
	p.t.reach.CheckRelays()
	if l.relayed && !p.dialer.currentPolicy().keepRelayed {
		p.dialer.redial() // a direct connection may be possible
	} else if !l.relayed && l.dialled {
		p.t.spawn(l.exchangeAddressesWithRetry)
	}
	l.beats.startSetupTimer()
	if err := l.writeLoop(stream); err != nil {
		l.close("write: " + err.Error())
		return
	}
	// Everything is written; give the data in flight time to arrive.
	_ = stream.CloseWrite()
	p.selectActive()
	select {
	case <-l.closed:
	case <-time.After(lingerTime):
		l.close("no longer used")
	}
}

// markReady marks the link as fully set up, and then chooses again which of the peer's links carries frames.
func (l *link) markReady() {
	p, sleep := l.pair, l.pair.t.sleep
	// A better link may be one that a sleeping device is about to leave, or has lost unnoticed.
	spared, replaces := sleep.IsAsleep() || p.sleeps(), sleep.prefers(l)
	if !l.relayed && len(sleep.relayState.Load().relays) > 0 {
		sleep.checkLiveness() // members connect directly when they have lost the relay
	}
	p.mu.Lock()
	l.ready, l.spared, l.replaces = true, spared, replaces
	p.mu.Unlock()
	p.selectActive()
	if spared {
		time.AfterFunc(switchTimeout, func() {
			p.mu.Lock()
			l.spared = false
			p.mu.Unlock()
			p.t.spawn(p.selectActive)
		})
	}
}

// remoteSession returns the random number that identifies the peer's process. It changes when the peer restarts.
func (l *link) remoteSession() uint64 {
	l.pair.mu.Lock()
	defer l.pair.mu.Unlock()
	return l.session
}

// retire begins a graceful shutdown of the link by closing its send queue. The writer drains the queue and then
// closes the stream. pair.mu must be held.
func (l *link) retire() {
	l.retired = true
	l.queue.Finish()
}

// linkOf returns the link of a connection, creating and starting it if necessary. It returns nil if the device is
// not a peer or has too many links, or if the connection is closed.
func (t *Transport) linkOf(conn network.Conn) *link {
	t.mu.Lock()
	defer t.mu.Unlock()
	if l := t.links[conn]; l != nil {
		if l.isDead() {
			return nil
		}
		return l
	}
	device, err := libhost.DeviceOf(conn.RemotePeer())
	if err != nil || t.closed || conn.IsClosed() {
		return nil
	}
	p := t.pairs[device]
	if p == nil {
		return nil
	}
	l := p.addLink(conn)
	if l == nil {
		t.spawnLocked(func() { _ = conn.Close() })
		return nil
	}
	t.links[conn] = l
	t.spawnLocked(l.run)
	return l
}
