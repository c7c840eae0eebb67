package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// RulesMaxDelay is how long an absent device can block an upgrade of the rules, in ms of log time: longer than
	// most holidays. After that, the device has to be updated before it can continue.
	RulesMaxDelay = 30 * 24 * 3_600_000
	// connectGracePeriod is how long a new host waits for devices to connect before it considers any absent, in ms.
	connectGracePeriod = 60_000
)

// upgradeRules proposes to Raft that the chat adopt the newest protocol version that all devices support. Devices
// that have been absent for RulesMaxDelay are ignored (spec/wire.md#rules).
func (h *Hosting) upgradeRules() {
	rules := h.facts.Config().Rules
	if rules <= wire.KnownRules(h.facts.RequiredRules()) || !h.facts.State().IsMember(h.facts.Self()) {
		return
	}
	for _, d := range slices.Concat(demes.SortedDevices(h.facts.State().Members), demes.SortedDevices(h.facts.State().Keepers)) {
		if m := h.facts.State().Members[d]; m != nil && m.Leaving {
			continue
		}
		v, _ := h.peers.VersionOf(d)
		known := wire.KnownRules(v.Rules)
		outdated := d != h.facts.Self() && known < rules
		if outdated && !h.isLongAway(d) && !h.facts.Config().Planted.Has(planted.Impatient) {
			rules = known
		}
	}
	if rules <= wire.KnownRules(h.facts.RequiredRules()) {
		return
	}
	h.hosts.ScheduleDuties(DutyInterval)
	if h.rulesAt == 0 || h.facts.Now().Mono-h.rulesAt >= DutyInterval {
		h.rulesAt = h.facts.Now().Mono
		h.sequencer.proposeRecord(RulesRecord(rules))
	}
}

// RulesRecord returns the body of the record that switches rules on.
func RulesRecord(rules uint32) *wire.RecordBody {
	return &wire.RecordBody{Kind: &wire.RecordBody_Rules{Rules: &wire.RulesRecord{Rules: rules}}}
}

// isLongAway reports whether a device has shown no activity for RulesMaxDelay. An active member renews its keys
// every week, so the log shows its activity even if it is never online together with this device.
func (h *Hosting) isLongAway(d demes.DeviceID) bool {
	p := h.peers.Peer(d)
	recentlyConnected := p.Connected() || p.LostAt() != 0 && h.facts.Now().Mono-p.LostAt() < RulesMaxDelay
	if recentlyConnected || h.facts.State().LogMs-h.lastActiveAt(d) < RulesMaxDelay {
		return false
	}
	if left := h.hostSince + connectGracePeriod - h.facts.Now().Mono; left > 0 {
		h.hosts.ScheduleDuties(left)
		return false
	}
	return true
}

// lastActiveAt returns the time at which a device was last known to be in use, as a log timestamp in ms.
func (h *Hosting) lastActiveAt(d demes.DeviceID) int64 {
	v, _ := h.peers.VersionOf(d)
	at := max(v.SeenMs, h.facts.State().Members[h.facts.Self()].SinceMs) // this device knows nothing of the time before it joined
	m := h.facts.State().Members[d]
	if m == nil {
		return at
	}
	entry, _, err := h.facts.Store().Event(h.facts.ChatID(), demes.EventID{Device: d, Seq: m.LastSeq})
	if err != nil {
		return h.facts.State().LogMs // if in doubt, assume that it is in use
	}
	return max(at, m.SinceMs, entry.LogMs)
}
