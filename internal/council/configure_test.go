package council

import (
	"errors"
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
)

// ask makes a request to the host, and repeats it while the council is busy.
func (w *world) ask(t *testing.T, what string, do func(g *Group) error) {
	t.Helper()
	var err error
	done := w.runUntil(5000, func() bool {
		host := w.host()
		if host == nil || host.syncing {
			return false
		}
		host.input(func() { err = do(host.group) })
		return err == nil || !errors.Is(err, ErrBusy) && !errors.Is(err, ErrChanging)
	})
	if !done || err != nil {
		t.Fatalf("seed %d: %s: %v\n%v", w.seed, what, err, w.trace)
	}
}

// reconfigure makes the host change the council, and waits until that is done.
func (w *world) reconfigure(t *testing.T, ns ...int) {
	t.Helper()
	w.wants(ns...)
	if !w.council(ns...) {
		t.Fatalf("seed %d: no council %v\n%v", w.seed, ns, w.trace)
	}
	w.want = nil
}

func TestCouncilGrowsAndShrinks(t *testing.T) {
	for seed := range uint64(20) {
		w := settled(t, seed, 5, 1)
		want := []string{}
		for _, ns := range [][]int{{1, 2, 3}, {1, 2, 3, 4, 5}, {1, 3, 5}, {1, 2, 4}, {1}, {1, 4, 5}, {1}} {
			w.reconfigure(t, ns...)
			want = append(want, fmt.Sprint(ns))
			if err := w.propose(fmt.Sprint(ns)); err != nil {
				t.Fatal(err)
			}
		}
		if !w.agree(want...) {
			t.Errorf("seed %d: not everybody has the order", seed)
		}
		for _, n := range []int{2, 3, 4, 5} {
			w.node(n).crash(true)
		}
		if err := w.propose("alone"); err != nil {
			t.Fatal(err)
		}
		if !w.agree(append(want, "alone")...) {
			t.Error("a council of one does not settle alone")
		}
	}
}

func TestOneChangeOfTheCouncilAtATime(t *testing.T) {
	w := settled(t, 2, 5, 3)
	host := w.host()
	host.input(func() {
		if host.group.Changing() {
			t.Error("a change is under way before the first")
		}
		if err := host.group.Reconfigure(w.clock(), devices(1)); err != nil {
			t.Errorf("first change: %v", err)
		}
		if err := host.group.Reconfigure(w.clock(), devices(1, 4, 5)); !errors.Is(err, ErrChanging) {
			t.Errorf("second change at once: %v, want ErrChanging", err)
		}
		if err := host.group.Handover(w.clock(), testDevice(2)); !errors.Is(err, ErrBusy) {
			t.Errorf("a hand-over meanwhile: %v, want ErrBusy", err)
		}
		for _, bad := range [][]int{{}, {2}, {1, 1, 2}, {1, 2, 3, 4, 5, 6}} {
			if err := host.group.Reconfigure(w.clock(), devices(bad...)); err == nil || errors.Is(err, ErrChanging) {
				t.Errorf("council %v: %v", bad, err)
			}
		}
	})
	if !w.council(1) {
		t.Errorf("the council is %v, want 1", host.group.Voters())
	}
}

func TestAShrunkCouncilSurvivesTheLossOfTheOthers(t *testing.T) {
	for seed := range uint64(20) {
		w := settled(t, seed, 3, 3)
		w.node(2).crash(false)
		w.reconfigure(t, 1) // while 3 still answers
		w.node(3).crash(true)
		w.run(5000)
		if !w.node(1).group.IsHost() {
			t.Fatalf("seed %d: a sole voter stood down\n%v", seed, w.trace)
		}
		w.node(1).crash(true)
		w.run(1000)
		w.node(1).restart()
		if !w.runUntil(500, func() bool { return w.node(1).group.IsHost() }) {
			t.Fatalf("seed %d: a sole voter does not lead when it starts\n%v", seed, w.trace)
		}
	}
}

