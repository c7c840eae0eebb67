package p2p

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// sleepProtocol carries sleep messages: a device's sleep state, and its keep-alive pulses (spec/wire.md#sleep).
const sleepProtocol protocol.ID = "/demes/sleep/1"

const (
	// maxSleepMessage bounds a sleep message, in bytes: twice maxWards tags, and room for later releases.
	maxSleepMessage = 16 << 10
	// sleepReadInterval is the minimum time between reading two sleep messages from one link.
	sleepReadInterval = 5 * time.Millisecond
)

// sleepStream is the sleep protocol on one link, with one libp2p stream per direction. Neither is opened until one
// end sleeps or relays for a sleeping device.
type sleepStream struct {
	link  *link
	start sync.Once
	wake  chan struct{}

	inbound     atomic.Bool                // the peer has opened its stream
	unsupported atomic.Bool                // the peer's release lacks this protocol
	remoteState atomic.Pointer[wire.Sleep] // the peer's latest state
	received    atomic.Uint64              // counts the peer's sleep messages and frames

	mu       sync.Mutex
	activity linkActivity
}

// linkActivity accumulates the events on a link between two steps of its keep-alive.
type linkActivity struct {
	receivedAt  time.Time // when the last sleep message arrived
	unsolicited bool      // the first message was not a reply
	replyWanted bool      // a message requested a reply
	knocked     time.Time
	sent        bool // a frame was sent
	checkWanted bool
}

func newSleepStream(l *link) *sleepStream { return &sleepStream{link: l, wake: make(chan struct{}, 1)} }

// recordActivity queues an event, such as a received ping, for the link's keep-alive goroutine and wakes that
// goroutine. The add callback writes the event; it runs with n.mu held.
func (n *sleepStream) recordActivity(add func(*linkActivity)) {
	n.mu.Lock()
	add(&n.activity)
	n.mu.Unlock()
	timing.Wake(n.wake)
}

// drainActivity returns and clears the link's pending keep-alive events, such as received pings and sent frames.
func (n *sleepStream) drainActivity() (activity linkActivity) {
	n.mu.Lock()
	defer n.mu.Unlock()
	activity, n.activity = n.activity, linkActivity{}
	return activity
}

// requestLivenessCheck schedules an immediate ping on the link. The link is closed unless the peer replies
// promptly.
func (n *sleepStream) requestLivenessCheck() {
	n.recordActivity(func(got *linkActivity) { got.checkWanted = true })
}

// publishSleepState sets the power and relay status that this node reports to the peer, and sends it on every link
// to the peer if it has changed. The caller passes nil to clear the status when the peer is disconnected.
func (p *pair) publishSleepState(state *wire.Sleep) {
	last := p.sleepState.Load()
	if state == nil || last == nil && proto.Size(state) == 0 {
		p.sleepState.Store(nil)
		return
	}
	state.Seq = last.GetSeq()
	if !proto.Equal(state, last) {
		state.Seq = p.t.serial.Add(1)
		p.sleepState.Store(state)
	}
	p.wakeSleepWriters()
}

// wakeSleepWriters wakes the goroutines that send power status updates and keep-alive pings to the peer, one per
// ready link. It starts any that are not running yet.
func (p *pair) wakeSleepWriters() {
	// There is nothing to send until this node has a power status to report to the peer.
	if p.sleepState.Load() == nil {
		return
	}
	for _, l := range p.readyLinks() {
		l.sleepStream.start.Do(func() { p.t.spawn(l.sleepStream.runWriter) })
		timing.Wake(l.sleepStream.wake)
	}
}

// runWriter opens the link's outgoing stream for power status and keep-alive pings, and sends on it until the link
// ends. If the peer does not support the protocol, it records that and leaves the link open.
func (n *sleepStream) runWriter() {
	l := n.link
	ctx, cancel := context.WithTimeout(l.pair.t.ctx, framing.SetupTimeout)
	stream, err := framing.OpenStream(ctx, l.conn, sleepProtocol)
	cancel()
	if unknown := (multistream.ErrNotSupported[protocol.ID]{}); errors.As(err, &unknown) {
		n.unsupported.Store(true)
		l.pair.t.sleep.scheduleReconcile()
		return
	}
	if err == nil {
		err = n.writeLoop(framing.NewWriter(stream))
	}
	if err != nil {
		l.close("notes: " + err.Error())
	}
}

// writeLoop sends the peer this node's power status changes, keep-alive pings and ping replies until the link
// closes. It returns an error if a write fails or the link times out.
func (n *sleepStream) writeLoop(out *framing.Writer) error {
	l := n.link
	pulse := newKeepAlive(l)
	defer pulse.stop()
	var said uint64
	for {
		state := l.pair.sleepState.Load()
		if state.GetSeq() <= said {
			state = nil
		}
		notice, wait, err := pulse.step(n.drainActivity(), state)
		if err != nil {
			return err
		}
		if notice != nil {
			said = max(said, notice.GetSeq())
			raw := wire.Marshal(notice)
			l.tapMessage(traffic.Out, traffic.Sleep, raw)
			if err := out.Send(raw); err != nil {
				return err
			}
		}
		var due <-chan time.Time
		if wait > 0 {
			due = time.After(wait)
		}
		select {
		case <-l.closed:
			return nil
		case <-n.wake:
		case <-due:
		}
	}
}

// serveSleepStream reads a member's power status updates and keep-alive pings from stream, until the link ends.
func (t *Transport) serveSleepStream(stream network.Stream) {
	defer func() { _ = stream.Reset() }()
	l := t.linkOf(stream.Conn())
	if l == nil {
		return
	}
	if l.sleepStream.inbound.Swap(true) {
		l.close("second stream of notes")
		return
	}
	in := framing.NewReader(stream, maxSleepMessage)
	for !l.isDead() {
		raw, err := in.Next(time.Time{})
		if err == nil {
			l.tapMessage(traffic.In, traffic.Sleep, raw)
			err = l.sleepStream.handleMessage(raw)
		}
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			l.close("notes: " + err.Error())
			return
		}
		time.Sleep(sleepReadInterval)
	}
}

// handleMessage decodes and validates a keep-alive message from the peer, and records it as a sign of life. If the
// message carries a newer power and relay status, that status is stored.
func (n *sleepStream) handleMessage(raw []byte) error {
	notice := &wire.Sleep{}
	if err := wire.Unmarshal(raw, notice); err != nil {
		return err
	}
	if max(len(notice.GetWards()), len(notice.GetApart())) > maxWards {
		return framing.ErrOversized
	}
	n.received.Add(1)
	isState := notice.GetSeq() > n.remoteState.Load().GetSeq()
	if isState {
		n.remoteState.Store(notice)
	}
	n.recordActivity(func(got *linkActivity) {
		got.unsolicited = got.unsolicited || got.receivedAt.IsZero() && !notice.GetAnswer()
		got.receivedAt, got.replyWanted = time.Now(), got.replyWanted || notice.GetAsk()
	})
	// A phone's own timers may be suspended, so each pulse triggers a check of its relay reservations.
	if s := n.link.pair.t.sleep; isState || s.IsAsleep() {
		s.scheduleReconcile()
	}
	return nil
}
