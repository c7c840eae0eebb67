package sim

import (
	"fmt"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/longtest"
)

// keep adds a keeper to a live chat.
func keep(t *testing.T, w *World) *Node {
	t.Helper()
	if err := w.Invite(0, []byte("a keeper's invite")[:16]); err != nil {
		t.Fatal(err)
	}
	settle(t, w, 10_000)
	keeper := w.addLate(1)[0]
	keeper.keeper = true
	w.JoinBy(keeper.index, 0, []byte("a keeper's invite")[:16])
	if !w.Until(20_000, func() bool { return keeper.chat != nil }) {
		t.Fatalf("seed %d: no keeper comes in\n%s", w.Seed, w.Describe())
	}
	w.Run(1_000)
	return keeper
}

// TestAKeeperBringsEverythingToWhoIsAlone has members who are never online at the same time.
// They crash, frames are lost, and the keeper crashes, too.
func TestAKeeperBringsEverythingToWhoIsAlone(t *testing.T) {
	onlyLong(t)
	for seed := range worlds(40) {
		cryptotest.SetGlobalRandom(t, seed)
		n := 2 + int(seed%3)
		w := live(t, seed, n, Net{DelayMin: 1, DelayMax: 60, Jitter: 10, Loss: 0.05, Duplicate: 0.02, Reorder: 0.05, Fsync: 5, LostWrite: 0.5})
		keeper := keep(t, w)
		for _, member := range w.Nodes[:n] {
			member.Crash()
		}
		for turn := range 8 {
			alone := w.Nodes[w.Rand.IntN(n)]
			if err := alone.Start(); err != nil {
				t.Fatal(err)
			}
			if !w.Until(30_000, func() bool { return reads(w, alone) }) {
				t.Fatalf("seed %d: in turn %d, %s does not see everything\n%s%v", seed, turn, alone.Name, w.Describe(), w.Err())
			}
			_ = alone.Say(fmt.Sprint("turn ", turn))
			if turn%3 == 1 {
				keeper.Crash()
				w.Run(500)
				_ = keeper.Start()
			}
			said := func() bool { return len(alone.Sent) > 0 && keeper.disk.Has(alone.Sent[len(alone.Sent)-1]) }
			if !w.Until(30_000, said) {
				t.Fatalf("seed %d: in turn %d, the keeper does not get what %s says\n%s%v", seed, turn, alone.Name, w.Describe(), w.Err())
			}
			alone.Crash()
		}
		for _, member := range w.Nodes[:n] {
			_ = member.Start()
		}
		settle(t, w, 60_000)
		w.Net.Loss = 0 // it is told once, and again when it connects anew
		w.loseKeeper(t, keeper)
	}
}

// reads reports whether a node shows everything that was ever said.
func reads(w *World, n *Node) bool {
	for id, texts := range w.check.texts {
		if !n.disk.Has(id) || n.shows(id).Text != texts[0] {
			return false
		}
	}
	return true
}

// loseKeeper takes the keeper out: it learns that, and the members go on.
func (w *World) loseKeeper(t *testing.T, keeper *Node) {
	t.Helper()
	founder := w.Nodes[0]
	founder.input(func() {
		if err := founder.chat.Remove(founder.clock(), keeper.ID); err != nil {
			t.Fatal(err)
		}
	})
	if !w.Until(20_000, func() bool { return keeper.chat.Facts().Phase() == demes.PhaseRemoved }) {
		t.Fatalf("seed %d: the keeper does not learn that it is out\n%s", w.Seed, w.Describe())
	}
	_ = founder.Say("we are among ourselves")
	settle(t, w, 20_000)
}

// informedKeeper returns a chat of five whose keeper knows that every member has the whole log.
func informedKeeper(t *testing.T) (*World, *Node) {
	t.Helper()
	w := atRest(t, 1, 5, lan.Planted)
	keeper := keep(t, w)
	chatter(t, w, "with the keeper", 1)
	w.Run(30_000)
	keeper.Crash()
	w.Run(1_000)
	startAll(t, []*Node{keeper})
	w.Run(5_000)
	return w, keeper
}

// trims waits until a keeper has deleted the entries that every member has.
func trims(t *testing.T, keeper *Node) {
	t.Helper()
	first := keeper.chat.Facts().Log().First()
	keeper.world.Run(chat.PruneInterval)
	if keeper.chat.Facts().Log().First() == first {
		t.Fatalf("the keeper has deleted nothing \n%s", keeper.world.Describe())
	}
}

// keeperInALosingLine returns such a chat after its keeper has followed the founder into a line of her own.
func keeperInALosingLine(t *testing.T) (*World, *Node) {
	t.Helper()
	w, keeper := informedKeeper(t)
	goesOnAlone(t, w, keeper.index)
	_ = w.Nodes[0].Say("in my own line")
	awaits(t, w, 60_000, "the keeper follows her", func() bool { return keeper.chat.Facts().State().Head.Line != 0 })
	return w, keeper
}

// TestAKeeperThatHasTrimmedItsLogLeavesALine: it has deleted only what both lines share.
func TestAKeeperThatHasTrimmedItsLogLeavesALine(t *testing.T) {
	longtest.Only(t)
	w, keeper := keeperInALosingLine(t)
	trims(t, keeper)
	keeper.Crash()
	w.Run(1_000)
	startAll(t, []*Node{keeper})
	w.Partition()
	awaits(t, w, 60_000, "the keeper is back in the first line", func() bool { return keeper.chat.Facts().State().Head == w.Nodes[1].chat.Facts().State().Head })
	together(t, w)
}

// TestAKeeperThatHasTrimmedItsLogEntersALine: that line begins at the last entry that it has deleted.
func TestAKeeperThatHasTrimmedItsLogEntersALine(t *testing.T) {
	longtest.Only(t)
	w, keeper := informedKeeper(t)
	founder, rest := w.Nodes[0], w.Nodes[1:5]
	goesOnAlone(t, w)
	_ = rest[0].Say("in the first line")
	trims(t, keeper)
	for _, n := range rest {
		n.Crash()
	}
	w.Partition()
	awaits(t, w, 60_000, "the keeper follows", func() bool { return keeper.chat.Facts().State().Head == founder.chat.Facts().State().Head })
}

// TestAKeeperThatIsLeftBehindReturnsByAnInvite: the entries at which the lines part have expired.
func TestAKeeperThatIsLeftBehindReturnsByAnInvite(t *testing.T) {
	longtest.Only(t)
	w, keeper := keeperInALosingLine(t)
	w.skip(chat.RetentionPeriod + day)
	w.Run(chat.PruneInterval)
	w.Partition()
	awaits(t, w, 60_000, "the keeper asks for an invite", keeper.chat.Recovery().LeftBehind)
	together(t, w)
}
