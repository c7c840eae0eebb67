// Package runner runs the chats of one profile, each in a goroutine of its own.
//
// A chat performs no I/O. It returns its effects as a session.Output, and Runner.handleOutput executes them in the only
// safe order: persist, then send, then publish to the UI. A Runner receives frames and operations (reads and changes
// from other goroutines) through its inbox. All chats persist through one writer, which groups their batches into one
// transaction. What other components do in a turn is a Part.
//
//	transport ─▶ Set.Deliver ─▶ inbox ─▶ Runner ─▶ writer ─▶ store
//	Set.Read, Set.Change ────────▲          └─────▶ transport, feed, parts
//
// Where to look:
//
//	a chat's goroutine       runner.go, part.go, output.go, timer.go, expiry.go, inbox.go, writer.go
//	calling into it          dispatch.go, write.go, idempotency.go, backpressure.go, roles.go
//	reading without waiting  summary.go
//	all chats                set.go, gradual.go, close.go
//	entering and deleting    enter.go, replace.go, delete.go, backup.go
//	after a failure          reopen.go, problem.go
//	connections              contacts.go, former.go, visits.go
//	the files of messages    files.go, sent_files.go, sent_imports.go, owed_files.go
//	traces and metrics       trace.go, flights.go, stats.go
package runner

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/envelopes"
	"github.com/demes-chat/demes/internal/node/janitor"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/reconcile"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/view"
)

// Runner runs one chat's event loop in one goroutine; an iteration is called a turn. Any goroutine may call its exported
// methods, unless they say otherwise.
type Runner struct {
	ID demes.ChatID
	// Feed and Messages build what the user sees. Other goroutines may call only Feed.Last.
	Feed     *view.Feed
	Messages view.Messages

	*shared
	parts    []Part
	inbox    *inbox
	quit     chan struct{}
	quitOnce sync.Once
	done     chan struct{}

	startOnce  sync.Once
	isDeferred bool           // the chat is part of a gradual start; only then are the next two set
	unloaded   *journal.Saved // what the chat's goroutine has yet to load
	caughtUp   latch          // the mailbox has been read, or there is none
	running    latch          // the first turn has ended

	mu      sync.Mutex
	changed chan struct{} // see WatchMembers

	backpressure backpressure

	stopped atomic.Bool                    // broken is not nil
	purgeAt atomic.Int64                   // Unix ms until which a deleted chat runs; 0: it is not deleted
	inDrive atomic.Pointer[replicate.Chat] // the chat's peers, for file replication; nil: it is not open yet
	summary atomic.Pointer[summary.Chat]   // never nil

	hasMessage, hasReadMail atomic.Bool

	// Only the chat's goroutine uses these fields.
	chat         *chat.Chat // nil if it could not be opened
	broken       error      // why this runner has stopped; nil: it has not. After a read error while running, a new runner replaces it
	expireAt     int64      // Mono ms when a stopped chat deletes expired messages; 0: it has none
	unstored     unstored
	owesGreeting bool            // a stall, which drops the peers' frames, has just ended
	afterTurn    []chan struct{} // closed when this turn has ended
	counted      chatStats
	flights      flights
	envelopes    envelopes.Envelopes
	emptyTurns   int          // consecutive turns that the timer started and that did nothing
	activeAt     int64        // Mono ms of the last output, or of the last input other than a heartbeat
	operations   []*operation // this turn's operations that have not completed
	prefetched   frameBatch   // frames for the next turn that the chat has already verified; nil: none
	keys         *idempotencyKeys
	files        *sentFiles
	awaitedFiles <-chan struct{} // closed when the drive changes; nil unless the leave waits for that
	contacts     contacts
	janitor      janitor.Janitor
	reconciler   reconcile.Reconciler
	traces       *journey.Recorder
	carried      []demes.EventID // scratch buffer for the messages of one frame
	revoked      int             // how many revoked devices were passed to the chat

}

