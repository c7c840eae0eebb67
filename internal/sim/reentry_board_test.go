package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// enterAsDiverged has a member enter again through door, as one does whose log ends in a false order. It gets the
// state from when it joined.
func enterAsDiverged(t *testing.T, n, door *Node) {
	t.Helper()
	w, ask, head := n.world, n.request(nil), n.chat.Facts().State().Head
	head.Hash = demes.Hash{1}
	ask.Advert = &wire.Advert{Chat: w.Chat[:], Proof: wire.AdvertProof(n.chat.Facts().Found(), n.ID), Head: wire.PutHead(head)}
	var answer *wire.JoinAnswer
	door.input(func() { answer = door.chat.HandleJoinRequest(door.clock(), n.ID, "203.0.113.1", ask) })
	next, err := chat.CheckAndEnter(n.config(), n.clock(), answer.GetBase(), w.Chat, nil, n.keys)
	if err != nil {
		t.Fatal(err)
	}
	n.enterAgain(next)
}

func TestEnteringAgainBeforeAnAdminsRoleKeepsTheBoard(t *testing.T) {
	w := live(t, 1, 3, lan)
	founder, admin, n := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	founder.input(func() { _ = founder.chat.At(founder.clock()).Metadata().Retitle("old") })
	founder.setRole(admin, demes.RoleAdmin)
	_ = founder.Say("worth a pin")
	settleQuiet(t, w)
	admin.input(func() {
		c := admin.chat.At(admin.clock())
		_, _ = c.Outbox().SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: wire.PinAmend(founder.Sent[0], true)}, "")
		_ = c.Metadata().Retitle("new")
	})
	settleQuiet(t, w)

	w.Partition(n.index)
	enterAsDiverged(t, n, founder)
	w.Run(1_000)
	if hasRole(admin, demes.RoleAdmin)(n) {
		t.Fatal("the scene needs a state from before the role")
	}
	want := board{title: "new", pins: founder.Sent[0].String()}
	if got := boardIn(n.chat.View()); got != want || w.Err() != nil {
		t.Fatalf("the board is %q, want %q: %v", got, want, w.Err())
	}
	w.Partition()
	together(t, w)
}
