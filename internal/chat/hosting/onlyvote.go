package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Whoever takes over from an only voter takes all decisions along. So that vote does not follow presence or latency
// as hosting does (spec/log.md#attendance).

// minHeirDays is on how many days a device must have been seen before it gets a group's only vote.
const minHeirDays = 7

// Heir returns the admins' device that comes most often, if this device should pass it a group's only vote. An admin
// passes the vote only to one that comes twice as often, so it seldom moves.
func (h *Hosting) Heir() (heir demes.DeviceID, found bool) {
	state, self, seen := h.facts.State(), h.facts.Self(), h.peers.Attendance()
	if !h.votesAlone() || !state.IsMember(self) {
		return heir, false
	}
	need := seen.Days(self)
	if state.Members[self].Role != demes.RoleMember {
		need *= 2
	}
	need = max(need, minHeirDays)
	for d, m := range state.Members {
		isOtherAdmin := d != self && m.Role != demes.RoleMember
		winsTie := !found || d.Compare(heir) < 0
		isBetter := seen.Days(d) > need || seen.Days(d) == need && winsTie
		if isOtherAdmin && isBetter && h.canKeepOnlyVote(d) {
			heir, found, need = d, true, seen.Days(d)
		}
	}
	return heir, found && len(state.People()) > 2
}

func (h *Hosting) votesAlone() bool { return h.hosts.Raft().Group().Size() == 1 }

// canKeepOnlyVote reports whether d is a regular, and is no browser unless this device is one too.
func (h *Hosting) canKeepOnlyVote(d demes.DeviceID) bool {
	members := h.facts.State().Members
	isLessDurable := members[d].IsBrowser() && !members[h.facts.Self()].IsBrowser()
	return !isLessDurable && !h.roster.IsOut(d) && h.peers.Attendance().IsRegular(d)
}

// mayHandOverUnasked reports whether this host may hand over to d because it quits, rests or is outranked.
func (h *Hosting) mayHandOverUnasked(d demes.DeviceID) bool {
	if !h.votesAlone() {
		return true
	}
	state := h.facts.State()
	leavesBrowser := state.Members[h.facts.Self()].IsBrowser() && !state.Members[d].IsBrowser()
	return h.canKeepOnlyVote(d) && (leavesBrowser || len(state.People()) <= 2)
}

// hasJustHosted reports whether this host has just taken over from d. A device that leaves writes its leave only after
// that, so the two would pass the vote back and forth for ever.
func (h *Hosting) hasJustHosted(d demes.DeviceID) bool {
	return d == h.lastHost && h.facts.Now().Mono-h.hostSince < HandoverTimeout
}

// handOverToHeir begins to pass the only vote to the Heir, if that is connected.
func (h *Hosting) handOverToHeir() {
	heir, found := h.Heir()
	if !found || h.facts.Now().Mono < h.heirRetryAt || h.isRestoringKeys() {
		return
	}
	if h.voters.qualifies(heir, false) {
		h.heirRetryAt = h.facts.Now().Mono + MinSwapInterval
		h.startHandover(heir, wire.HostRecord_OUTRANKED)
	}
}
