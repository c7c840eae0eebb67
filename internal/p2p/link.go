package p2p

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/faults"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// The protocols between members (spec/wire.md#links).
const (
	framesProtocol protocol.ID = "/demes/frames/2"
	beatsProtocol  protocol.ID = "/demes/beats/1"
)

const (

	// minOpenFramesDelay is the initial backoff for opening a frame stream to a device that does not know this one
	// yet. It doubles, because every member retries each device that is just joining.
	minOpenFramesDelay = 100 * time.Millisecond
	// lingerTime is how long a retired link stays open, so that data in flight arrives.
	lingerTime = 5 * time.Second
	// A frame stream opens with a greeting: the sender's session (a random number chosen at process start, so a
	// different one means a restart) and the sender's serial number for the link. The start message follows when the
	// sender begins to use the link. It holds the serial number of the previous link, which must drain first, or 0 if
	// there is none.
	sessionBytes = 8
	serialBytes  = 8
)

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

	dialLifeline func() // set before up is closed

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

// open performs the link's handshake and returns the outgoing frame stream. It sends a header that identifies this
// process and the link, opens the heartbeat stream if this side dialled, and waits for the peer's frame stream.
func (l *link) open() (network.Stream, error) {
	ctx, cancel := context.WithTimeout(l.pair.t.ctx, framing.SetupTimeout)
	defer cancel()
	stream, err := l.openFrames(ctx)
	if err != nil {
		return nil, fmt.Errorf("open frame stream: %w", err)
	}
	head := binary.BigEndian.AppendUint64(nil, l.pair.t.session)
	head = binary.BigEndian.AppendUint64(head, l.serial)
	if _, err := stream.Write(head); err != nil {
		return nil, fmt.Errorf("open frame stream: %w", err)
	}
	if l.dialled {
		beats, err := framing.OpenStream(ctx, l.conn, beatsProtocol)
		if err != nil {
			return nil, fmt.Errorf("open beat stream: %w", err)
		}
		l.pair.t.spawn(func() { l.beats.serve(beats) })
	}
	select {
	case <-l.arrived:
		return stream, nil
	case <-l.closed:
		return nil, errors.New("closed while it was set up")
	case <-ctx.Done():
		return nil, errors.New("the other side opened no frame stream")
	}
}

// framesBackoff spaces the attempts to open the stream of frames.
var framesBackoff = timing.Backoff[time.Duration]{Min: minOpenFramesDelay, Max: timing.Unbounded}

// openFrames opens the link's outgoing frame stream, and retries with backoff while the peer rejects the protocol.
// A peer rejects it until it learns that both devices share a chat. The connection must stay open meanwhile,
// because the peer's join request may be using it.
func (l *link) openFrames(ctx context.Context) (network.Stream, error) {
	arrived := l.arrived
	for wait := framesBackoff.Min; ; wait = framesBackoff.Next(wait) {
		stream, err := framing.OpenStream(ctx, l.conn, framesProtocol)
		if unknown := (multistream.ErrNotSupported[protocol.ID]{}); !errors.As(err, &unknown) {
			return stream, err
		}
		select {
		case <-time.After(wait):
		case <-arrived: // the peer has accepted this device as a member
			arrived = nil
		case <-l.closed:
			return nil, errors.New("closed while it was set up")
		case <-ctx.Done():
			return nil, err
		}
	}
}

// writeLoop writes queued frames to the stream until the link closes. It returns nil only after a graceful
// shutdown that has drained the queue.
func (l *link) writeLoop(stream network.Stream) error {
	out := framing.NewWriter(stream)
	defer func() { _ = out.Flush() }()
	started := false // the first message is the start message, not a frame
	for {
		item, ok, over := l.queue.Pop()
		if !ok {
			if err := out.Flush(); err != nil || over {
				return err
			}
			select {
			case <-l.closed:
				return errors.New("closed")
			case <-l.queue.Signal:
			}
			continue
		}
		if err := l.awaitFaultDelay(item.Due, out); err != nil {
			return err
		}
		if started {
			l.tapMessage(traffic.Out, traffic.Frame, item.Frame)
		}
		started = true
		if err := out.Put(item.Frame); err != nil {
			return err
		}
	}
}

// awaitFaultDelay simulates network faults by delaying an outgoing frame. It blocks until the given time, and for
// as long as a simulated disconnection lasts. It flushes the writer before it waits.
func (l *link) awaitFaultDelay(due time.Time, out *framing.Writer) error {
	faults, device := l.pair.t.faults, l.pair.device
	if fault, _ := faults.Of(device); !fault.Cut && due.IsZero() {
		return nil
	}
	if err := out.Flush(); err != nil {
		return err
	}
	if !faults.Wait(device, due, l.closed) {
		return errors.New("closed")
	}
	return nil
}

