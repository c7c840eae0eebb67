package runner

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxChats is the maximum number of chats in a profile.
const MaxChats = profile.MaxChats

// Network is the part of the transport that the chats use.
type Network interface {
	Send(to demes.DeviceID, frame []byte) bool
	Join(ctx context.Context, contact wire.Target, ask []byte) (answer []byte, from demes.DeviceID, err error)
	Queued() int
}

// Config holds the dependencies of the chats.
type Config struct {
	Me                 *profile.Profile
	Consent            *profile.Consent
	Revocations        *profile.Revocations
	Returns            *profile.Returns
	IsKeeper, IsServer bool

	Store   journal.Store
	Network Network
	Links   *links.Table
	Drive   *replicate.Drive // nil: the node has no file store
	Imports *imports.Imports
	Feeds   *view.Feeds
	Hub     *live.Hub

	ChatConfig func() session.Config
	// Parts returns the parts of a new runner, in the order in which the loop calls them.
	Parts func(*Runner) []Part
	Power func() demes.Power
	// OnMembersChanged is called on a chat's goroutine, and must not block.
	OnMembersChanged func()
	// OnDeleted deletes what the profile stores about a deleted chat. It is called again at every start, because that
	// is not atomic with the chat's deletion.
	OnDeleted func(demes.ChatID)

	Export Exporter // nil: no spans are created
	Hiding *journey.Hiding
	Clock  *journey.Clock
	Now    func() demes.Now
	Log    *slog.Logger
}

// shared is what the runners of a set have in common.
type shared struct {
	cfg      Config
	writer   *writer
	stats    counters
	visits   visits
	reopener reopener
}

// Set is the set of a profile's chats, each with its runner (event loop).
type Set struct {
	entering  slowLock    // serializes entering and deleting chats
	restoring atomic.Bool // a backup is being restored, so no chat may be added
	*shared

	mu         sync.RWMutex
	all        map[demes.ChatID]*Runner
	order      []demes.ChatID                 // oldest first
	held       map[demes.ChatID]chan struct{} // chats whose operations are blocked; see hold
	remnants   map[demes.ChatID]bool          // deleted chats; if one has a runner, that belongs to a later membership
	starter    starter
	closing    bool // API requests are rejected
	loadFailed bool
}

// NewSet returns an empty set, which other components can refer to before Open.
func NewSet() *Set {
	return &Set{
		shared: &shared{}, entering: make(slowLock, 1),
		all: map[demes.ChatID]*Runner{}, held: map[demes.ChatID]chan struct{}{}, remnants: map[demes.ChatID]bool{},
	}
}

// HasStoredChats reports whether a store has a chat that Open would show.
func HasStoredChats(store journal.Store) (bool, error) {
	ids, err := store.Chats()
	return slices.ContainsFunc(ids, func(id demes.ChatID) bool {
		saved, err := store.Load(id)
		if err != nil {
			return true
		}
		return len(saved.Values) > 0 && !chat.IsRemnant(saved) && !chat.IsDeleted(saved)
	}), err
}

// IsComplete reports whether Open could load every chat. Otherwise some files that are in use are unknown.
func (cs *Set) IsComplete() bool { return !cs.loadFailed }

// Open loads every stored chat and creates its runner. A chat that cannot be opened is listed with its error. None runs
// before Start.
func (cs *Set) Open(cfg Config, isGradual bool) error {
	cs.cfg = cfg
	ids, err := cs.cfg.Store.Chats()
	if err != nil {
		return err
	}
	for _, id := range ids {
		saved, err := cs.cfg.Store.Load(id)
		if err != nil {
			cs.loadFailed = true
			cs.add(brokenRunner(cs.shared, id, err))
			continue
		}
		if len(saved.Values) == 0 { // an interrupted restore left only the id
			continue
		}
		if chat.IsRemnant(saved) || chat.IsDeleted(saved) {
			cs.cfg.OnDeleted(id) // the process may have exited before this cleanup
		}
		if chat.IsRemnant(saved) {
			cs.setRemnant(id)
			continue
		}
		r := storedRunner(cs.shared, saved, isGradual)
		if chat.IsDeleted(saved) {
			r.Feed.Hide()
		}
		cs.add(r)
	}
	return nil
}

// RefuseRequests makes all further API requests to the chats fail. It returns false if it was called before.
func (cs *Set) RefuseRequests() bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	first := !cs.closing
	cs.closing = true
	return first
}

func (cs *Set) add(r *Runner) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.all[r.ID] == nil {
		cs.order = append(cs.order, r.ID)
	}
	cs.all[r.ID] = r
}

func (cs *Set) remove(r *Runner) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.all[r.ID] == r {
		delete(cs.all, r.ID)
		cs.order = slices.DeleteFunc(cs.order, func(id demes.ChatID) bool { return id == r.ID })
	}
}

// Runner returns a chat's runner (event loop), or nil if there is none. During a gradual start, it blocks until
// that chat runs.
func (cs *Set) Runner(id demes.ChatID) *Runner {
	r := cs.Lookup(id)
	cs.startEarly(r)
	return r
}

// Lookup is like Runner, but never blocks: the chat may not run yet.
func (cs *Set) Lookup(id demes.ChatID) *Runner {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	return cs.all[id]
}

// Has reports whether a chat has a runner. It does not block.
func (cs *Set) Has(id demes.ChatID) bool { return cs.Lookup(id) != nil }

