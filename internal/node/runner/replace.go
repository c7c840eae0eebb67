package runner

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/view/live"
)

// replace restarts a running chat from c, a new instance built from a member's snapshot. On failure, it reloads
// the old chat from the store. stayed means that this device never left the chat, so local state such as
// idempotency keys carries over. cs.entering must be held.
func (cs *Set) replace(ctx context.Context, old *Runner, c *chat.Chat, stayed bool) error {
	// The user may be writing during the swap, so the chat keeps its place in the chat list, and operations wait for
	// the new loop.
	defer cs.hold(old.ID)()
	_ = old.Mutate(ctx, func(*chat.Chat, demes.Now) error { return nil }) // waits for the operations that are already queued
	old.halt()
	saved, err := cs.cfg.Store.Load(old.ID)
	if err == nil {
		err = c.Inherit(saved, stayed)
	}
	if err == nil {
		r := newRunner(cs.shared, c.Facts().ChatID(), c)
		r.files.restore(saved) // the files of an earlier membership are deleted with their messages
		if stayed {
			r.keys.restore(saved)
		}
		if err = cs.launch(ctx, r); err == nil {
			cs.cfg.Hub.ForgetMessages(r.ID.String()) // they have other positions now
			cs.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventReset})
			return nil
		}
	}
	cs.reopen(old.ID)
	return err
}

// reopen loads a chat from the store and starts a new event loop for it. If loading fails, the chat is listed with
// the error.
func (cs *Set) reopen(id demes.ChatID) {
	var r *Runner
	saved, err := cs.cfg.Store.Load(id)
	if err == nil {
		r = storedRunner(cs.shared, saved, false)
	} else {
		r = brokenRunner(cs.shared, id, err)
	}
	cs.add(r)
	r.start()
}

// hold blocks new operations on a chat until release is called. It is used while the chat's event loop is started,
// stopped or replaced.
func (cs *Set) hold(id demes.ChatID) (release func()) {
	over := make(chan struct{})
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.held[id] = over
	return func() {
		cs.mu.Lock()
		defer cs.mu.Unlock()
		delete(cs.held, id)
		close(over)
	}
}

// slowLock is a mutex whose holder may wait for the network. Unlike with a sync.Mutex, virtual time passes meanwhile.
type slowLock chan struct{}

func (l slowLock) Lock() { l <- struct{}{} }

func (l slowLock) Unlock() { <-l }
