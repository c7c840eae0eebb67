package sim

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// storedMail is a part of what a mailbox has on its disk.
type storedMail struct {
	Boxes       []mailbox.Position
	InvitesRead mailbox.Position
	Owed        inventory.Table
}

func (p *parted) storedMailOf(n *Node) (state storedMail) {
	if err := json.Unmarshal(n.disk.Values[mailbox.Value], &state); err != nil {
		p.t.Fatal(err)
	}
	return state
}

// beyond returns how many matching letters a reader finds that resumes at a position.
func (p *parted) beyond(at mailbox.Position, matches func(stored) bool) int {
	return p.countSince(int(at.Cursor["relay"]), matches)
}

func TestAVisitThatPostsNothingStoresItsPosition(t *testing.T) {
	p := partedChat(t, 1, 2, lan.Planted)
	ann, bo := p.Nodes[0], p.Nodes[1]
	p.visit(ann, func() { _ = ann.Say("for a receipt") })
	p.rounds(1, bo, ann, bo)
	unread := func() int { return p.beyond(p.storedMailOf(ann).Boxes[0], isAnyNote) }
	before, letters := unread(), len(p.relay.letters)
	p.visit(ann)
	if before == 0 || len(p.relay.letters) > letters {
		t.Fatalf("the scene needs letters that get no answer: %d get %d", before, len(p.relay.letters)-letters)
	}
	if left := unread(); left > 0 {
		t.Errorf("the next run reads %d letters again", left)
	}
}

func TestAReaderThatIsKilledAtAnyMomentGetsTheTextAndConfirmsIt(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 2, lan.Planted)
	ann, bo := p.Nodes[0], p.Nodes[1]
	for ms := int64(0); ms <= 1_200; ms += 40 {
		text, seq := fmt.Sprint("killed after ", ms, " ms"), uint64(0)
		p.visit(ann, func() { _ = ann.Say(text); seq = ann.chat.Outbox().LastOwn() })
		startAll(t, []*Node{bo})
		p.Run(ms)
		bo.Crash()
		p.wantTexts(bo, text)
		if got := haveFor(ann, p.lastLetter(bo).body).GetHave().GetRemembered(); got < seq {
			t.Fatalf("%s, the reader confirms event %d, want %d", text, got, seq)
		}
	}
}

func TestAPositionPassesADispatchOnceItIsApplied(t *testing.T) {
	p := partedChat(t, 1, 2, lan.Planted)
	ann, bo := p.Nodes[0], p.Nodes[1]
	p.visit(ann, func() { ann.dispatch(bo) })
	p.visit(bo) // nothing takes the frame
	if first, second := p.received(bo), p.received(bo); first != 1 || second != 0 {
		t.Errorf("the next two runs get %d and %d frames, want 1 and 0", first, second)
	}
}

func TestAPositionDoesNotPassADispatchThatTheNodeHolds(t *testing.T) {
	p := partedChat(t, 1, 2, lan.Planted)
	ann, bo := p.Nodes[0], p.Nodes[1]
	p.visit(ann, func() { ann.dispatch(bo) })
	p.visit(bo, func() {
		bo.input(func() {
			queue := bo.chat.Mailbox().Dispatches()
			queue.SetHeld(len(queue.DrainReceived()) > 0)
		})
	})
	if again := p.received(bo); again != 1 {
		t.Errorf("the next run gets %d frames, want 1", again)
	}
}

func TestAPositionDoesNotPassALetterThatWaits(t *testing.T) {
	longtest.Only(t)
	b := withBacklog(t)
	b.post(b.ann, 1)
	b.post(b.ann, 2)
	b.visit(b.reader, func() { b.Run(60_000) })
	b.post(b.ann, 0)
	b.visit(b.reader, b.checkRead)
}

func TestThePositionOfInvitesPassesARequestOnceItIsClosed(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 3, lan.Planted)
	i := p.invitedBy(p.founder, wire.WeekMs)
	isRequest := func(l stored) bool { return l.from == i.guest.Node && l.body == nil }
	unread := func() int { return p.beyond(p.storedMailOf(p.founder).InvitesRead, isRequest) }
	p.rounds(1, i.guest.Node, p.founder)
	if unread() != 1 {
		t.Error("the position has passed an open request")
	}
	i.admit()
	p.rounds(2, p.Nodes...)
	if unread() != 0 {
		t.Error("each run reads the request of a guest who is in")
	}
}

func TestAGuestMayAskBeforeAMemberKnowsItsInvite(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 3, lan.Planted)
	p.invitedBy(p.founder, wire.WeekMs) // so that the others read the boxes of invites
	rest := p.voters[1:]
	p.rounds(3, p.voters...)
	before := len(p.relay.letters)
	i := p.invitedBy(p.founder, wire.WeekMs)
	delayed := slices.Clone(p.relay.letters[before:])
	p.relay.letters = p.relay.letters[:before]
	p.rounds(1, i.guest.Node, rest[0], rest[1])
	for _, n := range rest {
		if p.beyond(p.storedMailOf(n).InvitesRead, func(l stored) bool { return l.from == i.guest.Node }) > 0 {
			t.Fatal("the scene needs positions beyond the request")
		}
	}
	p.relay.letters = append(p.relay.letters, delayed...)
	p.turns(func(n *Node) bool { return n.chat.Facts().State().IsMember(i.guest.ID) }, rest...)
}
