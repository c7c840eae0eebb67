package hosting

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Intervals and limits of the host's duties, in ms.
const (
	DutyInterval         = 1_000   // between two reviews of the council while work is outstanding
	SuccessionInterval   = 1_000   // between two new successions
	MatrixInterval       = 5_000   // between two broadcasts of the latency matrix
	MarksInterval        = 500     // between two reports of how far a member has settled and read
	MinSwapInterval      = 60_000  // between two voter swaps that follow the succession
	MinHandoverInterval  = 10_000  // between two handovers that members request
	maxVoteDelay         = 120_000 // longest backoff before a device with a flapping connection can become a voter
	HandoverStepInterval = 50      // between two steps of a handover
	MaxWallMs            = 1 << 50 // highest wall clock accepted from a member: 35,000 years
)

// maxRanked bounds the members that a succession lists. Each change among them costs a log entry.
const maxRanked = 64

// IsTermOpen reports whether this device is Raft leader and has proposed the first log record of its term.
func (h *Hosting) IsTermOpen() bool {
	return h.hosts.Raft().IsHost() && !h.facts.IsSwitchingLine() && h.term != 0
}

// ManageCouncil runs the Raft leader's periodic work: it maintains the council (the Raft voters), upgrades the
// protocol version, and transfers leadership to a better connected member. It also starts a newly created chat
// when the founder requests that.
func (h *Hosting) ManageCouncil() {
	if !h.facts.State().Live {
		h.startWhenMeasured()
	}
	me := h.facts.State().Members[h.facts.Self()]
	leaving := h.outbox.Left() || me != nil && me.Leaving
	if leaving || h.beingRemoved[h.facts.Self()] {
		h.Depart()
	} else if h.facts.State().Live && !h.isRestoringKeys() {
		h.handOverToSteady()
		h.handOverToFounder()
		h.yield()
	}
	switch founder := h.facts.State().Founder; {
	case h.continueHandover() || h.voters.adjustCouncil():
	case h.facts.State().Live:
		h.upgradeRules()
		h.handOverToHeir()
		h.steerHost()
	case founder != h.facts.Self() && h.peers.SameLine(founder) && !h.voters.isLeaving(founder):
		_ = h.handoverAsHost(&founder) // the founder starts the chat only as host; on failure the next call retries
	}
}

// isRestoringKeys reports whether this device, the Raft leader, has lost its MLS keys, and if so schedules another
// check. Such a leader must not step down, because it has to create new keys if no member supplies them within
// keys.RestartTimeout.
func (h *Hosting) isRestoringKeys() bool {
	if !h.keys.NeedsKeys() {
		return false
	}
	h.hosts.ScheduleDuties(DutyInterval)
	return true
}

// UpdateSuccession ranks the members as candidates for Raft leader, and proposes the ranking if it differs from
// the committed one (spec/log.md#election).
func (h *Hosting) UpdateSuccession() {
	h.advanceSurvey()
	if !h.dirty || h.survey.isMixed() {
		return
	}
	if left := h.planAt + h.facts.ScaledInterval(SuccessionInterval) - h.facts.Now().Mono; left > 0 && h.planAt != 0 {
		h.hosts.ScheduleDuties(left)
		return
	}
	h.dirty, h.planAt = false, h.facts.Now().Mono
	ranks := h.rank()
	ranks = ranks[:min(len(ranks), maxRanked)]
	if !planChanged(h.facts.State().Plan, ranks) {
		return
	}
	h.planDeferred = h.shouldDeferSuccession(ranks)
	if h.planDeferred {
		return
	}
	if !h.sequencer.proposeRecord(&wire.RecordBody{Kind: &wire.RecordBody_Plan{Plan: &wire.PlanRecord{Ranks: ledger.EncodeRanks(ranks)}}}) {
		h.dirty = true
		h.hosts.ScheduleDuties(SuccessionInterval)
		return
	}
	h.planned = planned{term: h.term, position: h.facts.State().Position}
}

// rank orders the members as candidates for Raft leader, best first, by the newest latency measurements. Devices
// that should not lead, such as phones, come last. A score of -1 means that a device is unmeasured or should not
// lead.
func (h *Hosting) rank() []ledger.Rank {
	matrix := h.latencyMatrix()
	if matrix == nil {
		return nil
	}
	measured := map[demes.DeviceID]bool{}
	for pair, r := range h.reports {
		if !r.GetUnreachable() && h.isFit(pair[0]) && h.isFit(pair[1]) {
			measured[pair[0]], measured[pair[1]] = true, true
		}
	}
	var out []ledger.Rank
	for _, r := range matrix.Routes().Succession() {
		d, score := demes.DeviceID(r.ID), int64(-1)
		if measured[d] || len(h.facts.State().Members) == 1 {
			score = int64(math.Round(r.ScoreMs * 1000))
		}
		out = append(out, ledger.Rank{Device: d, ScoreUs: score})
	}
	for _, d := range h.facts.State().Succession() {
		if !h.isFit(d) {
			out = append(out, ledger.Rank{Device: d, ScoreUs: -1})
		}
	}
	return out
}

// planChanged reports whether a new ranking of leader candidates differs enough from the old one to be worth a log
// entry. It does if the order has changed, or a score has changed by more than a tenth plus 3 ms.
func planChanged(old, ranks []ledger.Rank) bool {
	if len(old) != len(ranks) {
		return true
	}
	for i := range ranks {
		if old[i].Device != ranks[i].Device || (old[i].ScoreUs < 0) != (ranks[i].ScoreUs < 0) {
			return true
		}
		if diff := old[i].ScoreUs - ranks[i].ScoreUs; max(diff, -diff) > 3000+old[i].ScoreUs/10 {
			return true
		}
	}
	return false
}

// steerHost transfers Raft leadership to the member with the lowest latency to the others, if centrality.Steering
// finds the move worthwhile. It may start a new round of latency measurements instead.
func (h *Hosting) steerHost() {
	var ranks []centrality.Rank
	if h.urgent {
		h.urgent = false
		h.steering.Changed()
	}
	if h.survey.isMixed() || !h.isFit(h.facts.Self()) || h.isRestoringKeys() {
		return
	}
	matrix := h.latencyMatrix()
	if matrix == nil {
		return
	}
	for _, r := range matrix.Routes().Succession() {
		d := demes.DeviceID(r.ID)
		mayHost := h.peers.Attendance().IsRegular(d) && h.MayTakeOver(d)
		if d == h.facts.Self() || mayHost && h.voters.qualifies(d, false) {
			ranks = append(ranks, r)
		}
	}
	if len(ranks) < 2 {
		return
	}
	switch to, advice := h.steering.Advise(h.facts.Now().Mono, h.facts.Self(), ranks); advice {
	case centrality.Survey:
		h.startSurvey()
	case centrality.HandOver:
		h.startHandover(to, wire.HostRecord_OUTRANKED)
	}
	if h.steering.HasRivals() {
		h.hosts.ScheduleDuties(h.steering.NextCheckIn(h.facts.Now().Mono))
	}
}
