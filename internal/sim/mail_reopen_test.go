package sim

import (
	"slices"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

const otherRelay = "wss://other.example"

// setRelays chooses the chat's relays. Without any, it turns the mailbox off.
func (n *Node) setRelays(relays ...string) {
	n.world.saltsEachRun = true
	n.input(func() { _ = n.chat.At(n.clock()).Mailbox().Boxes().SetRelays(relays) })
}

// removedWhileOff returns a connected chat whose founder has turned the mailbox off, and then removed the last member.
// The members at the given indexes have missed the removal.
func removedWhileOff(t *testing.T, people int, away ...int) (p *parted, members []*Node) {
	cryptotest.SetGlobalRandom(t, 1)
	w, r := withMailbox(t, 1, people, lan.Planted)
	p = &parted{World: w, t: t, relay: r, founder: w.Nodes[0]}
	p.founder.setRelays()
	w.Run(60_000)
	for _, i := range away {
		w.Nodes[i].Crash()
	}
	w.Run(30_000)
	removes(t, p.founder, w.Nodes[people-1])
	w.Run(120_000)
	return p, w.Nodes[:people-1]
}

// awaitReopened lets the members visit in turns, until the mailbox is on for each and it lists longAfterRemoval.
func (p *parted) awaitReopened(members []*Node) {
	p.t.Helper()
	done := map[*Node]bool{}
	visits := p.turns(func(n *Node) bool {
		isText := func(m demes.MessageView) bool { return m.Text == longAfterRemoval }
		if slices.ContainsFunc(n.listed(), isText) && n.chat.Mailbox().Boxes().IsOn() {
			done[n] = true
		}
		return len(done) == len(members)
	}, members...)
	p.t.Logf("it took %d visits each", visits)
	p.converge(members...)
}

func TestReopeningHidesTheBacklogFromARemovedMember(t *testing.T) {
	longtest.Only(t)
	p, members := removedWhileOff(t, 4, 2)
	_ = p.founder.Say(longAfterRemoval)
	p.Run(10_000)
	p.founder.setRelays(otherRelay)
	p.Run(60_000)
	startAll(t, members[2:])
	p.Run(60_000)
	allGo(t, p.World)
	p.awaitReopened(members)
}

// A device that restarts while the mailbox is off signs nothing before it has met a member. If nobody else uses the
// mailbox, no letter can stand in for that, so the device must not count the mailbox as on.
func TestAMailboxThatIsChosenAloneAfterARestartWaitsForALink(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	w, r := withMailbox(t, 1, 2, lan.Planted)
	founder, other := w.Nodes[0], w.Nodes[1]
	w.Run(60_000)
	other.Crash()
	w.Run(60_000)
	founder.setRelays()
	w.Run(60_000)
	r.unused[other] = true
	for range 2 { // the first visit reads what is left
		founder.Crash()
		w.skip(40 * day)
		startAll(t, []*Node{founder})
		w.Run(60_000)
	}
	if founder.chat.Facts().Checked() {
		t.Fatal("the mailbox still vouches for the founder")
	}
	founder.setRelays(otherRelay)
	w.Run(60_000)
	if mailbox := founder.chat.Mailbox(); len(mailbox.Boxes().Relays()) > 0 || mailbox.CatchUp().AwaitsMember() {
		t.Fatal("it counts the mailbox as on, and waits there for an answer that nobody will post")
	}

	startAll(t, []*Node{other})
	w.Run(60_000)
	if !founder.chat.Mailbox().Boxes().IsOn() || w.Err() != nil {
		t.Errorf("the mailbox is not on although the members have met: %v", w.Err())
	}
}
