package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// adjustCouncil replaces voters that are gone, and keeps the council at its size. It
// reports whether a change is under way. The log names the new council before the Raft
// group changes (docs/protocol.md#council).
func (h *Hosting) adjustCouncil() (changing bool) {
	g := h.Raft.Group
	if _, moving := g.HandingOver(); g.Changing() || moving {
		h.WakeHost(DutyPace)
		return true
	}
	want, have := h.WantedVoters(), g.Voters()
	slices.SortFunc(have, demes.DeviceID.Compare)
	if len(want) == 0 || slices.Equal(have, want) && slices.Equal(h.State.Council, want) {
		return false
	}
	h.WakeHost(DutyPace)
	if !slices.Equal(h.State.Council, want) {
		return h.announceCouncil(want)
	}
	return g.Reconfigure(h.Now, want) == nil
}

// announceCouncil proposes the record that names a new council, once in DutyPace.
func (h *Hosting) announceCouncil(voters []demes.DeviceID) bool {
	if slices.Equal(h.announced, voters) && h.Now.Mono-h.announcedAt < DutyPace {
		return true
	}
	return h.proposeCouncil(slices.Clone(voters))
}

// WantedVoters returns the devices that should vote now, sorted, one of each person;
// none if there is nothing better than the present council. Voters that are present
// stay. The best ranked present members fill the free places. A voter that is offline
// stays if nobody can replace it.
func (h *Hosting) WantedVoters() []demes.DeviceID {
	voters := h.Raft.Group.Voters()
	if rest := slices.DeleteFunc(slices.Clone(voters), h.forgotVotes); len(rest) < len(voters) {
		return rest // they have forgotten how they voted; once off the council, they can get a new vote
	}
	urgent := len(voters) == 1 || slices.ContainsFunc(voters, func(d demes.DeviceID) bool { return h.BeingRemoved[d] })
	var stay, come, asleep, away []demes.DeviceID
	for _, d := range h.State.Succession() {
		votes := slices.Contains(voters, d)
		switch {
		case d == h.Self || votes && h.stillThere(d):
			stay = append(stay, d)
		case len(voters) == 1 && d == h.lastHost && h.Now.Mono-h.hostSince < h.Config.Timing.Grow:
			h.WakeHost(DutyPace) // it handed over to this device just now, perhaps to leave: do not give the vote back yet
		case h.mayVote(d, urgent):
			come = append(come, d)
		case votes:
			asleep = append(asleep, d)
		case !h.Peer(d).LostVote:
			away = append(away, d)
		}
	}
	size := h.councilSize(append(slices.Clone(stay), come...))
	out := h.promote(h.onePerPerson(size, []demes.DeviceID{h.Self}, stay, come, asleep), come)
	present := func(d demes.DeviceID) bool { return d == h.Self || h.IsConnected(d) }
	if len(out) == 2 && present(out[0]) && present(out[1]) { // a third one may be offline: two of three are a majority
		out = h.onePerPerson(size, out, h.withoutCrowd(away))
	}
	if len(out)%2 == 0 {
		return nil // an even council is no better than the present one
	}
	if len(out) == 1 && len(voters) > 1 && len(h.State.People()) > 2 {
		h.WakeHost(DutyPace)
		return nil // the other voters would refuse that one person decides, and the change could never end
	}
	slices.SortFunc(out, demes.DeviceID.Compare)
	return out
}

// withoutCrowd leaves out the members that were added and never came, unless it is only one:
// who joins alone is here in a moment, but of many who join at the same time, some may take
// long, and the chat would have no majority until then.
func (h *Hosting) withoutCrowd(away []demes.DeviceID) []demes.DeviceID {
	arrived := slices.DeleteFunc(slices.Clone(away), func(d demes.DeviceID) bool {
		return h.Peer(d).Since == 0 && h.State.Members[d].LastSeq == 0
	})
	if len(away)-len(arrived) <= 1 {
		return away
	}
	return arrived
}

// onePerPerson takes devices from the lists, in their order, until there are size: at
// most one of each person.
func (h *Hosting) onePerPerson(size int, lists ...[]demes.DeviceID) (out []demes.DeviceID) {
	people := map[demes.AccountID]bool{}
	for _, d := range slices.Concat(lists...) {
		if account := h.State.AccountOf(d); len(out) < size && !people[account] {
			people[account] = true
			out = append(out, d)
		}
	}
	return out
}