func newRunner(n *shared, id demes.ChatID, c *chat.Chat) *Runner {
	r := &Runner{
		shared: n, ID: id, inbox: newInbox(), quit: make(chan struct{}), done: make(chan struct{}), changed: make(chan struct{}),
		chat: c, flights: flights{cfg: &n.cfg, stats: &n.stats}, keys: newIdempotencyKeys(), files: newSentFiles(&n.cfg, id), traces: journey.NewRecorder(n.cfg.Clock),
		running: newLatch(),
	}
	r.summary.Store(&summary.Chat{ID: id})
	r.Feed = n.cfg.Feeds.New(id, r.summarize)
	if c != nil {
		r.Feed.Resume(c)
	}
	r.Messages = r.Feed.Messages()
	r.reconciler = reconcile.Reconciler{Feed: r.Feed, Imports: n.cfg.Imports, FindKey: r.keys.find, HasFile: r.files.has, Log: n.cfg.Log}
	r.contacts = contacts{links: n.cfg.Links.Chat(id, r.inbox.wake), stale: true}
	r.parts = n.cfg.Parts(r)
	return r
}

// openRunner loads a chat from its persisted state, and returns its event loop without starting it.
func openRunner(n *shared, saved *journal.Saved) (*Runner, error) {
	r := newRunner(n, saved.Chat, nil)
	if err := r.load(saved); err != nil {
		return nil, err
	}
	r.files.restore(saved)
	return r, nil
}

// storedRunner returns the runner of a chat that is stored at startup. If isDeferred, its goroutine loads the chat.
func storedRunner(n *shared, saved *journal.Saved, isDeferred bool) *Runner {
	r := newRunner(n, saved.Chat, nil)
	if isDeferred {
		r.isDeferred, r.unloaded, r.caughtUp = true, saved, newLatch()
	} else {
		r.loadOrBreak(saved)
	}
	r.files.restore(saved) // also of a chat that does not run, so that its files stay
	return r
}

// load opens the chat from its persisted state. It converts a panic to an error, so that only this chat fails.
func (r *Runner) load(saved *journal.Saved) (err error) {
	defer func() {
		if fault := recover(); fault != nil {
			err = fmt.Errorf("panic while opening: %v\n%s", fault, debug.Stack())
		}
	}()
	c, err := chat.Open(r.cfg.ChatConfig(), r.cfg.Now(), saved)
	if err != nil {
		return err
	}
	r.Feed.Resume(c)
	r.keys.restore(saved)
	r.chat = c
	return nil
}

// loadOrBreak opens the chat, or else lists it with its error.
func (r *Runner) loadOrBreak(saved *journal.Saved) {
	if err := r.load(saved); err != nil {
		r.cfg.Log.Error("a chat cannot be opened", "chat", r.ID.Short(), "err", err)
		state, _ := snapshots.StoredState(saved) // only for the title
		r.markBroken(state.GetTitle(), err)
	}
}

// brokenRunner returns a placeholder for a chat whose state cannot be read, so that the UI lists the chat with its
// error.
func brokenRunner(n *shared, id demes.ChatID, why error) *Runner {
	r := newRunner(n, id, nil)
	r.markBroken("", why)
	return r
}

// markBroken makes a runner without a chat answer with an error. title may be empty.
func (r *Runner) markBroken(title string, why error) {
	r.broken = why
	r.stopped.Store(true)
	r.Feed.SetLast(demes.ChatView{
		ID: r.ID.String(), Title: cmp.Or(title, "Chat "+r.ID.Short()), Phase: demes.PhaseLive, Mode: demes.ModeProvisional,
		Me: r.cfg.Me.Device.String(), Head: demes.HeadView{Hash: demes.Hash{}.String()}, Problem: brokenError(why).View(),
	})
}

// start starts the chat's goroutine, unless that was done before.
func (r *Runner) start() { r.startOnce.Do(func() { go r.run() }) }

// stop signals the chat's goroutine to exit, without waiting. r.done is closed when it has exited.
func (r *Runner) stop() { r.quitOnce.Do(func() { close(r.quit) }) }

// Done returns a channel that is closed when the chat's goroutine has exited.
func (r *Runner) Done() <-chan struct{} { return r.done }

// IsDeleted reports whether the user has deleted the chat. It may still run, to tell the members.
func (r *Runner) IsDeleted() bool { return r.Feed.Hidden() }

