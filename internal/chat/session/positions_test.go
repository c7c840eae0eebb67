package session

import (
	"math"
	"math/rand/v2"
	"testing"
)

func TestReportsAddUpInAnyOrderAndRelayingClaimsNoMore(t *testing.T) {
	const last = 24
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		var set PositionSet
		var want [last + 1]bool
		for range 4 {
			held, lacks := random.Uint64N(last), Positions{1 + random.Uint64N(last), random.Uint64N(last)}
			if lacks.To == 0 {
				lacks.To = math.MaxUint64
			}
			set = set.withReport(held, Lacks{Positions: lacks})
			relayed := PositionSet{}.withReport(held, ReadLacks(set.lacksUpTo(held).Wire()))
			for at := uint64(1); at <= last; at++ {
				isReported := at <= held && (at < lacks.From || at > lacks.To)
				want[at] = want[at] || isReported
				if set.Has(at) != want[at] {
					t.Fatalf("seed %d: %v has %d: %v", seed, set, at, set.Has(at))
				}
				if relayed.Has(at) != (want[at] && at <= held) {
					t.Fatalf("seed %d: after %d without %v, %v is relayed as %v", seed, held, lacks, set, relayed)
				}
			}
		}
	}
}

func TestReportsCannotGrowASetWithoutLimit(t *testing.T) {
	var set PositionSet
	for held := uint64(2); held < 1_000; held += 2 {
		set = set.withReport(held, Lacks{Positions: Positions{1, held - 1}})
	}
	if len(set) != maxRanges || !set.Has(998) {
		t.Errorf("the set is %v, want %d ranges with the newest", set, maxRanges)
	}
}

func TestOnlyANewContentShrinksWhatIsLacking(t *testing.T) {
	whole, holed := NewLacks(Positions{3, 9}, nil), NewLacks(Positions{3, 9}, PositionSet{{5, 6}})
	for _, c := range []struct {
		before, after Lacks
		want          bool
	}{{whole, holed, true}, {holed, Lacks{}, true}, {holed, holed, false}, {holed, whole, false}, {Lacks{}, whole, false}} {
		if got := c.after.HasShrunkSince(c.before); got != c.want {
			t.Errorf("from %v to %v: %v", c.before, c.after, got)
		}
	}
}
