package admission

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
)

// Founding a chat with people takes several transactions. Its plan is persisted before the first, and every step can be
// repeated. So a kill or a full disk only delays it.

var valueFoundings = storekey.NewProfile("foundings", storekey.OfDevice, storekey.DeletedOnRestore)

// founding is such a plan. It is stored as JSON under its field names.
type founding struct {
	Title      string
	People     []demes.AccountID
	WithServer bool      `json:",omitempty"`
	Anew       *anewPlan `json:",omitempty"`

	Chat demes.ChatID

	running sync.Mutex
}

func (f *founding) isLike(other *founding) bool {
	return f.Title == other.Title && slices.Equal(f.People, other.People) && reflect.DeepEqual(f.Anew, other.Anew)
}

// foundings holds the unfinished plans. It is safe for concurrent use.
type foundings struct {
	mu  sync.Mutex
	all []*founding
}

func (fs *foundings) load(values profile.Values) error {
	return profile.LoadJSON(values, valueFoundings, &fs.all)
}

func (fs *foundings) list() []*founding {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return slices.Clone(fs.all)
}

// set adds or deletes a plan, if that can be persisted.
func (fs *foundings) set(values profile.Values, f *founding, isOpen bool) error {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	next := slices.DeleteFunc(slices.Clone(fs.all), func(other *founding) bool { return other == f })
	if isOpen {
		next = append(next, f)
	}
	if err := profile.SaveJSON(values, valueFoundings, next); err != nil {
		return runner.StorageError(err)
	}
	fs.all = next
	return nil
}

// foundByPlan founds a live chat and invites its people. If an equal plan is unfinished, it finishes that instead.
func (f *Founder) foundByPlan(ctx context.Context, plan *founding) (demes.ChatView, error) {
	for _, earlier := range f.foundings.list() {
		if earlier.isLike(plan) && f.cfg.Chats.Runner(earlier.Chat) != nil {
			earlier.running.Lock()
			defer earlier.running.Unlock()
			return f.finishFounding(ctx, earlier)
		}
	}
	c, err := f.cfg.ChatOps.Create(plan.Title, ops.RandomNonce())
	if err != nil {
		return demes.ChatView{}, err
	}
	plan.Chat = c.Facts().ChatID()
	plan.running.Lock()
	defer plan.running.Unlock()
	if err := f.foundings.set(f.cfg.Store, plan, true); err != nil {
		return demes.ChatView{}, err
	}
	if _, err := f.cfg.Chats.StartNew(ctx, c); err != nil {
		return demes.ChatView{}, err // the next round deletes the plan, unless the chat exists
	}
	return f.finishFounding(ctx, plan)
}

// IsBeingFounded reports whether a chat has an unfinished plan.
func (f *Founder) IsBeingFounded(id demes.ChatID) bool {
	return slices.ContainsFunc(f.foundings.list(), func(plan *founding) bool { return plan.Chat == id })
}

// ResumeFoundings finishes the plans that were interrupted.
func (f *Founder) ResumeFoundings(ctx context.Context) {
	for _, plan := range f.foundings.list() {
		if !plan.running.TryLock() {
			continue
		}
		f.cfg.Chats.AwaitAll() // the other chats say who the people are
		if _, err := f.finishFounding(ctx, plan); err != nil {
			f.cfg.Log.Warn("a chat is not founded", "chat", plan.Chat.Short(), "err", err)
		}
		plan.running.Unlock()
	}
}

// finishFounding runs the steps of a plan, and deletes it unless a retry can help. plan.running must be held.
func (f *Founder) finishFounding(ctx context.Context, plan *founding) (demes.ChatView, error) {
	if !slices.Contains(f.foundings.list(), plan) {
		return f.cfg.ChatOps.Chat(ctx, plan.Chat) // another goroutine has finished it
	}
	err := f.runFounding(ctx, plan)
	mayPass := journal.IsStorageError(err) || errors.Is(err, demes.ShuttingDown()) || ctx.Err() != nil
	if err != nil && mayPass {
		return demes.ChatView{}, err
	}
	if err != nil && plan.Anew != nil {
		_ = f.cfg.Chats.Mutate(ctx, plan.Chat, (*chat.Chat).Leave) // the old chat must not point to half a group
	}
	_ = f.foundings.set(f.cfg.Store, plan, false) // otherwise the next round repeats the steps
	if err != nil {
		return demes.ChatView{}, err
	}
	return f.cfg.ChatOps.Chat(ctx, plan.Chat)
}

func (f *Founder) runFounding(ctx context.Context, plan *founding) error {
	id := plan.Chat
	v, err := f.cfg.ChatOps.ApplyDefaultWebApp(ctx, id)
	if err == nil && v.Phase == demes.PhaseLobby {
		v, err = f.cfg.ChatOps.StartAlone(ctx, id)
	}
	if err != nil {
		return err
	}
	uninvited := slices.DeleteFunc(slices.Clone(plan.People), func(p demes.AccountID) bool {
		return slices.ContainsFunc(f.cfg.Offers.Of(id), func(to demes.PersonView) bool { return to.Account == p.String() })
	})
	if err := f.furnish(ctx, plan, v); err != nil {
		return err
	}
	return f.addPeople(ctx, id, uninvited, invites.AtFounding)
}

// furnish gives a new chat its server and mailbox, and what it takes over from an old one.
func (f *Founder) furnish(ctx context.Context, plan *founding, v demes.ChatView) error {
	if plan.Anew != nil {
		return f.copyOld(ctx, plan.Chat, v, plan.Anew)
	}
	if plan.WithServer {
		if err := f.AddHomeServer(ctx, plan.Chat); err != nil {
			return err
		}
	}
	return f.cfg.Relays.inheritMailbox(ctx, plan.Chat, plan.People)
}

// AddHomeServer gives a chat that the user has just founded the server to which the user has agreed, if any. Until the
// server is in, the chat shares the mailbox of the home chat.
func (f *Founder) AddHomeServer(ctx context.Context, id demes.ChatID) error {
	home, isAgreed, err := f.cfg.ServerRequests.AddToNew(ctx, id)
	if err != nil || !isAgreed {
		return err
	}
	return f.cfg.Relays.inheritFrom(ctx, id, home)
}
