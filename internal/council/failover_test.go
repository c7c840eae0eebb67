package council

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// settled returns a world in which the first devices are the council, the first one is
// host, and everybody follows it.
func settled(t testing.TB, seed uint64, n, council int) *world {
	w := newWorld(t, seed, n)
	w.wants(upTo(council)...)
	if !w.council(upTo(council)...) || !w.runUntil(5000, w.allFollow) {
		t.Fatalf("seed %d: no council of %d\n%v", seed, council, w.trace)
	}
	w.want = nil
	w.run(300 + w.rng.Int64N(100))
	w.trace, w.began = nil, w.now
	return w
}

// allFollow reports whether all running nodes know the same host.
func (w *world) allFollow() bool {
	host := w.host()
	for _, x := range w.nodes {
		if device, _, ok := x.group.Host(); x.up && (!ok || host == nil || device != host.device) {
			return false
		}
	}
	return host != nil
}

type failover struct {
	name             string
	devices, council int
	down             func(w *world)
	next             int
	p50, p99         int64 // bounds
}

func silentCrash(ns ...int) func(*world) {
	return func(w *world) {
		for _, n := range ns {
			w.node(n).crash(false)
		}
	}
}

func TestHostMovesToTheNextInTheSuccession(t *testing.T) {
	seeds := int(seeds(200))
	for _, c := range []failover{
		{"host silent, three voters", 3, 3, silentCrash(1), 2, 620, 900},
		{"host silent, five voters", 5, 5, silentCrash(1), 2, 620, 900},
		{"host and next silent, five voters", 5, 5, silentCrash(1, 2), 3, 1000, 1400},
		{"host closes, three voters", 3, 3, func(w *world) { w.node(1).crash(true) }, 2, 320, 480},
		{"host closes, five voters", 5, 5, func(w *world) { w.node(1).crash(true) }, 2, 320, 480},
		{"host closes, three of nine vote", 9, 3, func(w *world) { w.node(1).crash(true) }, 2, 320, 480},
		{"host hands over, three voters", 3, 3, func(w *world) {
			x := w.node(1)
			x.input(func() { _ = x.group.Handover(w.clock(), testDevice(2)) })
		}, 2, 180, 260},
	} {
		t.Run(c.name, func(t *testing.T) {
			var times []int64
			expected := 0
			for seed := range uint64(seeds) {
				w := settled(t, seed, c.devices, c.council)
				if w.host().n != 1 {
					t.Fatalf("seed %d: %d leads first, want 1", seed, w.host().n)
				}
				down := w.now
				c.down(w)
				moved := w.runUntil(10_000, func() bool { h := w.host(); return h != nil && h.n != 1 })
				if !moved {
					t.Fatalf("seed %d: no new host after 10 s\n%v", seed, w.trace)
				}
				times = append(times, w.now-down)
				if w.host().n == c.next {
					expected++
				}
			}
			slices.Sort(times)
			p50, p99 := times[len(times)/2], times[len(times)*99/100]
			t.Logf("new host after p50 %d ms, p99 %d ms, max %d ms; the expected one in %d of %d", p50, p99, times[len(times)-1], expected, seeds)
			// These are virtual times, the same on every machine. A few seeds are too
			// few for a median.
			if long && p50 > c.p50 || p99 > c.p99 || expected < seeds {
				t.Errorf("p50 %d p99 %d, want at most %d and %d; the expected successor in %d of %d", p50, p99, c.p50, c.p99, expected, seeds)
			}
		})
	}
}

func (w *world) propose(text string) error {
	host := w.host()
	if host == nil {
		return ErrNotHost
	}
	var err error
	host.input(func() { err = host.group.Propose([]byte(text)) })
	return err
}

// agree waits until all running nodes have applied the same entries.
func (w *world) agree(want ...string) bool {
	return w.runUntil(10_000, func() bool {
		for _, x := range w.nodes {
			if x.up && !slices.Equal(x.disk.texts(), want) {
				return false
			}
		}
		return true
	})
}

