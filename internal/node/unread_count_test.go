package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestTheMarkOfAMentionIsSteadyAboveTheLimitOfTheCount(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bob := w.Add("Ann"), w.Add("Bob")
		id := w.Group("Ducks", ann, bob)
		w.Settle(id, ann.Say(id, "first"), ann, bob)
		if err := ann.MarkRead(t.Context(), id, ann.View(id).Position); err != nil {
			t.Fatal(err)
		}
		deleted := bob.Say(id, "wrong")
		bob.Say(id, "look, @Ann")
		sayMany(w, bob, id, 2000)
		if err := bob.DeleteMessage(t.Context(), id, deleted); err != nil { // so a second page of messages is counted
			t.Fatal(err)
		}
		w.Settle(id, bob.Say(id, "last"), ann, bob)
		for range 20 {
			w.Settle(id, bob.Say(id, "one more"), ann, bob)
			if desk := ann.View(id).Desk; !desk.Mentioned || desk.Unread != 1000 {
				t.Fatalf("%d messages are unread, and the mention is marked: %v", desk.Unread, desk.Mentioned)
			}
		}
	})
}

func TestAMentionBeyondTheLimitOfTheCountIsMarkedUntilItIsGoneOrRead(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bob := w.Add("Ann"), w.Add("Bob")
		id := w.Group("Ducks", ann, bob)
		expectMark := func(when string, want bool) {
			t.Helper()
			w.Settle(id, bob.Say(id, when), ann, bob)
			if desk := ann.View(id).Desk; desk.Mentioned != want || desk.Unread != 1000 {
				t.Fatalf("%s: %d messages are unread, and a mention is marked: %v", when, desk.Unread, desk.Mentioned)
			}
		}
		sayMany(w, bob, id, 2100)
		expectMark("at first", false)
		first, second := bob.Say(id, "look, @Ann"), bob.Say(id, "now, @Ann")
		expectMark("after two mentions", true)
		ann.Stop()
		ann.Start()
		expectMark("after a restart", true)
		if err := bob.DeleteMessage(t.Context(), id, second); err != nil {
			t.Fatal(err)
		}
		expectMark("after one is deleted", true)
		if err := bob.DeleteMessage(t.Context(), id, first); err != nil {
			t.Fatal(err)
		}
		expectMark("after both are deleted", false)

		ann.Stop()
		sayMany(w, bob, id, 300)
		bob.Say(id, "again, @Ann")
		sayMany(w, bob, id, 1100)
		ann.Start()
		w.Settle(id, bob.Say(id, "welcome back"), ann, bob)
		time.Sleep(time.Minute)
		expectMark("after a catch-up", true)
		if err := ann.MarkRead(t.Context(), id, ann.View(id).Position-1050); err != nil {
			t.Fatal(err)
		}
		expectMark("after it is read", false)
	})
}

// TestAChatThatWasNeverReadCountsItsOldestMessages has a whole page of messages that do not count follow an unread one.
func TestAChatThatWasNeverReadCountsItsOldestMessages(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bob := w.Add("Ann"), w.Add("Bob")
		id := w.Group("Ducks", ann, bob)
		w.Settle(id, bob.Say(id, "first"), ann, bob)
		sayMany(w, ann, id, 1000)
		w.Settle(id, bob.Say(id, "last"), ann, bob)
		ann.Stop()
		ann.Start()
		if unread := ann.View(id).Desk.Unread; unread != 2 {
			t.Errorf("%d messages are unread after a restart, want 2", unread)
		}
	})
}
