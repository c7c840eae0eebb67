package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

// A device has written in a line that is given up, and is let in where those events are missing.

// writesApart has the last of seven people write and edit on the founder's side of a split. An admin on the
// other side removes him, if that is wanted.
func writesApart(t *testing.T, seed uint64, removed bool, bugs planted.Bugs) (w *World, founder, admin, author *Node) {
	t.Helper()
	w = linked(t, seed, 7, bugs)
	founder, admin, author = w.Nodes[0], w.Nodes[1], w.Nodes[6]
	founder.input(func() {
		_ = founder.chat.At(founder.clock()).Outbox().SetRole(admin.chat.Facts().State().AccountOf(admin.ID), demes.RoleAdmin)
	})
	w.Run(1_000)
	goesOnAlone(t, w, author.index)
	if removed {
		removes(t, admin, author)
	}
	w.Run(15_000)
	_ = author.Say("first")
	_ = author.Say("a draft")
	w.Run(1_000)
	author.Edit(author.Sent[1], "second")
	w.Run(3_000)
	if !slices.Equal(founder.texts(), []string{"first", "second"}) {
		t.Fatalf("she lists %q\n%s", founder.texts(), w.Describe())
	}
	return w, founder, admin, author
}

// texts returns what the messages say that a node lists, sorted.
func (n *Node) texts() (out []string) {
	for _, v := range n.listed() {
		out = append(out, v.Text)
	}
	slices.Sort(out)
	return out
}

// invitedAgain has a node that is out open a new link of a member.
func invitedAgain(t *testing.T, n, door *Node, history bool) {
	t.Helper()
	w, secret := n.world, fmt.Appendf(nil, "new link %07d", len(n.world.links))
	for _, r := range w.check.removals {
		r.over = true
	}
	if err := w.invite(door.index, secret, history); err != nil {
		t.Fatal(err)
	}
	w.oneContact = true
	startAll(t, []*Node{n})
	w.JoinBy(n.index, door.index, secret)
}

// signTwice has the author come back, and use his numbers again.
func signTwice(t *testing.T, seed uint64, removed bool, bugs planted.Bugs) error {
	w, founder, admin, author := writesApart(t, seed, removed, bugs)
	author.forgetAll()
	w.Partition(founder.index)
	if removed { // she sets his messages aside before he is back. Otherwise they are pending when the new ones settle
		w.Partition()
		awaits(t, w, 90_000, "she is back", func() bool { return founder.chat.Facts().State().Head.Line == 0 && w.Settled() })
	}
	invitedAgain(t, author, admin, false)
	awaits(t, w, 60_000, "he is back", func() bool { return in(author) })
	for _, text := range []string{"other 1", "other 2", "other 3", "other 4"} {
		_ = author.Say(text)
	}
	w.Run(10_000)
	w.Partition()
	w.Run(60_000)
	for range 2 {
		want := []string{"first", "other 1", "other 2", "other 3", "other 4", "second"}
		if got := founder.texts(); w.Err() == nil && !slices.Equal(got, want) {
			t.Errorf("she lists %q, not %q\n%s", got, want, w.Describe())
		}
		founder.Crash()
		startAll(t, []*Node{founder})
		w.Run(5_000)
	}
	return w.Err()
}

func TestAMessageStaysWhenItsNumberIsUsedAgain(t *testing.T) {
	longtest.Only(t)
	for _, removed := range []bool{true, false} {
		if err := signTwice(t, 1, removed, lan.Planted); err != nil {
			t.Errorf("removed %t: %v", removed, err)
		}
	}
}

// TestWhoIsInvitedAgainIsNoOldCopy: the founder still has the author's events, and he meets them again.
func TestWhoIsInvitedAgainIsNoOldCopy(t *testing.T) {
	onlyLong(t)
	for _, deletes := range []bool{false, true} {
		w, founder, admin, author := writesApart(t, 2, true, lan.Planted)
		if deletes {
			author.deleteChat()
		} else {
			author.stepOut()
		}
		w.Partition(founder.index)
		invitedAgain(t, author, admin, false)
		awaits(t, w, 60_000, "he is back", w.entered)
		w.Partition()
		together(t, w)
		if author.retired != deletes {
			t.Errorf("he has deleted the chat: %t; he had to renew his device: %t", deletes, author.retired)
		}
		for _, text := range []string{"first", "second"} {
			if got := founder.texts(); len(slices.DeleteFunc(got, func(s string) bool { return s != text })) != 1 {
				t.Errorf("he has deleted the chat: %t; she does not list %q once: %q", deletes, text, founder.texts())
			}
		}
	}
}

// TestAMessageStaysWhenTheHistoryHasItsNumber: a newcomer has read the message on the side that is given up.
// The author's other message of that number has settled before she is let in there.
func TestAMessageStaysWhenTheHistoryHasItsNumber(t *testing.T) {
	onlyLong(t)
	w := linked(t, 3, 7, lan.Planted)
	founder, door, author, carol := w.Nodes[0], w.Nodes[1], w.Nodes[6], w.addLate(1)[0]
	founder.sharesHistory()
	w.Run(1_000)
	goesOnAlone(t, w, author.index, carol.index)
	w.comesInAt(carol, founder)
	_ = author.Say("first")
	w.Run(3_000)
	founder.Crash()
	w.lost[founder] = true
	carol.insert(carol.disk) // synced: a power cut could take back that the message has settled
	carol.stepOut()
	author.forgetAll()
	w.Partition()
	invitedAgain(t, author, door, false)
	awaits(t, w, 60_000, "he is back", func() bool { return in(author) })
	_ = author.Say("other")
	w.Run(10_000)
	invitedAgain(t, carol, door, true)
	w.Run(60_000)
	if w.Err() != nil || !slices.Equal(carol.texts(), []string{"first", "other"}) {
		t.Errorf("she lists %q: %v\n%s", carol.texts(), w.Err(), w.Describe())
	}
}

// forgetAll gives a node a changed program, which forgets what it has written and uses the numbers again.
func (n *Node) forgetAll() {
	n.stepOut()
	n.insert(journaltest.NewDisk())
	for id := range n.world.check.signed.events {
		if id.Device == n.ID {
			n.world.check.signed.forget(id)
		}
	}
}