func TestOrderGoesOnAfterAFailover(t *testing.T) {
	w := settled(t, 1, 5, 3)
	if err := w.propose("a"); err != nil {
		t.Fatal(err)
	}
	if !w.agree("a") {
		t.Fatal("a was not settled everywhere")
	}
	w.node(1).crash(true)
	w.runUntil(5000, func() bool { h := w.host(); return h != nil && h.n == 2 })
	if err := w.propose("b"); err != nil {
		t.Fatal(err)
	}
	w.run(1000)
	w.node(1).restart()
	if !w.agree("a", "b") {
		t.Fatalf("not settled everywhere: %v", w.trace)
	}
	if !w.runUntil(3000, w.allFollow) {
		t.Fatal("the old host does not follow the new one")
	}
}

func TestNobodyLeadsWithoutAMajority(t *testing.T) {
	w := settled(t, 2, 5, 5)
	for _, n := range []int{1, 2, 3} {
		w.node(n).crash(true)
	}
	w.run(60_000)
	if w.host() != nil {
		t.Fatalf("%d leads with two of five", w.host().n)
	}
	for _, n := range []int{4, 5} {
		if term := w.node(n).group.Term(); term > 3 {
			t.Errorf("%d used up terms without a majority: %d", n, term)
		}
	}
	w.node(3).restart()
	if !w.runUntil(15_000, func() bool { return w.host() != nil }) {
		t.Fatalf("no host with three of five\n%v", w.trace)
	}
}

func TestIsolatedHostStandsDownAndFollows(t *testing.T) {
	w := settled(t, 3, 3, 3)
	w.isolate(1, true)
	w.run(3000)
	if w.node(1).group.IsHost() {
		t.Error("a host without a majority still leads after 3 s")
	}
	if h := w.host(); h == nil || h.n != 2 {
		t.Errorf("want 2 as the new host\n%v", w.trace)
	}
	term := w.host().group.Term()
	w.isolate(1, false)
	if !w.runUntil(5000, w.allFollow) || w.host().n != 2 || w.host().group.Term() != term {
		t.Errorf("the old host disturbed the new one: %v", w.trace)
	}
}

func TestStuckHostIsFenced(t *testing.T) {
	w := settled(t, 4, 3, 3)
	x := w.node(1)
	x.syncing = true // its disk hangs, so it answers nothing
	life := x.life
	x.life++ // and says nothing
	w.runUntil(5000, func() bool { return w.node(2).group.IsHost() })
	if err := w.propose("new"); err != nil {
		t.Fatal(err)
	}
	w.run(1000)
	x.life = life
	x.syncing = false
	x.beats(life)
	x.input(func() { _ = x.group.Propose([]byte("stale")) })
	w.run(5000)
	if x.group.IsHost() || !w.agree("new") {
		t.Errorf("the stuck host was not fenced: %v", w.trace)
	}
}

func TestTieGoesToTheSuccession(t *testing.T) {
	w := settled(t, 5, 5, 5)
	for _, x := range w.nodes {
		x.group.SetSuccession(devices(1, 4, 3, 5, 2))
	}
	w.node(1).crash(true)
	w.runUntil(5000, func() bool { h := w.host(); return h != nil && h.n != 1 })
	if h := w.host(); h == nil || h.n != 4 {
		t.Errorf("want 4, the first of the succession\n%v", w.trace)
	}
}

func TestAllSuspectAtOnceAndOneLeads(t *testing.T) {
	for seed := range uint64(50) {
		w := settled(t, seed, 5, 5)
		w.loss, w.reorder, w.duplicate = 0.05, true, 0.05
		w.node(1).crash(false)
		if !w.runUntil(10_000, func() bool { h := w.host(); return h != nil && h.n != 1 }) {
			t.Fatalf("seed %d: no host after 10 s\n%v", seed, w.trace)
		}
	}
}

