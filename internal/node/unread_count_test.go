package node_test

import (
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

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
