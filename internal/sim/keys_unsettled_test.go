package sim

import (
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
)

// loseKeys restarts a node whose store cannot open its keys any more.
func (n *Node) loseKeys(t *testing.T) {
	t.Helper()
	n.Crash()
	delete(n.disk.Secrets, "now")
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
}

// hasKeys reports whether a node's keys are those of its settled log.
func (n *Node) hasKeys() bool {
	return n.chat != nil && n.chat.View().Keys.State == demes.KeysGood
}

// TestACommitOfALineThatIsLeftChangesNoKeys has the chat go on in two parts, in each
// of which a commit wins the same epoch. Then they meet.
func TestACommitOfALineThatIsLeftChangesNoKeys(t *testing.T) {
	longtest.Only(t)
	for seed := uint64(300); seed < 300+worlds(5); seed++ {
		cryptotest.SetGlobalRandom(t, seed)
		w := live(t, seed, 5, lan)
		settleQuiet(t, w)
		w.Run(10_000)
		w.Nodes[4].Crash() // two on each side: no majority of five anywhere
		w.Partition(0, 1)
		w.Run(5_000)
		for _, n := range w.Up() {
			n.continueWithoutLost()
		}
		w.Run(20_000)
		for _, n := range []*Node{w.Nodes[1], w.Nodes[3]} {
			epoch := n.chat.Facts().State().Epoch
			n.loseKeys(t)
			if !w.Until(60_000, func() bool { return n.chat.Facts().State().Epoch > epoch && n.hasKeys() }) {
				t.Fatalf("seed %d: no commit settles on the side of %s\n%s", seed, n.Name, w.Describe())
			}
		}
		unsettled := false
		w.onDurable = func(_ *Node, b *journal.Batch) { unsettled = unsettled || b.Unsettle != nil }
		w.Partition()
		if err := w.Nodes[4].Start(); err != nil {
			t.Fatal(err)
		}
		settle(t, w, ledger.RejoinGap+60_000)
		if !unsettled {
			t.Errorf("seed %d: nothing was unsettled", seed)
		}
		for _, n := range w.Up() {
			_ = n.Say("all under the same keys, says " + n.Name)
		}
		settle(t, w, 15_000)
	}
}
