package featuretest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestAReplacedChatSendsNoScheduledTextAndAdmitsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := nodetest.ForTest(t), t.Context()
		ann, bo := w.Add("Ann"), w.Add("Bo")
		old := w.Group("Ducks", ann, bo, w.Add("Cy"))
		remark := bo.Say(old, "a remark")
		if _, err := bo.Schedule(ctx, old, "the door code", nil, time.Now().Add(time.Minute), ""); err != nil {
			t.Fatal(err)
		}
		link, _, err := bo.Invite(ctx, old, 1, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := bo.StartAnew(ctx, old, []demes.AccountID{ann.AccountID}, ""); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)

		if held, err := bo.Scheduled(ctx, old); err != nil || len(held) != 1 || held[0].Problem == nil {
			t.Errorf("Bo's scheduled messages are %+v (%v), want one with a problem", held, err)
		}
		guest := w.Add("Di")
		_, _ = guest.Join(ctx, link, "", "") // it may be refused at once, or later
		time.Sleep(time.Minute)
		if v := ann.View(old); len(v.Members) != 3 || v.Position != 1 {
			t.Errorf("Ann sees %d members and %d messages, want 3 and 1", len(v.Members), v.Position)
		}
		if err := bo.DeleteMessage(ctx, old, remark); err != nil {
			t.Errorf("Bo deletes his message: %v", err)
		}
	})
}
