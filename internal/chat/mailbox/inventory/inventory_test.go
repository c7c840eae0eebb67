package inventory

import (
	"math"
	"math/rand/v2"
	"testing"
)

func TestRangesAgreeWithARecordOfEachNumber(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var inv Inventory
		var want [maxRanges]Range
		for range 60 {
			first, last, at := 1+random.Uint64N(maxRanges-1), random.Uint64N(maxRanges), (1+random.Int64N(14))*day
			step := random.IntN(8)
			switch step {
			case 0:
				inv.MarkStale(at)
			case 1:
				inv.Retain(at, math.MaxInt64)
			case 2:
				inv.Order = inv.Order.Without(first, math.MaxUint64)
			default:
				inv.Order = inv.Order.With(Range{First: first, Last: last, Until: at})
			}
			for n := range uint64(maxRanges) {
				w, isAdded := &want[n], step > 2 && first <= n && n <= last
				switch {
				case step == 0 && w.Until != 0 && w.Until < at:
					w.Stale = true
				case step == 1 && w.Until <= at, step == 2 && n >= first:
					*w = Range{}
				case isAdded && (w.Stale || w.Until < at):
					*w = Range{Until: at}
				}
				if got := inv.Order.Find(n); got.Until != w.Until || got.Stale != w.Stale {
					t.Fatalf("seed %d: number %d is %+v, want %+v", seed, n, got, *w)
				}
			}
		}
	}
}

func TestAYearOfLettersTakesOneRangeForEachDayOfTheLastTwoWeeks(t *testing.T) {
	var inv Inventory
	for n := uint64(1); n <= 3650; n++ {
		now := int64(n) * day / 10
		inv.Order = inv.Order.With(Range{First: n, Last: n, Until: now + 14*day})
		inv.Retain(now, math.MaxInt64)
	}
	first, last := inv.Order.LastRun(func(Range) bool { return true })
	if len(inv.Order) > 16 || first != 1 || last != 3650 {
		t.Errorf("%d ranges cover %d to %d, want at most 16 for 1 to 3650", len(inv.Order), first, last)
	}
}

func TestACopyBelowManyScatteredOnesIsRecorded(t *testing.T) {
	var rs Ranges
	for n := range uint64(10 * maxRanges) {
		rs = rs.With(Range{First: 1000 + 2*n, Last: 1000 + 2*n, Until: 20 * day})
	}
	rs = rs.With(Range{First: 1, Last: 5, Until: 15 * day})
	if len(rs) > maxRanges || !rs.Find(3).IsFresh() {
		t.Errorf("%d ranges, and the added one is %+v: it would be posted for ever", len(rs), rs.Find(3))
	}
}
