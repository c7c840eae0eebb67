package modeltest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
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
					w.pass(time.Minute)
					t.Log("the call has returned", err)
					requireWholeChats(w, ben, cy, name == "anew")
				})
			})
		}
	}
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
