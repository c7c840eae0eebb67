package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
)

// An admin can name a member that stays on as the steady host. It gets the chat's only vote, and neither shares it nor
// passes it on (spec/log.md#the-steady-host).

// longGuestWait is the wait of a guest from which a steady host is worth suggesting, in ms.
const longGuestWait = 10 * 60_000

// Board has the admins' choice of a steady host; see metadata.Metadata.
type Board interface {
	SteadyHost() (d demes.DeviceID, index uint64)
	SetSteadyHost(demes.DeviceID) error
}

// SetBoard sets where the choice of a steady host is stored. Without it, there is none.
func (h *Hosting) SetBoard(b Board) { h.board = b }

// SteadyHost returns the device that has the only vote by an admin's choice, or is to get it. Otherwise it returns zero.
func (h *Hosting) SteadyHost() demes.DeviceID {
	if h.board == nil {
		return demes.DeviceID{}
	}
	return h.ResolveSteadyHost(h.board.SteadyHost())
}

// ResolveSteadyHost is SteadyHost for the choice of a device that has settled at an index, or 0 if it has not.
func (h *Hosting) ResolveSteadyHost(named demes.DeviceID, index uint64) demes.DeviceID {
	state := h.facts.State()
	if named.IsZero() || len(state.Council) != 1 {
		return demes.DeviceID{}
	}
	voter := state.Council[0]
	if h.mayBeSteady(voter) && h.roster.SamePerson(voter, named) { // it may have moved to another computer
		return voter
	}
	hasRejoined := index != 0 && state.IsMember(named) && state.Members[named].SinceIndex > index
	if !h.mayBeSteady(named) || hasRejoined {
		return demes.DeviceID{}
	}
	return named
}

func (h *Hosting) mayBeSteady(d demes.DeviceID) bool {
	m := h.facts.State().Members[d]
	return m.IsEligible() && !m.IsBrowser() && !h.roster.IsOut(d)
}

// MakeSteady names a device as the steady host. It gets the vote when it is next connected to the only voter.
func (h *Hosting) MakeSteady(d demes.DeviceID) error {
	state := h.facts.State()
	switch {
	case !h.roster.HasAdminRights(h.facts.Self(), 0):
		return feature.AdminsOnly()
	case !state.Members[d].IsEligible() || h.roster.IsOut(d):
		return demes.Problem(demes.CodeUnknownMember, "There is no such member", "See who is a member with: demes member list.")
	case state.Members[d].IsBrowser():
		return demes.Problem(demes.CodeBadInput, "A browser cannot stay on", "Choose a member who has installed DeMes on a computer that is always on.")
	case len(state.Council) > 1:
		return demes.Problem(demes.CodeWrongPhase, "Several members vote in this chat", "It does not depend on one device, so it needs no member that stays on.")
	}
	return h.board.SetSteadyHost(d)
}

// checkMayMoveVote returns a user-facing error if a steady host forbids a device to have the vote moved. to is nil for
// the next in line.
func (h *Hosting) checkMayMoveVote(by demes.DeviceID, to *demes.DeviceID) error {
	steady := h.SteadyHost()
	isOwnMove := h.staysWithPerson(to) && h.roster.SamePerson(by, steady)
	if steady.IsZero() || isOwnMove || h.roster.HasAdminRights(by, 0) {
		return nil
	}
	return demes.ProblemOf(demes.CodeNotAllowed, demes.Wordsf("%s stays the host", h.roster.Name(steady)), "Only the founder or an admin can change that.")
}

// staysWithPerson reports whether to is a computer of the steady host's person.
func (h *Hosting) staysWithPerson(to *demes.DeviceID) bool {
	return to != nil && h.mayBeSteady(*to) && h.roster.SamePerson(*to, h.SteadyHost())
}

// endSteady withdraws the choice of a steady host, if the user's handover to a device overrides that.
func (h *Hosting) endSteady(to *demes.DeviceID) error {
	if h.SteadyHost().IsZero() || h.staysWithPerson(to) {
		return nil
	}
	return h.board.SetSteadyHost(demes.DeviceID{})
}

// handOverToSteady begins to pass the only vote to the steady host, if that is connected.
func (h *Hosting) handOverToSteady() {
	steady := h.SteadyHost()
	isElsewhere, isHandingOver := !steady.IsZero() && steady != h.facts.Self(), !h.successor.IsZero()
	if !isElsewhere || isHandingOver || !h.votesAlone() {
		return
	}
	if h.hasJustHosted(steady) { // the withdrawal of the choice may still be on its way
		h.hosts.ScheduleDuties(DutyInterval)
		return
	}
	if h.voters.qualifies(steady, true) {
		h.startHandover(steady, wire.HostRecord_REQUESTED)
	}
}

// RecordGuest records that this device admits a guest who has asked at a time, in Unix ms.
func (h *Hosting) RecordGuest(askedMs int64) {
	isDated := askedMs > 1 // see wire.JoinAsk.began_ms
	h.hasDelayedGuest = h.hasDelayedGuest || isDated && h.facts.Now().Wall-askedMs >= longGuestWait
}

// NeedsSteadyHost reports whether the user should name one: in this run, a guest has been found waiting for the browser
// that has the only vote.
func (h *Hosting) NeedsSteadyHost() bool {
	state := h.facts.State()
	votesByPhone := len(state.Council) == 1 && state.Members[state.Council[0]].IsBrowser()
	wouldHelp := h.hasDelayedGuest && votesByPhone && state.LinksBrowsers()
	return wouldHelp && h.roster.HasAdminRights(h.facts.Self(), 0)
}
