package courier

import (
	"context"
	"slices"

	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// slipPost is the last slip that the courier has begun to post in a lane.
type slipPost struct {
	slip   *mailbox.Slip
	cancel context.CancelFunc
	done   chan struct{}

	mayBePublic bool // the user allowed public relays when it began
}

func (p slipPost) isRunning() bool {
	select {
	case <-p.done:
		return false
	default:
		return p.slip != nil
	}
}

// postSlips starts posting the next slip of each lane. It cancels a post that the chat has withdrawn.
func (co *Courier) postSlips(ctx context.Context) {
	for lane := range mailbox.Lanes {
		last := co.slipPosts[lane]
		isRunning := last.isRunning() // before the snapshot, which then has the result
		next := co.snapshot().slips[lane]
		lostConsent := last.mayBePublic && !co.ms.Allowed()
		switch {
		case isRunning && (last.slip != next || lostConsent):
			last.cancel()
		case !isRunning && next != nil && co.snapshot().isEnabled:
			co.slipPosts[lane] = co.postSlip(ctx, lane, next)
		}
	}
}

// postSlip posts a slip in the background, and reports the result to the chat.
func (co *Courier) postSlip(ctx context.Context, lane mailbox.Lane, s *mailbox.Slip) slipPost {
	posting, cancel := context.WithCancel(ctx)
	p := slipPost{s, cancel, make(chan struct{}), co.ms.Allowed()}
	post := routinely(context.Background())
	switch {
	case s.IsUrgent:
		post = (*nostr.Box).Post
	case lane == mailbox.Bulk:
		post = (*nostr.Box).PostBulk
	}
	letters := append(slices.Clone(s.Annexes), mailbox.Annex{Secret: s.Secret, Raw: s.Raw})
	co.work.Go(func() {
		defer co.signal()
		defer close(p.done)
		defer cancel()
		err := co.ms.postInTurn(posting, s.Relays, s.Spares, letters, post)
		co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().Slips(lane).Done(c.Facts().Now(), s, err == nil) })
	})
	return p
}

// sayFarewell tells the chat's members that this device stops using mailboxes. It waits until that is posted or has
// failed, or ctx ends.
func (co *Courier) sayFarewell(ctx context.Context) {
	if co.ms.HasServer(co.snapshot().relays) { // it goes on using that
		return
	}
	isWaiting := co.do(ctx, func(c *chat.Chat) { c.Mailbox().SayFarewell() }) == nil
	for isWaiting && co.snapshot().slips[mailbox.Short] != nil {
		isWaiting = timing.Sleep(ctx, flushPollInterval)
	}
}
