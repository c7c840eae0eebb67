package runner

import (
	"context"
	"sync"
	"time"
)

// backpressureTimeout is the longest that a caller is blocked for writing faster than the group can follow.
const backpressureTimeout = time.Second

// backpressure slows down callers while a chat has a backlog of the user's outgoing messages.
type backpressure struct {
	mu      sync.Mutex
	cleared chan struct{} // closed when the backlog has cleared; nil: there is none
}

// set records whether there is a backlog. Once it has cleared, the blocked callers go on.
func (b *backpressure) set(isBacklogged bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case isBacklogged && b.cleared == nil:
		b.cleared = make(chan struct{})
	case !isBacklogged && b.cleared != nil:
		close(b.cleared)
		b.cleared = nil
	}
}

// wait blocks while there is a backlog, for at most backpressureTimeout.
func (b *backpressure) wait(ctx context.Context) {
	b.mu.Lock()
	cleared := b.cleared
	b.mu.Unlock()
	if cleared == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, backpressureTimeout)
	defer cancel()
	select {
	case <-cleared:
	case <-ctx.Done():
	}
}
