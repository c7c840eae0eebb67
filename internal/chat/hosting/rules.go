package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// HoldBack is how long a device that is away keeps newer rules from being switched on, in ms of log
	// time: longer than most holidays. After that, it has to be updated before it can go on.
	HoldBack = 30 * 24 * 3_600_000
	// arriveWithin is how long a new host waits for devices to connect before it counts any as away, in ms.
	arriveWithin = 60_000
)

// switchRules proposes the newest rules that all devices know, except for those that have been away for
// HoldBack (docs/protocol.md#rules).
func (h *Hosting) switchRules() {
	rules := h.s.Config().Rules
	if rules <= h.s.Needs() || !h.s.State().IsMember(h.s.Self()) {
		return
	}
	for _, d := range slices.Concat(h.s.State().Succession(), demes.SortedDevices(h.s.State().Keepers)) {
		v, _ := h.s.VersionOf(d)
		if known := wire.RulesOr(v.Rules); d != h.s.Self() && known < rules && !h.isLongAway(d) && !h.s.Config().Planted.Has(planted.Impatient) {
			rules = known
		}
	}
	if rules <= h.s.Needs() {
		return
	}
	h.s.WakeHost(DutyPace)
	if h.rulesAt == 0 || h.s.Now().Mono-h.rulesAt >= DutyPace {
		h.rulesAt = h.s.Now().Mono
		h.proposeRecord(&wire.RecordBody{Kind: &wire.RecordBody_Rules{Rules: &wire.RulesRecord{Rules: rules}}})
	}
}

// isLongAway reports whether there has been no sign of a device for HoldBack. A member that is in use
// renews its keys every week, so the log shows it even if this device has never been online with it.
func (h *Hosting) isLongAway(d demes.DeviceID) bool {
	p := h.s.Peer(d)
	if p.Connected() || p.LostAt() != 0 && h.s.Now().Mono-p.LostAt() < HoldBack || h.s.State().LogMs-h.lastSign(d) < HoldBack {
		return false
	}
	if left := h.hostSince + arriveWithin - h.s.Now().Mono; left > 0 {
		h.s.WakeHost(left)
		return false
	}
	return true
}

// lastSign returns the log time at which a device was last known to be in use.
func (h *Hosting) lastSign(d demes.DeviceID) int64 {
	v, _ := h.s.VersionOf(d)
	at := max(v.SeenMs, h.s.State().Members[h.s.Self()].SinceMs) // of the time before, this device knows nothing
	m := h.s.State().Members[d]
	if m == nil {
		return at
	}
	entry, _, err := h.s.Store().Event(h.s.ChatID(), demes.EventID{Device: d, Seq: m.LastSeq})
	if err != nil {
		return h.s.State().LogMs // in doubt, it is in use
	}
	return max(at, m.SinceMs, entry.LogMs)
}