func TestBadLinksMoveNoHost(t *testing.T) {
	longtest.Only(t)
	for seed := range uint64(10) {
		w := settled(t, seed, 5, 5)
		w.loss = 0.05
		term := w.host().group.Term()
		for i := range 60 {
			_ = w.propose(fmt.Sprint(i))
			w.run(1000)
		}
		if w.host() == nil || w.host().group.Term() != term {
			t.Errorf("seed %d: the host moved in a minute of 5 %% loss", seed)
		}
	}
}

func TestAFlappingHostMovesTheHostOnce(t *testing.T) {
	longtest.Only(t)
	for seed := range uint64(10) {
		w := settled(t, seed, 3, 3)
		for range 60 {
			w.isolate(1, true)
			w.run(700)
			w.isolate(1, false)
			w.run(300)
		}
		w.run(3000)
		if moves := len(w.check.leaders) - 1; moves > 1 || !w.allFollow() {
			t.Errorf("seed %d: the host moved %d times in a minute of flapping", seed, moves)
		}
	}
}

func TestFailoverOnLossyLinks(t *testing.T) {
	longtest.Only(t)
	var times []int64
	expected := 0
	for seed := range uint64(200) {
		w := settled(t, seed, 5, 5)
		w.loss = 0.05
		down := w.now
		w.node(1).crash(false)
		if !w.runUntil(10_000, func() bool { h := w.host(); return h != nil && h.n != 1 }) {
			t.Fatalf("seed %d: no host after 10 s", seed)
		}
		times = append(times, w.now-down)
		if w.host().n == 2 {
			expected++
		}
	}
	slices.Sort(times)
	t.Logf("5 %% loss: new host after p50 %d ms, p99 %d ms, max %d ms; the expected one in %d of 200", times[100], times[198], times[199], expected)
	if times[198] > 3000 || expected < 190 {
		t.Errorf("p99 %d ms, the expected successor in %d of 200", times[198], expected)
	}
}

func TestGroupStatus(t *testing.T) {
	w := settled(t, 1, 5, 3)
	host, follower := w.node(1).group, w.node(2).group
	if !host.Active() || host.LastHeard() != host.clock.now || follower.LastHeard() < w.now-200 {
		t.Errorf("heard %d and %d, now %d", host.LastHeard(), follower.LastHeard(), w.now)
	}
	if host.Match(testDevice(2)) != host.LastIndex() || follower.Match(testDevice(1)) != 0 || host.CaughtUp(testDevice(4)) || !host.CaughtUp(testDevice(3)) || host.ReplicatesTo(testDevice(4)) || !host.ReplicatesTo(testDevice(3)) {
		t.Errorf("match %d of %d", host.Match(testDevice(2)), host.LastIndex())
	}
	host.SetDelta(10)
	if host.detector.delta != DefaultDelta {
		t.Error("δ below its bound")
	}
	host.SetDelta(60_000)
	if host.detector.delta != maxDelta {
		t.Error("δ above its bound")
	}
	if err := host.Handover(w.clock(), testDevice(3)); err != nil {
		t.Fatal(err)
	}
	if to, under := host.HandingOver(); to != testDevice(3) || !under {
		t.Errorf("handing over to %v, %v", to.Short(), under)
	}
}

// TestTwoCandidatesDoNotMeetForEver leaves two of three voters on a slow network. Each needs the
// other's vote, and both campaign before they hear of each other.
func TestTwoCandidatesDoNotMeetForEver(t *testing.T) {
	for seed := range seeds(100) {
		w := settled(t, seed, 3, 3)
		w.latency, w.fsync = func(_, _ int) int64 { return 250 + w.rng.Int64N(150) }, 200
		w.node(1).crash(true)
		if !w.runUntil(8_000, func() bool { return w.host() != nil }) {
			t.Errorf("seed %d: nobody leads\n%v", seed, w.trace)
		}
	}
}
