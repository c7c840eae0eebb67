package node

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
	"github.com/demes-chat/demes/internal/node/prepared"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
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

	Chat   demes.ChatID
	Guests map[string]prepared.Guest `json:",omitempty"` // by account: who has answered for a prepared chat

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
		return storageError(err)
	}
	fs.all = next
	return nil
}

// foundByPlan founds a live chat and invites its people. If an equal plan is unfinished, it finishes that instead.
func (cs *chats) foundByPlan(ctx context.Context, plan *founding) (demes.ChatView, error) {
	for _, earlier := range cs.foundings.list() {
		if earlier.isLike(plan) && cs.runner(earlier.Chat) != nil {
			earlier.running.Lock()
			defer earlier.running.Unlock()
			return cs.finishFounding(ctx, earlier)
		}
	}
	c, err := cs.createFor(plan)
	if err != nil {
		return demes.ChatView{}, err
	}
	plan.Chat = c.Facts().ChatID()
	plan.running.Lock()
	defer plan.running.Unlock()
	if err := cs.foundings.set(cs.store, plan, true); err != nil {
		return demes.ChatView{}, err
	}
	if _, err := cs.startNew(ctx, c); err != nil {
		return demes.ChatView{}, err // the next round deletes the plan, unless the chat exists
	}
	return cs.finishFounding(ctx, plan)
}

// createFor returns a new chat for a plan. It uses a prepared one if any of the people has answered for one, and then
// adds their answers to the plan.
func (cs *chats) createFor(plan *founding) (*chat.Chat, error) {
	if cs.checkCanAdd() != nil || plan.Title != "" && !wire.ValidTitle(plan.Title) {
		return cs.create(plan.Title, randomNonce()) // it reports what the user can mend
	}
	taken, err := cs.preparedChats.Take(plan.Title != "", plan.People)
	if err != nil || taken == nil {
		return cs.create(plan.Title, randomNonce())
	}
	plan.Guests = map[string]prepared.Guest{}
	for account, guest := range taken.Guests {
		plan.Guests[account.String()] = guest
	}
	return chat.CreatePrepared(cs.chatConfig(), cs.now(), taken.Founding)
}

// resumeFoundings finishes the plans that were interrupted.
func (cs *chats) resumeFoundings(ctx context.Context) {
	for _, plan := range cs.foundings.list() {
		if !plan.running.TryLock() {
			continue
		}
		cs.awaitAll() // the other chats say who the people are
		if _, err := cs.finishFounding(ctx, plan); err != nil {
			cs.log.Warn("a chat is not founded", "chat", plan.Chat.Short(), "err", err)
		}
		plan.running.Unlock()
	}
}

// finishFounding runs the steps of a plan, and deletes it unless a retry can help. plan.running must be held.
func (cs *chats) finishFounding(ctx context.Context, plan *founding) (demes.ChatView, error) {
	if !slices.Contains(cs.foundings.list(), plan) {
		return cs.Chat(ctx, plan.Chat) // another goroutine has finished it
	}
	err := cs.runFounding(ctx, plan)
	mayPass := journal.IsStorageError(err) || errors.Is(err, demes.ShuttingDown()) || ctx.Err() != nil
	if err != nil && mayPass {
		return demes.ChatView{}, err
	}
	if err != nil && plan.Anew != nil {
		_ = cs.mutate(ctx, plan.Chat, (*chat.Chat).Leave) // the old chat must not point to half a group
	}
	_ = cs.foundings.set(cs.store, plan, false) // otherwise the next round repeats the steps
	if err != nil {
		return demes.ChatView{}, err
	}
	return cs.Chat(ctx, plan.Chat)
}

func (cs *chats) runFounding(ctx context.Context, plan *founding) error {
	id := plan.Chat
	v, err := cs.applyDefaultWebApp(ctx, id)
	if err == nil && v.Phase == demes.PhaseLobby {
		v, err = cs.startAlone(ctx, v)
	}
	if err != nil {
		return err
	}
	uninvited := slices.DeleteFunc(slices.Clone(plan.People), func(p demes.AccountID) bool {
		return slices.ContainsFunc(cs.offers.Of(id), func(to demes.PersonView) bool { return to.Account == p.String() })
	})
	return inOrder(
		func() error { return cs.updatePrepared(ctx, plan, v) },
		func() error { return cs.furnish(ctx, plan, v) },
		func() error { return cs.addPeople(ctx, id, uninvited, invites.AtFounding, plan.Guests) },
	)
}

// updatePrepared gives a prepared chat its title, and the user's present name.
func (cs *chats) updatePrepared(ctx context.Context, plan *founding, v demes.ChatView) error {
	if plan.Guests == nil {
		return nil
	}
	if plan.Title != "" && plan.Title != chat.UntitledGroup && plan.Title != v.Title {
		if err := cs.Retitle(ctx, plan.Chat, plan.Title); err != nil {
			return err
		}
	}
	return cs.announceNameIn(ctx, plan.Chat)
}

// furnish gives a new chat its server and mailbox, and what it takes over from an old one.
func (cs *chats) furnish(ctx context.Context, plan *founding, v demes.ChatView) error {
	if plan.Anew != nil {
		return cs.copyOld(ctx, v, plan.Anew)
	}
	if plan.WithServer {
		if err := cs.AddHomeServer(ctx, plan.Chat); err != nil {
			return err
		}
	}
	return cs.inheritMailbox(ctx, plan.Chat, plan.People)
}

// inOrder runs steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
