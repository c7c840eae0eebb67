package sim

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// loseTheRemover has the founder continue alone, admit Carol and remove somebody. Then she is lost. The others
// go on from before, and let Carol in again: only she knows of the removal, and nobody may make it again. With
// away, the removed person is offline until the end.
func loseTheRemover(t *testing.T, seed uint64, away bool, bugs planted.Bugs) error {
	w := linked(t, seed, 5, bugs)
	a, b, x, carol := w.Nodes[0], w.Nodes[1], w.Nodes[4], w.addLate(1)[0]
	goesOnAlone(t, w, carol.index)
	w.comesInAt(carol, a)
	removes(t, a, x)
	w.Run(3_000)
	_ = carol.Say("he is out")
	w.Run(1_000)
	a.Crash()
	w.lost[a] = true
	if away {
		x.Crash()
	}
	w.Partition()
	if !w.usersUntil(60_000, func() bool {
		return carol.chat != nil && carol.chat.Facts().State().Head == b.chat.Facts().State().Head
	}) {
		return errors.Join(w.Err(), fmt.Errorf("she is not in again\n%s", w.Describe()))
	}
	w.Run(500) // she connects
	for i := range 20 {
		_ = b.Say(fmt.Sprint("among us ", i))
		w.Run(400)
		w.retryAsRemoved(oldLink)
	}
	if away {
		for _, n := range w.Up() {
			if p := n.chat.View().Problem; p == nil || !strings.HasSuffix(p.Title, x.Name) {
				t.Errorf("%s is not warned: %v", n.Name, p)
			}
		}
		startAll(t, []*Node{x})
	}
	if !w.Until(30_000, func() bool { return w.Settled() && !b.chat.Facts().State().IsMember(x.ID) }) {
		return errors.Join(w.Err(), fmt.Errorf("he is still in\n%s", w.Describe()))
	}
	if phase := x.chat.View().Phase; phase != demes.PhaseRemoved {
		t.Errorf("his page says %q", phase)
	}
	for _, id := range b.Sent {
		if x.disk.Has(id) && x.shows(id).Text != "" {
			t.Errorf("he reads %q", x.shows(id).Text)
		}
	}
	if p := b.chat.View().Problem; p != nil || b.chat.Facts().State().Invites[[32]byte(w.inviteKey(oldLink)[32:])] != nil {
		t.Errorf("the old link is still open, or a problem is left: %v", p)
	}
	return w.Err()
}

func TestARemovalOutlivesItsRemover(t *testing.T) {
	onlyLong(t)
	for _, away := range []bool{false, true} {
		if err := loseTheRemover(t, 1, away, lan.Planted); err != nil {
			t.Error(err)
		}
	}
}

// TestAProofNeedsTheRightToRemove shows a member proofs that must not count, and then one that does.
func TestAProofNeedsTheRightToRemove(t *testing.T) {
	w := live(t, 6, 4, lan)
	a, b, c, x := w.Nodes[0], w.Nodes[1], w.Nodes[2], w.Nodes[3]
	proof := func(by, of *Node, chat demes.ChatID, later uint64) *wire.RemovalProof {
		return wire.SealRemoval(by.key, &wire.RemovalBody{Chat: chat[:], Device: of.ID[:], SinceIndex: b.chat.Facts().State().Members[of.ID].SinceIndex + later})
	}
	forged := proof(c, x, w.Chat, 0)
	forged.Device = a.ID[:]
	for what, bad := range map[string]*wire.RemovalProof{
		"a member's": proof(c, x, w.Chat, 0), "against the founder": proof(c, a, w.Chat, 0), "in the founder's name": forged,
		"of another chat": proof(a, x, demes.ChatID{1}, 0), "of another membership": proof(a, x, w.Chat, 1), "empty": {},
	} {
		b.chat.Membership().HandleRemovalProofs([]*wire.RemovalProof{bad})
		if len(b.chat.Roster().Excluded().GetRemovals()) > 0 {
			t.Fatalf("a note counts that is %s", what)
		}
	}
	many := append(make([]*wire.RemovalProof, wire.MaxRemovalProofs), proof(a, x, w.Chat, 0))
	b.chat.Membership().HandleRemovalProofs(many)
	if b.chat.Roster().IsOut(x.ID) {
		t.Fatal("a note counts beyond the limit")
	}
	b.chat.Membership().HandleRemovalProofs(many[1:])
	if !b.chat.Roster().IsOut(x.ID) {
		t.Error("the founder's note does not count")
	}
}

// TestWhoJoinedAfterARemovalCarriesIt: the remover is lost with its line. The only one left of it came after the
// removal, and has written there.
func TestWhoJoinedAfterARemovalCarriesIt(t *testing.T) {
	w := linked(t, 2, 3, lan.Planted)
	a, b, x, dan := w.Nodes[0], w.Nodes[1], w.Nodes[2], w.addLate(1)[0]
	goesOnAlone(t, w, dan.index)
	removes(t, a, x)
	w.Run(5_000)
	secret := []byte("a link for later")
	if err := w.Invite(a.index, secret); err != nil {
		t.Fatal(err)
	}
	w.oneContact = true
	w.JoinBy(dan.index, a.index, secret)
	if !w.Until(20_000, func() bool { return dan.chat != nil }) {
		t.Fatalf("he is not let in\n%s", w.Describe())
	}
	_ = dan.Say("he is out")
	w.Run(3_000)
	a.Crash()
	w.lost[a] = true
	w.Partition()
	together(t, w)
	if b.chat.Facts().State().IsMember(x.ID) || x.disk.Has(dan.Sent[0]) && x.shows(dan.Sent[0]).Text != "" {
		t.Errorf("who was removed is a member, or reads what was said afterwards\n%s", w.Describe())
	}
}

// TestARemovedPersonsNewDeviceEntersAgainByAnInvite: the founder has invited him back in a line that is given up.
// The others still hold his removal, and forget it only if an invite lets him in.
func TestARemovedPersonsNewDeviceEntersAgainByAnInvite(t *testing.T) {
	onlyLong(t)
	w := linked(t, 1, 6, lan.Planted)
	founder, removed := w.Nodes[0], w.Nodes[5]
	removes(t, founder, removed)
	w.Run(30_000)
	removed.Crash()
	w.lost[removed] = true
	fresh := w.addDeviceOf(removed)
	goesOnAlone(t, w, fresh.index)
	renews(w, w.Nodes[1]) // so that her commit is void in their line
	invitedAgain(t, fresh, founder, false)
	awaits(t, w, 30_000, "he is back", func() bool { return in(fresh) })
	w.Run(5_000)
	w.Partition()
	together(t, w)
	for _, n := range w.Up() {
		if n.chat.Roster().IsOut(fresh.ID) {
			t.Errorf("he is out for %s", n.Name)
		}
	}
	if w.slow != nil {
		t.Error(w.slow)
	}
}
