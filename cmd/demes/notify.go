package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
)

// notifyAgain is how long no notification is tried after one could not be shown: many computers
// have no desktop.
const notifyAgain = time.Minute

// notifier shows a system notification.
type notifier func(title, text string) error

// notifyFrom shows the notifications of a node while no page is open that shows them. It
// returns when the node closes.
func notifyFrom(ctx context.Context, node api.Node, pages func() int, show notifier, log *slog.Logger) {
	var failed time.Time // when one could not be shown
	for since, run := api.FromNow, ""; ; {
		events, _ := node.Live(ctx, run, since)
		at := since
		for event := range events {
			since, run = event.Seq, event.Run
			if told, is := event.Detail.(demes.NotifyView); is && pages() == 0 && time.Since(failed) >= notifyAgain {
				if err := show(notification(told)); err != nil {
					failed = time.Now()
					log.Debug("no system notification could be shown", "error", err)
				}
			}
		}
		if ctx.Err() != nil || since == at { // without an event in between, the node has closed; else this was too slow
			return
		}
	}
}

// notification is the title and the text of a system notification.
func notification(n demes.NotifyView) (title, text string) {
	if n.Disappears { // the system keeps notifications
		n.Text = "a disappearing message"
	}
	text = plain(n.From + ": " + n.Text)
	if n.Change != nil {
		text = plain(n.Change.Sentence())
	}
	if n.Count > 1 {
		text = fmt.Sprintf("%d new messages, the last one from %s", n.Count, text)
	}
	return plain(n.Title), text
}
