package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// The log allows some commits only once in a while: by log time, or by entries. Log time stands still
// after a clock that ran ahead. So when members cannot go on without such a commit, the host ends the
// wait with entries that change nothing (docs/protocol.md#restarting-keys).

// Waits of the host, in ms.
const (
	// PadGap is the least time between two ends of a wait.
	PadGap = 20_000
	// OutdateAfter is how long a commit that the voters refuse may hold up what its author wrote after it.
	OutdateAfter = 5_000
)

// AllowRejoin lets a member without keys make an external commit soon, if this device is host.
func (h *Hosting) AllowRejoin(d demes.DeviceID) {
	if m := h.s.State().Members[d]; m != nil && !m.Leaving {
		h.endWait(m.Rejoined, ledger.RejoinGap)
	}
}

// MustOutdate reports whether this host has to make a commit, so that one which the voters refuse
// becomes void and can settle.
func (h *Hosting) MustOutdate() bool {
	for _, d := range demes.SortedDevices(h.s.Pending().Commits) {
		commit := h.s.Pending().Get(demes.EventID{Device: d, Seq: h.s.Pending().Commits[d]})
		if v := h.verdicts[commit.Hash]; v != nil && v.refused && v.epoch == h.s.State().Epoch {
			if h.s.WakeHost(DutyPace); h.s.Now().Mono >= v.untilMs+OutdateAfter {
				h.endWait(h.s.State().Refreshed, ledger.RefreshGap)
				return true
			}
		}
	}
	return false
}

// endWait repeats the succession until what happened last may happen again.
func (h *Hosting) endWait(last ledger.Instant, gapMs int64) {
	if !h.HasOpened() || h.paddedAt != 0 && h.s.Now().Mono-h.paddedAt < PadGap {
		return
	}
	next := *h.s.State()
	tooSoon := func(stamp int64) bool { next.LogMs = stamp; return next.TooSoon(last, gapMs) }
	if !tooSoon(h.Stamp()) && !tooSoon(ledger.NextLogMs(h.s.State().LogMs, h.s.Now().Wall)) { // a commit is made by the latter
		return
	}
	h.paddedAt, h.dirty = h.s.Now().Mono, true // a newer succession may be on its way, and is proposed again
	for range last.Index + ledger.GapEntries - next.Head.Index {
		h.proposeRecord(&wire.RecordBody{Kind: &wire.RecordBody_Plan{Plan: &wire.PlanRecord{Ranks: ledger.PutRanks(next.Plan)}}})
	}
	h.s.WakeHost(DutyPace)
}
