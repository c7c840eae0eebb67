package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/node/live"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestAMessageThatSettlesChangesTheUnreadCountOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		id := w.Group("Ducks", ann, bo, cy)
		time.Sleep(time.Minute) // until the chat is quiet
		events, _ := cy.Live(t.Context(), "", live.FromNow)
		w.Settle(id, bo.Say(id, "a duck"), ann, bo, cy)
		time.Sleep(time.Second)
		counts := 0
		for len(events) > 0 {
			event := <-events
			if event.Type == "desk" {
				counts++
			}
		}
		if counts != 1 {
			t.Errorf("Cy's unread count is sent %d times, want once", counts)
		}
	})
}
