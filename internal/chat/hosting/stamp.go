package hosting

import (
	"slices"

	"github.com/demes-chat/demes/internal/ledger"
)

// clocksWait is how long a host waits to be told the clock of a member, in ms.
const clocksWait = 2_000

// Stamp returns the log time for an entry that is proposed now. It is this device's
// clock, at most MaxAheadMs away from the median of the connected members' clocks (the
// lower one of two). So a clock that jumps cannot take log time far ahead, from where
// it would not come back, nor hold it up, which would stretch all waits that the log
// measures (docs/protocol.md#log-time). Log time stands still while those clocks are due.
func (h *Hosting) Stamp() int64 {
	if h.clocksDue() > 0 {
		return h.s.State().LogMs
	}
	clocks := []int64{h.s.Now().Wall}
	for _, d := range h.s.ConnectedMembers() {
		if at := h.links.Get(d).clock; at != 0 {
			clocks = append(clocks, h.s.Now().Mono+at)
		}
	}
	slices.Sort(clocks)
	median := clocks[(len(clocks)-1)/2]
	stamp := min(max(h.s.Now().Wall, median-MaxAheadMs), median+MaxAheadMs)
	return ledger.NextLogMs(h.s.State().LogMs, stamp)
}

// clocksDue returns for how many more ms this host waits for the first clock of a connected member;
// 0: it knows one, is alone, or has waited long enough.
func (h *Hosting) clocksDue() (left int64) {
	for d, p := range h.s.Peers() {
		if !p.Connected() || !h.s.State().IsMember(d) {
			continue
		}
		if h.links.Get(d).clock != 0 {
			return 0
		}
		left = max(left, max(p.Since(), h.hostSince)+clocksWait-h.s.Now().Mono)
	}
	return left
}
