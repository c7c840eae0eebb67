package centrality_test

import (
	"math"
	"testing"

	"github.com/demes-chat/demes/internal/council/centrality"
)

// probing gives a Meter probes with one round trip, every 100 ms until the end. It
// returns when the Meter had something to report.
func probing(m *centrality.Meter, fromMs, toMs int64, rttMs float64) (told []int64) {
	for now := fromMs; now < toMs; now += 100 {
		if m.Probe(now, rttMs, false) {
			told = append(told, now)
		}
	}
	return told
}

func wantReport(t *testing.T, m *centrality.Meter, rttMs float64) {
	t.Helper()
	if sample, known := m.Report(); !known || sample.P50 != rttMs || sample.P95 != rttMs {
		t.Errorf("got %+v, %v; want %.0f ms", sample, known, rttMs)
	}
}

func TestPathIsReportedAfterFourProbesAndThenWhenItChanges(t *testing.T) {
	var m centrality.Meter
	if told := probing(&m, 0, 60_000, 20); len(told) != 1 || told[0] != 300 {
		t.Fatalf("told at %v, want once, after 300 ms", told)
	}
	wantReport(t, &m, 20)
	told := probing(&m, 60_000, 70_000, 100)
	if len(told) != 1 || told[0] < 60_000+centrality.MarkedAfterMs || told[0] > 66_000 {
		t.Fatalf("a change after 60,000 ms was told at %v, want once, 5 to 6 s later", told)
	}
	wantReport(t, &m, 100)
}

// TestSurveyReportsOnlyWhatIsNew lets a round trip grow by too little to be reported. A
// survey reports it at once, whatever was measured before.
func TestSurveyReportsOnlyWhatIsNew(t *testing.T) {
	var m centrality.Meter
	probing(&m, 0, 60_000, 100)
	m.Survey()
	told := probing(&m, 60_000, 65_000, 105)
	if len(told) != 1 || told[0] != 61_500 {
		t.Fatalf("told at %v, want once, after 1.5 s", told)
	}
	wantReport(t, &m, 105)
	m.Survey()
	if told := probing(&m, 65_000, 70_000, 105); len(told) != 1 {
		t.Errorf("nothing has changed: told at %v, want once all the same", told)
	}
}

func TestSurveyOfASilentPathWaitsForAnAnswer(t *testing.T) {
	var m centrality.Meter
	probing(&m, 0, 10_000, 100)
	m.Survey()
	if told := probing(&m, 10_000, 15_000, math.Inf(1)); len(told) != 0 {
		t.Fatalf("told at %v, though no probe was answered", told)
	}
	if told := probing(&m, 15_000, 15_100, 50); len(told) != 1 {
		t.Error("the first answer was not told")
	}
}

// TestAWrongReportIsCorrectedWithinTwoMinutes has a path get better in a way that is no marked change,
// at the pace of a silent chat.
func TestAWrongReportIsCorrectedWithinTwoMinutes(t *testing.T) {
	for name, before := range map[string]func(probe int64) float64{
		"a little slower":  func(int64) float64 { return 48 },
		"every third late": func(probe int64) float64 { return []float64{40, 40, 300}[probe%3] },
		"every third lost": func(probe int64) float64 { return []float64{40, 40, math.Inf(1)}[probe%3] },
	} {
		t.Run(name, func(t *testing.T) {
			var m centrality.Meter
			for now := int64(0); now < 400_000; now += 2_000 {
				m.Probe(now, before(now/2_000), false)
			}
			if sample, _ := m.Report(); !sample.Differs(exactly(40)) {
				t.Fatalf("the report is %+v before the path gets better", sample)
			}
			for now := int64(400_000); now < 520_000; now += 2_000 {
				m.Probe(now, 40, false)
			}
			if sample, _ := m.Report(); sample.Differs(exactly(40)) {
				t.Errorf("the report is still %+v", sample)
			}
		})
	}
}
