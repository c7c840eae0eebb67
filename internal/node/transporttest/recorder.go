package transporttest

import (
	"context"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// awaitTimeout is how long a test waits for an expected condition.
const awaitTimeout = time.Minute

// Recorder is a node.Handler that records the calls it receives, and lets a test wait for them.
type Recorder struct {
	// Answer responds to join requests; nil echoes the request.
	Answer func(ctx context.Context, from demes.DeviceID, ask []byte) []byte

	mu         sync.Mutex
	change     chan struct{} // closed and replaced by each call
	observed   map[demes.DeviceID]*Observed
	violations []string // calls that violate the handler contract
}

var _ node.Handler = (*Recorder)(nil)

// Observed is what a Recorder has recorded about one device.
type Observed struct {
	Connected   bool
	Connects    int
	Disconnects int
	Addresses   []string
	Frames      [][]byte
	Packets     [][]byte
	Beats       int
	IntervalMs  uint32
	Hosting     []*wire.Hosting
	Delays      []float64
	Foreign     demes.Release
	Reached     bool
	Lost        int
	Relayed     int
}

// NewRecorder returns an empty Recorder.
func NewRecorder() *Recorder {
	return &Recorder{change: make(chan struct{}), observed: make(map[demes.DeviceID]*Observed)}
}

// update applies f to a device's record under the lock, and wakes callers of Await.
func (r *Recorder) update(device demes.DeviceID, f func(*Observed)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.observed[device]
	if h == nil {
		h = new(Observed)
		r.observed[device] = h
	}
	f(h)
	close(r.change)
	r.change = make(chan struct{})
}

// Connected records a new connection to device. If the device is already connected, it also records a violation of
// the node.Handler contract.
func (r *Recorder) Connected(device demes.DeviceID, addresses []string) {
	r.update(device, func(h *Observed) {
		if h.Connected {
			r.violations = append(r.violations, "connected twice")
		}
		h.Connected, h.Addresses = true, addresses
		h.Connects++
	})
}

// Found records the addresses that a device advertises. If the device is not connected, it also records a
// violation of the node.Handler contract.
func (r *Recorder) Found(device demes.DeviceID, addresses []string) {
	r.update(device, func(h *Observed) {
		if !h.Connected {
			r.violations = append(r.violations, "found without being connected")
		}
		h.Addresses = addresses
	})
}

// Disconnected records the end of the connection to device. If the device is not connected, it also records a
// violation of the node.Handler contract.
func (r *Recorder) Disconnected(device demes.DeviceID) {
	r.update(device, func(h *Observed) {
		if !h.Connected {
			r.violations = append(r.violations, "disconnected twice")
		}
		h.Connected = false
		h.Disconnects++
	})
}

// Frame records a received frame. If the sender is not connected, it also records a violation of the node.Handler
// contract.
func (r *Recorder) Frame(from demes.DeviceID, frame []byte) {
	r.update(from, func(h *Observed) {
		if !h.Connected {
			r.violations = append(r.violations, "frame of a device that is not connected")
		}
		h.Frames = append(h.Frames, frame)
	})
}

// Beat counts a received heartbeat, and records its interval and payload. hosting names the Raft leader that the
// sender follows in each chat.
func (r *Recorder) Beat(from demes.DeviceID, intervalMs uint32, hosting []*wire.Hosting) {
	r.update(from, func(h *Observed) {
		h.Beats++
		h.IntervalMs, h.Hosting = intervalMs, hosting
	})
}

// AwaitDial allows the dial at once.
func (r *Recorder) AwaitDial(context.Context, demes.DeviceID) error { return nil }

// Reached records that the transport dialled device successfully, even if device then rejected the connection.
func (r *Recorder) Reached(device demes.DeviceID) {
	r.update(device, func(h *Observed) { h.Reached = true })
}

// Foreign records that the device runs a release with an incompatible protocol.
func (r *Recorder) Foreign(device demes.DeviceID, release demes.Release) {
	r.update(device, func(h *Observed) { h.Foreign = release })
}

// Unreachable does nothing: tests ask the transport.
func (r *Recorder) Unreachable(demes.DeviceID) {}

// Delay records a measured round-trip time or a lost probe.
func (r *Recorder) Delay(to demes.DeviceID, rttMs float64, lost, relayed bool) {
	r.update(to, func(h *Observed) {
		if lost {
			h.Lost++
		} else {
			h.Delays = append(h.Delays, rttMs)
		}
		if relayed {
			h.Relayed++
		}
	})
}

// Files echoes an incoming file stream until it ends, and then closes it.
func (r *Recorder) Files(_ demes.DeviceID, stream wire.Stream) {
	_, _ = io.Copy(stream, stream)
	_ = stream.Close()
}

// HandleJoin responds to a join request by calling r.Answer. If r.Answer is nil, it echoes the request.
func (r *Recorder) HandleJoin(ctx context.Context, from demes.DeviceID, _ string, ask []byte) []byte {
	if r.Answer != nil {
		return r.Answer(ctx, from, ask)
	}
	return ask
}

// Of returns a copy of what has been recorded about a device.
func (r *Recorder) Of(device demes.DeviceID) Observed {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.observed[device]; h != nil {
		out := *h
		out.Frames = slices.Clone(h.Frames)
		out.Delays = slices.Clone(h.Delays)
		return out
	}
	return Observed{}
}

// Await blocks until wanted returns true for the observations recorded about device, and returns a copy of them.
// After awaitTimeout it fails the test. The argument what describes the condition in the failure message.
func (r *Recorder) Await(t testing.TB, device demes.DeviceID, what string, wanted func(Observed) bool) Observed {
	t.Helper()
	deadline := time.NewTimer(awaitTimeout)
	defer deadline.Stop()
	for {
		r.mu.Lock()
		change := r.change
		now := Observed{}
		if h := r.observed[device]; h != nil {
			now = *h
		}
		come := wanted(now) // under the lock, because now shares the Recorder's slices
		r.mu.Unlock()
		if come {
			return r.Of(device)
		}
		select {
		case <-change:
		case <-deadline.C:
			heard := r.Of(device)
			t.Fatalf("%s: did not come true in %v; of %s was heard: connected %v (%d times, %d ended), "+
				"%d frames, %d beats, %d delays, %d lost", what, awaitTimeout, device.Short(), heard.Connected,
				heard.Connects, heard.Disconnects, len(heard.Frames), heard.Beats, len(heard.Delays), heard.Lost)
		}
	}
}

// Violations returns descriptions of the calls that violated the node.Handler contract.
func (r *Recorder) Violations() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.violations)
}
