package sim

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/centrality"
	"github.com/demes-chat/demes/internal/wire"
)

// meters measure each link from each end, by the beats that travel on it.
type meters map[[2]*Node]*centrality.Meter

// Measure has all nodes find out the delays of their links by themselves, as real
// nodes do. Without it they are told each delay once, right after connecting.
func (w *World) Measure() {
	w.meters = meters{}
	for _, a := range w.Nodes {
		for _, b := range w.Nodes {
			if a != b {
				w.meters[[2]*Node{a, b}] = &centrality.Meter{}
				w.At(w.Rand.Int64N(wire.SlowBeat), func() { w.probe(a, b) })
			}
		}
	}
}

// probe measures one round trip, and the next at the pace of the pair's beats.
func (w *World) probe(a, b *Node) {
	l := a.links[b.ID]
	pace := int64(wire.SlowBeat)
	if a.up && b.up && l.connected && a.chat != nil && b.chat != nil {
		rtt := float64(2*l.delay+w.jitter()+w.jitter()) + w.Rand.Float64()
		if meter := w.meters[[2]*Node{a, b}]; meter.Probe(w.now, rtt, false) {
			sample, _ := meter.Report()
			micro := func(ms float64) int64 { return int64(math.Round(ms * 1000)) }
			a.input(func() {
				a.chat.Hosting.Latency(a.clock(), b.ID, micro(sample.P50), micro(sample.P95), uint32(sample.Loss*1e6), false)
			})
		}
		if w.meters[[2]*Node{a, b}].Surveying() {
			pace = centrality.SurveyPace(len(w.Nodes))
		}
	}
	w.At(pace, func() { w.probe(a, b) })
}

// Costs sets the one-way delay of each link to the sum of what its two ends cost.
func (w *World) Costs(ms map[demes.DeviceID]int64) {
	for _, a := range w.Nodes {
		for _, b := range w.Nodes {
			if a != b {
				a.links[b.ID].delay = ms[a.ID] + ms[b.ID]
			}
		}
	}
}
