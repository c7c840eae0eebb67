package p2p

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"

	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// minOpenFramesDelay is the initial backoff for opening a frame stream to a device that does not know this one
	// yet. It doubles, because every member retries each device that is just joining.
	minOpenFramesDelay = 100 * time.Millisecond
	// A frame stream opens with a greeting: the sender's session (a random number chosen at process start, so a
	// different one means a restart) and the sender's serial number for the link. The start message follows when the
	// sender begins to use the link. It holds the serial number of the previous link, which must drain first, or 0 if
	// there is none.
	sessionBytes = 8
	serialBytes  = 8
)

// framesBackoff spaces the attempts to open the stream of frames.
var framesBackoff = timing.Backoff[time.Duration]{Min: minOpenFramesDelay, Max: timing.Unbounded}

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

// queueStart queues the link's first message, which tells the peer that this link replaces the previous one. Pass
// nil if there was no previous link. pair.mu must be held.
func (l *link) queueStart(previous *link) {
	var serial uint64
	if previous != nil {
		serial = previous.serial
	}
	l.queue.Push(binary.BigEndian.AppendUint64(nil, serial), time.Time{})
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
