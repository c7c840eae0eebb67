package node

import (
	"context"
	"errors"
)

// Close shuts the node down gracefully. It finishes leaving the chats that the user has left, transfers this
// device's Raft leaderships, and notifies the members. Killing the process is safe too; the members then notice
// later.
func (n *Node) Close(ctx context.Context) error {
	if !n.chats.RefuseRequests() {
		return nil // Close was already called
	}
	n.chats.FinishStart()
	n.calls.Close()
	n.BackupRunner().Close()
	n.StopSchedule()
	n.power.close()
	n.rounds.Close()
	n.mover.Close()
	n.serverRequests.Close()
	n.deviceUpdates.Close()
	n.document.Syncer().Close()
	n.linker.Close()
	n.joins.Close()
	n.chats.Stop(ctx, n.FlushMail)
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
	n.chats.Close()
	n.hub.Close()
	return errors.Join(err, n.store.Close())
}

// FlushMail posts at once what waits for a later letter, because the process may end without notice. It returns when
// that is done, or after a timeout.
func (n *Node) FlushMail(ctx context.Context) {
	n.document.Syncer().Sync(ctx)
	n.mail.Flush(ctx)
}