func TestHostHandsOver(t *testing.T) {
	handover := func(w *world, to int) {
		w.ask(t, "hand over", func(g *Group) error { return g.Handover(w.clock(), testDevice(to)) })
	}
	t.Run("to a voter", func(t *testing.T) {
		w := settled(t, 1, 3, 3)
		handover(w, 3)
		if err := w.node(1).group.Propose([]byte("x")); !errors.Is(err, ErrBusy) {
			t.Errorf("a proposal during a hand-over: %v, want ErrBusy", err)
		}
		if !w.runUntil(1000, func() bool { return w.host() != nil && w.host().n == 3 }) {
			t.Fatalf("3 does not lead\n%v", w.trace)
		}
		if !w.host().group.HandedOver() {
			t.Error("3 does not know that it was named")
		}
		w.node(3).crash(true)
		if !w.runUntil(5000, func() bool { return w.host() != nil && w.host().n != 3 }) {
			t.Fatalf("nobody leads after 3\n%v", w.trace)
		}
		if w.host().group.HandedOver() {
			t.Error("who was elected after a crash thinks that it was named")
		}
	})
	t.Run("not to one without a vote", func(t *testing.T) {
		w := settled(t, 1, 5, 3)
		if err := w.host().group.Handover(w.clock(), testDevice(5)); err == nil {
			t.Error("handed over to a device without a vote")
		}
	})
	t.Run("of the sole vote", func(t *testing.T) {
		for seed := range uint64(50) {
			w := settled(t, seed, 4, 1)
			w.loss, w.reorder = float64(seed%3)*0.1, seed%3 > 0
			w.wants(4)
			if !w.runUntil(10_000, func() bool { return w.node(1).group.handover.stage == passing }) {
				t.Fatalf("seed %d: no hand-over\n%v", seed, w.trace)
			}
			began := w.now
			if !w.runUntil(20_000, func() bool { return w.node(4).group.IsHost() }) {
				t.Fatalf("seed %d: 4 does not lead\n%v", seed, w.trace)
			}
			if took := w.now - began; seed%3 == 0 && took > 800 {
				t.Errorf("seed %d: took %d ms", seed, took)
			}
			if !w.council(4) || !w.runUntil(10_000, w.allFollow) {
				t.Fatalf("seed %d: the council is %v, want 4\n%v", seed, w.node(4).group.Voters(), w.trace)
			}
			if w.node(1).group.IsVoter() {
				t.Errorf("seed %d: 1 still votes", seed)
			}
		}
	})
	t.Run("and who missed the vote follows by the host's note", func(t *testing.T) {
		w := settled(t, 1, 5, 5)
		w.cut[[2]int{2, 5}] = true
		handover(w, 2)
		if !w.runUntil(1000, func() bool { return w.node(2).group.IsHost() }) {
			t.Fatalf("2 does not lead\n%v", w.trace)
		}
		w.cut = map[[2]int]bool{}
		follows := func() bool { host, _, _ := w.node(5).group.Host(); return host == testDevice(2) }
		if !w.runUntil(200, follows) || w.node(5).group.election.suspectedAt >= 0 {
			t.Errorf("5 does not follow at once\n%v", w.trace)
		}
	})
	t.Run("to one that dies", func(t *testing.T) {
		w := settled(t, 3, 3, 3)
		w.node(2).crash(false)
		handover(w, 2)
		w.run(2500)
		if err := w.propose("still here"); err != nil {
			t.Errorf("the host does not go on after a lost hand-over: %v\n%v", err, w.trace)
		}
	})
	t.Run("not to one that lags or is absent", func(t *testing.T) {
		w := settled(t, 4, 3, 3)
		w.node(3).crash(true)
		w.run(1000)
		host := w.host()
		for _, to := range []demes.DeviceID{testDevice(3), testDevice(1), testDevice(9)} {
			if host.group.Handover(w.clock(), to) == nil {
				t.Errorf("handed over to %v", to.Short())
			}
		}
	})
}

// goodbye tells all others that a device leaves, and stops it.
func (w *world) goodbye(n int) {
	for _, other := range w.nodes {
		if other.n != n {
			w.carry(w.node(n), other, func(to *node) { to.group.Goodbye(w.clock(), testDevice(n)) })
		}
	}
	w.node(n).crash(false)
}

func TestAHostThatSaysGoodbyeIsReplacedAtOnce(t *testing.T) {
	w := settled(t, 3, 3, 3)
	w.run(200)
	w.goodbye(1)
	began := w.now
	if !w.runUntil(5000, func() bool { h := w.host(); return h != nil && h.n == 2 }) || w.now-began > 450 {
		t.Errorf("no new host after %d ms\n%v", w.now-began, w.trace)
	}
}

func TestAHostThatGivesItsVoteAwayAppendsNothingMore(t *testing.T) {
	w := settled(t, 1, 3, 1)
	w.wants(3)
	host := w.node(1)
	joint := func() bool { return len(host.group.replica.log.conf.GetVotersOutgoing()) > 0 }
	if !w.runUntil(2000, joint) {
		t.Fatal("no joint change")
	}
	// One more entry would make its log longer than that of 3. Then it would deny 3 the
	// vote, and nobody could lead any more.
	if err := host.group.Propose([]byte("one more")); !errors.Is(err, ErrBusy) {
		t.Errorf("a proposal while the vote moves: %v, want ErrBusy", err)
	}
	host.crash(true)
	w.run(2000)
	host.restart()
	if !w.runUntil(10_000, func() bool { return w.host() != nil }) {
		t.Errorf("nobody leads after the restart\n%v", w.trace)
	}
}
