package node

import (
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of what waits for one chat's goroutine.
const (
	// maxFrames and maxFrameBytes bound the frames of peers. Further frames are dropped;
	// the chat asks for them again.
	maxFrames     = 4096
	maxFrameBytes = 2 * wire.MaxQueue
	// maxTurn is how many frames one turn takes, so that its transaction stays small.
	maxTurn = 512
	// maxCalls bounds the user's calls at the same time; further callers wait.
	maxCalls = 1024
)

// inbox holds what waits for one chat's goroutine: frames of peers and calls of the user. News
// about connections waits in links.Chat.
type inbox struct {
	news   chan struct{} // holds a token when something waits
	places chan struct{} // holds a token for each call that is not answered

	mu     sync.Mutex
	frames []peerFrame
	bytes  int
	calls  []*call
	closed bool
}

// peerFrame is a frame of a peer, with its size on the wire.
type peerFrame struct {
	from   demes.DeviceID
	frame  *wire.Frame
	size   int
	at     time.Time    // when it arrived
	moment links.Moment // the same among the links
}

// taken are frames for one turn.
type taken []peerFrame

// senders calls yield with each frame and its sender.
func (t taken) senders(yield func(demes.DeviceID, *wire.Frame) bool) {
	for _, f := range t {
		if !yield(f.from, f.frame) {
			return
		}
	}
}

func newInbox() *inbox {
	return &inbox{news: make(chan struct{}, 1), places: make(chan struct{}, maxCalls)}
}

// wake starts a turn of the chat's goroutine.
func (b *inbox) wake() {
	select {
	case b.news <- struct{}{}:
	default:
	}
}

// putFrame adds a frame. It returns false if there is no room: the frame is dropped.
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

// putCall adds a call. It returns false if the chat's goroutine has ended.
func (b *inbox) putCall(c *call) bool {
	b.mu.Lock()
	open := !b.closed
	if open {
		b.calls = append(b.calls, c)
	}
	b.mu.Unlock()
	b.wake()
	return open
}

// takeFrames empties the inbox of frames, except for those beyond maxTurn.
func (b *inbox) takeFrames() (frames taken) {
	b.mu.Lock()
	defer b.mu.Unlock()
	frames, b.frames = b.frames, nil
	if len(frames) > maxTurn {
		b.frames = frames[maxTurn:]
		frames = frames[:maxTurn:maxTurn]
		b.wake()
	}
	for _, f := range frames {
		b.bytes -= f.size
	}
	return frames
}

// waiting returns how many frames wait.
func (b *inbox) waiting() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.frames)
}

// takeCalls empties the inbox of calls.
func (b *inbox) takeCalls() []*call {
	b.mu.Lock()
	defer b.mu.Unlock()
	calls := b.calls
	b.calls = nil
	return calls
}

// close refuses everything from now on, and returns the calls that wait.
func (b *inbox) close() []*call {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	calls := b.calls
	b.frames, b.calls, b.bytes = nil, nil, 0
	return calls
}
