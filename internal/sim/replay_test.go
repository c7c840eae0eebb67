package sim

import (
	"testing"

	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/longtest"
)

// checkReplay fails if a start of one of the nodes would replay SaveInterval entries, or more.
func checkReplay(t *testing.T, nodes []*Node) {
	t.Helper()
	for _, n := range nodes {
		saved, err := snapshots.StoredState(n.disk.Load())
		if err != nil {
			t.Fatal(err)
		}
		state := n.chat.Facts().State()
		if replayed := state.Head.Index - saved.GetIndex(); replayed >= snapshots.SaveInterval {
			t.Errorf("%s (voter: %t, keeper: %t) would replay %d entries", n.Name, state.Votes(n.ID), n.keeper, replayed)
		}
	}
}

// settleTexts has the host write, and waits until all running nodes have its head.
func settleTexts(t *testing.T, w *World, count int) {
	t.Helper()
	awaits(t, w, 60_000, "a host", func() bool { return w.Host() != nil })
	host := w.Host()
	for range count {
		_ = host.Say("one more")
	}
	w.Run(5_000)
	for _, n := range w.Up() {
		if got, want := n.chat.Facts().State().Head, host.chat.Facts().State().Head; got != want {
			t.Fatalf("%s is at %s, want %s: %v", n.Name, got, want, w.Err())
		}
	}
}

func TestAStartReplaysFewEntriesWithoutAVote(t *testing.T) {
	longtest.Only(t)
	w := live(t, 1, 2, lan)
	keep(t, w)
	settleTexts(t, w, snapshots.SaveInterval+50)
	checkReplay(t, w.Nodes)
}

func TestAStartReplaysFewEntriesAfterManyShortRuns(t *testing.T) {
	longtest.Only(t)
	const perRun = 8
	w := live(t, 1, 2, lan)
	keep(t, w)
	for range snapshots.SaveInterval/perRun + 2 {
		settleTexts(t, w, perRun)
		for _, n := range w.Nodes {
			n.Crash()
		}
		w.Run(1_000)
		startAll(t, w.Nodes)
	}
	checkReplay(t, w.Nodes)
}
