package runner

import (
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of a chat's inbox.
const (
	// maxFrames and maxFrameBytes limit the queued frames from peers. Further frames are dropped; the chat requests
	// them again.
	maxFrames     = 4096
	maxFrameBytes = 2 * wire.MaxQueue
	// maxFramesPerTurn limits the frames handled in one iteration of the event loop, so that its transaction stays
	// small.
	maxFramesPerTurn = 512
	// maxOperations limits a chat's unfinished operations; further callers block.
	maxOperations = 1024
)

// inbox queues the input of one chat's goroutine: frames from peers, and operations from other goroutines.
// Connection changes are queued in links.Chat.
type inbox struct {
	wakeup         chan struct{} // holds a token when input is queued
	operationSlots chan struct{} // semaphore: holds a token for each unfinished operation

	mu         sync.Mutex
	frames     []peerFrame
	bytes      int
	operations []*operation
	closed     bool
}

// peerFrame is a frame received from a peer, with its size on the wire.
type peerFrame struct {
	from   demes.DeviceID
	frame  *wire.Frame
	size   int
	at     time.Time    // when it arrived
	moment links.Moment // the arrival in the link table's logical time
}

// frameBatch holds the frames for one iteration of the event loop.
type frameBatch []peerFrame

// senders iterates over the frames, yielding each with its sender.
func (t frameBatch) senders(yield func(demes.DeviceID, *wire.Frame) bool) {
	for _, f := range t {
		if !yield(f.from, f.frame) {
			return
		}
	}
}

func newInbox() *inbox {
	return &inbox{wakeup: make(chan struct{}, 1), operationSlots: make(chan struct{}, maxOperations)}
}

// wake signals the chat's goroutine to run its event loop. It does not block.
func (b *inbox) wake() {
	select {
	case b.wakeup <- struct{}{}:
	default:
	}
}

// putFrame queues a peer's frame for the chat's goroutine. If the inbox is full or closed, it drops the frame and
// returns false.
func (b *inbox) putFrame(f peerFrame) bool {
	b.mu.Lock()
	full := b.closed || len(b.frames) >= maxFrames || b.bytes+f.size > maxFrameBytes
	if !full {
		b.frames = append(b.frames, f)
		b.bytes += f.size
	}
	b.mu.Unlock()
	if !full {
		b.wake()
	}
	return !full
}

// putOperation queues an operation for the chat's goroutine. It returns false if that goroutine has exited.
func (b *inbox) putOperation(op *operation) bool {
	b.mu.Lock()
	open := !b.closed
	if open {
		b.operations = append(b.operations, op)
	}
	b.mu.Unlock()
	b.wake()
	return open
}

// drainFrames removes and returns up to maxFramesPerTurn queued frames. If more remain, it wakes the chat's
// goroutine again.
func (b *inbox) drainFrames() (frames frameBatch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	frames, b.frames = b.frames, nil
	if len(frames) > maxFramesPerTurn {
		b.frames = frames[maxFramesPerTurn:]
		frames = frames[:maxFramesPerTurn:maxFramesPerTurn]
		b.wake()
	}
	for _, f := range frames {
		b.bytes -= f.size
	}
	return frames
}

// frameCount returns the number of queued frames.
func (b *inbox) frameCount() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.frames)
}

// drainOperations removes and returns all operations that are queued for the chat's goroutine.
func (b *inbox) drainOperations() []*operation {
	b.mu.Lock()
	defer b.mu.Unlock()
	ops := b.operations
	b.operations = nil
	return ops
}

// close makes the inbox reject further input. It drops the queued frames, and returns the queued operations.
func (b *inbox) close() []*operation {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	ops := b.operations
	b.frames, b.operations, b.bytes = nil, nil, 0
	return ops
}
