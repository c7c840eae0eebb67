package links

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
)

// An overloaded node sets up its links late. That causes more dials and visits (probes for partitions), whose
// handshakes add to the load. So it rate-limits both while it lags (spec/log.md#adverts).
const (
	// maxLag is how long a timer or a frame may wait for its chat before the node counts as overloaded. It is half the
	// time after which a link without frames causes a visit.
	maxLag = 500 * time.Millisecond
	// overloadDuration is how long the node counts as overloaded after such a wait, in ms.
	overloadDuration = 5_000
	// overloadInterval is the time between two dials, or two visits, of an overloaded node.
	overloadInterval = 500 * time.Millisecond
	// overloadBurst lets a small chat reconnect at once after a single stall, such as the computer's sleep.
	overloadBurst = 8
)

// overload records whether the node lags, and holds the rate limits that apply meanwhile. Dials and visits queue
// separately, so that dials of many absent devices cannot keep a partition from healing.
type overload struct {
	until         atomic.Int64 // Mono ms
	dials, visits throttle
}

// throttle is a queue with a rate limit. Only its first waiter reserves a token, so the others can pass as soon as
// the overload ends.
type throttle struct {
	first   chan struct{} // semaphore, held by the first waiter
	limiter *rate.Limiter
}

func newThrottle() throttle {
	return throttle{first: make(chan struct{}, 1), limiter: rate.NewLimiter(rate.Every(overloadInterval), overloadBurst)}
}

// RecordLag records how long a due timer or a received frame has waited for its chat.
func (t *Table) RecordLag(lag time.Duration) {
	if lag > maxLag {
		t.overload.until.Store(t.now().Mono + overloadDuration)
	}
}

// AwaitDial blocks until the transport may dial a device. It returns an error if ctx ends first. A chat's host and
// the voters that it monitors are never delayed, because failover depends on their links.
func (t *Table) AwaitDial(ctx context.Context, device demes.DeviceID) error {
	if !t.isOverloaded() || t.isCouncilPeer(device) {
		return nil
	}
	return t.await(ctx, t.overload.dials)
}

// AwaitVisit blocks until the node may start a visit. It returns an error if ctx ends first.
func (t *Table) AwaitVisit(ctx context.Context) error { return t.await(ctx, t.overload.visits) }

// await waits in a queue until its rate limit allows one more event, or the overload has ended.
func (t *Table) await(ctx context.Context, queue throttle) error {
	select {
	case queue.first <- struct{}{}:
		defer func() { <-queue.first }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if !t.isOverloaded() {
		return nil
	}
	return queue.limiter.Wait(ctx)
}

func (t *Table) isOverloaded() bool { return t.now().Mono < t.overload.until.Load() }

// isCouncilPeer reports whether any chat monitors the heartbeats of a device, as its host or as a Raft voter.
func (t *Table) isCouncilPeer(device demes.DeviceID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.chats, func(c *Chat) bool { return slices.Contains(c.council, device) })
}
