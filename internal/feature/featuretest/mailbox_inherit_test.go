package featuretest

import (
	"errors"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestAddingABrowserTurnsOnTheMailboxOfANewGroup(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, web := w.person("Ann"), w.browser("Web")
		w.found(ann)
		w.admit(ann, web)
		group, people := ann.Found("Birthday"), []demes.AccountID{web.AccountID}

		w.agree(ann, false)
		if err := ann.AddPeople(ctx, group, people); !errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
			t.Errorf("without consent, adding got %v", err)
		}
		w.agree(ann, true)
		time.Sleep(time.Second)
		w.must(ann.AddPeople(ctx, group, people))
		time.Sleep(time.Minute)
		w.hasChats(web, 2)()
	})
}

func TestAddingSomebodyWhoCanConnectLeavesAMailboxOffThatWasTurnedOff(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, _ := w.family()
		w.visit(ann, func() {
			w.found(ann)
			w.must(ann.DeleteMailbox(ctx, w.chat))
			time.Sleep(time.Second)
			w.must(ann.AddPeople(ctx, w.chat, []demes.AccountID{bo.AccountID}))
			time.Sleep(time.Second)
			if ann.View(w.chat).Mailbox {
				t.Error("the mailbox is on again")
			}
		})
	})
}

func TestAPrivateChatInheritsTheSpares(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.chat = w.Group("Ducks", ann, bo)
		_, err := ann.SetMailbox(ctx, w.chat, []string{w.relays[0].URL}, w.relays[1].URL)
		w.must(err)
		time.Sleep(5 * time.Second)
		w.Close()
		w.visit(ann, w.begins(ann, "", "Hello", bo))
		w.visit(bo)
		w.visit(ann)
		w.visit(bo, w.sees(bo, "Hello"))
		w.visit(ann)
		w.relays[0].SetDown(true)
		w.visit(ann, w.says(ann, "Still there?"))
		w.visit(bo, w.sees(bo, "Hello", "Still there?"))
	})
}

func TestAPrivateChatBeginsAtTheSparesWhileTheRelaysAreDown(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.chat = w.Group("Ducks", ann, bo)
		_, err := ann.SetMailbox(ctx, w.chat, []string{w.relays[0].URL}, w.relays[1].URL)
		w.must(err)
		time.Sleep(5 * time.Second)
		w.Close()
		w.relays[0].SetDown(true)
		w.visit(ann, w.begins(ann, "", "Hello", bo))
		w.visit(bo)
		w.visit(ann)
		w.visit(bo, w.sees(bo, "Hello"))
	})
}
