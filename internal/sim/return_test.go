package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/longtest"
)

// continuedAlone has the first of three people continue alone, and brings the others back. They
// are connected to her, and not yet to each other.
func continuedAlone(t *testing.T) (w *World, a, b, c *Node) {
	t.Helper()
	w = live(t, 55, 3, lan)
	w.Run(10_000)
	settleQuiet(t, w)
	a, b, c = w.Nodes[0], w.Nodes[1], w.Nodes[2]
	b.Crash()
	c.Crash()
	w.Run(3_000)
	a.input(func() { _ = a.chat.At(a.clock()).Recovery().Continue([]demes.DeviceID{b.ID, c.ID}) })
	if !w.Until(10_000, func() bool { return a.chat.Facts().State().Head.Line != 0 }) {
		t.Fatal("she did not continue")
	}
	w.cut(b, c, true)
	for _, n := range []*Node{b, c} {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	return w, a, b, c
}

// TestNobodyLeavesAHostThatWasJustElected has the two who return elect a host after they have
// heard of the line that the third one began.
func TestNobodyLeavesAHostThatWasJustElected(t *testing.T) {
	onlyLong(t)
	for wait := range worlds(60) {
		w, a, b, c := continuedAlone(t)
		w.Run(5_000 + 10*int64(wait))
		w.cut(b, c, false)
		goesOn(t, w)
		if stands := a.chat.Facts().Lines().Stands; stands[b.ID].Raw != nil || stands[c.ID].Raw != nil {
			t.Fatalf("they meet after %d ms: somebody left the line in which two were together", 5_000+10*wait)
		}
	}
}

// TestACouncilThatCameApartIsReplaced has one of three people continue alone. When she is back
// with the others and has no vote yet, another one leaves them for the line that she began. So
// nobody can be elected, though everybody is online.
func TestACouncilThatCameApartIsReplaced(t *testing.T) {
	w, a, b, c := continuedAlone(t)
	line := a.chat.Facts().State().Head.Line
	w.cut(b, c, false)
	if !w.Until(10_000, func() bool { return a.chat.Facts().State().Head.Line == 0 }) {
		t.Fatal("she did not return")
	}
	c.input(func() { c.chat.Recovery().StartSwitch(line, rollback.Permit{}) })
	goesOn(t, w)
}

// TestWhoRemovedSomebodyAloneComesBack has her remove one of the two who are away. They do not
// know that, and go on together.
func TestWhoRemovedSomebodyAloneComesBack(t *testing.T) {
	w, a, b, c := continuedAlone(t)
	a.input(func() { _ = a.chat.Remove(a.clock(), b.ID) })
	w.cut(b, c, false)
	if !w.Until(30_000, func() bool { return a.chat.Facts().State().Head.Line == c.chat.Facts().State().Head.Line }) {
		t.Fatalf("they are not together again\n%s", w.Describe())
	}
}

// TestTheLastWordsOfWhoLeftAreNotLost has somebody leave while only one other person is there,
// whose device is then lost.
func TestTheLastWordsOfWhoLeftAreNotLost(t *testing.T) {
	w := live(t, 56, 3, lan)
	w.Run(10_000)
	settleQuiet(t, w)
	a, b, c := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	b.Crash()
	w.Run(3_000)
	c.input(func() { _ = c.chat.Leave(c.clock()) })
	if !w.Until(10_000, func() bool { m := a.chat.Facts().State().Members[c.ID]; return m == nil || m.Leaving }) {
		t.Fatal("she could not leave")
	}
	w.Run(1_000)
	a.Crash()
	if err := b.Start(); err != nil {
		t.Fatal(err)
	}
	left := func() bool {
		m := b.chat.Facts().State().Members[c.ID]
		return m == nil || m.Leaving || b.chat.Facts().Pending().Logs[c.ID] != nil
	}
	if !w.Until(10_000, left) {
		t.Fatalf("nobody told him that she left\n%s", w.Describe())
	}
}

// TestNewcomersCanOutnumberThoseWhoWereAway has two people join while one person is alone. The two
// who come back know only her, so they are asked.
func TestNewcomersCanOutnumberThoseWhoWereAway(t *testing.T) {
	longtest.Only(t)
	w, a, b, c := continuedAlone(t)
	b.Crash()
	c.Crash()
	secret := []byte("sixteen bytes !!")
	if err := w.Invite(a.index, secret); err != nil {
		t.Fatal(err)
	}
	late := w.addLate(2)
	for _, n := range late {
		w.JoinBy(n.index, a.index, secret)
	}
	vote := func() bool {
		return late[0].chat != nil && late[1].chat != nil && a.chat.Facts().State().Votes(late[0].ID) && a.chat.Facts().State().Votes(late[1].ID)
	}
	if !w.Until(90_000, vote) {
		t.Fatalf("the newcomers did not come in, or got no vote\n%s", w.Describe())
	}
	w.cut(b, c, false)
	for _, n := range []*Node{b, c} {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	w.Run(30_000)
	if b.step() != demes.ApartConfirm || c.step() != demes.ApartConfirm || a.step() != "" {
		t.Fatalf("they are not asked, or the larger side is\n%s", w.Describe())
	}
	together(t, w)
}

// TestWhoKnowsOnlyPeopleWhoLeftIsInvited has one of two people return after the other one has
// continued the chat, let somebody in, and left.
func TestWhoKnowsOnlyPeopleWhoLeftIsInvited(t *testing.T) {
	longtest.Only(t)
	w := live(t, 57, 2, lan)
	w.Run(10_000)
	settleQuiet(t, w)
	a, b := w.Nodes[0], w.Nodes[1]
	a.Crash()
	goOn(t, w, b)
	b.input(func() { _ = b.chat.Leave(b.clock()) })
	if !w.Until(60_000, func() bool { return w.Host() != nil && w.Host() != b && b.chat.Facts().Gone() }) {
		t.Fatalf("he could not leave\n%s", w.Describe())
	}
	if err := a.Start(); err != nil {
		t.Fatal(err)
	}
	if !w.Until(30_000, func() bool { return w.Host().step() == demes.ApartInvite }) {
		t.Fatalf("the newcomer is not told to invite her\n%s", w.Describe())
	}
	together(t, w)
}

// TestWhoCameBackIsRemembered has somebody leave, and come in again while another one is away.
// After a restart he meets only her, to whom he is still somebody who left.
func TestWhoCameBackIsRemembered(t *testing.T) {
	w := live(t, 58, 3, lan)
	w.Run(10_000)
	settleQuiet(t, w)
	a, b, c := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	b.input(func() { _ = b.chat.Leave(b.clock()) })
	if !w.Until(60_000, func() bool {
		return a.chat.Facts().State().Members[b.ID] == nil && c.chat.Facts().State().Members[b.ID] == nil
	}) {
		t.Fatalf("he could not leave\n%s", w.Describe())
	}
	w.Run(5_000)
	a.Crash()
	w.Run(5_000)
	c.input(func() { _ = c.chat.At(c.clock()).Recovery().Continue([]demes.DeviceID{a.ID}) })
	if !w.Until(30_000, func() bool { return w.Host() == c }) {
		t.Fatalf("she did not continue\n%s", w.Describe())
	}
	secret := []byte("sixteen bytes !!")
	if err := w.Invite(c.index, secret); err != nil {
		t.Fatal(err)
	}
	b.before, b.chat = nil, nil
	w.JoinBy(b.index, c.index, secret)
	if !w.Until(60_000, func() bool { return in(b) && w.Settled() }) {
		t.Fatalf("he did not come back\n%s", w.Describe())
	}
	w.Run(10_000)
	c.Crash()
	b.Crash()
	for _, n := range []*Node{a, b} {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	w.Run(5_000)
	b.input(func() { _ = b.chat.At(b.clock()).Recovery().Continue([]demes.DeviceID{c.ID}) })
	_ = b.Say("is anybody here?")
	if !w.Until(30_000, func() bool { return b.chat.IsHost() && b.chat.Facts().Pending().Len() == 0 }) {
		t.Fatalf("he cannot go on\n%s", w.Describe())
	}
}
