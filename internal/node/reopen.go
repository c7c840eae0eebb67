package node

import (
	"context"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// The bounds of the exponential backoff before a chat is reopened after a read error.
const (
	minReopenDelay = time.Second
	maxReopenDelay = time.Minute
)

// reopener reopens chats that have stopped because the store could not be read. Their in-memory state may be ahead
// of the store, so they are reloaded as after a restart.
type reopener struct {
	chats  *chats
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
func (o *reopener) open(cs *chats) {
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
func (o *reopener) schedule(old *runner) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.last == nil {
		return
	}
	pause := minReopenDelay
	if last := o.last[old.id]; time.Since(last.at) < maxReopenDelay {
		pause = reopenBackoff.Next(last.delay)
	}
	o.last[old.id] = attempt{time.Now().Add(pause), pause}
	o.work.Go(func() {
		select {
		case <-time.After(pause):
			if err := o.reopen(old); err != nil {
				o.chats.log.Debug("a chat cannot be read yet", "chat", old.id.Short(), "err", err)
				o.schedule(old)
			}
		case <-o.ctx.Done():
		}
	})
}

// reopen reloads a stopped chat from the store and starts a new event loop for it. It does nothing if the chat was
// deleted or replaced meanwhile.
func (o *reopener) reopen(old *runner) error {
	cs := o.chats
	cs.entering.Lock()
	defer cs.entering.Unlock()
	if cs.runner(old.id) != old || old.feed.Hidden() {
		return nil
	}
	return cs.openStored(old.id)
}

// openStored starts a chat from the store, in place of its runner if it has one. cs.entering must be held.
func (cs *chats) openStored(id demes.ChatID) error {
	saved, err := cs.store.Load(id)
	if err != nil {
		return err
	}
	r, err := openRunner(cs.services, saved)
	if err != nil {
		return err
	}
	old := cs.runner(id)
	defer cs.hold(id)()
	if old != nil {
		old.halt()
	}
	cs.add(r)
	r.start()
	cs.hub.Publish(demes.LiveEvent{Type: eventReset})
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