// retire begins a graceful shutdown of the link by closing its send queue. The writer drains the queue and then
// closes the stream. pair.mu must be held.
func (l *link) retire() {
	l.retired = true
	l.queue.Finish()
}

// readLoop reads the peer's frame stream and delivers its frames to the Handler until the stream or the link ends.
func (l *link) readLoop(stream network.Stream) {
	p := l.pair
	if !l.claimInbound() {
		_ = stream.Reset()
		l.close("second frame stream")
		return
	}
	in := framing.NewReader(stream, wire.MaxFrame)
	if err := l.readGreeting(in); err != nil {
		l.close("greeting: " + err.Error())
		return
	}
	close(l.arrived)
	select {
	case <-l.up:
	case <-l.closed:
		return
	}
	if err := l.awaitPredecessor(in); err != nil {
		l.handleReadEnd(err)
		return
	}
	for {
		frame, err := in.Next(time.Time{})
		if err != nil {
			l.handleReadEnd(err)
			return
		}
		l.sleepStream.received.Add(1)
		fault, _ := p.t.faults.Of(p.device)
		if faults.Lost(fault) {
			continue
		}
		l.inDelay.Submit(len(frame)+framing.FrameCost, fault, p.t.spawn, func() {
			l.tapMessage(traffic.In, traffic.Frame, frame)
			p.notify(func(h Handler) { h.Frame(p.device, frame) })
		})
		if l.isDead() {
			return
		}
	}
}

// claimInbound records that the peer has opened its frame stream on this link. It returns false if the peer had
// already opened one.
func (l *link) claimInbound() bool {
	l.pair.mu.Lock()
	defer l.pair.mu.Unlock()
	if l.inbound {
		return false
	}
	l.inbound = true
	return true
}

// readGreeting reads the header of the peer's frame stream: a random id of the peer's process, and the link's
// serial number. It closes any links with a different process id, since the peer has then restarted.
func (l *link) readGreeting(in *framing.Reader) error {
	var head [sessionBytes + serialBytes]byte
	if err := in.ReadRaw(head[:], time.Now().Add(framing.SetupTimeout)); err != nil {
		return err
	}
	session := binary.BigEndian.Uint64(head[:])
	p := l.pair
	p.mu.Lock()
	l.session, l.remote = session, binary.BigEndian.Uint64(head[sessionBytes:])
	var stale []*link
	for _, other := range p.links {
		otherSession := other.session != 0 && other.session != session
		if other != l && other.inbound && otherSession {
			stale = append(stale, other)
		}
	}
	p.mu.Unlock()
	close(l.greeted)
	for _, other := range stale {
		other.close("its process was started anew")
	}
	return nil
}

// handleReadEnd shuts the link down after the peer's frame stream has ended with err. If err is io.EOF, it waits
// until the received frames are delivered, and then switches to another link. Any other error closes the link at
// once.
func (l *link) handleReadEnd(err error) {
	l.inDelay.Submit(0, wire.Fault{}, l.pair.t.spawn, func() { l.overOnce.Do(func() { close(l.over) }) })
	if !errors.Is(err, io.EOF) {
		l.close("read: " + err.Error())
		return
	}
	select {
	case <-l.over:
	case <-l.closed:
		return
	}
	l.pair.mu.Lock()
	l.ended = true
	l.pair.mu.Unlock()
	l.pair.selectActive()
}

// awaitPredecessor blocks until all frames from the peer's previous link have been delivered, so that frames stay
// in order when the peer switches links. It waits for at most switchTimeout.
func (l *link) awaitPredecessor(in *framing.Reader) error {
	// The first message on a link holds the serial number of the peer's previous link.
	first, err := in.Next(time.Time{})
	if err != nil {
		return err
	}
	if len(first) != serialBytes {
		return errors.New("no start")
	}
	serial := binary.BigEndian.Uint64(first)
	l.pair.handleStart(l, serial)
	timer := time.NewTimer(switchTimeout)
	defer timer.Stop()
	before, unknown := l.pair.linkBefore(l, serial)
	for before == nil && unknown != nil {
		select {
		case <-unknown.greeted:
		case <-unknown.closed:
		case <-l.closed:
			return nil
		case <-timer.C:
			return nil
		}
		before, unknown = l.pair.linkBefore(l, serial)
	}
	if before == nil {
		return nil
	}
	select {
	case <-before.over:
	case <-before.closed:
	case <-l.closed:
	case <-timer.C:
		before.close("its frames did not end")
	}
	return nil
}

// queueStart queues the link's first message, which tells the peer that this link replaces the previous one. Pass
// nil if there was no previous link. pair.mu must be held.
func (l *link) queueStart(previous *link) {
	var serial uint64
	if previous != nil {
		serial = previous.serial
	}
	l.queue.Push(binary.BigEndian.AppendUint64(nil, serial), time.Time{})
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
