package node_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// pausing is a context that stops its call until resume is closed. A call first looks at its context
// when it has found its chat, and has not handed anything to it yet.
type pausing struct {
	context.Context
	resume chan struct{}
}

func (p pausing) Done() <-chan struct{} {
	<-p.resume
	return p.Context.Done()
}

// calls are calls of the user by their names.
type calls map[string]func(context.Context) error

// overtake begins the calls, lets something else happen before they reach their chats, and returns their errors.
func (all calls) overtake(t *testing.T, meanwhile func()) map[string]error {
	ctx, errs := pausing{t.Context(), make(chan struct{})}, map[string]error{}
	var mu sync.Mutex
	var running sync.WaitGroup
	for name, call := range all {
		running.Go(func() {
			err := call(ctx)
			mu.Lock()
			defer mu.Unlock()
			errs[name] = err
		})
	}
	synctest.Wait()
	if len(errs) > 0 {
		t.Errorf("these calls did not pause: %v", errs)
	}
	meanwhile()
	close(ctx.resume)
	running.Wait()
	return errs
}

// counts returns a call that fails unless the list has the wanted length.
func counts[T any](want int, list func(context.Context) ([]T, error)) func(context.Context) error {
	return func(ctx context.Context) error {
		got, err := list(ctx)
		if err == nil && len(got) != want {
			err = fmt.Errorf("it lists %d, want %d", len(got), want)
		}
		return err
	}
}

func errorOf[T any](_ T, err error) error { return err }

// acrossChats returns the calls that go through all of a node's chats. They expect the given number of
// chats, each with one message that contains the word.
func (p *party) acrossChats(chats int, word string) calls {
	return calls{
		"Chats":    counts(chats, p.Chats),
		"Previews": counts(chats, func(ctx context.Context) ([]demes.PreviewView, error) { return p.Previews(ctx), nil }),
		"Search": counts(chats, func(ctx context.Context) ([]demes.HitView, error) {
			return p.Search(ctx, demes.SearchQuery{Text: word, Limit: 10})
		}),
		"RenewDevice": p.RenewDevice,
		"Rename":      func(ctx context.Context) error { return p.Rename(ctx, p.name) },
	}
}

// inChat returns calls that read or change one chat.
func (p *party) inChat(id demes.ChatID, message demes.EventID) calls {
	return calls{
		"Chat": func(ctx context.Context) error { return errorOf(p.Chat(ctx, id)) },
		"Messages": func(ctx context.Context) error {
			_, _, err := p.Messages(ctx, id, 0, 0, 10)
			return err
		},
		"FindMessage": func(ctx context.Context) error { return errorOf(p.FindMessage(ctx, id, message)) },
		"Thread":      func(ctx context.Context) error { return errorOf(p.Thread(ctx, id, message, 0, 10)) },
		"Changes":     func(ctx context.Context) error { return errorOf(p.Changes(ctx, id)) },
		"Invites":     func(ctx context.Context) error { return errorOf(p.Invites(ctx, id)) },
		"Pins":        func(ctx context.Context) error { return errorOf(p.Pins(ctx, id)) },
		"Mailbox":     func(ctx context.Context) error { return errorOf(p.Mailbox(ctx, id)) },
		"SendMessage": func(ctx context.Context) error { return errorOf(p.SendMessage(ctx, id, "just then", nil, "once")) },
		"React":       func(ctx context.Context) error { return p.React(ctx, id, message, "👍", true) },
		"Star":        func(ctx context.Context) error { return p.Star(ctx, id, message, true) },
		"MarkRead":    func(ctx context.Context) error { return p.MarkRead(ctx, id, 1) },
		"Typing":      func(ctx context.Context) error { return p.Typing(ctx, id) },
		"SetDesk": func(ctx context.Context) error {
			return errorOf(p.SetDesk(ctx, id, demes.DeskChange{Draft: new("unsaid")}))
		},
	}
}

// TestCallsGoOnInAChatThatIsEnteredAgain: none fails, leaves the chat out, or is carried out twice.
func TestCallsGoOnInAChatThatIsEnteredAgain(t *testing.T) {
	longtest.OrRace(t)
	for name, choose := range map[string]func(leftBehind, demes.EventID) calls{
		"across chats": func(l leftBehind, _ demes.EventID) calls { return l.carol.acrossChats(1, "early") },
		"in the chat":  func(l leftBehind, early demes.EventID) calls { return l.carol.inChat(l.id, early) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLeftBehind(t)
				early := l.write("early")[0]
				l.abandon("early")
				held := l.almostBack()
				all := choose(l, early)
				for call, err := range all.overtake(t, func() { close(held.arrive); l.greet() }) {
					if err != nil {
						t.Errorf("%s: %v", call, err)
					}
				}
				if again := all["SendMessage"]; again != nil {
					l.must(again(t.Context()))
					l.haveSettled(l.id, []*party{l.bob, l.carol}, "just then")
					l.wantShown("Alice: early", "Bob: welcome", "Carol: just then")
				}
			})
		})
	}
}

// TestCallsGoOnWhenAChatIsDeleted: the other chats are still listed, and nobody is told that DeMes is closing.
func TestCallsGoOnWhenAChatIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alice := newWorld(t).add("Alice")
		var ids []demes.ChatID
		var said []demes.EventID
		for range 3 {
			v, err := alice.FoundLive(t.Context(), "Ducks")
			alice.ok(err)
			message, err := demes.ParseEventID(alice.say(parse(v.ID), "quack").ID)
			alice.ok(err)
			ids, said = append(ids, parse(v.ID)), append(said, message)
		}
		deletes := func(id demes.ChatID) func() {
			return func() { alice.deletes(id); time.Sleep(time.Minute) }
		}
		for call, err := range alice.acrossChats(2, "quack").overtake(t, deletes(ids[0])) {
			if err != nil {
				t.Errorf("%s: %v", call, err)
			}
		}
		for call, err := range alice.inChat(ids[1], said[1]).overtake(t, deletes(ids[1])) {
			if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) {
				t.Errorf("%s in the deleted chat: %v", call, err)
			}
		}
	})
}

// TestADeviceIsNotRenewedWhileItsNodeCloses: the new key would not know which chats to return to.
func TestADeviceIsNotRenewedWhileItsNodeCloses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alice := newWorld(t).add("Alice")
		alice.lobby("Ducks")
		device, store := alice.device(), alice.store
		closes := func() { alice.close(); store.Reopen() } // the store is the last to close
		if err := (calls{"renew": alice.RenewDevice}).overtake(t, closes)["renew"]; !errors.Is(err, demes.ShuttingDown()) {
			t.Errorf("renewing returns %v, want %v", err, demes.ShuttingDown())
		}
		alice.open()
		if alice.device() != device {
			t.Error("the device has a new key")
		}
	})
}