// forgotVotes reports whether another device says that it no longer knows how it voted.
func (h *Hosting) forgotVotes(d demes.DeviceID) bool {
	return d != h.Self && h.SameLine(d) && h.Peers[d].LostVote
}

// promote gives a vote to the successor of a hand-over, and to the first two of the
// succession, so that the member that is shown as next is the one that would take over.
// It begins such a swap at most once in SwapGap, but always completes one that it has announced.
func (h *Hosting) promote(voters, come []demes.DeviceID) []demes.DeviceID {
	if len(voters) < 3 {
		return voters
	}
	order := h.State.Succession()
	first := order[:min(2, len(order))]
	for _, d := range append([]demes.DeviceID{h.successor}, first...) {
		if slices.Contains(voters, d) || !slices.Contains(come, d) {
			continue
		}
		begun := slices.Contains(h.announced, d)
		if left := h.swapAt + SwapGap - h.Now.Mono; d != h.successor && !begun && h.swapAt != 0 && left > 0 {
			h.WakeHost(left)
			return voters
		}
		if at := h.voterToReplace(voters, order, first, d); at >= 0 {
			h.swapAt = h.Now.Mono
			voters = slices.Clone(voters)
			voters[at] = d
			return voters
		}
	}
	return voters
}

// voterToReplace returns the place of the voter that gives its vote to another device:
// one of the same person, else the last in the succession that is not the host. Those among
// the first keep their votes, unless the host hands over. It returns -1 if there is none.
func (h *Hosting) voterToReplace(voters, order, first []demes.DeviceID, to demes.DeviceID) int {
	if at := slices.IndexFunc(voters, func(d demes.DeviceID) bool { return h.State.AccountOf(d) == h.State.AccountOf(to) }); at >= 0 {
		if voters[at] == h.Self {
			return -1
		}
		return at
	}
	for i := len(order) - 1; i >= 0; i-- {
		if at := slices.Index(voters, order[i]); at >= 0 && order[i] != h.Self && (to == h.successor || !slices.Contains(first, order[i])) {
			return at
		}
	}
	return -1
}

// stillThere reports whether a voter is present, or was lost less than Timing.Replace
// ago.
func (h *Hosting) stillThere(d demes.DeviceID) bool {
	p := h.Peer(d)
	if h.BeingRemoved[d] {
		return false
	}
	if p.Connected {
		return true
	}
	left := max(p.LostAt, h.hostSince) + h.Config.Timing.Replace - h.Now.Mono
	if p.Goodbye || left <= 0 {
		return false
	}
	h.WakeHost(max(left, DutyPace))
	return true
}

// mayVote reports whether a device can get a vote. It is connected, has not lost an
// earlier vote, and holds the settled log. And it has been connected for long enough:
// Timing.Grow, doubled for each recent loss of its connection. With urgent the last rule
// does not count: one device votes alone, or a voter is about to be removed.
func (h *Hosting) mayVote(d demes.DeviceID, urgent bool) bool {
	p := h.Peer(d)
	if !h.SameLine(d) || p.LostVote || p.Goodbye || h.isGoing(d) || h.HasLied(d) {
		return false
	}
	if h.SettledBy(d)+session.CheckpointEvery < h.State.Head.Index || p.Head.Index == 0 {
		h.WakeHost(DutyPace) // no event tells when it has caught up
		return false
	}
	need := min(h.Config.Timing.Grow<<min(p.Flaps, 10), GrowMost)
	if wait := p.Since + need - h.Now.Mono; wait > 0 && !urgent {
		h.WakeHost(wait)
		return false
	}
	p.Flaps = 0
	return true
}

// isGoing reports whether a device is no member, or will soon be none.
func (h *Hosting) isGoing(d demes.DeviceID) bool {
	m := h.State.Members[d]
	return m == nil || m.Leaving || h.BeingRemoved[d]
}

// councilSize returns how many voters the chat should have: one for one or two people,
// three for more, and five while five people are present.
func (h *Hosting) councilSize(there []demes.DeviceID) int {
	here := map[demes.AccountID]bool{}
	for _, d := range there {
		here[h.State.AccountOf(d)] = true
	}
	switch {
	case len(h.State.People()) <= 2:
		return 1
	case len(here) >= 5:
		return 5
	}
	return 3
}
