package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// announceInterval is the time between two rounds of announcements.
	announceInterval = 2 * time.Second
	// hurriedInterval replaces it for hurryTime after a round was requested. The user may be about to close the page.
	hurriedInterval = announceInterval / 4
	hurryTime       = 10 * time.Second
	// reannounceInterval is the time after which a chat is announced again to a device that has not joined it yet.
	reannounceInterval = time.Minute
	// MaxBrought keeps a peer from flooding the chat list. Direct invitations are refused from a peer that already
	// shares this many chats with this device.
	MaxBrought = 32
)

// announcer prompts other devices to join chats, and handles such prompts from other devices. It prompts people
// who are invited directly (offers.go), the user's own devices (account_parts.go, follow.go),
// and the remaining devices of a person who has revoked one (vacancies.go).
type announcer struct {
	chats  *chats
	cancel context.CancelFunc
	done   chan struct{}

	// Only the announcer's goroutine uses these fields.
	sent         timing.Repeats           // when each announcement was last sent
	placesMailed map[vacancy]demes.ChatID // the chat in whose mailbox each offer is queued
	placesSeen   map[vacancy]demes.ChatID // in the last round
	sweepShelfAt int64                    // Mono ms
	isUnfinished bool                     // this round has left a mailed frame for the next

	joins atomic.Pointer[join.Joins] // nil: the node is still opening
}

func newAnnouncer(cs *chats) *announcer {
	return &announcer{chats: cs, done: make(chan struct{})}
}

// start launches the goroutine that periodically prompts other devices to join chats. From then on, this device
// also accepts such prompts.
func (a *announcer) start(joins *join.Joins) {
	a.joins.Store(joins)
	ctx, cancel := context.WithCancel(context.Background())
	a.cancel = cancel
	go a.run(ctx)
}

// close stops the announcer's goroutine and waits for it to exit.
func (a *announcer) close() {
	a.cancel()
	<-a.done
}

func (a *announcer) run(ctx context.Context) {
	defer close(a.done)
	timer := time.NewTimer(timing.Until(announceInterval))
	defer timer.Stop()
	for hurryUntil := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-a.chats.rounds.wake:
			hurryUntil = time.Now().Add(hurryTime)
		case <-timer.C:
		}
		round := a.chats.rounds.requested.Load()
		a.isUnfinished = false
		a.announce(ctx)
		if !a.isUnfinished {
			a.finishRound(round)
		}
		a.chats.purgeDeleted() // on this timer, so that an idle node wakes up no more often
		if time.Now().Before(hurryUntil) {
			timer.Reset(hurriedInterval)
		} else {
			timer.Reset(timing.Until(announceInterval))
		}
	}
}

// finishRound notifies the chats that wait for a round.
func (a *announcer) finishRound(round uint64) {
	if a.chats.rounds.finished.Swap(round) != round {
		a.chats.wakeAll()
	}
}

// rounds lets other goroutines start a round of the announcer, and tell when that is over.
type rounds struct {
	wake                chan struct{}
	requested, finished atomic.Uint64
}

// request starts a round soon, and returns its number.
func (r *rounds) request() (round uint64) {
	round = r.requested.Add(1)
	select {
	case r.wake <- struct{}{}:
	default:
	}
	return round
}

func (r *rounds) isOver(round uint64) bool { return r.finished.Load() >= round }

// handleRevocation reacts to the news that a device was removed from its account. It wakes every chat to apply the
// revocation, and immediately retries this device's pending attempts to rejoin chats.
func (a *announcer) handleRevocation() {
	a.chats.wakeAll()
	if joins := a.joins.Load(); joins != nil {
		joins.SendRevocations()
	}
}

// isDue reports whether the named recurring request may be sent to the given device now: either it was never sent,
// or the pause has elapsed since the last send. The pause backs off while the device sleeps. It records no send.
func (a *announcer) isDue(name string, to demes.DeviceID, pause time.Duration) bool {
	return a.sent.IsDue(name, a.chats.now().Mono, pause, a.chats.sleepCheck(to))
}

// announce runs one round of the periodic work that brings devices into chats. It accepts and delivers queued
// invitations, and prompts devices to join the chats that they are missing.
func (a *announcer) announce(ctx context.Context) {
	a.chats.serverRequests.Review(ctx)
	a.chats.mover.Review(ctx)
	defer a.reviewAccountFiles(ctx) // last, since it may wait for a server
	a.applyMailedSyncs(ctx)
	a.acceptMailedOffers(ctx)
	a.chats.reviewPrepared(ctx) // after the offers, which may need the secrets that it evicts
	a.chats.resumeFoundings(ctx)
	a.chats.adoptStrandedGuests(ctx)
	if err := a.chats.offers.Send(ctx); err != nil {
		a.chats.log.Warn("an offer stays open", "err", err)
		return
	}
	a.offerVacancies(ctx)
	a.exchangeVacanciesByMail(ctx)
	for _, r := range a.chats.runners() {
		a.notifyFollowers(ctx, r)
	}
	a.chats.accountSync.Sync(ctx)
}
