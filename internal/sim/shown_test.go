package sim

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

// goesOnAlone cuts the founder and some others off, and has her continue without the rest.
func goesOnAlone(t *testing.T, w *World, with ...int) {
	t.Helper()
	a := w.Nodes[0]
	w.Partition(append(with, 0)...)
	w.Run(30_000)
	var without []demes.DeviceID
	for _, n := range w.Nodes[1:] {
		if a.links[n.ID].cut && a.chat.Facts().State().IsMember(n.ID) {
			without = append(without, n.ID)
		}
	}
	a.input(func() { _ = a.chat.At(a.clock()).Recovery().Continue(without) })
	if !w.Until(30_000, func() bool { return a.chat.Facts().State().Head.Line != 0 && a.chat.Hosts().Raft().IsHost() }) {
		t.Fatalf("she did not continue\n%s", w.Describe())
	}
}

// returnWithoutTheAuthor has a member return from the founder's line, in which somebody has written whom
// the other line does not have: he was only admitted in hers, or an admin has removed him over there.
func returnWithoutTheAuthor(t *testing.T, seed uint64, admitted bool, bugs planted.Bugs) error {
	w := linked(t, seed, 7, bugs)
	a, admin, author := w.Nodes[0], w.Nodes[1], w.Nodes[6]
	a.input(func() {
		_ = a.chat.At(a.clock()).Outbox().SetRole(admin.chat.Facts().State().Members[admin.ID].Account, demes.RoleAdmin)
	})
	w.Run(1_000)
	if admitted {
		author = w.addLate(1)[0]
	}
	goesOnAlone(t, w, author.index)
	if admitted {
		w.comesInAt(author, a)
		renews(w, admin) // so her commit is void over there
	} else {
		removes(t, admin, author)
	}
	w.Run(15_000)
	_ = author.Say("only here")
	w.Run(3_000)
	if a.shown.texts[author.Sent[0]].text == "" {
		t.Fatalf("she has not shown it\n%s", w.Describe())
	}
	author.Crash()
	w.lost[author] = true
	w.Partition()
	if !w.Until(90_000, func() bool { return a.chat.Facts().State().Head.Line == 0 && w.Settled() }) && w.Err() == nil {
		return fmt.Errorf("not settled\n%s", w.Describe())
	}
	a.Crash()
	startAll(t, []*Node{a})
	w.Run(1_000)
	return w.Err()
}

func TestMovingKeepsWhatWasShown(t *testing.T) {
	onlyLong(t)
	for _, admitted := range []bool{true, false} {
		if err := returnWithoutTheAuthor(t, 1, admitted, lan.Planted); err != nil {
			t.Error(err)
		}
	}
}

// comesInAt has a newcomer come in at one member, whatever line the others are in. It gets no history.
func (w *World) comesInAt(n, door *Node) {
	w.oneContact = true
	secret := []byte("without the past")
	_ = w.Invite(door.index, secret)
	w.JoinBy(n.index, door.index, secret)
	w.Until(10_000, func() bool { return n.chat != nil })
	w.Run(3_000)
}

// TestEnteringAgainKeepsWhatBuildsOnTheLost: a newcomer answers a question that is still pending. Its author
// is lost, and nobody else has his earlier events. So the answer can never settle as it was signed.
func TestEnteringAgainKeepsWhatBuildsOnTheLost(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 4, 5, lan.Planted)
	a, b, asks, carol := w.Nodes[0], w.Nodes[1], w.Nodes[4], w.addLate(1)[0]
	goesOnAlone(t, w, asks.index, carol.index)
	w.Run(15_000)
	_ = asks.Say("before she came")
	w.Run(1_000)
	w.comesInAt(carol, a)
	question, err := asks.chat.At(asks.clock()).Outbox().SendText("question", nil, "")
	asks.turn()
	if err != nil || !w.Until(1_000, func() bool { return carol.chat.Facts().Pending().Get(question) != nil }) {
		t.Fatalf("she has not seen the question pending (%v)", err)
	}
	_ = carol.Say("answer")
	w.Run(3_000)
	answer := carol.Sent[0]
	if carol.shown.texts[answer].text == "" {
		t.Fatalf("the answer has not settled\n%s", w.Describe())
	}
	signed, _, _ := carol.disk.Event(w.Chat, answer)
	for _, n := range []*Node{a, asks} {
		n.Crash()
		w.lost[n] = true
	}
	w.Partition()
	if !w.usersUntil(90_000, func() bool { return b.disk.Has(answer) && b.shows(answer).Text == "answer" }) || w.Err() != nil {
		t.Fatalf("%v\n%s", w.Err(), w.Describe())
	}
	if again, _, _ := b.disk.Event(w.Chat, answer); again.Event.Hash == signed.Event.Hash {
		t.Error("the answer has settled as it was: the test proves nothing")
	}
}

// TestMovingDropsUnreadEventsOfStrangers has a member leave a line in which she holds a message that she cannot
// decrypt. Its author was admitted only in that line.
func TestMovingDropsUnreadEventsOfStrangers(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 1, 5, lan.Planted)
	a, author := w.Nodes[0], w.addLate(1)[0]
	goesOnAlone(t, w, author.index)
	w.comesInAt(author, a)
	renews(w, w.Nodes[1]) // so her commit is void over there
	w.Run(15_000)
	w.withhold(func(_ *Node, f session.Outgoing) bool {
		return f.To == a.ID && (f.Frame.GetKeysInfo() != nil || f.Frame.GetRevealed() != nil)
	})
	a.loseKeys(t)
	_ = author.Say("unread")
	w.Run(2_000)
	id := author.Sent[0]
	if !a.disk.Has(id) || a.disk.Contents[id].Plain != nil {
		t.Fatalf("she does not hold the message unread\n%s", w.Describe())
	}
	author.Crash()
	w.lost[author], w.tamper = true, nil
	w.Partition()
	awaits(t, w, 90_000, "she is back in the first line", func() bool { return a.chat.Facts().State().Head.Line == 0 })
	w.Run(1_000)
	w.check.checkListedOnce(a, a.chat.Views().Unsettled())
	if err := w.Err(); err != nil {
		t.Fatal(err)
	}
}

// TestEnteringAgainKeepsAMessageSent: a newcomer's message has settled in a line that is given up. After she has
// entered again it is pending, and another device still has it.
func TestEnteringAgainKeepsAMessageSent(t *testing.T) {
	longtest.Only(t)
	w, late := admittedApart(t, 11, lan.Planted)
	w.Partition()
	id := late.Sent[0]
	state := demes.StatePending
	w.idle = func(n *Node) {
		if n != late || late.reentries == 0 {
			return
		}
		view, _ := late.chat.Views().Find(id)
		state, w.idle = view.State, nil
	}
	if !w.usersUntil(90_000, func() bool { return w.idle == nil }) {
		t.Fatalf("she does not enter again\n%s", w.Describe())
	}
	if state != demes.StateSent {
		t.Errorf("her message is %q, want %q", state, demes.StateSent)
	}
}
