package modeltest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
)

// A founding that is killed at any write either leaves no chat, or is finished after the start.
func TestAKilledFoundingIsFinished(t *testing.T) {
	longtest.Only(t)
	foundings := map[string]func(w *world, ben, cy *device) error{
		"private": func(_ *world, ben, cy *device) error {
			return errorOf(ben.Message(ctx, "", []demes.AccountID{cy.owner.account}))
		},
		"anew": func(w *world, ben, _ *device) error { return errorOf(ben.StartAnew(ctx, w.chat, nil, "again")) },
	}
	for name, found := range foundings {
		for _, writes := range []int{2, 4, 6, 8, 10, 12, 14, 16, 18} {
			t.Run(fmt.Sprint(name, writes), func(t *testing.T) {
				scene(t, func(w *world, _, _, ben, cy *device) {
					ben.disk.planKill(anywhere, writes)
					err := found(w, ben, cy)
					ben.disk.planKill(anywhere, 0)
					ben.start()
					requireNoShownLobby(w, ben)
					w.pass(time.Minute)
					if stuck := ben.storedLobbies(); len(stuck) > 0 {
						w.fatalf("the founding of %q has stopped", stuck)
					}
					t.Log("the call has returned", err)
					requireWholeChats(w, ben, cy, name == "anew")
				})
			})
		}
	}
}

// A start can take several turns of its chat. This one waits for the other voters. The disk fills meanwhile.
func TestAStartThatMeetsAFullDiskIsAnswered(t *testing.T) {
	scene(t, func(w *world, phone, _, ben, cy *device) {
		const fullFor = 20 * time.Second
		lobby := w.chatID(ben.FoundChat(ctx, "Geese"))
		link, _, err := ben.Invite(ctx, lobby, 2, 0)
		w.must(err)
		w.must(errorOf(cy.Join(ctx, link, "", "")))
		w.must(errorOf(phone.Join(ctx, link, "", "")))
		w.pass(10 * time.Second)
		answer := make(chan error, 1)
		go func() { answer <- errorOf(ben.StartAlone(ctx, lobby)) }()
		synctest.Wait()
		if len(answer) > 0 {
			w.fatalf("the start has not waited")
		}
		ben.disk.planFull(1, fullFor)
		_, _, _ = ben.Invite(ctx, lobby, 1, 0) // any write stalls the chat
		select {
		case err := <-answer:
			if !journal.IsStorageError(err) {
				w.fatalf("the start gives %v", err)
			}
		case <-time.After(fullFor / 2):
			w.fatalf("the start has no answer")
		}
		w.pass(2 * fullFor)
		if stuck := ben.storedLobbies(); len(stuck) > 0 {
			w.fatalf("%q has not started although the disk has room", stuck)
		}
	})
}

// The page learns of a new chat by its events.
func TestAFoundingAnnouncesItsChatOnceThatHasStarted(t *testing.T) {
	scene(t, func(w *world, _, _, ben, cy *device) {
		subscription, cancel := context.WithCancel(ctx)
		defer cancel()
		events, _ := ben.Live(subscription, "", 0)
		founded, err := ben.Message(ctx, "", []demes.AccountID{cy.owner.account})
		w.must(err)
		for timeout := time.After(time.Second); ; {
			select {
			case event := <-events:
				if event.Chat != founded.ID {
					continue
				}
				if chat, _ := event.Detail.(demes.ChatView); chat.Phase != demes.PhaseLive {
					w.fatalf("the first event is %q, with the phase %q", event.Type, chat.Phase)
				}
				return
			case <-timeout:
				w.fatalf("no event has announced the chat")
			}
		}
	})
}

func requireNoShownLobby(w *world, d *device) {
	all, err := d.Chats(ctx)
	w.must(err)
	for _, chat := range all {
		if chat.Phase == demes.PhaseLobby {
			w.fatalf("%s shows the lobby %q", d.name, chat.Title)
		}
	}
}

// storedLobbies returns the titles of a device's lobbies, also of those that it does not list.
func (d *device) storedLobbies() (titles []string) {
	ids, err := d.store.Chats()
	d.world.must(err)
	for _, id := range ids {
		chat, _ := d.Chat(ctx, id) // empty if it is deleted
		if chat.Phase == demes.PhaseLobby {
			titles = append(titles, chat.Title)
		}
	}
	return titles
}

func errorOf[T any](_ T, err error) error { return err }

// requireWholeChats checks that the guest has each further chat of the founder.
func requireWholeChats(w *world, founder, guest *device, wantsText bool) {
	all, err := founder.Chats(ctx)
	w.must(err)
	for _, chat := range slices.DeleteFunc(all, func(v demes.ChatView) bool { return v.ID == w.chat.String() }) {
		id := w.chatID(chat, nil)
		texts, err := guest.messages(id)
		if err != nil || wantsText && len(texts) != 1 {
			w.fatalf("%s has %d messages of %q: %v", guest.name, len(texts), chat.Title, err)
		}
	}
}
