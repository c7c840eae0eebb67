package node

import (
	"context"
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

const (
	// leaveTimeout limits how long Close waits for the members to remove this device from chats that its user has
	// left.
	leaveTimeout = 3 * time.Second
	// handoverTimeout limits how long Close waits for other members to take over as hosts.
	handoverTimeout = 2 * time.Second
	// closePollInterval is the polling interval of both waits.
	closePollInterval = 20 * time.Millisecond
)

// Close shuts the node down gracefully. It finishes leaving the chats that the user has left, transfers this
// device's Raft leaderships, and notifies the members. Killing the process is safe too; the members then notice
// later.
func (n *Node) Close(ctx context.Context) error {
	if !n.chats.close() {
		return nil // Close was already called
	}
	n.finishStart()
	n.calls.Close()
	n.backups.Close()
	n.StopSchedule()
	n.power.close()
	n.announcer.close()
	n.mover.Close()
	n.serverRequests.Close()
	n.deviceUpdates.Close()
	n.accountSync.Close()
	n.linker.Close()
	n.joins.Close()
	n.visits.close()
	n.reopener.close()
	n.awaitLeaves(ctx)
	n.FlushMail(ctx)
	n.handOver(ctx)
	for _, r := range n.allRunners() {
		r.stop()
	}
	for _, r := range n.allRunners() {
		<-r.done
	}
	n.mail.Close()
	n.waking.Close()
	n.feeds.Close()
	n.publisher.close()
	n.dialer.Close()
	var err error
	if n.drive != nil {
		err = n.drive.Close()
	}
	err = errors.Join(err, n.transport.Close(), n.CloseImports())
	n.writer.close()
	n.hub.Close()
	return errors.Join(err, n.store.Close())
}

// awaitLeaves waits up to leaveTimeout for the members to remove this device from chats that its user has left.
func (cs *chats) awaitLeaves(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	for _, r := range cs.allRunners() {
		pollWhile(ctx, func() (again bool) {
			leaving, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (bool, error) { return c.LeavingNow(), nil })
			return err == nil && leaving
		})
	}
}

// handOver transfers this device's Raft leadership in every chat to another member, waiting up to handoverTimeout.
// Then it notifies the members of all chats of the shutdown.
func (cs *chats) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	all := cs.allRunners()
	pollWhile(ctx, func() (again bool) {
		for _, r := range all {
			var busy bool // only the chat's goroutine uses it
			still, err := submitToRunner(ctx, r, func(c *chat.Chat, now demes.Now) error {
				busy = c.At(now).Hosting().Depart()
				return nil
			}, func(*chat.Chat) (bool, error) { return busy, nil })
			again = again || err == nil && still
		}
		return again
	})
	for _, r := range all {
		_ = r.mutate(ctx, func(c *chat.Chat, now demes.Now) error {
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

// FlushMail posts at once what waits for a later letter, because the process may end without notice. It returns when
// that is done, or after a timeout.
func (n *Node) FlushMail(ctx context.Context) {
	n.accountSync.Sync(ctx)
	n.mail.Flush(ctx)
}
