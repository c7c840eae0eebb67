package runner

import (
	"context"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/view/live"
)

// The bounds of the exponential backoff before a chat is reopened after a read error.
const (
	minReopenDelay = time.Second
	maxReopenDelay = time.Minute
)

// reopener reopens chats that have stopped because the store could not be read. Their in-memory state may be ahead
// of the store, so they are reloaded as after a restart.
type reopener struct {
	chats  *Set
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu   sync.Mutex
	last map[demes.ChatID]attempt // nil: the node is not open yet, or closed
}

// attempt holds the time and backoff delay of a chat's last scheduled reopening.
type attempt struct {
	at    time.Time
	delay time.Duration
}

// open enables the automatic reloading of chats that stop after a read error.
func (o *reopener) open(cs *Set) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.chats, o.last = cs, map[demes.ChatID]attempt{}
	o.ctx, o.cancel = context.WithCancel(context.Background())
}

// close cancels the scheduled attempts to reopen chats, and waits for running ones.
func (o *reopener) close() {
	o.mu.Lock()
	opened := o.last != nil
	o.last = nil
	o.mu.Unlock()
	if opened {
		o.cancel()
		o.work.Wait()
	}
}

// reopenBackoff spaces the attempts to reopen a chat that keeps failing.
var reopenBackoff = timing.Backoff[time.Duration]{Min: minReopenDelay, Max: maxReopenDelay}

// schedule reloads a chat in the background after a read error has stopped it. It retries with exponential
// backoff.
func (o *reopener) schedule(old *Runner) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.last == nil {
		return
	}
	pause := minReopenDelay
	if last := o.last[old.ID]; time.Since(last.at) < maxReopenDelay {
		pause = reopenBackoff.Next(last.delay)
	}
	o.last[old.ID] = attempt{time.Now().Add(pause), pause}
	o.work.Go(func() {
		select {
		case <-time.After(pause):
			if err := o.reopen(old); err != nil {
				o.chats.cfg.Log.Debug("a chat cannot be read yet", "chat", old.ID.Short(), "err", err)
				o.schedule(old)
			}
		case <-o.ctx.Done():
		}
	})
}

// reopen reloads a stopped chat from the store and starts a new event loop for it. It does nothing if the chat was
// deleted or replaced meanwhile.
func (o *reopener) reopen(old *Runner) error {
	cs := o.chats
	cs.entering.Lock()
	defer cs.entering.Unlock()
	if cs.Runner(old.ID) != old || old.IsDeleted() {
		return nil
	}
	return cs.openStored(old.ID)
}

// openStored starts a chat from the store, in place of its runner if it has one. cs.entering must be held.
func (cs *Set) openStored(id demes.ChatID) error {
	saved, err := cs.cfg.Store.Load(id)
	if err != nil {
		return err
	}
	r, err := openRunner(cs.shared, saved)
	if err != nil {
		return err
	}
	old := cs.Runner(id)
	defer cs.hold(id)()
	if old != nil {
		old.halt()
	}
	cs.add(r)
	r.start()
	cs.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventReset})
	return nil
}

// unreadableError returns the user-facing error for a chat that could not be read from the store and is being
// reopened.
func unreadableError(why error) *demes.Error {
	return &demes.Error{
		Code: demes.CodeStorage, Title: "The chat cannot be read from the disk",
		Detail: "Check that the disk works. DeMes keeps trying. What you did just now may not have been done.", Cause: why,
	}
}
