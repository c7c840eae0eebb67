package council

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// awake returns the council of three that a chat wants: the host, then voters that are
// running, then others that are running, then voters that are not.
func (w *world) awake(host *node) []int {
	council := []int{host.n}
	voters := numbers(host.group.Voters())
	for _, pass := range []struct{ votes, up bool }{{true, true}, {false, true}, {true, false}} {
		for _, x := range w.nodes {
			if x != host && len(council) < 3 && x.up == pass.up && slices.Contains(voters, x.n) == pass.votes {
				council = append(council, x.n)
			}
		}
	}
	return council
}

// newest returns the node that has applied the most.
func (w *world) newest() (best *node) {
	for _, x := range w.nodes {
		if best == nil || x.group.Applied() > best.group.Applied() {
			best = x
		}
	}
	return best
}

// canLead reports whether a majority of the newest council is running and will stay so,
// and one of them knows that this is the council. Otherwise the order has to wait: see
// TestWhileAVoterIsReplaced.
func (w *world) canLead() bool {
	newest := w.newest().group
	awake := func(id uint64) bool {
		x := w.node(number(newest.peers.device(id)))
		return x.up && x.dieAt == 0
	}
	knows := func(id uint64) bool {
		x := w.node(number(newest.peers.device(id)))
		return awake(id) && !x.group.Changing() && x.group.Applied() >= newest.replica.log.confIndex && slices.Equal(x.group.replica.voterIDs(), newest.replica.voterIDs())
	}
	return !newest.Changing() && newest.replica.majority(awake) && slices.ContainsFunc(newest.replica.voterIDs(), knows)
}

// TestReplacedVotersSleepAndWake lets laptops sleep and wake at any moment, also during
// a change of the council and between two writes to disk. The host gives the votes of
// those that sleep to others. There has to be a host whenever two of three voters are
// awake.
func TestReplacedVotersSleepAndWake(t *testing.T) {
	longtest.Only(t)
	seeds, changes, waits, slowest := seeds(200), 0, 0, int64(0)
	for seed := range seeds {
		w := settled(t, seed, 5, 3)
		w.want, w.loss, w.reorder = w.awake, 0.02, seed%2 == 0
		for i := range 60 {
			switch x := w.nodes[w.rng.IntN(5)]; {
			case w.rng.IntN(3) == 0 && x.up && w.running() > 1:
				x.dieAt = 1 + w.rng.IntN(6)
			case w.rng.IntN(2) == 0 && !x.up:
				x.dieAt = 0
				x.restart()
			default:
				_ = w.propose(fmt.Sprint("m", i))
			}
			w.run(w.rng.Int64N(1500))
			if !w.canLead() || w.host() != nil {
				continue
			}
			waits++
			began := w.now
			if !w.runUntil(20_000, func() bool { return w.host() != nil }) && w.canLead() {
				w.report(t)
				t.Fatalf("seed %d, step %d: a majority is awake and nobody leads", seed, i)
			}
			slowest = max(slowest, w.now-began)
		}
		for _, e := range w.newest().disk.history {
			if isRecord(e) {
				changes++
			}
		}
		w.heal(t)
	}
	t.Logf("%d worlds, %d changes of the council; %d times a majority had no host, for at most %d ms", seeds, changes, waits, slowest)
}

// report logs the state of every node.
func (w *world) report(t *testing.T) {
	t.Helper()
	for _, x := range w.nodes {
		t.Log(x.facts())
	}
	t.Log(w.trace[max(0, len(w.trace)-40):])
}

// swapping returns a world of five devices with the council 1 2 3, whose host began to
// give the vote of 3 to 4 some ms ago. asleep says whether 3 sleeps.
func swapping(t *testing.T, ago int64, asleep bool) *world {
	w := settled(t, uint64(ago), 5, 3)
	if asleep {
		w.node(3).crash(true)
		w.run(1000)
	}
	w.wants(1, 2, 4)
	w.run(ago)
	return w
}

// moments runs a test at each moment of a change, from its record in the settled log to
// its end.
func moments(t *testing.T, test func(t *testing.T, ago int64)) {
	step := int64(49)
	if long {
		step = 7
	}
	for ago := int64(0); ago < 600; ago += step {
		test(t, ago)
	}
}