// Find returns a chat's runner (event loop), and blocks while the runner is being replaced. It returns a
// user-facing error if the chat is unknown or deleted, or the node is closing. To submit an operation, use
// With.
func (cs *Set) Find(id demes.ChatID) (*Runner, error) {
	cs.startEarly(cs.Lookup(id))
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
	if r := cs.all[id]; r != nil && !r.IsDeleted() {
		return r, nil
	}
	if returning, err := cs.cfg.Returns.Has(id); err != nil {
		return nil, err
	} else if returning {
		return nil, demes.Problem(demes.CodeUnknownChat, "This chat is still coming back", "See whom it waits for with: demes chats.")
	}
	return nil, demes.Problem(demes.CodeUnknownChat, "There is no such chat", "See the chats of this profile with: demes chats.")
}

// All returns the runner (event loop) of each chat that is not deleted, oldest first.
func (cs *Set) All() []*Runner { return withoutDeleted(cs.AllWithDeleted()) }

// Shown is like All, but never blocks: some chats may not run yet. A chat's goroutine may call it.
func (cs *Set) Shown() []*Runner { return withoutDeleted(cs.listed()) }

func withoutDeleted(all []*Runner) []*Runner {
	return slices.DeleteFunc(all, func(r *Runner) bool { return r.IsDeleted() })
}

// AllWithDeleted returns every chat's runner (event loop), oldest first. It includes deleted chats, which keep running
// until their members have learned that this device left. During a gradual start, it blocks until all run.
func (cs *Set) AllWithDeleted() []*Runner {
	cs.AwaitAll()
	return cs.listed()
}

// listed is like AllWithDeleted, but never blocks: some chats may not run yet. A chat's goroutine may call it.
func (cs *Set) listed() []*Runner {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	out := make([]*Runner, 0, len(cs.order))
	for _, id := range cs.order {
		out = append(out, cs.all[id])
	}
	return out
}

// CheckCanAdd returns a user-facing error if this profile cannot create or join another chat.
func (cs *Set) CheckCanAdd() error {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	switch {
	case cs.closing:
		return demes.ShuttingDown()
	case cs.restoring.Load():
		return ErrRestoring
	case cs.cfg.Revocations.Revokes(cs.cfg.Me):
		return session.RevokedProblem()
	case len(cs.all) >= MaxChats:
		return demes.Problem(demes.CodeTooMany, "This profile has too many chats", "Start another profile with --profile NAME.")
	case cs.cfg.IsKeeper && !cs.cfg.IsServer && len(cs.all) >= maxKeeperChats:
		return demes.Problem(demes.CodeTooMany, "This server has too many chats", "Start another server with --profile NAME.")
	}
	return nil
}

// StartNew starts the event loop of a new chat, and waits until the chat is persisted. If that fails, nothing of
// the chat remains.
func (cs *Set) StartNew(ctx context.Context, c *chat.Chat) (*Runner, error) {
	r := newRunner(cs.shared, c.Facts().ChatID(), c)
	defer cs.hold(r.ID)()
	if err := cs.launch(ctx, r); err != nil {
		cs.remove(r)
		return nil, err
	}
	return r, nil
}

// launch registers a chat, starts its event loop, and waits until the chat is persisted. If that fails, it stops
// the loop.
func (cs *Set) launch(ctx context.Context, r *Runner) error {
	cs.add(r)
	r.start()
	err := r.Mutate(ctx, func(*chat.Chat, demes.Now) error { return nil })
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
func (r *Runner) halt() {
	r.stop()
	<-r.done
	r.contacts.links.Close()
}

// PublishMembers refreshes a chat and its member list in the UI. Call it after a change outside the chat's own
// state, such as blocking a member.
func (cs *Set) PublishMembers(ctx context.Context, id demes.ChatID) {
	_, _ = cs.Read(ctx, id, func(r *Runner, c *chat.Chat) (bool, error) { // fails only if the chat has ended
		r.Feed.ShowMembers(c)
		return true, nil
	})
}

// WakeAll wakes every chat's goroutine. Each chat then picks up node-wide changes, such as revoked devices or a
// new power state, before it handles further input.
func (cs *Set) WakeAll() {
	for _, r := range cs.listed() {
		r.inbox.wake()
	}
}

// RefreshAll refreshes every chat in the UI, as needed after a change of the blocked accounts or of the
// privacy or notification settings. It also lets each chat send any withheld read receipt.
func (cs *Set) RefreshAll(ctx context.Context) {
	for _, r := range cs.All() {
		cs.PublishMembers(ctx, r.ID)
	}
}

// PublishAllLater refreshes all chats in the UI, and does not wait for that.
func (cs *Set) PublishAllLater() {
	for _, r := range cs.All() {
		r.Post(func(c *chat.Chat, _ demes.Now) error {
			r.Feed.ShowMembers(c)
			return nil
		})
	}
}

// IDsOf returns the ids of chats.
func IDsOf(all []*Runner) (out []demes.ChatID) {
	for _, r := range all {
		out = append(out, r.ID)
	}
	return out
}

// maxKeeperChats limits the chats of a keeper that is no server. At each chat's storage limit, that is 4 GiB.
const maxKeeperChats = 32

// Deliver queues a peer's frame for its chat. It drops the frame if the chat is unknown or its queue is full. size is
// the frame's on the wire.
func (cs *Set) Deliver(from demes.DeviceID, f *wire.Frame, size int, at time.Time) {
	r := cs.Lookup(demes.ChatID(wire.HashOf(f.GetChat())))
	if r != nil && !r.inbox.putFrame(peerFrame{from: from, frame: f, size: size, at: at, moment: cs.cfg.Links.Moment()}) {
		cs.stats.inboxDrops.Add(1)
		cs.cfg.Log.Debug("a frame was dropped: the chat is busy", "chat", r.ID.Short(), "from", from.Short())
	}
}
