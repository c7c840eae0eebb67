package hosting

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A device hosts and votes only while no device of a better standing can. Standing is eligibility by power state:
// a computer that is awake comes before a phone or a device in low-power sleep (spec/log.md#power).

// isFit reports whether a device is well suited to be Raft leader or voter. Phones are not, nor are devices that
// are in low-power sleep or have just woken. Only well suited devices are ranked by latency, so that unstable
// connections cause no log entries.
func (h *Hosting) isFit(d demes.DeviceID) bool { return h.peers.StandingOf(d) == session.Fit }

// StandingChanged schedules a new ranking of the candidates for Raft leader, because a device's eligibility or
// power source has changed.
func (h *Hosting) StandingChanged(d demes.DeviceID) {
	h.dirty, h.urgent = true, true
	h.hosts.ScheduleDuties(0)
	if d == h.facts.Self() {
		h.yielding = yielding{}
	}
}

// planned is the term and the message position at which this device last proposed a succession.
type planned struct{ term, position uint64 }

// shouldDeferSuccession reports whether to delay writing a new succession (ranking of Raft leader candidates) to
// the log. A minor change waits for the next chat message, so that it does not wake members from low-power sleep.
func (h *Hosting) shouldDeferSuccession(ranks []ledger.Rank) bool {
	state := h.facts.State()
	scored := func(all []ledger.Rank) map[demes.DeviceID]bool {
		out := map[demes.DeviceID]bool{}
		for _, r := range all {
			out[r.Device] = r.ScoreUs >= 0
		}
		return out
	}
	// A change is minor if it only reorders the same devices. Latency drift does that often, and each log entry would
	// wake the sleeping members.
	return h.planned == planned{h.term, state.Position} && maps.Equal(scored(state.Plan), scored(ranks)) && h.hosts.AnybodySleeps()
}

// resumeSuccession schedules the deferred update of the ranking of leader candidates, if there is one.
func (h *Hosting) resumeSuccession() {
	if h.planDeferred {
		h.planDeferred, h.dirty = false, true
		h.hosts.ScheduleDuties(0)
	}
}

// yielding is a host's last attempt to hand over to a device of a better standing.
type yielding struct {
	to   demes.DeviceID
	at   int64 // Mono ms before which it does not retry
	wait int64 // current backoff in ms
}

// handoverBackoff spaces the attempts to hand hosting over.
var handoverBackoff = timing.Backoff[int64]{Min: MinHandoverInterval, Max: maxVoteDelay}

// yield transfers Raft leadership away from this device if it is a phone or was recently in low-power sleep, and a
// better suited device is available. After a failure it tries the next candidate, with exponential backoff.
func (h *Hosting) yield() {
	if h.isFit(h.facts.Self()) || !h.successor.IsZero() {
		return
	}
	y, now := &h.yielding, h.facts.Now().Mono
	if now < y.at {
		h.hosts.ScheduleDuties(y.at - now)
		return
	}
	heirs := h.yieldCandidates()
	if len(heirs) == 0 {
		return
	}
	y.to = heirs[(slices.Index(heirs, y.to)+1)%len(heirs)]
	y.wait = handoverBackoff.Next(y.wait)
	y.at = now + y.wait
	h.startHandover(y.to, wire.HostRecord_RESTING)
}

// yieldCandidates returns the devices that could take over Raft leadership from this device, best first. It is
// used when this device is a phone or in low-power sleep. Voters come first, because they can take over at once.
func (h *Hosting) yieldCandidates() []demes.DeviceID {
	voters := h.hosts.Raft().Group().Voters()
	var seated, unseated, between []demes.DeviceID
	ownWaits := false
	for _, d := range h.peers.Succession() {
		better := h.peers.StandingOf(d) < h.peers.StandingOf(h.facts.Self())
		votes := slices.Contains(voters, d)
		isCandidate := d != h.facts.Self() && (better || votes)
		switch {
		case !isCandidate || !h.mayYieldTo(d):
		case !better:
			between = append(between, d)
		case votes:
			seated = append(seated, d)
		case len(voters) > 1 && h.roster.IsMine(d):
			ownWaits = true
		default:
			unseated = append(unseated, d)
		}
	}
	if len(seated)+len(unseated) == 0 && ownWaits {
		return between // a person has one vote, and a host cannot give up its own: another voter passes it on
	}
	return append(seated, unseated...)
}

// mayYieldTo reports whether this device can transfer Raft leadership to d now. d must be eligible to vote and
// reliably connected.
func (h *Hosting) mayYieldTo(d demes.DeviceID) bool {
	p := h.peers.Peer(d)
	lowered := h.peers.LoweredAt()
	left := h.hostSince + h.facts.Config().Timing.Grow - h.facts.Now().Mono
	justHosted := left > 0 && d == h.lastHost
	// Do not hand leadership straight back to the previous leader, which may be about to leave.
	wasChosen := lowered < h.hostSince && h.hosts.Raft().Group().HandedOver()
	isBrowserAlone := h.votesAlone() && h.facts.State().Members[h.facts.Self()].IsBrowser() // it may have won by mail
	if justHosted && (wasChosen || isBrowserAlone) {
		h.hosts.ScheduleDuties(left)
		return false
	}
	// The connection must be stable, or date from before this device entered low-power sleep.
	return !p.Silent() && h.MayTakeOver(d) && h.voters.qualifies(d, p.Since() < lowered)
}

// checkHostCandidate returns an error if the candidate is less suited to be Raft leader than the current leader
// is. Phones and devices in low-power sleep are less suited than other devices, except for an only vote in a chat with
// a server.
func (h *Hosting) checkHostCandidate(candidate, leader demes.DeviceID) error {
	if h.mayRequestVoteFor(candidate) {
		return nil
	}
	if h.peers.StandingOf(candidate) <= h.peers.StandingOf(leader) && (!h.hosts.IsAsleep(candidate) || !h.isFit(leader)) {
		return nil
	}
	return demes.ProblemOf(demes.CodeUnreachable, demes.Wordsf("%s cannot be host now", h.roster.Name(candidate)),
		"A device that sleeps, has just woken or is a phone hosts only while no other can. Choose somebody else.")
}

// presenceOf returns centrality.Battery if a device runs on battery, and centrality.Normal otherwise. The result
// weights the device's score as a candidate for Raft leader.
func (h *Hosting) presenceOf(d demes.DeviceID) centrality.Presence {
	if h.peers.PowerOf(d).Battery {
		return centrality.Battery
	}
	return centrality.Normal
}
