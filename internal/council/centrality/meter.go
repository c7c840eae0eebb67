package centrality

import (
	"math"
	"slices"
)

// Thresholds that decide when a member reports a path to the host.
const (
	// firstProbes are enough for a first report. The transport sends them right after
	// connecting.
	firstProbes = 4
	// watchIntervalMs is how often a Meter checks for a marked change.
	watchIntervalMs = 500
	// A Meter summarizes its probes every periodMs, and discards those older than keptPeriods periods, except for the
	// last minProbes. It reports again when movedPeriods consecutive summaries differ from its last report, so a wrong
	// report lasts less than two minutes. If probes are rare, a period is extended until it has periodProbes:
	// summaries of fewer would differ all the time.
	periodMs     = 10_000
	periodProbes = 5
	keptPeriods  = 7
	minProbes    = 8
	movedPeriods = 3
	// repeatIntervalMs is how often a Meter repeats an unchanged report, unless probes are rare.
	repeatIntervalMs = 600_000
	// The report of a survey needs surveyProbes probes over at least minSurveyMs, because a single stall of a computer
	// delays several consecutive probes.
	surveyProbes = 10
	minSurveyMs  = 1_500
)

// Meter measures the latency of one connection and decides when to report it to the host. The zero value is ready
// to use. A new connection needs a new Meter.
type Meter struct {
	window  Window
	watch   Watch
	relayed bool
	probes  int
	watchAt int64 // when to check for a marked change next

	period  instant          // when the current period began
	periods [keptPeriods]int // how many probes there were before each of the last periods, oldest first
	moved   int              // consecutive summaries that differed from the last report

	reported   Sample // the last report
	reportedAt instant

	survey   bool    // a survey is in progress
	fresh    int     // probes since it began
	surveyAt instant // of the first of them

	alarm alarm
}

// Survey restarts the latency measurement of the connection, disregarding earlier probes. A report to the leader
// becomes due as soon as there are enough new probes, even if the latency is unchanged.
func (m *Meter) Survey() { m.survey, m.fresh, m.surveyAt = true, 0, instant{} }

// Surveying reports whether a fresh latency measurement, started by the Survey method, still needs probes.
func (m *Meter) Surveying() bool { return m.survey && !m.isSurveyed() }

// WantsFastProbes reports whether the caller should send latency probes at the fast rate given by SurveyInterval.
// Fast probes are needed after the measurement was restarted, and to confirm an unusual round-trip time.
func (m *Meter) WantsFastProbes() bool {
	isConfirming := m.watch.changePending() && !m.alarm.rare // or the chat could go quiet just before the last probe
	return m.Surveying() || m.alarm.since.isSet || isConfirming
}

func (m *Meter) isSurveyed() bool { return m.fresh >= surveyProbes && !m.surveyAt.isSet }

// SurveyInterval returns the interval in ms between probes while a chat of the given size remeasures all its
// latencies. It limits each member to about a hundred probes a second. Faster probes would delay each other and
// look like a latency change.
func SurveyInterval(members int) int64 { return min(max(10*int64(members), 100), 2_000) }

// Probe records the round-trip time of one latency probe; +Inf means that the probe was lost. It returns true if a
// new latency report is due, which the caller gets from the Report method and sends to the leader. If the
// connection switches between direct and relayed, the earlier probes are discarded.
func (m *Meter) Probe(nowMs int64, rttMs float64, relayed bool) bool {
	if relayed != m.relayed {
		*m = Meter{relayed: relayed, reported: m.reported, survey: m.survey}
	}
	if math.IsInf(rttMs, 1) {
		m.window.RecordLoss()
	} else {
		m.window.RecordRTT(rttMs)
	}
	m.alarm.recordProbe(nowMs, m.watch.deviationMs(rttMs), m.watch.changePending())
	m.probes++
	if !m.isDue(nowMs) {
		return false
	}
	sample := m.window.Sample(relayed)
	if !sample.isReachable() {
		return false
	}
	m.reported, m.survey, m.moved = sample, false, 0
	m.reportedAt.set(nowMs)
	m.alarm.since = instant{}
	m.watch.Rebase(sample)
	return true
}