// TestWhileAVoterIsReplaced tries everything that can happen during a change, at every
// moment of it.
func TestWhileAVoterIsReplaced(t *testing.T) {
	longtest.Only(t)
	goesOn := func(t *testing.T, w *world, ago, within int64, council ...int) {
		t.Helper()
		if !w.runUntil(within, func() bool { return w.host() != nil && w.host().group.replica.log.appliedTerm == w.host().group.Term() }) {
			w.report(t)
			t.Fatalf("%d ms after the change began: nobody leads after %d ms", ago, within)
		}
		if len(council) > 0 && !w.council(council...) || w.propose("on") != nil || !w.agree("on") {
			w.report(t)
			t.Fatalf("%d ms after the change began: it does not end, or the order does not go on", ago)
		}
	}
	t.Run("the replaced one wakes", func(t *testing.T) {
		moments(t, func(t *testing.T, ago int64) {
			w := swapping(t, ago, true)
			term := w.host().group.Term()
			w.node(3).restart()
			goesOn(t, w, ago, 0, 1, 2, 4)
			w.run(3000)
			if w.host().group.Term() != term || !w.allFollow() {
				t.Fatalf("%d ms: it disturbs the others\n%v", ago, w.trace)
			}
		})
	})
	t.Run("the replaced one wakes, and the host dies", func(t *testing.T) {
		w := swapping(t, 1000, true)
		w.node(3).restart()
		w.node(1).crash(false)
		w.want = nil
		goesOn(t, w, 1000, 2000, 1, 2, 4)
		if w.host().n == 3 {
			t.Error("a device without a vote leads")
		}
	})
	t.Run("the new one falls asleep", func(t *testing.T) {
		moments(t, func(t *testing.T, ago int64) {
			w := swapping(t, ago, false)
			w.node(4).crash(false)
			w.want = func(*node) []int {
				if w.node(1).group.replica.hasVote(id(4)) || w.node(1).group.replica.hasVote(id(5)) {
					return []int{1, 2, 5}
				}
				return []int{1, 2, 4}
			}
			goesOn(t, w, ago, 0, 1, 2, 5)
		})
	})
	t.Run("the host dies", func(t *testing.T) {
		moments(t, func(t *testing.T, ago int64) {
			w := swapping(t, ago, false)
			w.node(1).crash(false)
			w.want = func(host *node) []int {
				if host.n == 3 {
					return []int{2, 3, 4}
				}
				return []int{host.n, 4, 5}
			}
			if !w.runUntil(4000, func() bool { return w.host() != nil }) {
				w.report(t)
				t.Fatalf("%d ms after the change began: nobody leads", ago)
			}
			goesOn(t, w, ago, 1000, w.want(w.host())...)
		})
	})
	t.Run("a second one falls asleep", func(t *testing.T) {
		waited := 0
		moments(t, func(t *testing.T, ago int64) {
			w := swapping(t, ago, true)
			w.node(1).crash(false)
			if !w.runUntil(5000, func() bool { return w.host() != nil }) {
				waited++ // 2 and 4 do not know yet that they are on the council
			}
			w.want = nil
			w.node(3).restart()
			if !w.runUntil(5000, func() bool { return w.host() != nil }) {
				t.Fatalf("%d ms: two of the old council are awake, and nobody leads", ago)
			}
			goesOn(t, w, ago, 10_000)
		})
		t.Logf("the order waited for the old council %d times", waited)
	})
	t.Run("the only voter gives two others a vote, and dies", func(t *testing.T) {
		moments(t, func(t *testing.T, ago int64) {
			w := settled(t, uint64(ago), 3, 1)
			w.wants(1, 2, 3)
			w.run(ago)
			w.node(1).crash(false)
			w.run(3000)
			w.node(1).restart()
			goesOn(t, w, ago, 5000, 1, 2, 3)
		})
	})
	t.Run("the only voter gives its vote away, and dies", func(t *testing.T) {
		moments(t, func(t *testing.T, ago int64) {
			w := settled(t, uint64(ago), 3, 1)
			w.wants(2)
			w.run(ago)
			w.node(1).crash(false)
			w.run(3000)
			w.node(1).restart()
			goesOn(t, w, ago, 10_000, 2)
		})
	})
}

// mayForget reports whether the council survives if a device loses its Raft state now.
// If two of three lose theirs, the council is lost.
func (w *world) mayForget(x *node) bool {
	newest := w.newest().group
	return !newest.Changing() && !slices.ContainsFunc(w.nodes, func(other *node) bool {
		behind := other.group.Applied() < newest.replica.log.confIndex || !other.group.replica.mayLead()
		return other.disk.lostAt != 0 || other != x && behind && newest.replica.hasVote(id(other.n))
	})
}

// forgetful runs a council whose members change while one device at a time loses its
// Raft state. It returns what the checker found.
func forgetful(t testing.TB, seed uint64, careless bool) {
	w := settled(t, seed, 5, 3)
	w.careless, w.want, w.loss, w.reorder = careless, w.awake, 0.05, true
	for i := range 200 {
		x := w.nodes[w.rng.IntN(5)]
		switch r := w.rng.IntN(100); {
		case r < 40:
			_ = w.propose(fmt.Sprint("m", i))
		case r < 60 && x.up && w.running() > 2:
			x.crash(true)
			if w.mayForget(x) && w.rng.IntN(2) == 0 {
				x.forget()
			}
		case r < 80 && !x.up:
			x.restart()
		case r < 90:
			w.isolate(x.n, true)
			w.at(300+w.rng.Int64N(3000), func() { w.isolate(x.n, false) })
		}
		w.run(w.rng.Int64N(400))
	}
}

// TestForgetfulVotersLoseNoEntry brings devices back that have lost their Raft state.
// They vote again once a new entry has named them, and no entry is lost.
func TestForgetfulVotersLoseNoEntry(t *testing.T) {
	longtest.Only(t)
	for seed := range seeds(60) {
		forgetful(t, seed, false)
	}
}

func TestCheckerCatchesForgetfulVotes(t *testing.T) {
	catches(t, oneOrder, func(watch *caught, seed uint64) { forgetful(watch, seed, true) })
}
