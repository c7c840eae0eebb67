package hosting

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// latencyMatrix builds the matrix of the newest round-trip times between the candidates for Raft leader. It omits
// members that have left, and enters offline devices as unreachable.
func (h *Hosting) latencyMatrix() *centrality.Matrix {
	var members []centrality.Member
	for _, d := range demes.SortedDevices(h.facts.State().Members) {
		if m := h.facts.State().Members[d]; !m.Leaving && h.isFit(d) {
			members = append(members, centrality.Member{ID: d, Since: int64(m.SinceIndex), Presence: h.presenceOf(d)})
		}
	}
	matrix, err := centrality.NewMatrix(members)
	if err != nil {
		return nil
	}
	for pair, r := range h.reports {
		matrix.Report(pair[0], pair[1], toSample(r, h.peers.Present(pair[0]) && h.peers.Present(pair[1])))
	}
	return matrix
}

// toSample converts a latency report between two devices to a sample in ms. The round trip is infinite if the
// report is marked unreachable or bothOnline is false.
func toSample(r *wire.Report, bothOnline bool) centrality.Sample {
	s := centrality.Sample{
		P50: float64(r.GetP50Us()) / 1000, P95: float64(r.GetP95Us()) / 1000, Loss: float64(r.GetLossPpm()) / 1e6,
		Relayed: r.GetRelayed(), Known: true,
	}
	if r.GetUnreachable() || !bothOnline {
		s.P50 = math.Inf(1)
	}
	return s
}

// RecordLatency stores this device's latency measurement to another member, and reports it to the Raft leader.
// While this device or the leader is in low-power sleep, only the first measurement is reported.
func (h *Hosting) RecordLatency(to demes.DeviceID, p50Us, p95Us int64, lossPpm uint32, relayed bool) {
	if h.facts.State().Members[to] == nil || h.facts.Gone() {
		return
	}
	r := &wire.Report{From: h.facts.RawSelf(), To: to[:], P50Us: p50Us, P95Us: p95Us, LossPpm: lossPpm, Relayed: relayed}
	if host, _ := h.hosts.CurrentHost(); h.LatencyTo(to) == nil || !h.peers.EitherSleeps(host) {
		h.ReportLatency([]*wire.Report{r})
	}
	h.links.Of(to).ping = r
	h.out.Notify(session.Notice{Kind: session.NoticeLatency})
}

// ReportLatency sends this device's latency measurements to the Raft leader. A keeper (storage-only peer) reports
// nothing.
func (h *Hosting) ReportLatency(reports []*wire.Report) {
	host, known := h.hosts.CurrentHost()
	if !known || len(reports) == 0 || h.facts.IsKeeper() {
		return
	}
	if host == h.facts.Self() {
		h.StepLatency(h.facts.Self(), &wire.Latency{Reports: reports})
		return
	}
	h.peers.Send(host, &wire.Frame{Kind: &wire.Frame_Latency{Latency: &wire.Latency{Reports: reports}}})
}

// Woke resumes latency reporting after device d, possibly this device, has woken from low-power sleep. The reports
// that were withheld meanwhile are sent or scheduled.
func (h *Hosting) Woke(d demes.DeviceID) {
	h.matrixSent = false
	if host, _ := h.hosts.CurrentHost(); d == host || d == h.facts.Self() {
		h.ReportLatency(h.OwnReports())
	}
}

// OwnReports returns this device's newest latency measurement to each connected member.
func (h *Hosting) OwnReports() (out []*wire.Report) {
	for _, d := range h.peers.ConnectedMembers() {
		if r := h.LatencyTo(d); r != nil {
			out = append(out, r)
		}
	}
	return out
}

// unreachableReportDelay is how long a connection must be down before that is reported to the host, in ms. Most
// connections return sooner, or end because a member went offline, which the host detects itself.
const unreachableReportDelay = 5_000

