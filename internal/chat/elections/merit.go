package elections

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/ledger"
)

// scoreOf returns the score of d in a succession, in µs, or -1 if it has none.
func scoreOf(plan []ledger.Rank, d demes.DeviceID) int64 {
	for _, r := range plan {
		if r.Device == d {
			return r.ScoreUs
		}
	}
	return -1
}

// meritAtStart compares the founder with the first of the succession, by the rule that steers the host.
func meritAtStart(plan []ledger.Rank, founder demes.DeviceID) demes.HostMerit {
	score := scoreOf(plan, founder)
	measured := slices.DeleteFunc(slices.Clone(plan), func(r ledger.Rank) bool { return r.ScoreUs < 0 })
	rank := func(scoreUs int64) centrality.Rank {
		return centrality.Rank{ScoreMs: float64(scoreUs) / 1000, Reachable: len(measured) - 1}
	}
	switch {
	case score < 0:
		return ""
	case measured[0].Device == founder:
		return demes.MeritBest
	case rank(measured[0].ScoreUs).Beats(rank(score)):
		return demes.MeritInterim
	}
	return demes.MeritClose
}

// meritAfter returns MeritBest if host is the first of those who could take over from previous.
func meritAfter(cause demes.HostCause, plan []ledger.Rank, host, previous demes.DeviceID) demes.HostMerit {
	previousIsOut := cause == demes.CauseLost || cause == demes.CauseDeparted || cause == demes.CauseResting
	if previousIsOut && len(plan) > 0 && plan[0].Device == previous {
		plan = plan[1:]
	}
	if len(plan) > 0 && plan[0].Device == host && plan[0].ScoreUs >= 0 {
		return demes.MeritBest
	}
	return ""
}
