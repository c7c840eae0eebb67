package courier

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
)

// flushPollInterval is how often flush checks whether the last letter has been posted.
const flushPollInterval = 20 * time.Millisecond

// inBackground runs the work function in a new goroutine, and marks the Courier as busy until it is done. The
// function returns a callback, which is then run in the Courier's main goroutine.
func (co *Courier) inBackground(work func() (then func())) {
	co.busy = true
	co.work.Go(func() {
		then := work()
		co.results <- func() {
			co.busy = false
			then()
		}
	})
}

// postNext starts posting the next outgoing message to the Nostr relays, unless a post is already in progress.
//
// A letter without news is composed only when the rate limit has room beyond its reserve. News interrupt that wait. A
// chat posts one letter at a time, so one that is already composed inherits their priority.
func (co *Courier) postNext(ctx context.Context) {
	hasNews := co.snapshot().hasNews
	if co.hurry != nil && hasNews {
		co.hurry()
	}
	if co.busy || len(co.boxes) == 0 || !co.snapshot().due {
		return
	}
	box := co.boxes[len(co.boxes)-1].mail
	waiting, ready := ctx, box.Ready
	if !hasNews {
		waiting, ready = co.untilHurried(ctx), box.ReadyForRoutine
	}
	co.inBackground(func() func() {
		if ready(waiting) != nil {
			return func() {}
		}
		return func() { co.composeAndPost(ctx) }
	})
}

// untilHurried returns a context for the next background task, which ends when something urgent waits for that task.
func (co *Courier) untilHurried(ctx context.Context) context.Context {
	if co.hurry != nil {
		co.hurry() // releases the context of the last task
	}
	ctx, co.hurry = context.WithCancel(ctx)
	return ctx
}

// composeAndPost gets the chat's next outgoing letter (mailbox message) and posts it to the Nostr relays in the
// background. It then reports the outcome to the chat.
func (co *Courier) composeAndPost(ctx context.Context) {
	composed := new(*mailbox.Letter)
	if !co.doWithRetry(ctx, func(c *chat.Chat) { *composed = c.Mailbox().Writer().Compose() }) || *composed == nil {
		return
	}
	co.applyPlan(ctx, co.snapshot().plan)
	l := *composed
	at := slices.IndexFunc(co.boxes, func(b *openBox) bool { return b.ID == l.Box })
	if at < 0 {
		co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().Writer().Failed(l) })
		return
	}
	box := co.boxes[at]
	routine := co.untilHurried(ctx)
	if co.snapshot().hasNews {
		co.hurry()
	}
	co.inBackground(func() func() {
		report := (*mailbox.Writer).Posted
		toSpares := false
		err := co.ms.postInTurn(ctx, box.Relays, box.Spares, l.Annexes, routinely(routine))
		if err == nil {
			toSpares, err = box.mail.PostRoutine(ctx, routine, nostr.Secret(l.Secret), l.Raw)
		}
		if toSpares {
			report = (*mailbox.Writer).PostedToSpares
		}
		if err != nil {
			co.ms.cfg.Log.Debug("a letter was not posted", "chat", co.id.Short(), "err", err)
			report = (*mailbox.Writer).Failed
		}
		return func() { co.doWithRetry(ctx, func(c *chat.Chat) { report(c.Mailbox().Writer(), l) }) }
	})
}

// flush posts the chat's unsent data to its Nostr relays without the usual delay. It waits until that data and all
// responses to join requests are posted, or ctx ends.
func (co *Courier) flush(ctx context.Context) {
	for len(co.snapshot().plan.Boxes) > 0 {
		err := co.do(ctx, func(c *chat.Chat) { c.Mailbox().Writer().Flush() })
		if err != nil {
			return
		}
		if s := co.snapshot(); !s.due && s.slips[mailbox.Short] == nil && s.slips[mailbox.Responses] == nil {
			return
		}
		select {
		case <-ctx.Done():
		case <-time.After(flushPollInterval):
		}
	}
}
