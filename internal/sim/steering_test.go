package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestDelaysChangeAndTheBestMemberHostsAtOnce makes another member the best
// placed. The host moves once, to that one, though the pairs notice the change
// at different times.
func TestDelaysChangeAndTheBestMemberHostsAtOnce(t *testing.T) {
	longtest.Only(t)
	for seed := range worlds(10) {
		w := live(t, seed, 4, Net{DelayMin: 1, DelayMax: 2, Jitter: 2, Fsync: 2})
		w.Measure()
		w.Run(90_000) // all is measured, and no earlier move holds the next one back
		old := w.Host()
		rest := others(w, old)
		second, best, worst := rest[0], rest[1], rest[2]
		w.Costs(map[demes.DeviceID]int64{old.ID: 60, second.ID: 25, best.ID: 10, worst.ID: 70})
		changed := w.Now()
		if !w.Until(20_000, func() bool { return w.Host() != nil && w.Host() != old }) {
			t.Errorf("seed %d: after 20 s the host is still %s, want %s", seed, old.Name, best.Name)
			continue
		}
		t.Logf("seed %d: the host moved after %d ms", seed, w.Now()-changed)
		if first := w.Host(); first != best {
			t.Errorf("seed %d: the host moved to %s, want %s", seed, first.Name, best.Name)
			continue
		}
		w.Until(120_000, func() bool { return w.Host() != nil && w.Host() != best })
		if last := w.Host(); last != best {
			t.Errorf("seed %d: the host moved on to %s, want it to stay at %s", seed, last.Name, best.Name)
		}
	}
}

// TestDelaysChangeAnyhowAndTheFirstMoveIsRight draws the delays anew. Whoever hosts
// next is as good as the best, but for the margin that no move is worth.
func TestDelaysChangeAnyhowAndTheFirstMoveIsRight(t *testing.T) {
	longtest.Only(t)
	moves := 0
	for seed := range worlds(24) {
		w := live(t, seed, 3+int(seed%4), Net{DelayMin: 5, DelayMax: 60, Jitter: 2, Fsync: 2})
		w.Measure()
		w.Run(90_000)
		old := w.Host()
		costs := map[demes.DeviceID]int64{}
		for _, n := range w.Nodes {
			costs[n.ID] = 2 + w.Rand.Int64N(80)
		}
		w.Costs(costs)
		if !w.Until(25_000, func() bool { return w.Host() != nil && w.Host() != old }) {
			continue // the old one may be good enough
		}
		moves++
		host := w.Host()
		best := slices.MinFunc(w.Nodes, func(a, b *Node) int { return int(w.distance(a) - w.distance(b)) })
		if got, least := w.distance(host), w.distance(best); float64(got) > 1.1*float64(least)+5 {
			t.Errorf("seed %d: the host moved to %s (%d ms to all others), want %s (%d ms)", seed, host.Name, got, best.Name, least)
		}
	}
	if n := int(worlds(24)); moves < n/3 {
		t.Errorf("the host moved in %d of %d worlds, or this test shows nothing", moves, n)
	}
}

// distance is the sum of a node's one-way delays to all others.
func (w *World) distance(n *Node) (ms int64) {
	for _, l := range n.links {
		ms += l.delay
	}
	return ms
}

// TestFlappingDelaysMoveTheHostAtMostOnceInTenSeconds is promise L4, with delays
// that change back and forth just slowly enough to be believed.
func TestFlappingDelaysMoveTheHostAtMostOnceInTenSeconds(t *testing.T) {
	longtest.Only(t)
	for seed := range uint64(2) {
		w := live(t, seed, 4, Net{DelayMin: 1, DelayMax: 2, Jitter: 2, Fsync: 2})
		w.Measure()
		w.Run(70_000)
		a, b := w.Nodes[0], w.Nodes[1]
		near, far := int64(5), int64(80)
		host, movedAt, moves := w.Host(), int64(0), 0
		for range 20 {
			w.Costs(map[demes.DeviceID]int64{a.ID: near, b.ID: far, w.Nodes[2].ID: 40, w.Nodes[3].ID: 40})
			near, far = far, near
			w.Until(6_000+w.Rand.Int64N(14_000), func() bool {
				now := w.Host()
				if now == nil || now == host {
					return false
				}
				if movedAt != 0 && w.Now()-movedAt < 10_000-100 {
					t.Errorf("seed %d: %s hosts %d ms after %s began to", seed, now.Name, w.Now()-movedAt, host.Name)
				}
				host, movedAt = now, w.Now()
				moves++
				return false
			})
		}
		if moves < 2 {
			t.Errorf("seed %d: the host moved %d times in 20 changes, or this test shows nothing", seed, moves)
		}
	}
}
