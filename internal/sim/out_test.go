package sim

import (
	"testing"

	"github.com/demes-chat/demes/internal/wire"
)

// The letters come once as they are, and once signed by a key that is no member's.
func TestARevokedDeviceDoesNotWriteAsAStranger(t *testing.T) {
	p := partedChat(t, 1, 4, lan.Planted)
	stolen, reader := p.Nodes[1], p.Nodes[2]
	p.visit(stolen, func() { _ = stolen.Say("Please send me money") })
	var own, other [][]byte
	for _, l := range p.relay.letters {
		if l.from == stolen && l.body != nil {
			own = append(own, wire.SealLetter(stolen.key, l.body))
			body := &wire.LetterBody{Chat: l.body.Chat, Number: l.body.Number, Have: l.body.Have, Events: l.body.Events, Order: l.body.Order}
			if body.Order == nil {
				body.Order = &wire.Settled{From: 1}
			}
			other = append(other, wire.SealLetter(strangersKey(0), body))
		}
	}
	p.relay.forget()
	id := stolen.Sent[len(stolen.Sent)-1]
	p.visit(reader, func() {
		who := wire.AccountDevice{Account: reader.chat.Facts().State().AccountOf(stolen.ID), Device: stolen.ID}
		reader.input(func() { reader.chat.SetRevoked(reader.clock(), map[wire.AccountDevice]bool{who: true}) })
		for i, letters := range [][][]byte{own, other} {
			reader.input(func() { reader.chat.At(reader.clock()).Mailbox().Step(letters) })
			p.Run(200)
			for _, m := range reader.listed() {
				if m.ID == id.String() {
					t.Errorf("a reader knows that a device is revoked, and shows its new message %q (settled: %v) from a letter under %s key",
						m.Text, m.Position != nil, []string{"its own", "another"}[i])
					return
				}
			}
		}
	})
}

func TestWhoHasLeftHasNoKeyForLaterMessages(t *testing.T) {
	p := partedChat(t, 1, 4, lan.Planted)
	leaver, author := p.Nodes[1], p.Nodes[2]
	p.visit(leaver, func() { leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) }) })
	p.visit(author, func() {
		awaits(t, p.World, 20_000, "the leave", func() bool { return author.chat.Roster().IsOut(leaver.ID) })
		_ = author.Say("among us")
		p.Run(1_000)
		e := author.chat.Facts().Pending().Get(author.Sent[len(author.Sent)-1])
		if e == nil || !author.chat.Facts().State().IsMember(leaver.ID) {
			t.Fatal("the scene needs a leave and a message that wait")
		}
		if steal(leaver.disk).opens(e.Payload) {
			t.Error("the disk of who has left opens the message")
		}
		if !steal(p.Nodes[3].disk).opens(e.Payload) {
			t.Error("the disk of a member who remains does not open the message")
		}
	})
}

func TestRemovingANeededVoterOffersToContinueAtOnce(t *testing.T) {
	p := partedChat(t, 1, 4, lan.Planted)
	founder, other := p.founder, p.nonVoter()
	p.visit(founder, func() { removes(t, founder, p.voters[1]) })
	if names := p.offered(founder, other); len(names) > 0 {
		t.Errorf("a majority stays, and %v get the offer", names)
	}
	p.visit(founder, func() { removes(t, founder, p.voters[2]) })
	if names := p.offered(other, founder); len(names) != 1 || names[0] != founder.Name {
		t.Errorf("no majority stays, and %v get the offer, want the remover", names)
	}
}