// isDue reports whether a new latency report should be sent to the leader. It also discards the probes that are
// too old for that report.
func (m *Meter) isDue(nowMs int64) bool {
	switch {
	case m.survey:
		return m.countSurveyProbe(nowMs)
	case !m.reportedAt.isSet:
		return m.probes >= firstProbes
	case m.isChangeConfirmed(nowMs):
		m.window.KeepLatest(RecentProbes)
		return true
	case m.alarm.rare && m.reportWasInflated():
		m.window.KeepLatest(minProbes)
		return true
	}
	return m.rotatePeriod(nowMs) && m.isOutdated(nowMs)
}

// countSurveyProbe counts one probe towards the survey (remeasurement of the latency) in progress, and reports
// whether the survey is complete.
func (m *Meter) countSurveyProbe(nowMs int64) bool {
	m.fresh++
	if m.fresh == 1 {
		m.surveyAt.set(nowMs)
	}
	if age, _ := m.surveyAt.age(nowMs); age >= minSurveyMs {
		m.surveyAt = instant{}
	}
	m.window.KeepLatest(m.fresh)
	return m.isSurveyed()
}

// isChangeConfirmed reports whether a significant change of the round-trip time has lasted long enough to be
// reported. It checks at most once per watchIntervalMs.
func (m *Meter) isChangeConfirmed(nowMs int64) bool {
	if nowMs < m.watchAt {
		return false
	}
	m.watchAt = nowMs + watchIntervalMs
	if m.alarm.since.isSet {
		m.watch.backdate(m.alarm.since.ms - unseenMs)
	}
	rttMs := m.window.RecentMs()
	if (m.alarm.rare || m.alarm.since.isSet) && rttMs > m.watch.baselineMs {
		// A longer path delays every probe, and a busy computer only some.
		rttMs = max(float64(slices.Min(m.window.latest(RecentProbes))), m.watch.baselineMs)
	}
	return m.watch.ConfirmChange(nowMs, rttMs)
}

// rotatePeriod reports whether the current sampling period is over. If so, it starts the next period and discards
// the latency probes of the oldest.
func (m *Meter) rotatePeriod(nowMs int64) bool {
	if age, begun := m.period.age(nowMs); begun && (age < periodMs || m.probes-m.periods[keptPeriods-1] < periodProbes) {
		return false
	}
	m.period.set(nowMs)
	m.window.KeepLatest(max(m.probes-m.periods[0], minProbes))
	copy(m.periods[:], m.periods[1:])
	m.periods[keptPeriods-1] = m.probes
	return true
}

// isOutdated reports whether the leader needs a new latency report, because the last one is too old or the latency
// has changed lastingly.
func (m *Meter) isOutdated(nowMs int64) bool {
	sample := m.window.Sample(m.relayed)
	m.watch.updateSpread(sample)
	// The measurements must differ from the last report for several sampling periods. An unconfirmed large change
	// postpones the report, which would otherwise mix old and new values.
	if sample.Differs(m.reported) && (!m.alarm.rare || m.recentSample().Differs(m.reported)) { // a burst of fast probes is no trend
		m.moved++
		return m.moved >= movedPeriods && !m.watch.changePending() || m.moved > movedPeriods
	}
	m.moved = 0
	age, _ := m.reportedAt.age(nowMs)
	return age >= repeatIntervalMs && !m.watch.changePending() && !m.alarm.rare
}

// recentSample returns the latency and loss statistics of the last minProbes probes.
func (m *Meter) recentSample() Sample {
	window := m.window
	window.KeepLatest(minProbes)
	return window.Sample(m.relayed)
}

// reportWasInflated reports whether the latency last reported to the leader has turned out to be too high. That is
// the case if each of the last minProbes probes was significantly faster than the reported P95. This check
// corrects a report quickly after a temporary delay; averaging would take minutes.
func (m *Meter) reportWasInflated() bool {
	recent := m.window.latest(minProbes)
	if len(recent) < minProbes || !m.reported.isReachable() {
		return false
	}
	sample, slowest := m.recentSample(), float64(slices.Max(recent))
	return changeDirection(clampRTT(m.reported.P95), clampRTT(slowest), slowest-sample.P50) < 0 && sample.Differs(m.reported)
}

// Report returns the latency sample to send to the leader, which is the one taken when Probe last returned true.
// known is false if there is none yet.
func (m *Meter) Report() (sample Sample, known bool) { return m.reported, m.reportedAt.isSet }
