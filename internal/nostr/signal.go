package nostr

import (
	"context"
	"math"
	"time"
)

// forever is a wait without a time limit.
const forever = time.Duration(math.MaxInt64)

// A signal wakes one goroutine so that it rechecks its state. Repeated signals coalesce.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// wait blocks until s is raised, d has passed or ctx ends. It returns false if ctx has ended.
func (s signal) wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-s:
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// sleep blocks for d or until ctx ends. It returns false if ctx has ended.
func sleep(ctx context.Context, d time.Duration) bool { return signal(nil).wait(ctx, d) }

// wallClock returns the current time without its monotonic reading, so that durations include the time for which
// the computer was suspended.
func wallClock() time.Time { return time.Now().Round(0) }
