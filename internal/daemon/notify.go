package daemon

import (
	"context"
	"log/slog"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/live"
)

// notifyAgain is how long no notification is tried after one could not be shown: many computers
// have no desktop.
const notifyAgain = time.Minute

// eventSource is what notifyFrom needs of a node.
type eventSource interface {
	Live(ctx context.Context, run string, since uint64) (<-chan demes.LiveEvent, bool)
}

// notifyFrom shows the notifications of a node while no page is open that shows them. It
// returns when the node closes.
func notifyFrom(ctx context.Context, node eventSource, pages func() int, show func(demes.NotifyView) error, log *slog.Logger) {
	var failed time.Time // when one could not be shown
	for since, run := live.FromNow, ""; ; {
		events, _ := node.Live(ctx, run, since)
		at := since
		for event := range events {
			since, run = event.Seq, event.Run
			if told, is := event.Detail.(demes.NotifyView); is && pages() == 0 && time.Since(failed) >= notifyAgain {
				if err := show(told); err != nil {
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
