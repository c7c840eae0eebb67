package centrality

import "math"

// When a member reports a path.
const (
	// firstProbes are enough for a first report. The transport sends them right after
	// connecting.
	firstProbes = 4
	// sumEveryMs is how often a Meter evaluates its probes.
	sumEveryMs = 500
	// A Meter reports again when the median has moved by a tenth and by 2 ms, at most
	// once in movedEveryMs. Without any change, it repeats its report once in
	// repeatEveryMs.
	movedEveryMs  = 10_000
	movedShare    = 0.10
	movedByMs     = 2.0
	repeatEveryMs = 600_000
	// surveyProbes is the number of probes behind the report of a survey.
	surveyProbes = 10
)

// Meter measures one connection and decides when to report it to the host. The zero
// value is ready to use. A new connection needs a new Meter.
type Meter struct {
	window  Window
	watch   Watch
	relayed bool
	probes  int
	lookAt  int64  // when the probes are evaluated next
	told    Sample // the last report
	toldAt  instant
	survey  bool // a survey is under way
	fresh   int  // probes since it began
}

// Survey makes the next report use only probes from now on. It is due after
// surveyProbes of them, even if nothing has changed.
func (m *Meter) Survey() { m.survey, m.fresh = true, 0 }

// Surveying reports whether a survey needs more probes.
func (m *Meter) Surveying() bool { return m.survey && m.fresh < surveyProbes }

// SurveyPace returns the time between two probes of a survey in a chat of so many members, in ms.
// A member sends about a hundred probes a second at most. More would delay each other, and that
// would look like a change that needs another survey.
func SurveyPace(members int) int64 { return min(max(10*int64(members), 100), 2_000) }

// Probe records a round trip; +Inf means that the probe was lost. It returns true when
// Report has something new for the host. Direct and relayed paths are never mixed: when
// that changes, the Meter starts again.
func (m *Meter) Probe(nowMs int64, rttMs float64, relayed bool) bool {
	if relayed != m.relayed {
		*m = Meter{relayed: relayed, told: m.told, survey: m.survey}
	}
	if math.IsInf(rttMs, 1) {
		m.window.Lose()
	} else {
		m.window.Answer(rttMs)
	}
	m.probes++
	m.fresh++
	due := m.survey && m.fresh >= surveyProbes
	if m.probes < firstProbes || nowMs < m.lookAt && !due {
		return false
	}
	m.lookAt = nowMs + sumEveryMs
	switch {
	case due:
		m.window.Forget(surveyProbes)
	case m.watch.Marked(nowMs, m.window.RecentMs()):
		m.window.Forget(RecentProbes)
		due = true
	}
	sample := m.window.Sample(relayed)
	if !sample.Known || math.IsInf(sample.P50, 0) || !due && !m.moved(nowMs, sample) {
		return false
	}
	m.told, m.survey = sample, m.survey && m.fresh < surveyProbes
	m.toldAt.set(nowMs)
	m.watch.Rebase(sample.P50)
	return true
}

// moved reports whether a sample differs enough from the last report, or that one is
// old.
func (m *Meter) moved(nowMs int64, sample Sample) bool {
	age, told := m.toldAt.age(nowMs)
	return !told || isFar(sample.P50, m.told.P50) && age >= movedEveryMs || age >= repeatEveryMs
}

// isFar reports whether a round trip differs from an earlier one by more than noise.
func isFar(nowMs, beforeMs float64) bool {
	by := math.Abs(nowMs - beforeMs)
	return by > movedByMs && by > movedShare*beforeMs
}

// Report returns the last report, and false if there is none yet.
func (m *Meter) Report() (sample Sample, known bool) { return m.told, m.toldAt.isSet }