// UnreachableReportAt returns the time to report lost connections to the Raft leader, in monotonic ms, or 0 if
// there are none to report.
func (h *Hosting) UnreachableReportAt() int64 { return h.unreachableReportAt }

// ReportUnreachable reports to the Raft leader which members are online but have lost their connection to this
// device.
func (h *Hosting) ReportUnreachable() {
	var reports []*wire.Report
	for _, d := range demes.SortedDevices(h.facts.State().Members) {
		p := h.peers.All()[d]
		lost := p != nil && !p.Connected() && p.LostAt() != 0
		if lost && h.facts.Now().Mono >= p.LostAt()+unreachableReportDelay && h.hosts.Online(d) {
			reports = append(reports, &wire.Report{From: h.facts.RawSelf(), To: d[:], Unreachable: true})
		}
	}
	h.ReportLatency(reports)
	if h.facts.Now().Mono >= h.unreachableReportAt {
		h.unreachableReportAt = 0
	}
}

// StepLatency handles a latency message, normally by storing the sender's measurements of its own connections.
func (h *Hosting) StepLatency(from demes.DeviceID, m *wire.Latency) {
	// An empty message is the Raft leader's request to measure all connections again.
	if len(m.GetReports()) == 0 {
		h.stepSurvey(from)
		return
	}
	news := false
	for _, r := range m.GetReports() {
		to := wire.Device(r.GetTo())
		if wire.Device(r.GetFrom()) != from || h.facts.State().Members[to] == nil || to == from {
			continue
		}
		pair := [2]demes.DeviceID{from, to}
		old := h.reports[pair]
		if old == nil && len(h.reports) >= MaxReports || !h.shouldStoreReport(pair, r) {
			continue
		}
		if h.needsMeasuring(pair) { // other pairs connect one by one, for many minutes
			h.recordLatencyChange(old, r)
		}
		h.reports[pair] = r
		h.markSurveyed(pair)
		h.matrixSent = h.matrixSent && !h.isBroadcast(from, to)
		h.dirty, news = true, true
	}
	if news {
		h.hosts.ScheduleDuties(h.facts.ScaledInterval(50))
		h.out.Notify(session.Notice{Kind: session.NoticeLatency})
	}
}

// recordLatencyChange flags a significant change in a link's latency, so that the choice of Raft leader is
// reconsidered. r is the link's new latency report, and old is the previous one or nil.
func (h *Hosting) recordLatencyChange(old, r *wire.Report) {
	switch {
	case old == nil || old.GetUnreachable() != r.GetUnreachable():
		// The link is new or its reachability has changed: review the choice of leader urgently.
		h.urgent = true
	case h.facts.State().Live && h.IsTermOpen() && toSample(r, true).DiffersMarkedly(toSample(old, true)):
		// The latency has changed greatly: measure all links again.
		h.survey.largeChange = true
		if h.facts.Config().Planted.Has(planted.Mixed) {
			h.survey.largeChange, h.urgent = false, true
		}
	}
}

// warmUpPeriod is how long the host stores every report of a newly connected member, in ms. A new host does so for
// all members. Each report makes it send the matrix, which that member may lack.
const warmUpPeriod = 30_000

// shouldStoreReport reports whether latency report r should replace the stored report for a pair of devices. Most
// reports differ only by noise. Storing them would constantly reorder the ranking of leader candidates, and each
// reordering costs a log entry.
func (h *Hosting) shouldStoreReport(pair [2]demes.DeviceID, r *wire.Report) bool {
	old, since := h.reports[pair], h.hostSince
	if p := h.peers.All()[pair[0]]; p != nil {
		since = max(since, p.Since())
	}
	if old == nil || h.awaitsReport(pair) {
		return true
	}
	warmingUp := !h.facts.State().Live || h.facts.Now().Mono < since+warmUpPeriod
	return warmingUp || toSample(r, true).Differs(toSample(old, true))
}