// IsStopped reports whether an error has stopped the chat.
func (r *Runner) IsStopped() bool { return r.stopped.Load() }

// run is the chat's event loop. It iterates whenever input arrives or a deadline expires, until stop is called.
func (r *Runner) run() {
	defer close(r.done)
	defer r.forEachPart(Part.Close)
	defer r.setLoad(load{})
	if r.unloaded != nil {
		r.loadOrBreak(r.unloaded)
		r.unloaded = nil
	}
	timer := time.NewTimer(0) // the first turn handles the chat's output from opening
	defer timer.Stop()
	var due time.Time // when the timer fires; zero: it is stopped
	for {
		timed := false
		select {
		case <-r.quit:
			r.failOperations(r.inbox.close(), errRunnerExited)
			return
		case <-r.inbox.wakeup:
		case <-r.awaitedFiles:
			r.awaitedFiles = nil
		case <-timer.C:
			timed = true
		}
		if !due.IsZero() {
			r.cfg.Links.RecordLag(time.Since(due))
		}
		r.stats.wakeUps.Add(1)
		did := r.guard(r.turn)
		for _, ended := range r.afterTurn {
			close(ended)
		}
		r.afterTurn = nil
		r.updateStats()
		r.reportProgress()
		if did {
			r.activeAt = r.cfg.Now().Mono
		}
		if timed && !did {
			r.emptyTurns++
		} else {
			r.emptyTurns = 0
		}
		if wait, wanted := r.nextWakeup(); wanted {
			due = time.Now().Add(max(wait, 0))
			timer.Reset(wait)
		} else {
			due = time.Time{}
			timer.Stop()
		}
	}
}

// guard runs the callback, one iteration of the event loop, and returns its result. If the callback panics, guard
// stops only this chat and leaves the others running (promise B4).
func (r *Runner) guard(turn func() bool) (did bool) {
	defer func() {
		if fault := recover(); fault != nil {
			r.cfg.Log.Error("a chat has stopped", "chat", r.ID.Short(), "fault", fault, "stack", string(debug.Stack()))
			r.fail(fmt.Errorf("panic: %v", fault))
			did = true
		}
	}()
	return turn()
}

// fail stops the chat after a fatal error. It fails the current operations, releases the connections, and notifies
// the UI. It does not reopen the chat.
func (r *Runner) fail(why error) {
	if r.broken == nil {
		r.expireAt = r.cfg.Now().Mono
	} else {
		r.expireAt = 0 // deleting expired messages has failed too
	}
	r.broken, r.unstored = why, unstored{}
	r.stopped.Store(true)
	r.failOperations(r.operations, brokenError(why))
	r.operations = nil
	r.forEachPart(Part.Fail)
	r.contacts.links.Close()
	r.Feed.Stop(brokenError(why).View())
	r.notifyWatchers()
}

// turn runs one iteration of the event loop. It feeds all queued input to the chat's state machine, and performs
// the resulting disk writes, sends and UI updates until none are left. It reports whether anything happened.
func (r *Runner) turn() (did bool) {
	for {
		did = r.deleteExpired() || did
		r.operations = r.inbox.drainOperations()
		beats := r.contacts.links.Beats()
		if r.broken != nil {
			r.inbox.drainFrames()
			r.failOperations(r.operations, brokenError(r.broken))
			r.operations = nil
			r.deleteExpiredFromStore()
			return did
		}
		if r.unstored.output != nil && !r.retryStore() {
			r.inbox.drainFrames()
			r.prefetched = nil
			r.stall(r.unstored.why)
			return true
		}
		r.apply(r.cfg.Now(), beats)
		hasActive := slices.ContainsFunc(r.operations, func(op *operation) bool { return !op.passive })
		out, any := r.output()
		if any && !r.flush(&out) {
			if r.broken == nil {
				r.stall(queuedError(r.unstored.why))
			}
			return true
		}
		r.forEachPart(func(p Part) { p.Stored(r.chat) })
		r.backpressure.set(r.chat.Outbox().IsBacklogged())
		r.updatePurgeTime()
		r.finishOperations()
		if r.contacts.update(r.chat, r.cfg.Me.Device, r.cfg.Now()) {
			r.cacheMembers()
		}
		did = did || any || hasActive
		if any || r.finishTurn() {
			continue
		}
		if r.chat.Facts().Err() == nil { // otherwise the next output reports the error
			return did
		}
	}
}

