package sim

import "testing"

// TestAFlappingNetworkCostsLittle has the network of one of five members come and go fifty
// times in five minutes, and counts the elections and the entries in the log. A device that
// is gone is taken out of the succession, and put back in.
func TestAFlappingNetworkCostsLittle(t *testing.T) {
	onlyLong(t)
	const flaps, mostEntries, mostElections = 50, 2 * 50, 5
	for seed := range worlds(5) {
		for _, c := range []struct{ isHost, watched bool }{{false, false}, {true, false}, {true, true}} {
			w := live(t, seed, 5, Net{DelayMin: 1, DelayMax: 20, Jitter: 2, Fsync: 2})
			w.Run(30_000)
			who := 0
			for i, n := range w.Nodes {
				if (n == w.Host()) == c.isHost {
					who = i
				}
				if c.watched {
					keepWatching(n)
				}
			}
			head, term := w.Host().chat.Facts().State().Head, w.Host().chat.View().Term
			for range flaps {
				w.Partition(who)
				w.Run(2_000)
				w.Partition()
				w.Run(4_000)
			}
			settle(t, w, 30_000)
			entries, elections := w.Host().chat.Facts().State().Head.Index-head.Index, w.Host().chat.View().Term-term
			if entries > mostEntries || elections > mostElections {
				t.Errorf("seed %d, %+v: %d entries and %d elections, want at most %d and %d",
					seed, c, entries, elections, mostEntries, mostElections)
			}
		}
	}
}
