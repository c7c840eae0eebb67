package sim

import (
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// overstep lets a member send what only admins may, as a program would that checks nothing.
func overstep(t *testing.T, seed uint64, bugs planted.Bugs) error {
	net := lan
	net.Planted = bugs
	w := live(t, seed, 3, net)
	founder, member := w.Nodes[0], w.Nodes[1]
	_ = founder.Say("news")
	founder.input(func() { _ = founder.chat.At(founder.clock()).Metadata().SetAdminsPost(true) })
	w.Run(2_000)
	var last demes.EventID
	send := func(kind demes.Kind, content *wire.MessageContent) {
		plain, _ := wire.PutContent(member.chat.Facts().Config().Salt(), content)
		member.input(func() { last, _ = member.chat.At(member.clock()).Outbox().Submit(kind, plain, "") })
	}
	send(demes.KindAmend, &wire.MessageContent{Amend: wire.PinAmend(founder.Sent[0], true)})
	send(demes.KindAmend, &wire.MessageContent{Amend: wire.BoardAmend(&wire.BoardChange{Kind: &wire.BoardChange_Description{Description: "mine"}})})
	send(demes.KindAmend, &wire.MessageContent{Amend: wire.BoardAmend(&wire.BoardChange{Kind: &wire.BoardChange_AdminsPost{}})})
	send(demes.KindMessage, &wire.MessageContent{Text: "out of turn"})
	if !w.Until(20_000, func() bool { return w.Settled() && founder.chat.Facts().State().Position == 2 }) {
		t.Fatalf("the member's events have not settled: %v\n%s", w.Err(), w.Describe())
	}
	for _, n := range others(w, member) {
		if v := n.chat.View(); v.Description != "" || len(v.Pins) > 0 || !v.Settings.AdminsPost {
			w.check.broke(B6, "%s shows a board that a member has changed", n.Name)
		}
		if m := n.shows(last); !m.Discarded {
			w.check.broke(B6, "%s shows %q of a member", n.Name, m.Text)
		}
	}
	return w.Err()
}

func TestOnlyAdminsChangeTheBoardAndPost(t *testing.T) {
	if err := overstep(t, 1, planted.Bugs{}); err != nil {
		t.Fatal(err)
	}
}

// The others hide the message, so its author must not see ticks for it while it waits for the voters.
func TestAPendingMessageFailsOnceOnlyAdminsPost(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, lan.Planted)
	author := p.nonVoter()
	p.visit(p.founder, func() {
		p.founder.input(func() { _ = p.founder.chat.At(p.founder.clock()).Metadata().SetAdminsPost(true) })
	})
	p.rounds(4, p.voters...)
	p.relay.setDown(true)
	p.visit(author, func() { _ = author.Say("unaware") })
	p.relay.setDown(false)
	p.visit(author, func() {
		awaits(t, p.World, 20_000, "the setting", func() bool { return author.chat.View().Settings.AdminsPost })
		p.Run(5_000)
		if m := author.shows(author.Sent[len(author.Sent)-1]); m.Position != nil || m.State != demes.StateFailed {
			t.Errorf("the message is %s at position %v, want it failed while it is pending", m.State, m.Position)
		}
	})
}
