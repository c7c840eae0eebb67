// Package realtime buffers the packets that running mini apps exchange until the UI fetches them. A channel exists
// only in memory, and only while the UI listens.
package realtime

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
)

const (
	// maxChannels limits the apps that listen at once. It equals the number that can run.
	maxChannels = 8
	// maxBuffered limits the bytes buffered in a channel. The oldest packets are evicted.
	maxBuffered = 2 << 20
	// packetOverhead is charged per packet in addition to its data, so that small packets are limited too.
	packetOverhead = 2 << 10

	// The token bucket for sending: burst bytes at once, then bytesPerSecond, which is 250 small packets. The limit
	// leaves room for chat frames, which share the links.
	burst          = 1 << 20
	bytesPerSecond = 512 << 10

	// ListenTimeout is how long Listen waits for a packet.
	ListenTimeout = 10 * time.Second
	// idleTimeout is how long a channel stays open after a call of Listen. A listening UI calls again at once.
	idleTimeout = 2 * ListenTimeout
)

// App identifies a mini app by its chat and message.
type App struct {
	Chat    demes.ChatID
	Message demes.EventID
}

// Channels holds the realtime channels of a node. It is safe for concurrent use, and the zero value is ready to
// use.
type Channels struct {
	mu      sync.Mutex
	open    map[App]*channel
	limiter *rate.Limiter // of the bytes that all apps send; nil until the first packet
}

type channel struct {
	packets     [][]byte
	bytes       int
	next        uint64        // number of the next packet, starting at 1
	arrived     chan struct{} // closed when the next packet arrives
	idleTimer   *time.Timer
	announcedAt time.Time // when the channel was last announced to other devices
}

// ErrTooMany is returned when a new channel would exceed maxChannels.
var ErrTooMany = demes.Problem(demes.CodeTooMany, "Too many apps are running", "Close some of the apps.")

// MaySend reports whether the rate limit allows sending a packet of size bytes now, and consumes the tokens if so.
func (cs *Channels) MaySend(size int) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.limiter == nil {
		cs.limiter = rate.NewLimiter(bytesPerSecond, burst)
	}
	return cs.limiter.AllowN(time.Now(), size+packetOverhead)
}

// IsOpen reports whether the UI on this device is listening for the mini app's realtime packets.
func (cs *Channels) IsOpen(app App) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return cs.open[app] != nil
}

// ShouldAnnounce reports whether it is time to notify other devices that this device is listening for a mini app's
// packets. It returns true while the app has no listener yet, and afterwards at most once per ListenTimeout/2.
func (cs *Channels) ShouldAnnounce(app App) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c := cs.open[app]
	if c == nil {
		return true
	}
	due := time.Since(c.announcedAt) >= ListenTimeout/2
	if due {
		c.announcedAt = time.Now()
	}
	return due
}

// Deliver buffers a packet for the app's listeners and wakes them. The packet is dropped if there are none.
func (cs *Channels) Deliver(app App, data []byte) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c := cs.open[app]
	if c == nil {
		return
	}
	c.packets, c.bytes, c.next = append(c.packets, data), c.bytes+len(data)+packetOverhead, c.next+1
	for c.bytes > maxBuffered {
		c.bytes -= len(c.packets[0]) + packetOverhead
		c.packets[0] = nil
		c.packets = c.packets[1:]
	}
	close(c.arrived)
	c.arrived = make(chan struct{})
}

// Listen long-polls for a mini app's realtime packets, waiting up to ListenTimeout if none is buffered. Packets
// are numbered: from is the first number wanted, and next is the value to pass in the following call. If from is
// 0, it subscribes and returns at once.
func (cs *Channels) Listen(ctx context.Context, app App, from uint64) (packets [][]byte, next uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, ListenTimeout)
	defer cancel()
	for {
		packets, next, came, err := cs.poll(app, from)
		if err != nil || next != from {
			return packets, next, err
		}
		select {
		case <-came:
		case <-ctx.Done():
			return nil, next, nil
		}
	}
}

// poll returns a mini app's buffered packets with sequence numbers of at least minSeq, without blocking. It also
// returns the number of the next packet, and a channel that is closed when that packet arrives. It creates the
// app's buffer if necessary, and resets the buffer's idle timer.
func (cs *Channels) poll(app App, minSeq uint64) (packets [][]byte, next uint64, came <-chan struct{}, _ error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c := cs.open[app]
	if c == nil {
		if len(cs.open) >= maxChannels {
			return nil, 0, nil, ErrTooMany
		}
		c = cs.add(app)
	}
	c.idleTimer.Reset(idleTimeout)
	if minSeq != 0 && minSeq < c.next {
		packets = append(packets, c.packets[len(c.packets)-int(min(c.next-minSeq, uint64(len(c.packets)))):]...)
	}
	return packets, c.next, c.arrived, nil
}

// add creates the packet buffer of a mini app. The buffer is discarded after idleTimeout without a poll. cs.mu
// must be held.
func (cs *Channels) add(app App) *channel {
	if cs.open == nil {
		cs.open = map[App]*channel{}
	}
	cs.open[app] = &channel{next: 1, arrived: make(chan struct{}), idleTimer: time.AfterFunc(idleTimeout, func() {
		cs.mu.Lock()
		defer cs.mu.Unlock()
		delete(cs.open, app)
	})}
	return cs.open[app]
}
