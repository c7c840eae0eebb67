package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

// withMailbox returns a chat at rest that has a faultless relay.
func withMailbox(t *testing.T, seed uint64, people int, bugs planted.Bugs) (*World, *relay) {
	w := linked(t, seed, people, bugs)
	r := w.addRelay(0)
	settleQuiet(t, w)
	return w, r
}

// runOldCopy has one of two write over a link, and then starts a copy of its disk from before, alone. lose says
// whether the relay has lost its letters by then.
func runOldCopy(t *testing.T, seed uint64, bugs planted.Bugs, copyOfHost, lose bool) (w *World, old, other *Node) {
	w, r := withMailbox(t, seed, 2, bugs)
	old, other = others(w, w.Host())[0], w.Host()
	if copyOfHost {
		old, other = other, old
	}
	disk := old.disk.Clone()
	_ = old.Say("over a link")
	w.Run(65_000)
	allGo(t, w)
	if lose {
		r.forget()
	}
	old.restore(disk)
	startAll(t, []*Node{old})
	if lose {
		w.check.signed.told[old] = memory{compared: true} // it cannot know
		w.check.lied = copyOfHost                         // the two copies settle different orders
	}
	_ = old.Say("from an old copy")
	w.Run(10_000)
	return w, old, other
}

func isStopped(n *Node) bool {
	why := n.chat.Facts().FatalError()
	return why != nil && why.Code == demes.CodeStaleCopy
}

func TestTheMailboxStopsAnOldCopy(t *testing.T) {
	for _, ofHost := range []bool{false, true} {
		if w, old, _ := runOldCopy(t, 1, lan.Planted, ofHost, false); w.Err() != nil || !isStopped(old) {
			t.Errorf("a copy of the host: %v; it is not stopped, or: %v\n%s", ofHost, w.Err(), w.Describe())
		}
	}
}

func TestANumberThatWasSignedTwiceIsNoticedByMail(t *testing.T) {
	longtest.Only(t)
	for _, ofHost := range []bool{false, true} {
		w, old, other := runOldCopy(t, 1, lan.Planted, ofHost, true)
		if isStopped(old) {
			t.Fatal("the copy has stopped before anybody could tell it")
		}
		for _, n := range []*Node{other, old} {
			for _, m := range w.Nodes {
				m.Crash()
			}
			startAll(t, []*Node{n})
			w.Run(10_000)
		}
		if err := w.Err(); !isStopped(old) || err != nil {
			t.Errorf("a copy of the host: %v; it is not stopped, or: %v\n%s", ofHost, err, w.Describe())
		}
	}
}

// postAfterRemoval has a message posted for a member who is away, long after another one was removed.
func postAfterRemoval(t *testing.T, seed uint64, bugs planted.Bugs) error {
	w, r := withMailbox(t, seed, 4, bugs)
	founder, away, out := w.Nodes[0], w.Nodes[2], w.Nodes[3]
	away.Crash()
	w.Run(30_000)
	removes(t, founder, out)
	w.Run(60_000)
	_ = founder.Say(longAfterRemoval)
	w.Run(5_000)
	if w.Err() != nil {
		return w.Err()
	}
	for _, n := range w.Nodes {
		n.Crash()
	}
	startAll(t, []*Node{away})
	w.Run(5_000)
	if listed := away.listed(); len(listed) != 1 || listed[0].Text != longAfterRemoval {
		t.Errorf("from %d letters, the member who was away has %+v", len(r.letters), listed)
	}
	return w.Err()
}

func TestARemovedDeviceCannotOpenLaterLetters(t *testing.T) {
	longtest.Only(t)
	if err := postAfterRemoval(t, 1, lan.Planted); err != nil {
		t.Fatal(err)
	}
}

func TestAnOrderThatComesWhileTheHostSeemsConnectedIsKept(t *testing.T) {
	w, _ := withMailbox(t, 1, 2, lan.Planted)
	host, other := w.Host(), others(w, w.Host())[0]
	host.links[other.ID].cut = true
	for _, n := range []*Node{host, other} {
		_ = n.Say("over a link that is dead")
		w.Run(7_000)
	}
	w.sever(host, other)
	if !w.Until(5_000, func() bool { return other.chat.Facts().State().Head == host.chat.Facts().State().Head }) {
		t.Fatalf("the order has not come: %v\n%s", w.Err(), w.Describe())
	}
}

func TestTheFounderPostsALostOrderAgain(t *testing.T) {
	w, r := withMailbox(t, 1, 2, lan.Planted)
	founder, other := w.Nodes[0], w.Nodes[1]
	other.Crash()
	w.Partition(founder.index)
	for _, text := range []string{"lost at the relay", "shows the gap"} {
		r.forget()
		_ = founder.Say(text)
		w.Run(30_000)
	}
	startAll(t, []*Node{other})
	if !w.Until(30_000, func() bool { return other.chat.Facts().State().Head == founder.chat.Facts().State().Head }) {
		t.Fatalf("the order has not come: %v\n%s", w.Err(), w.Describe())
	}
}
