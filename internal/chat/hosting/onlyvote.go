package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/attendance"
	"github.com/demes-chat/demes/internal/wire"
)

// Whoever takes over from an only voter takes all decisions along. So that vote does not follow presence or latency
// as hosting does (spec/log.md#attendance).

const (
	// minStay is how long a guest is a member before a browser passes it the only vote, in ms. A guest who looks in once
	// would take the chat along.
	minStay = attendance.DayMs
	// requestHold is how long a vote that a user has moved to a browser has no heir, in ms: long enough for a daily
	// browser to fill its record of attendance.
	requestHold = attendance.Window * attendance.DayMs
)

// MayTakeOver reports whether this host may hand over to d unasked, over a link or by mail. That is restricted only
// if the only vote would go along.
func (h *Hosting) MayTakeOver(d demes.DeviceID) bool {
	if !h.votesAlone() {
		return true
	}
	if steady := h.SteadyHost(); !steady.IsZero() {
		return d == steady
	}
	if heir, found := h.heir(); found && d == heir {
		return true
	}
	state, self := h.facts.State(), h.facts.Self()
	if !h.isRegularMember(d) {
		return false
	}
	if !h.isDependable(self) {
		return h.isDependable(d) && h.isLikelyToStay(d)
	}
	areInstalled := !state.Members[self].IsBrowser() && !state.Members[d].IsBrowser()
	return areInstalled && state.Electorate() <= 2
}

// heir returns the admins' device that comes most often, if this device should pass it a group's only vote. An admin
// passes the vote only to one that comes twice as often, so it seldom moves.
func (h *Hosting) heir() (heir demes.DeviceID, found bool) {
	state, self, seen := h.facts.State(), h.facts.Self(), h.peers.Attendance()
	isChosen := h.holdsVoteByRequest() || !h.SteadyHost().IsZero()
	if !h.votesAlone() || !state.IsMember(self) || isChosen {
		return heir, false
	}
	need := seen.Days(self)
	if state.Members[self].Role != demes.RoleMember {
		need *= 2
	}
	need = max(need, attendance.MinProvenDays)
	for d, m := range state.Members {
		isOtherAdmin := d != self && m.Role != demes.RoleMember
		winsTie := !found || d.Compare(heir) < 0
		isBetter := seen.Days(d) > need || seen.Days(d) == need && winsTie
		if !isOtherAdmin || !isBetter || !h.isRegularMember(d) {
			continue
		}
		if h.isDependable(d) || !h.isDependable(self) {
			heir, found, need = d, true, seen.Days(d)
		}
	}
	return heir, found && state.Electorate() > 2
}

func (h *Hosting) votesAlone() bool { return h.hosts.Raft().Group().Size() == 1 }

func (h *Hosting) isRegularMember(d demes.DeviceID) bool {
	return h.facts.State().IsMember(d) && !h.roster.IsOut(d) && h.peers.Attendance().IsRegular(d)
}

// isDependable reports whether d is installed, or a browser that a server can wake for its vote.
func (h *Hosting) isDependable(d demes.DeviceID) bool {
	state := h.facts.State()
	return !state.Members[d].IsBrowser() || state.LinksBrowsers()
}

// isLikelyToStay reports whether member d is the founder's or an admin's, or has been a member for minStay.
func (h *Hosting) isLikelyToStay(d demes.DeviceID) bool {
	member := h.facts.State().Members[d]
	return member.Role != demes.RoleMember || h.facts.Now().Wall-member.SinceMs >= minStay
}

// mayRequestVoteFor reports whether a user may move the host's only vote to browser d, despite its standing.
func (h *Hosting) mayRequestVoteFor(d demes.DeviceID) bool {
	state := h.facts.State()
	isServedBrowser := state.Members[d].IsBrowser() && h.isDependable(d)
	return isServedBrowser && len(state.Council) == 1
}

// holdsVoteByRequest reports whether this host is a browser with a server, and a user has lately made it the host. The
// heir would otherwise take the vote straight back.
func (h *Hosting) holdsVoteByRequest() bool {
	state, self := h.facts.State(), h.facts.Self()
	if !state.Members[self].IsBrowser() || !state.LinksBrowsers() {
		return false
	}
	if state.Host != self {
		return true // the record with the cause has not settled yet
	}
	at, isRequested := h.elections.RequestedAt(self)
	return isRequested && h.facts.Now().Wall-at < requestHold
}

// hasJustHosted reports whether this host has just taken over from d. A device that leaves writes its leave only after
// that, so the two would pass the vote back and forth for ever.
func (h *Hosting) hasJustHosted(d demes.DeviceID) bool {
	return d == h.lastHost && h.facts.Now().Mono-h.hostSince < HandoverTimeout
}

// handOverToHeir begins to pass the only vote to the heir, if that is connected.
func (h *Hosting) handOverToHeir() {
	heir, found := h.heir()
	if !found || h.facts.Now().Mono < h.heirRetryAt || h.isRestoringKeys() {
		return
	}
	if h.voters.qualifies(heir, false) {
		h.heirRetryAt = h.facts.Now().Mono + MinSwapInterval
		h.startHandover(heir, wire.HostRecord_OUTRANKED)
	}
}
