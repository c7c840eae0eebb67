package node_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestFourClaimThreeTickets has four people tap at the same moment: all see the same three
// names, and who is next.
func TestFourClaimThreeTickets(t *testing.T) {
	longtest.Only(t)
	w := newWorld(t)
	id, all := w.group("Ann", "Bo", "Cem", "Dora")
	ctx := context.Background()
	sent, err := all[0].SendPoll(ctx, id, demes.NewPoll{Question: "Three tickets", Options: []string{"opera"}, Several: true, Limit: 3}, "")
	if err != nil {
		t.Fatal(err)
	}
	w.settled(id, 1, all...)
	var claims sync.WaitGroup
	for _, p := range all {
		claims.Go(func() {
			if err := p.Choose(ctx, id, eventID(t, sent.ID), demes.Choice{Text: "opera"}); err != nil {
				t.Errorf("%s: %v", p.name, err)
			}
		})
	}
	claims.Wait()
	seen := func(p *party) string {
		option := p.message(id, sent.ID).Poll.Options[0]
		return fmt.Sprint(option.By, option.Late, option.Pending)
	}
	w.until("all see three names and a fourth", func() bool {
		option := all[0].message(id, sent.ID).Poll.Options[0]
		return len(option.By) == 3 && len(option.Late) == 1 && !slices.ContainsFunc(all, func(p *party) bool { return seen(p) != seen(all[0]) })
	})
	if err := all[1].Choose(ctx, id, eventID(t, sent.ID), demes.Choice{Text: "cinema"}); err == nil {
		t.Error("an option that is none was chosen")
	}
	if err := all[1].EditMessage(ctx, id, eventID(t, sent.ID), "Four tickets"); err == nil {
		t.Error("somebody else's poll was edited")
	}
	if err := all[0].EditMessage(ctx, id, eventID(t, sent.ID), "Four tickets"); err == nil {
		t.Error("a poll was edited after people had answered it")
	}
}
