package council

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// TestOrderSurvivesEverything breaks things at random for a minute, and then repairs
// them for half a minute. The checker looks at the invariants at every step.
func TestOrderSurvivesEverything(t *testing.T) {
	longtest.Only(t)
	seeds := seeds(120)
	moves, settledEntries := 0, 0
	for seed := range seeds {
		w := settled(t, seed, 5, 3)
		w.loss, w.duplicate, w.reorder = 0.05, 0.03, seed%2 == 0
		for i := range 300 {
			w.misfortune(i)
			w.run(w.rng.Int64N(400))
		}
		moves += len(w.check.leaders)
		w.heal(t)
		settledEntries += len(w.nodes[0].disk.history)
	}
	t.Logf("%d entries settled under %d leaders in %d runs", settledEntries, moves, seeds)
}

// misfortune breaks or repairs one thing at random.
func (w *world) misfortune(i int) {
	x := w.nodes[w.rng.IntN(len(w.nodes))]
	switch r := w.rng.IntN(100); {
	case r < 50:
		_ = w.propose(fmt.Sprint("m", i))
	case r < 58: // dies at one of its next persist steps, before or after the disk
		if x.up && w.running() > 2 {
			x.dieAt = 1 + w.rng.IntN(6)
		}
	case r < 74:
		if !x.up {
			x.dieAt = 0
			x.restart()
		}
	case r < 78:
		w.isolate(x.n, true)
		n := x.n
		w.at(500+w.rng.Int64N(4000), func() { w.isolate(n, false) })
	case r < 80: // one direction only
		key := [2]int{x.n, 1 + w.rng.IntN(5)}
		w.cut[key] = true
		w.at(2000, func() { delete(w.cut, key) })
	case r < 86:
		if host := w.host(); host != nil && host.group.replica.isSoleVoter() {
			w.want = func(host *node) []int {
				if host.group.replica.isSoleVoter() {
					return []int{x.n}
				}
				return nil
			}
		} else if host != nil {
			host.input(func() { _ = host.group.Handover(w.clock(), x.device) })
		}
	case r < 94:
		others := w.rng.Perm(5)[:2*w.rng.IntN(3)]
		w.want = func(host *node) []int {
			council := []int{host.n}
			for _, n := range others {
				if n+1 != host.n {
					council = append(council, n+1)
				}
			}
			return council
		}
	case r < 96:
		for _, other := range w.nodes {
			if x.up && other != x && other.up {
				other.input(func() { other.group.Lost(w.clock(), x.device) })
				w.at(300, func() {
					if other.up {
						other.input(func() { other.group.Connected(w.clock(), x.device) })
					}
				})
			}
		}
	}
}

// facts is what matters of a node when a test has failed.
func (x *node) facts() string {
	g := x.group
	return fmt.Sprintf("%d up %v: voters %v, outgoing %d, named %v, term %d, last %d, commit %d, applied %d, from %d, suspects %v, campaigns in %d ms, rank %d, %v",
		x.n, x.up, numbers(g.Voters()), len(g.replica.log.conf.VotersOutgoing), g.replica.council, g.Term(), g.LastIndex(), g.Commit(), g.Applied(), x.disk.from.Index,
		g.Suspected(), g.election.campaignAt-x.w.now, g.election.rank(), g.replica.view.state)
}

func (w *world) running() (n int) {
	for _, x := range w.nodes {
		if x.up {
			n++
		}
	}
	return n
}

// heal ends all faults, and expects one host and one order everywhere within 30 s.
func (w *world) heal(t *testing.T) {
	t.Helper()
	w.loss, w.duplicate, w.reorder = 0, 0, false
	w.cut = map[[2]int]bool{}
	w.want = nil
	for _, x := range w.nodes {
		x.dieAt = 0
		if !x.up {
			x.restart()
		}
	}
	for _, x := range w.nodes {
		for _, other := range w.nodes {
			if x != other {
				x.input(func() { x.group.Connected(w.clock(), other.device) })
			}
		}
	}
	if !w.runUntil(30_000, w.allFollow) {
		w.report(t)
		t.Fatalf("seed %d: no host 30 s after all faults ended", w.seed)
	}
	same := func() bool {
		for _, x := range w.nodes {
			h := x.disk.history
			if len(h) == 0 || string(h[len(h)-1].Data) != "the end" ||
				!slices.EqualFunc(h, w.nodes[0].disk.history, func(a, b Entry) bool { return a.Index == b.Index && string(a.Data) == string(b.Data) }) {
				return false
			}
		}
		return true
	}
	done := false
	for try := 0; try < 5 && !done; try++ { // a host may still stand down and drop it
		w.runUntil(2000, func() bool {
			host := w.host()
			return host != nil && !host.syncing && w.propose("the end") == nil
		})
		done = w.runUntil(3000, same)
	}
	if !done {
		w.report(t)
		t.Fatalf("seed %d: not one order", w.seed)
	}
}

// TestCrashAtEveryPersistStep kills each node at each of its first writes to disk after
// a proposal, both before and after the write.
func TestCrashAtEveryPersistStep(t *testing.T) {
	for n := 1; n <= 3; n++ {
		for step := 1; step <= 24; step++ {
			w := settled(t, uint64(step), 3, 3)
			w.node(n).dieAt = step
			for i := range 6 {
				_ = w.propose(fmt.Sprint(i))
				w.run(120)
			}
			w.run(2000)
			if !w.node(n).up {
				w.node(n).restart()
			}
			w.heal(t)
		}
	}
}

// caught is a testing.TB whose Fatalf ends only the run that it watches.
type caught struct {
	testing.TB
	what   string
	broken invariant // empty if it was no check of an invariant
}

func (c *caught) Fatalf(format string, args ...any) {
	c.what = fmt.Sprintf(format, args...)
	if len(args) > 0 {
		c.broken, _ = args[0].(invariant)
	}
	panic(c)
}

// during runs a world until it ends or calls Fatalf.
func (c *caught) during(run func()) {
	defer func() {
		if fault := recover(); fault != nil && fault != c {
			panic(fault)
		}
	}()
	run()
}

// catches demands that a planted bug breaks its own invariant. Other failures count for nothing.
func catches(t *testing.T, want invariant, world func(watch *caught, seed uint64)) {
	t.Helper()
	const most = 400
	for seed := range uint64(most) {
		watch := &caught{TB: t}
		watch.during(func() { world(watch, seed) })
		if watch.broken == want {
			t.Log(watch.what)
			return
		}
	}
	t.Errorf("the check %q did not catch it in %d worlds", want, most)
}

func TestTheCheckerCatchesRottenDisks(t *testing.T) {
	for name, c := range map[string]struct {
		rot    func(x *node)
		breaks invariant
		first  uint64 // the seed to begin with: few worlds have a device asked twice in a term
	}{
		"a forgotten vote":              {func(x *node) { x.forgetsVote = true }, oneVote, 431},
		"acknowledged and lost entries": {func(x *node) { x.losesTail = true }, neverBack, 0},
	} {
		t.Run(name, func(t *testing.T) {
			catches(t, c.breaks, func(watch *caught, seed uint64) { rotten(watch, c.first+seed, c.rot) })
		})
	}
}

// rotten runs misfortunes on bad disks.
func rotten(t testing.TB, seed uint64, rot func(*node)) {
	w := settled(t, seed, 5, 3)
	for _, x := range w.nodes {
		rot(x)
	}
	for i := range 300 {
		w.misfortune(i)
		w.run(w.rng.Int64N(400))
	}
}
