package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/view/live"
)

func TestAMessageThatSettlesChangesTheUnreadCountOnce(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		id := w.Group("Ducks", ann, bo, cy)
		for _, p := range w.People() { // so that a message is shown before it settles
			noError(t, p.SetFaults(t.Context(), []demes.LinkFault{{Peer: "*", DelayMs: 10}}))
		}
		time.Sleep(time.Minute) // until the chat is quiet
		events, _ := cy.Live(t.Context(), "", live.FromNow)
		bo.Say(id, "a duck")
		time.Sleep(time.Second) // without polling, which would build the view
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
