package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// TestALateVoterTakesTheCouncilAsItIs: a voter is cut off while the council grows from three to
// five. When it is back, the two new voters are lost. It cannot reach them, but the chat needs its vote,
// so it has to accept the new council.
func TestALateVoterTakesTheCouncilAsItIs(t *testing.T) {
	longtest.Only(t)
	w := live(t, 3, 5, lan)
	host := w.Host()
	three := func() bool { return len(host.chat.Hosts().Raft().Group().Voters()) == 3 }
	if !w.Until(120_000, three) {
		t.Fatalf("no council of three:\n%s", w.Describe())
	}
	old := host.chat.Hosts().Raft().Group().Voters()
	if !w.Until(120_000, func() bool { return len(host.chat.Facts().State().Council) == 5 }) || !three() {
		t.Fatalf("no council of five is announced:\n%s", w.Describe())
	}
	var late *Node
	for _, n := range w.Nodes {
		if n != host && slices.Contains(old, n.ID) {
			late = n
		}
	}
	w.Partition(late.index)
	if !w.Until(10_000, host.chat.Hosts().Raft().Group().Changing) {
		t.Fatalf("the council does not grow:\n%s", w.Describe())
	}
	for _, n := range w.Nodes {
		if !slices.Contains(old, n.ID) {
			n.Crash()
		}
	}
	w.Run(20_000) // everybody notices
	w.Partition()
	_ = host.Say("we are three of five")
	settle(t, w, 60_000)
}

// TestAnOldVoterAndANewOneAreLeft: a voter is cut off while another one is replaced. When it is back,
// all voters that it knows are lost. With the new one it is a majority, but it cannot know that.
// Meanwhile the new voter is elected and steps down again and again. The user may continue at any moment.
func TestAnOldVoterAndANewOneAreLeft(t *testing.T) {
	onlyLong(t)
	for wait := int64(60_000); wait < 62_000; wait += 500 {
		t.Run(fmt.Sprintf("after %d ms", wait), func(t *testing.T) { oldVoterContinues(t, wait) })
	}
}

func oldVoterContinues(t *testing.T, wait int64) {
	w := live(t, 3, 4, lan)
	w.Run(120_000)
	host := w.Host()
	var voters []*Node
	var fresh *Node
	for _, n := range others(w, host) {
		if host.chat.Facts().State().Votes(n.ID) {
			voters = append(voters, n)
		} else {
			fresh = n
		}
	}
	late, leaver := voters[0], voters[1]
	w.Partition(late.index)
	leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
	if !w.Until(20_000, func() bool { return fresh.chat.Facts().HasVote() && !fresh.chat.Hosts().Raft().Group().Changing() }) || !fresh.chat.Facts().State().Votes(late.ID) {
		t.Fatalf("the one who left is not replaced:\n%s", w.Describe())
	}
	host.Crash()
	leaver.Crash()
	w.Run(20_000)
	w.Partition()
	before := late.chat.Facts().State().Head
	w.Run(wait)
	if late.chat.Facts().State().Head != before || len(late.chat.Recovery().CouldContinue()) != 2 {
		t.Fatalf("a voter takes the log on a stranger's word, or its user is not asked:\n%s", w.Describe())
	}
	goOn(t, w, late)
}

// TestAHostThatCannotSettleRequestsPendingContents: a voter has missed the change that gave another member its vote.
// She elects him, and then refuses his entries. He is never without a host for long, and lacks the keys of her epoch.
func TestAHostThatCannotSettleRequestsPendingContents(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 3, 4, lan.Planted)
	w.Run(120_000)
	host := w.Host()
	voters := slices.DeleteFunc(others(w, host), func(n *Node) bool { return !n.chat.Facts().HasVote() })
	fresh := slices.DeleteFunc(others(w, host), func(n *Node) bool { return n.chat.Facts().HasVote() })[0]
	late, leaver := voters[0], voters[1]
	w.Partition(late.index)
	leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
	awaits(t, w, 20_000, "the one who left is replaced", func() bool {
		return fresh.chat.Facts().HasVote() && !fresh.chat.Hosts().Raft().Group().Changing()
	})
	w.Run(5_000)
	host.Crash()
	leaver.Crash()
	w.skip(2 * day) // he deletes the keys of her epoch
	w.Run(20_000)
	w.Partition()
	w.Run(20_000)
	_ = late.Say("from an old epoch")
	awaits(t, w, 15_000, "he reads her message", func() bool { return slices.Contains(fresh.texts(), "from an old epoch") })
}
