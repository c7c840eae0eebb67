package runner

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

const (
	// leaveTimeout limits how long Stop waits for the members to remove this device from chats that its user has
	// left.
	leaveTimeout = 3 * time.Second
	// handoverTimeout limits how long Stop waits for other members to take over as hosts.
	handoverTimeout = 2 * time.Second
	// closePollInterval is the polling interval of both waits.
	closePollInterval = 20 * time.Millisecond
)

// Stop ends all chats gracefully. It calls flush once the leaves are complete, before the hosts hand over.
func (cs *Set) Stop(ctx context.Context, flush func(context.Context)) {
	cs.visits.close()
	cs.reopener.close()
	cs.awaitLeaves(ctx)
	flush(ctx)
	cs.handOver(ctx)
	for _, r := range cs.AllWithDeleted() {
		r.stop()
	}
	for _, r := range cs.AllWithDeleted() {
		<-r.done
	}
}

// Close erases deleted data one last time. Call it after Stop, when nothing else writes to the store.
func (cs *Set) Close() { cs.writer.close() }

// awaitLeaves waits up to leaveTimeout for the members to remove this device from chats that its user has left.
func (cs *Set) awaitLeaves(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	for _, r := range cs.AllWithDeleted() {
		pollWhile(ctx, func() (again bool) {
			leaving, err := r.Query(ctx, nil, func(c *chat.Chat) (bool, error) { return c.LeavingNow(), nil })
			return err == nil && leaving
		})
	}
}

// handOver transfers this device's Raft leadership in every chat to another member, waiting up to handoverTimeout.
// Then it notifies the members of all chats of the shutdown.
func (cs *Set) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	all := cs.AllWithDeleted()
	pollWhile(ctx, func() (again bool) {
		for _, r := range all {
			var busy bool // only the chat's goroutine uses it
			still, err := r.Query(ctx, func(c *chat.Chat, now demes.Now) error {
				busy = c.At(now).Hosting().Depart()
				return nil
			}, func(*chat.Chat) (bool, error) { return busy, nil })
			again = again || err == nil && still
		}
		return again
	})
	for _, r := range all {
		_ = r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error {
			c.Links().SendGoodbye(now)
			return nil
		})
	}
}

// pollWhile calls check every closePollInterval until it returns false or ctx ends.
func pollWhile(ctx context.Context, check func() (again bool)) {
	pause := time.NewTicker(closePollInterval)
	defer pause.Stop()
	for ctx.Err() == nil && check() {
		select {
		case <-pause.C:
		case <-ctx.Done():
		}
	}
}
