package daemon

import (
	"context"
	"log/slog"
	"runtime"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/view/live"
)

// notifyRetryDelay is how long no notification is tried after one could not be shown: many computers
// have no desktop.
const notifyRetryDelay = time.Minute

// Notifier shows the system's notifications, one for each chat.
type Notifier interface {
	Show(chat string, notification demes.NotifyView) error
	Withdraw(chat string)
}

// BackupFailed is the kind of the notification that a scheduled backup has failed. It is of no chat.
const BackupFailed demes.NotifyKind = "backup failed"

// noticeSource is what notices need of a node.
type noticeSource interface {
	eventSource
	Account(context.Context) (demes.AccountView, error)
}

// eventSource is what follow needs of a node.
type eventSource interface {
	Skim(ctx context.Context, run string, since uint64) (<-chan demes.LiveEvent, bool)
}

// follow calls handle with each live event of a node, and resubscribes if it falls behind. It returns when the
// node closes.
func follow(ctx context.Context, node eventSource, handle func(demes.LiveEvent)) {
	for since, run := live.FromNow, ""; ; {
		events, _ := node.Skim(ctx, run, since)
		at := since
		for event := range events {
			since, run = event.Seq, event.Run
			handle(event)
		}
		if ctx.Err() != nil || since == at { // without an event in between, the node has closed; else this was too slow
			return
		}
	}
}

// chooser calls show for a notify event unless a page tells the user. It is api.Server.NotifyBySystem.
type chooser func(ctx context.Context, event demes.LiveEvent, unseen bool, show func() (shown bool))

// notices shows the system's notifications of one unlocked node. One goroutine uses it.
type notices struct {
	notifier Notifier
	log      *slog.Logger
	failed   time.Time       // when one could not be shown
	shown    map[string]bool // by chat
}

// showFrom shows the notifications that no page shows, and withdraws them when the node says so. When
// the node closes, it withdraws them all: a locked profile shows nothing.
func (n *notices) showFrom(ctx context.Context, node noticeSource, choose chooser, isHidden func() bool) {
	follow(ctx, node, func(event demes.LiveEvent) {
		if notification, is := event.Detail.(demes.NotifyView); is {
			choose(ctx, event, isHidden(), func() bool { return n.show(event.Chat, notification) })
		} else if event.Type == "withdraw" || event.Type == "deleted" {
			n.withdraw(event.Chat)
		} else if event.Type == "hello" || event.Type == "account" {
			n.notifyBackupFailure(ctx, node)
		}
	})
	for chat := range n.shown {
		n.withdraw(chat)
	}
}

// notifyBackupFailure shows a single notification while backups fail, however often they are retried, and
// withdraws it once they succeed.
func (n *notices) notifyBackupFailure(ctx context.Context, node noticeSource) {
	switch account, err := node.Account(ctx); {
	case err != nil:
	case !account.BackupFailed:
		n.withdraw("")
	case !n.shown[""]:
		n.show("", demes.NotifyView{Kind: BackupFailed, Silent: true})
	}
}

func (n *notices) show(chat string, notification demes.NotifyView) (shown bool) {
	if notification.Corrects && (!n.shown[chat] || runtime.GOOS == "darwin") { // there is nothing to replace, or no way to
		return false
	}
	if time.Since(n.failed) < notifyRetryDelay {
		return false
	}
	if err := n.notifier.Show(chat, notification); err != nil {
		n.failed = time.Now()
		n.log.Debug("no system notification could be shown", "error", err)
		return false
	}
	n.shown[chat] = true
	return true
}

func (n *notices) withdraw(chat string) {
	if n.shown[chat] {
		n.notifier.Withdraw(chat)
		delete(n.shown, chat)
	}
}
