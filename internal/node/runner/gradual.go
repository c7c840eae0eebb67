package runner

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// headStart bounds how long the other chats wait for the first one to read its mailbox.
	headStart = 3 * time.Second
	// drawTime lets the page draw what the first chat has read.
	drawTime = 300 * time.Millisecond
	// firstTurnTimeout bounds how long a chat holds up the next one.
	firstTurnTimeout = 5 * time.Second
)

// Gradual makes a node with one thread start its chats one at a time. New returns before they run. A call about one
// chat starts that chat at once, and a call about all of them waits, so every answer is complete.
type Gradual struct {
	First demes.ChatID // runs alone until it has read its mailbox; may be zero or unknown
	Yield func()       // is called between two chats, and returns once waiting requests have been handed over
}

// starter starts the stored chats.
type starter struct {
	done   chan struct{} // closed when all run; nil: they did from the beginning
	cancel context.CancelFunc
}

// Start starts the stored chats: all at once, or as how says.
func (cs *Set) Start(how *Gradual) {
	cs.writer = newWriter(cs.cfg.Store)
	cs.visits.open(cs)
	cs.reopener.open(cs)
	all := cs.listed()
	if how == nil {
		for _, r := range all {
			r.start()
		}
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	cs.mu.Lock()
	cs.starter = starter{done, cancel}
	cs.mu.Unlock()
	go func() {
		defer close(done)
		cs.startInTurn(ctx, all, how)
	}()
}

// AwaitFirstTurns blocks until the chats that have started at once have cached their members and relays, which calls
// about all chats rely on.
func (cs *Set) AwaitFirstTurns() {
	ctx, cancel := context.WithTimeout(context.Background(), firstTurnTimeout)
	defer cancel()
	for _, r := range cs.listed() {
		awaitClosed(ctx, r.running.done, firstTurnTimeout)
	}
}

// startInTurn starts the first chat, then the newest, and the requests last. When ctx ends, it starts the rest at once.
func (cs *Set) startInTurn(ctx context.Context, all []*Runner, how *Gradual) {
	if first := cs.Lookup(how.First); first != nil && first.mayStartEarly() {
		first.start()
		awaitClosed(ctx, first.caughtUp.done, headStart)
		timing.Sleep(ctx, drawTime)
	}
	slices.Reverse(all)
	requests := slices.DeleteFunc(slices.Clone(all), (*Runner).mayStartEarly)
	others := slices.DeleteFunc(all, func(r *Runner) bool { return slices.Contains(requests, r) })
	for _, r := range slices.Concat(others, requests) {
		r.start()
		awaitClosed(ctx, r.running.done, firstTurnTimeout)
		if ctx.Err() == nil {
			how.Yield()
		}
	}
}

// mayStartEarly reports whether a chat does without the others. A request needs them to tell whether it is a stranger's.
func (r *Runner) mayStartEarly() bool { return !r.cfg.Consent.IsRequest(r.ID) }

// starting returns a channel that is closed when all stored chats run, or nil if they never had to wait.
func (cs *Set) starting() <-chan struct{} {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	return cs.starter.done
}

// AwaitAll blocks until all stored chats run. A chat's goroutine must not call it.
func (cs *Set) AwaitAll() {
	if done := cs.starting(); done != nil {
		<-done
	}
}

// startEarly starts a stored chat ahead of its turn, and blocks until it runs. It accepts nil.
func (cs *Set) startEarly(r *Runner) {
	done := cs.starting()
	if r == nil || !r.isDeferred || done == nil {
		return
	}
	if r.mayStartEarly() {
		r.start()
	}
	select {
	case <-r.running.done:
	case <-done:
	}
}

// FinishStart starts at once the chats that still wait.
func (cs *Set) FinishStart() {
	if cs.starting() != nil {
		cs.starter.cancel()
		cs.AwaitAll()
	}
}

// reportProgress tells the starter how far a chat has got. The chat's goroutine calls it after each turn.
func (r *Runner) reportProgress() {
	defer r.running.set()
	if !r.isDeferred || r.caughtUp.isSet {
		return
	}
	if !r.running.isSet && r.broken == nil && r.Feed.Last().ID == "" { // other goroutines read that view
		r.guard(func() bool { r.Feed.Build(r.chat); return true })
	}
	if r.broken != nil || r.chat.Mailbox().State() != demes.MailUpdating {
		r.caughtUp.set()
	}
}

// latch is a flag that one goroutine sets, and others wait for.
type latch struct {
	done  chan struct{}
	isSet bool // only for the goroutine that sets it
}

func newLatch() latch { return latch{done: make(chan struct{})} }

func (l *latch) set() {
	if !l.isSet {
		l.isSet = true
		close(l.done)
	}
}

// awaitClosed blocks until done is closed, ctx ends or the timeout passes.
func awaitClosed(ctx context.Context, done <-chan struct{}, timeout time.Duration) {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-done:
	case <-ctx.Done():
	case <-timer.C:
	}
}
