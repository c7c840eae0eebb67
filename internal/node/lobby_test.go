package node_test

import (
	"context"
	"errors"
	"testing"

	"github.com/demes-chat/demes/internal/node"
)

func TestAnUntitledGroupHasTheNamesOfItsMembers(t *testing.T) {
	w, ctx := newWorld(t), context.Background()
	founder, bo := w.add("root", func(c *node.Config) { c.OpenLobby = true }), w.add("Bo")
	contact, _ := founder.Contact(ctx)
	id := parse(bo.join("", contact.Addresses[0]).Chat)
	isCalled := func(title string, after error) {
		t.Helper()
		if after != nil {
			t.Fatal(after)
		}
		w.until("both see a group called "+title, func() bool {
			one, err1 := founder.Chat(ctx, id)
			other, err2 := bo.Chat(ctx, id)
			return errors.Join(err1, err2) == nil && one.Title == title && other.Title == title && !one.Untitled
		})
	}
	isCalled("Bo, root", nil)
	isCalled("Bo, root", founder.StartChat(ctx, id))
	w.live(id, founder, bo)
	isCalled("ann, Bo", founder.Rename(ctx, "ann"))
	isCalled("Ducks", founder.Retitle(ctx, id, "Ducks"))
}
