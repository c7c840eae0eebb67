// Package rounds runs a node's periodic jobs, such as sending offers, on one timer. So an idle node wakes up once for all.
package rounds

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// interval is the time between two rounds.
	interval = 2 * time.Second
	// hurriedInterval replaces it for hurryTime after a round was requested. The user may be about to close the page.
	hurriedInterval = interval / 4
	hurryTime       = 10 * time.Second
	// turnTimeout is how long a job holds up the next one.
	turnTimeout = 250 * time.Millisecond
)

// Config says what a round does.
type Config struct {
	// HandleMailed begins each round, and handles the frames that letters have brought. It must not wait for the network.
	// It returns false if one is left for the next round.
	HandleMailed func(context.Context) (isDone bool)
	// Jobs follow in their order. One that exceeds turnTimeout goes on beside the others, and is skipped until it returns.
	Jobs []func(context.Context)
	// OnOver is called when a requested round is over.
	OnOver func()
}

// Rounds runs the jobs. It is safe for concurrent use.
type Rounds struct {
	wake                chan struct{}
	requested, finished atomic.Uint64
	cancel              context.CancelFunc
	running             sync.WaitGroup
}

// New returns rounds that can be requested. None runs before Start.
func New() *Rounds { return &Rounds{wake: make(chan struct{}, 1)} }

// Start begins the rounds.
func (r *Rounds) Start(cfg Config) {
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	r.running.Go(func() { r.run(ctx, cfg) })
}

// Close cancels the jobs, and waits for them.
func (r *Rounds) Close() {
	r.cancel()
	r.running.Wait()
}

// Request starts a round soon, and returns its number.
func (r *Rounds) Request() (round uint64) {
	round = r.requested.Add(1)
	select {
	case r.wake <- struct{}{}:
	default:
	}
	return round
}

// IsOver reports whether a round has handled all frames that were queued before it was requested.
func (r *Rounds) IsOver(round uint64) bool { return r.finished.Load() >= round }

func (r *Rounds) run(ctx context.Context, cfg Config) {
	timer := time.NewTimer(timing.Until(interval))
	defer timer.Stop()
	var workers []*worker
	for _, job := range cfg.Jobs {
		w := newWorker()
		workers = append(workers, w)
		r.running.Go(func() { w.run(ctx, job) })
	}
	for hurryUntil := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
			hurryUntil = time.Now().Add(hurryTime)
		case <-timer.C:
		}
		round := r.requested.Load()
		isDone := cfg.HandleMailed(ctx)
		for _, w := range workers {
			w.takeTurn(ctx)
		}
		if isDone && r.finished.Swap(round) != round {
			cfg.OnOver()
		}
		if time.Now().Before(hurryUntil) {
			timer.Reset(hurriedInterval)
		} else {
			timer.Reset(timing.Until(interval))
		}
	}
}

// worker is the goroutine of one job.
type worker struct {
	start, done chan struct{}

	// Only the goroutine of the rounds uses these.
	timeout *time.Timer
	isBusy  bool // done has not been received since the last start
}

func newWorker() *worker {
	return &worker{start: make(chan struct{}, 1), done: make(chan struct{}, 1), timeout: time.NewTimer(turnTimeout)}
}

func (w *worker) run(ctx context.Context, job func(context.Context)) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.start:
			job(ctx)
			w.done <- struct{}{}
		}
	}
}

// takeTurn starts the job unless it still runs, and waits for it up to turnTimeout.
func (w *worker) takeTurn(ctx context.Context) {
	if w.isBusy {
		select {
		case <-w.done:
		default:
			return
		}
	}
	w.isBusy = true
	w.start <- struct{}{}
	w.timeout.Reset(turnTimeout)
	defer w.timeout.Stop()
	select {
	case <-w.done:
		w.isBusy = false
	case <-w.timeout.C:
	case <-ctx.Done():
	}
}
