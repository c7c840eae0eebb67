package mailraft

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
)

// wantedVoters returns the devices that should vote, sorted, or nil if no valid council is at hand. It replaces a
// voter that is out of the chat or does not take part by mail, and a browser by an installed device. It adds one
// device at a time, because voters accept no more that they are not connected to. council.Seats constrains the result.
func (r *Raft) wantedVoters(isActive func(demes.DeviceID) bool) []demes.DeviceID {
	state, self := r.facts.State(), r.facts.Self()
	if state.Electorate() <= 2 {
		return []demes.DeviceID{self}
	}
	voters := r.hosts.Raft().Group().Voters()
	isPresent := func(d demes.DeviceID) bool { return r.stateOf(d) != nil && isActive(d) }
	var active, browsers, spare, silent, absent []demes.DeviceID
	for _, d := range slices.Concat(state.Council, r.peers.Succession()) {
		takesPart := isPresent(d)
		switch votes := slices.Contains(voters, d); {
		case d == self || r.roster.IsOut(d) || r.hosts.HasLied(d):
		case votes && takesPart && state.Members[d].IsBrowser():
			browsers = append(browsers, d)
		case votes && takesPart:
			active = append(active, d)
		case votes:
			silent = append(silent, d)
		case takesPart:
			spare = append(spare, d)
		default:
			absent = append(absent, d)
		}
	}
	want := r.onePerPerson([]demes.DeviceID{self}, active)
	withSpare := r.onePerPerson(want, r.peers.Attendance().RegularsFirst(spare))
	added := withSpare[len(want):min(len(withSpare), len(want)+1)]
	if len(added) > 0 && state.Members[added[0]].IsBrowser() {
		want = r.onePerPerson(want, browsers, added, silent)
	} else {
		want = r.onePerPerson(want, added, browsers, silent)
	}
	size := 3
	// A voter that is out cannot be removed from the chat while it has a vote.
	if len(want) < size && len(added) == 0 && slices.ContainsFunc(voters, r.roster.IsOut) {
		withAbsent := r.onePerPerson(want, absent)
		want = withAbsent[:min(len(withAbsent), len(want)+1)]
	}
	if len(want) >= council.MaxVoters && r.hosts.Raft().Group().Size() == council.MaxVoters {
		size = council.MaxVoters
	}
	if len(want) < size {
		return nil
	}
	describe := func(d demes.DeviceID) council.Candidate { return r.peers.Attendance().Candidate(d, isPresent(d)) }
	return council.Seats{Voters: voters, Reserve: want, Describe: describe, Planted: r.facts.Config().Planted}.Choose(want[:size])
}

// onePerPerson joins the lists, and keeps only the first device of each account.
func (r *Raft) onePerPerson(lists ...[]demes.DeviceID) (out []demes.DeviceID) {
	people := map[demes.AccountID]bool{}
	for _, d := range slices.Concat(lists...) {
		if account := r.facts.State().AccountOf(d); !people[account] {
			people[account] = true
			out = append(out, d)
		}
	}
	return out
}

// HasMajority reports whether a majority of the council is known to vote by mail.
func (r *Raft) HasMajority() bool {
	voters, known := r.facts.State().Council, 0
	for _, d := range voters {
		isSelf := d == r.facts.Self() && r.mail() != nil
		if isSelf || r.stateOf(d) != nil {
			known++
		}
	}
	return 2*known > len(voters)
}
