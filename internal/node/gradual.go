package node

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

// startChats starts the stored chats: all at once, or as how says.
func (cs *chats) startChats(how *Gradual) {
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

// awaitFirstTurns blocks until the chats that have started at once have cached their members and relays, which calls
// about all chats rely on.
func (cs *chats) awaitFirstTurns() {
	ctx, cancel := context.WithTimeout(context.Background(), firstTurnTimeout)
	defer cancel()
	for _, r := range cs.listed() {
		awaitClosed(ctx, r.running.done, firstTurnTimeout)
	}
}

// startInTurn starts the first chat, then the newest, and the requests last. When ctx ends, it starts the rest at once.
func (cs *chats) startInTurn(ctx context.Context, all []*runner, how *Gradual) {
	if first := cs.lookup(how.First); first != nil && first.mayStartEarly() {
		first.start()
		awaitClosed(ctx, first.caughtUp.done, headStart)
		timing.Sleep(ctx, drawTime)
	}
	slices.Reverse(all)
	requests := slices.DeleteFunc(slices.Clone(all), (*runner).mayStartEarly)
	others := slices.DeleteFunc(all, func(r *runner) bool { return slices.Contains(requests, r) })
	for _, r := range slices.Concat(others, requests) {
		r.start()
		awaitClosed(ctx, r.running.done, firstTurnTimeout)
		if ctx.Err() == nil {
			how.Yield()
		}
	}
}

// mayStartEarly reports whether a chat does without the others. A request needs them to tell whether it is a stranger's.
func (r *runner) mayStartEarly() bool { return !r.consent.IsRequest(r.id) }

// starting returns a channel that is closed when all stored chats run, or nil if they never had to wait.
func (cs *chats) starting() <-chan struct{} {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	return cs.starter.done
}

// awaitAll blocks until all stored chats run. A chat's goroutine must not call it.
func (cs *chats) awaitAll() {
	if done := cs.starting(); done != nil {
		<-done
	}
}

// startEarly starts a stored chat ahead of its turn, and blocks until it runs. It accepts nil.
func (cs *chats) startEarly(r *runner) {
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

// finishStart starts at once the chats that still wait.
func (cs *chats) finishStart() {
	if cs.starting() != nil {
		cs.starter.cancel()
		cs.awaitAll()
	}
}

// reportProgress tells the starter how far a chat has got. The chat's goroutine calls it after each turn.
func (r *runner) reportProgress() {
	defer r.running.set()
	if !r.isDeferred || r.caughtUp.isSet {
		return
	}
	if !r.running.isSet && r.broken == nil && r.feed.Last().ID == "" { // other goroutines read that view
		r.guard(func() bool { r.feed.Build(r.chat); return true })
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
