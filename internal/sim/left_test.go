package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestWhoReturnsFindsTheOnlyOneLeft: while C is away, B leaves and A goes on alone. B's
// device is still connected when C returns, because the two share another chat, and B was the
// last voter that C knows.
func TestWhoReturnsFindsTheOnlyOneLeft(t *testing.T) {
	w := live(t, 3, 3, lan)
	a, b, c := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	w.Run(15_000)
	c.Crash()
	w.Run(40_000) // the council replaces C
	b.input(func() { _ = b.chat.Leave(b.clock()) })
	if !w.Until(30_000, func() bool { return a.chat.IsHost() && a.chat.Facts().State().Members[b.ID] == nil }) {
		t.Fatalf("A does not host alone:\n%s", w.Describe())
	}
	_ = a.Say("alone")
	w.Run(1_000)
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	settle(t, w, 30_000)
	if len(c.chat.Facts().State().Members) != 2 {
		t.Fatalf("C has not caught up:\n%s", w.Describe())
	}
}

// TestAVoterFindsTheOnlyOneLeft has a voter come back after the other two that it knows have left.
// One of them is still connected. The only member had no vote then, and hosts now: the user has to trust it.
func TestAVoterFindsTheOnlyOneLeft(t *testing.T) {
	w := live(t, 3, 4, lan)
	w.Run(15_000)
	council := w.Nodes[0].chat.Facts().State().Council
	var voters []*Node
	var last *Node
	for _, n := range w.Nodes {
		if slices.Contains(council, n.ID) {
			voters = append(voters, n)
		} else {
			last = n
		}
	}
	if len(voters) != 3 {
		t.Fatalf("%d voters:\n%s", len(voters), w.Describe())
	}
	back := voters[0]
	back.Crash()
	w.Run(60_000) // the council replaces it
	for _, n := range voters[1:] {
		n.input(func() { _ = n.chat.Leave(n.clock()) })
		if !w.Until(60_000, func() bool { return last.chat.Facts().State().Members[n.ID] == nil }) {
			t.Fatalf("%s is still a member:\n%s", n.Name, w.Describe())
		}
	}
	voters[1].Crash()
	w.lost[voters[1]] = true
	_ = last.Say("alone")
	w.Run(1_000)
	if err := back.Start(); err != nil {
		t.Fatal(err)
	}
	together(t, w)
	if back.chat.Facts().State().Head.Line != 0 || len(back.chat.Facts().State().Members) != 2 {
		t.Fatalf("%s has not caught up:\n%s", back.Name, w.Describe())
	}
}

// TestWhoReturnsFindsAHostThatItDoesNotKnow has a device come back when only one of those that
// it knows is still a member, and follows a host who has joined meanwhile.
func TestWhoReturnsFindsAHostThatItDoesNotKnow(t *testing.T) {
	longtest.Only(t)
	w := live(t, 3, 3, lan)
	a, b, c := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	secret := []byte("sixteen bytes !!")
	if err := w.Invite(a.index, secret); err != nil {
		t.Fatal(err)
	}
	settleQuiet(t, w)
	c.Crash()
	w.Run(40_000) // the council replaces C
	b.input(func() { _ = b.chat.Leave(b.clock()) })
	late := w.addLate(2)
	for _, n := range late {
		w.JoinBy(n.index, a.index, secret)
	}
	if !w.Until(60_000, func() bool {
		return late[0].chat != nil && late[1].chat != nil && a.chat.Facts().State().Members[b.ID] == nil
	}) {
		t.Fatalf("not all are in:\n%s", w.Describe())
	}
	w.Run(10_000)
	if host := w.Host(); host != late[0] {
		host.input(func() { _ = host.chat.At(host.clock()).Hosting().Handover(&late[0].ID) })
	}
	if !w.Until(10_000, func() bool { return w.Host() == late[0] }) {
		t.Fatalf("the newcomer does not host:\n%s", w.Describe())
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	settle(t, w, 30_000)
	if len(c.chat.Facts().State().Members) != 4 {
		t.Fatalf("C has not caught up:\n%s", w.Describe())
	}
}

// TestWhoRestartsRightAfterTheOtherHasLeftGoesOn: A's power fails when B has left, but is not removed
// yet. B will never say what it remembers of A, so A must not wait for that.
func TestWhoRestartsRightAfterTheOtherHasLeftGoesOn(t *testing.T) {
	w := live(t, 3, 2, lan)
	w.Run(15_000)
	a := w.Host()
	b := others(w, a)[0]
	var left *journaltest.Disk
	w.onDurable = func(n *Node, _ *journal.Batch) {
		if m := n.chat.Facts().State().Members[b.ID]; n == a && m != nil && m.Leaving {
			left = n.disk.Clone()
		}
	}
	b.input(func() { _ = b.chat.Leave(b.clock()) })
	w.Run(1_000)
	a.insert(left)
	a.PowerCut()
	if err := a.Start(); err != nil {
		t.Fatal(err)
	}
	if !w.Until(10_000, func() bool { return a.chat.IsHost() && len(a.chat.Facts().State().Members) == 1 }) {
		t.Fatalf("A does not go on alone:\n%s", w.Describe())
	}
}
