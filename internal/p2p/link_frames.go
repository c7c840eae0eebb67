package p2p

import (
	"errors"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/faults"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/wire"
)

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
