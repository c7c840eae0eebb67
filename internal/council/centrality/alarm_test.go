package centrality_test

import (
	"testing"

	"github.com/demes-chat/demes/internal/council/centrality"
)

// rarely gives a Meter a probe every 12 s, and every 100 ms while it hurries. It returns when the Meter had
// something to report, and how many quick probes it took.
func rarely(m *centrality.Meter, fromMs, toMs int64, rttMs func(nowMs int64, quick bool) float64) (told []int64, quick int) {
	for now := fromMs; now < toMs; {
		if m.Probe(now, rttMs(now, m.WantsFastProbes()), false) {
			told = append(told, now)
		}
		if m.WantsFastProbes() {
			now, quick = now+100, quick+1
		} else {
			now += 12_000
		}
	}
	return told, quick
}

func TestOneRareProbeThatIsOffAsksForQuickOnes(t *testing.T) {
	const at = 120_000
	for name, c := range map[string]struct {
		lasts         int64
		reports, most int
	}{
		"one spike":        {1, 0, 1},
		"a short burst":    {2_000, 0, 30},
		"a lasting change": {5 * at, 1, 40},
	} {
		var m centrality.Meter
		rarely(&m, 0, at, func(int64, bool) float64 { return 20 })
		told, quick := rarely(&m, at, 5*at, func(now int64, _ bool) float64 {
			if now < at+c.lasts {
				return 90
			}
			return 20
		})
		if len(told) != c.reports || quick == 0 || quick > c.most || len(told) > 0 && told[0] > at+3_500 {
			t.Errorf("%s: reports at %v after %d quick probes; want %d within 3.5 s, and at most %d", name, told, quick, c.reports, c.most)
		}
	}
}

// TestFalseAlarmsAreFew has every third rare probe come late, as over a radio that saves power.
func TestFalseAlarmsAreFew(t *testing.T) {
	var m centrality.Meter
	probes := 0
	_, quick := rarely(&m, 0, 3_600_000, func(_ int64, quick bool) float64 {
		probes++
		if !quick && probes > 10 && probes%3 == 0 {
			return 120
		}
		return 20
	})
	if quick == 0 || quick > 15 {
		t.Errorf("%d quick probes in an hour, want some, and at most 15", quick)
	}
}

// TestABusyComputerIsNoChange has two of three probes come a little late.
func TestABusyComputerIsNoChange(t *testing.T) {
	var m centrality.Meter
	rarely(&m, 0, 120_000, func(int64, bool) float64 { return 1 })
	probes := 0
	told, quick := rarely(&m, 120_000, 240_000, func(int64, bool) float64 {
		probes++
		return []float64{1, 25, 25}[probes%3]
	})
	if len(told) > 0 || quick > 3 {
		t.Errorf("reports at %v, and %d quick probes; want none, and at most 3", told, quick)
	}
}

func TestAChangeIsConfirmedAlthoughTheChatGoesQuiet(t *testing.T) {
	const changesAt, quietAt = 56_000, 60_000
	rttMs := func(now int64, _ bool) float64 {
		if now < changesAt {
			return 20
		}
		return 90
	}
	var m centrality.Meter
	for now := int64(0); now < quietAt; now += 150 {
		m.Probe(now, rttMs(now, false), false)
	}
	if told, _ := rarely(&m, quietAt, 2*quietAt, rttMs); len(told) == 0 || told[0] > changesAt+centrality.MarkedAfterMs+2_000 {
		t.Errorf("reports at %v, want one soon after the change at %d", told, changesAt)
	}
}