// finishTurn does what is due once the chat has no output left. It returns true if that has changed the chat, whose
// output must then be persisted first.
func (r *Runner) finishTurn() (again bool) {
	c := r.chat
	if r.reconciler.Run(c) || slices.ContainsFunc(r.parts, func(p Part) bool { return p.Continue(c) }) {
		return true
	}
	r.hasMessage.Store(r.hasMessage.Load() || c.HasMessage())
	r.hasReadMail.Store(r.hasReadMail.Load() || c.Mailbox().IsRead())
	r.janitor.Sweep(c, r.cfg.Store, r.cfg.Now(), r.cfg.Log)
	r.forEachPart(func(p Part) { p.After(c) })
	r.visits.start(r, c.Recovery().DrainVisits())
	r.Feed.Update(c)
	return false
}

// apply passes the queued input to the chat: revocations, heartbeats, connection changes, frames and operations.
// Then it ticks the chat if its deadline has passed.
func (r *Runner) apply(now demes.Now, beats []links.Beat) {
	r.applyRevocations(now)
	r.chat.Links().SetPower(now, r.cfg.Power())
	r.forEachPart(func(p Part) { p.Before(r.chat, now) })
	r.contacts.deliverBeats(r.chat, now, beats) // they precede any connection change
	changed := r.contacts.deliverChanges(r.chat, now)
	if r.owesGreeting { // after the changes, to include the peers that connected during the stall
		r.owesGreeting = false
		r.chat.Links().GreetAgain(now)
	}
	frames := r.prefetched
	r.prefetched = nil
	if frames == nil {
		frames = r.inbox.drainFrames()
		r.chat.VerifyAhead(frames.senders)
	}
	if len(frames) > 0 {
		r.cfg.Links.RecordLag(time.Since(frames[0].at))
	}
	if changed || len(frames) > 0 {
		r.activeAt = now.Mono
	}
	for _, f := range frames {
		if r.cfg.Links.IsNewSince(f.from, f.moment) {
			continue // drop frames of an earlier connection: the chat would attribute a goodbye, say, to the new one
		}
		if slices.ContainsFunc(r.parts, func(p Part) bool { return p.Receive(r.chat, now, f.from, f.frame) }) {
			continue
		}
		if err := r.step(now, f); err != nil {
			r.cfg.Log.Debug("a frame was refused", "chat", r.ID.Short(), "from", f.from.Short(), "err", err)
		}
	}
	hasChanges := false
	for _, op := range r.operations {
		r.chat.StoreNow() // the operation's result may be read from the store
		if op.do != nil {
			op.err = op.do(r.chat, now)
			hasChanges = true
		}
	}
	r.reviewLeave(len(frames) > 0)
	r.forEachPart(func(p Part) { p.Applied(r.chat, now, hasChanges) })
	if at := r.chat.Deadline(); at != 0 && at <= now.Mono {
		r.chat.Tick(now)
	}
}

// finishOperations runs the read callback of each current operation, and wakes its caller. Call it once their
// changes are persisted.
func (r *Runner) finishOperations() {
	for len(r.operations) > 0 {
		op := r.operations[0]
		if op.err == nil && op.read != nil {
			op.err = op.read(r.chat)
			if r.chat.Facts().Err() != nil {
				op.err = unreadableError(r.chat.Facts().Err())
			}
		}
		r.operations = r.operations[1:]
		close(op.done)
	}
}

// failOperations completes each operation with err, and wakes its caller.
func (r *Runner) failOperations(ops []*operation, err error) {
	for _, op := range ops {
		op.err = err
		close(op.done)
	}
}

// WatchMembers returns a channel that is closed when the chat's members or pending join requests change, or when the
// chat stalls or stops on an error.
func (r *Runner) WatchMembers() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

// notifyWatchers wakes all goroutines that wait on WatchMembers.
func (r *Runner) notifyWatchers() {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.changed)
	r.changed = make(chan struct{})
}
