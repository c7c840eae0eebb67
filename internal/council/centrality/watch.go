package centrality

import (
	"cmp"
	"math"
)

// When a round trip has changed so much that the host has to know at once.
const (
	// A marked change is one by a tenth and by markedMs, which stands out from the path's noise: it
	// is markedSpreads times the path's spread, or the round trip has doubled or halved. Smaller
	// changes than markedMs are mostly those of a busy computer.
	markedMs      = 10.0
	markedSpreads = 3.0
	markedFactor  = 2.0
	// MarkedAfterMs is how long a change has to last, so that a burst of other traffic
	// does not count.
	MarkedAfterMs = 5_000
)

// Watch notices a marked change of one round trip. The zero value is ready to use. It
// compares with the first value that it gets.
type Watch struct {
	baselineMs float64
	spreadMs   float64
	hasBegun   bool
	direction  int // of a change that does not count yet: +1 slower, -1 faster, 0 none
	since      instant
}

// Marked takes the current round trip (Window.RecentMs), and reports whether a marked
// change has now lasted for MarkedAfterMs. Later values are compared with the new one.
// +Inf means unreachable; NaN and negative values are ignored.
func (w *Watch) Marked(nowMs int64, rttMs float64) bool {
	if !isMeasure(rttMs) {
		return false
	}
	rttMs = boundRTT(rttMs)
	if !w.hasBegun {
		w.rebase(rttMs)
		return false
	}
	direction := changed(w.baselineMs, rttMs, w.spreadMs)
	if direction != w.direction {
		w.direction = direction
		w.since.set(nowMs)
	}
	if age, _ := w.since.age(nowMs); direction == 0 || age < MarkedAfterMs {
		return false
	}
	w.rebase(rttMs)
	return true
}

// Rebase sets the sample that later round trips are compared with. Call it when that was reported.
func (w *Watch) Rebase(told Sample) {
	if isMeasure(told.P50) {
		w.spreadMs = told.spreadMs()
		w.rebase(boundRTT(told.P50))
	}
}

func (w *Watch) rebase(rttMs float64) {
	*w = Watch{baselineMs: rttMs, spreadMs: w.spreadMs, hasBegun: true}
}

// noteSpread learns the path's noise from more probes than a report may have. Those of a change that
// has begun are no noise.
func (w *Watch) noteSpread(s Sample) {
	if !w.isBusy() {
		w.spreadMs = max(w.spreadMs, s.spreadMs())
	}
}

// offBy returns by how many ms one round trip is a marked change; 0: it is none.
func (w *Watch) offBy(rttMs float64) float64 {
	if !w.hasBegun || !isMeasure(rttMs) || changed(w.baselineMs, boundRTT(rttMs), w.spreadMs) == 0 {
		return 0
	}
	return math.Abs(boundRTT(rttMs) - w.baselineMs)
}

// backdate notes that the change under way began at this time or earlier.
func (w *Watch) backdate(ms int64) {
	if w.isBusy() {
		w.since.ms = min(w.since.ms, ms)
	}
}

// isBusy reports whether a marked change may have begun.
func (w *Watch) isBusy() bool { return w.direction != 0 }

func boundRTT(rttMs float64) float64 {
	if math.IsInf(rttMs, 1) {
		return rttMs
	}
	return min(max(rttMs, MinRTTMs), MaxRTTMs)
}

// changed returns the direction of a marked change, or 0.
func changed(fromMs, toMs, spreadMs float64) int {
	low, high := min(fromMs, toMs), max(fromMs, toMs)
	isLarge := high-low >= max(markedMs, movedShare*low) // not from Inf to Inf: the difference is NaN
	standsOut := high-low >= markedSpreads*spreadMs || high >= markedFactor*low
	if !isLarge || !standsOut {
		return 0
	}
	return cmp.Compare(toMs, fromMs)
}
