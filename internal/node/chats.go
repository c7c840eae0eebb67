package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/profile"
)

// MaxChats is the maximum number of chats in a profile.
const MaxChats = profile.MaxChats

// chats is the set of a profile's chats, each with its runner (event loop).
type chats struct {
	entering slowLock   // serializes entering and deleting chats
	notesMu  sync.Mutex // serializes finding or creating the notes-to-self chat
	*services

	mu         sync.RWMutex
	all        map[demes.ChatID]*runner
	order      []demes.ChatID                 // oldest first
	held       map[demes.ChatID]chan struct{} // chats whose operations are blocked; see hold
	remnants   map[demes.ChatID]bool          // deleted chats; if one has a runner, that belongs to a later membership
	starter    starter
	closing    bool // API requests are rejected
	loadFailed bool // a chat could not be loaded at startup, so its files are unknown
}

// openChats loads every stored chat and creates its runner (event loop). A chat that cannot be opened is listed
// with its error; the others still run.
func (cs *chats) openChats(isGradual bool) error {
	ids, err := cs.store.Chats()
	if err != nil {
		return err
	}
	for _, id := range ids {
		saved, err := cs.store.Load(id)
		if err != nil {
			cs.loadFailed = true
			cs.add(brokenRunner(cs.services, id, err))
			continue
		}
		if len(saved.Values) == 0 { // an interrupted restore left only the id
			continue
		}
		if chat.IsRemnant(saved) || chat.IsDeleted(saved) {
			cs.deleteProfileData(id) // the process may have exited before this cleanup
		}
		if chat.IsRemnant(saved) {
			cs.setRemnant(id)
			continue
		}
		r := storedRunner(cs.services, saved, isGradual)
		if chat.IsDeleted(saved) {
			r.feed.Hide()
		}
		cs.add(r)
	}
	return nil
}

// close makes all further API requests to the chats fail. It returns false if it was called before.
func (cs *chats) close() bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	first := !cs.closing
	cs.closing = true
	return first
}

func (cs *chats) add(r *runner) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.all[r.id] == nil {
		cs.order = append(cs.order, r.id)
	}
	cs.all[r.id] = r
}

func (cs *chats) remove(r *runner) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.all[r.id] == r {
		delete(cs.all, r.id)
		cs.order = slices.DeleteFunc(cs.order, func(id demes.ChatID) bool { return id == r.id })
	}
}

// runner returns a chat's runner (event loop), or nil if there is none. During a gradual start, it blocks until
// that chat runs.
func (cs *chats) runner(id demes.ChatID) *runner {
	r := cs.lookup(id)
	cs.startEarly(r)
	return r
}

// lookup is like runner, but never blocks: the chat may not run yet.
func (cs *chats) lookup(id demes.ChatID) *runner {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	return cs.all[id]
}

// find returns a chat's runner (event loop), and blocks while the runner is being replaced. It returns a
// user-facing error if the chat is unknown or deleted, or the node is closing. To submit an operation, use
// withRunner.
func (cs *chats) find(id demes.ChatID) (*runner, error) {
	cs.startEarly(cs.lookup(id))
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	for over := cs.held[id]; over != nil; over = cs.held[id] {
		cs.mu.RUnlock()
		<-over
		cs.mu.RLock()
	}
	if cs.closing {
		return nil, demes.ShuttingDown()
	}
	if r := cs.all[id]; r != nil && !r.feed.Hidden() {
		return r, nil
	}
	if returning, err := cs.returns.Has(id); err != nil {
		return nil, err
	} else if returning {
		return nil, demes.Problem(demes.CodeUnknownChat, "This chat is still coming back", "See whom it waits for with: demes chats.")
	}
	return nil, demes.Problem(demes.CodeUnknownChat, "There is no such chat", "See the chats of this profile with: demes chats.")
}

// runners returns the runner (event loop) of each chat that is not deleted, oldest first.
func (cs *chats) runners() []*runner { return withoutDeleted(cs.allRunners()) }

func withoutDeleted(all []*runner) []*runner {
	return slices.DeleteFunc(all, func(r *runner) bool { return r.feed.Hidden() })
}

// allRunners returns every chat's runner (event loop), oldest first. It includes deleted chats, which keep running
// until their members have learned that this device left. During a gradual start, it blocks until all run.
func (cs *chats) allRunners() []*runner {
	cs.awaitAll()
	return cs.listed()
}

// listed is like allRunners, but never blocks: some chats may not run yet. A chat's goroutine may call it.
func (cs *chats) listed() []*runner {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	out := make([]*runner, 0, len(cs.order))
	for _, id := range cs.order {
		out = append(out, cs.all[id])
	}
	return out
}

// checkCanAdd returns a user-facing error if this profile cannot create or join another chat.
func (cs *chats) checkCanAdd() error {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	switch {
	case cs.closing:
		return demes.ShuttingDown()
	case cs.restoring.Load():
		return errRestoring
	case cs.isRevoked():
		return session.RevokedProblem()
	case len(cs.all) >= MaxChats:
		return demes.Problem(demes.CodeTooMany, "This profile has too many chats", "Start another profile with --profile NAME.")
	case cs.keeper && cs.server == nil && len(cs.all) >= maxKeeperChats:
		return demes.Problem(demes.CodeTooMany, "This server has too many chats", "Start another server with --profile NAME.")
	}
	return nil
}

// startNew starts the event loop of a new chat, and waits until the chat is persisted. If that fails, nothing of
// the chat remains.
func (cs *chats) startNew(ctx context.Context, c *chat.Chat) (*runner, error) {
	r := newRunner(cs.services, c.Facts().ChatID(), c)
	defer cs.hold(r.id)()
	if err := cs.launch(ctx, r); err != nil {
		cs.remove(r)
		return nil, err
	}
	return r, nil
}

// launch registers a chat, starts its event loop, and waits until the chat is persisted. If that fails, it stops
// the loop.
func (cs *chats) launch(ctx context.Context, r *runner) error {
	cs.add(r)
	r.start()
	err := r.mutate(ctx, func(*chat.Chat, demes.Now) error { return nil })
	if err != nil {
		r.halt()
		var known *demes.Error
		if errors.As(errors.Unwrap(err), &known) {
			err = known // drop the hint that the change is queued: this chat is discarded
		}
	}
	return err
}

// halt stops the chat's goroutine, waits for it to exit, and releases the chat's connections.
func (r *runner) halt() {
	r.stop()
	<-r.done
	r.quitCall()
	r.contacts.links.Close()
}

// publishMembers refreshes a chat and its member list in the UI. Call it after a change outside the chat's own
// state, such as blocking a member.
func (cs *chats) publishMembers(ctx context.Context, id demes.ChatID) {
	_, _ = readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (bool, error) { // fails only if the chat has ended
		r.feed.ShowMembers(c)
		return true, nil
	})
}
