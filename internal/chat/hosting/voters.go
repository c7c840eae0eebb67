package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// Voters chooses the council (the Raft voters) while this device is host.
type Voters struct {
	facts   *session.Facts
	peers   *session.Peers
	hosts   *session.Hosts
	links   session.PerPeer[link]
	hosting *Hosting

	announced   []demes.DeviceID // the voters in this host's last record
	announcedAt int64            // Mono ms when that record was proposed
	swapAt      int64            // Mono ms when a device last got a vote for its place in the succession
}

// atTakeover returns the voters that the first record of a term names. During a joint change to the settled council,
// that is this council. A proof for both configurations together would need more signers than Raft needs votes.
func (vs *Voters) atTakeover() []demes.DeviceID {
	g, state := vs.hosts.Raft().Group(), vs.facts.State()
	quorums := g.Quorums()
	isChangingToSettled := len(quorums) == 2 && slices.Equal(quorums[1], state.Council)
	if isChangingToSettled && len(state.Council) > 1 && state.Votes(vs.facts.Self()) {
		return quorums[1]
	}
	return g.Voters()
}

// adjustCouncil replaces absent members of the council (the Raft voters) and keeps it at its target size. It
// reports whether a change is in progress.
func (vs *Voters) adjustCouncil() (changing bool) {
	g := vs.hosts.Raft().Group()
	if _, isHandingOver := g.HandingOver(); g.Changing() || isHandingOver {
		vs.hosts.ScheduleDuties(DutyInterval)
		return true
	}
	want, have := vs.WantedVoters(), g.Voters()
	slices.SortFunc(have, demes.DeviceID.Compare)
	if len(want) == 0 || slices.Equal(have, want) && slices.Equal(vs.facts.State().Council, want) {
		return false
	}
	vs.hosts.ScheduleDuties(DutyInterval)
	// The new voters are recorded in the log before the Raft configuration changes (spec/log.md#council).
	if !slices.Equal(vs.facts.State().Council, want) {
		return vs.announceCouncil(want)
	}
	return g.Reconfigure(vs.facts.Now(), want) == nil
}

// announceCouncil proposes the log record that names a new set of Raft voters. It repeats the same set at most
// once per DutyInterval, and returns false if Raft rejects the proposal.
func (vs *Voters) announceCouncil(voters []demes.DeviceID) bool {
	if slices.Equal(vs.announced, voters) && vs.facts.Now().Mono-vs.announcedAt < DutyInterval {
		return true
	}
	return vs.hosting.proposeCouncil(slices.Clone(voters))
}

// WantedVoters returns the devices that should be the Raft voters now, sorted, at most one per person. It returns
// nil if the current voters should stay.
//
// It prefers computers that are awake to phones and sleeping devices, within the constraints of council.Seats.
func (vs *Voters) WantedVoters() []demes.DeviceID {
	voters := vs.hosts.Raft().Group().Voters()
	if rest := slices.DeleteFunc(slices.Clone(voters), vs.forgotVotes); len(rest) < len(voters) {
		return rest // they have forgotten how they voted; once off the council, they can get a new vote
	}
	if len(voters) == 1 && !vs.hosting.SteadyHost().IsZero() {
		return voters
	}
	urgent := len(voters) == 1 || slices.ContainsFunc(voters, func(d demes.DeviceID) bool { return vs.hosting.beingRemoved[d] })
	var stay, come, absent, away []demes.DeviceID
	for _, d := range vs.peers.Succession() {
		votes := slices.Contains(voters, d)
		switch {
		case d == vs.facts.Self() || votes && vs.keepsVote(d):
			stay = append(stay, d)
		case len(voters) == 1 && d == vs.hosting.lastHost && vs.facts.Now().Mono-vs.hosting.hostSince < vs.facts.Config().Timing.Grow:
			vs.hosts.ScheduleDuties(DutyInterval) // it handed over to this device just now, perhaps to leave: do not give the vote back yet
		case vs.qualifies(d, urgent):
			come = append(come, d)
		case votes:
			absent = append(absent, d)
		case !vs.peers.Peer(d).LostVote():
			away = append(away, d)
		}
	}
	there, self := slices.Concat(stay, come), []demes.DeviceID{vs.facts.Self()}
	size := vs.councilSize(there)
	// Among equally suited devices, connected voters stay, and the best ranked connected members fill the free places.
	// An offline voter stays if nobody can replace it.
	out := vs.onePerPerson(size, self, vs.peers.ByStanding(slices.Clone(there)), absent)
	if !vs.hasMajority(out) && slices.ContainsFunc(stay, func(d demes.DeviceID) bool { return !vs.hosting.isFit(d) }) {
		return nil // the fit voters were lost a moment ago, and the chat needs those that sleep
	}
	out = vs.promote(out, come)
	if len(out) == 2 && vs.peers.Present(out[0]) && vs.peers.Present(out[1]) { // a third one may be offline: two of three are a majority
		out = vs.onePerPerson(size, out, vs.withoutNewcomers(away))
	}
	if len(out)%2 == 0 {
		return nil // an even council is no better than the present one
	}
	if len(out) == 1 && len(voters) > 1 && vs.facts.State().Electorate() > 2 {
		vs.hosts.ScheduleDuties(DutyInterval)
		return nil // the other voters would refuse that one person decides, and the change could never end
	}
	reserve := slices.DeleteFunc(slices.Concat(there, absent), vs.isLeaving)
	return council.Seats{Voters: voters, Reserve: reserve, Describe: vs.describe, Planted: vs.facts.Config().Planted}.Choose(out)
}

func (vs *Voters) describe(d demes.DeviceID) council.Candidate {
	c := vs.peers.Attendance().Candidate(d, vs.peers.Attends(d))
	c.IsPinned = c.IsPinned || d == vs.hosting.successor
	return c
}

// hasMajority reports whether more than half of the given devices are present: connected, or this device.
func (vs *Voters) hasMajority(of []demes.DeviceID) bool {
	present := 0
	for _, d := range of {
		if vs.peers.Present(d) {
			present++
		}
	}
	return 2*present > len(of)
}

// withoutNewcomers removes newcomers (devices that have never connected) from a list of offline candidates for
// Raft voter. They may be slow to connect, which could leave the chat without a quorum.
func (vs *Voters) withoutNewcomers(away []demes.DeviceID) []demes.DeviceID {
	arrived := slices.DeleteFunc(slices.Clone(away), func(d demes.DeviceID) bool {
		return vs.peers.Peer(d).Since() == 0 && vs.facts.State().Members[d].LastSeq == 0
	})
	// A single newcomer is kept, because it is expected to connect shortly.
	if len(away)-len(arrived) <= 1 {
		return away
	}
	return arrived
}

// onePerPerson selects up to size devices from the lists, in order, with at most one device per account.
func (vs *Voters) onePerPerson(size int, lists ...[]demes.DeviceID) (out []demes.DeviceID) {
	people := map[demes.AccountID]bool{}
	for _, d := range slices.Concat(lists...) {
		if account := vs.facts.State().AccountOf(d); len(out) < size && !people[account] {
			people[account] = true
			out = append(out, d)
		}
	}
	return out
}

// forgotVotes reports whether another device has declared that it lost its Raft voting state.
func (vs *Voters) forgotVotes(d demes.DeviceID) bool {
	return d != vs.facts.Self() && vs.peers.SameLine(d) && vs.peers.All()[d].LostVote()
}

// promote gives a Raft vote to the likely next leader, by swapping it for one of the voters. It returns the
// resulting voters, which may be unchanged. ready lists the devices that may be promoted.
func (vs *Voters) promote(voters, ready []demes.DeviceID) []demes.DeviceID {
	if len(voters) < 3 {
		return voters
	}
	order := vs.peers.Succession()
	first := order[:min(2, len(order))]
	// The likely next leader is the target of a leadership transfer, or one of the two best candidates.
	for _, d := range append([]demes.DeviceID{vs.hosting.successor}, first...) {
		isSuccessor := d == vs.hosting.successor
		isCandidate := !slices.Contains(voters, d) && slices.Contains(ready, d)
		isSuited := vs.hosting.isFit(d) && vs.peers.Attendance().IsRegular(d)
		if !isCandidate || !isSuccessor && !isSuited {
			continue
		}
		begun := slices.Contains(vs.announced, d)
		left := vs.swapAt + MinSwapInterval - vs.facts.Now().Mono
		rateLimited := vs.swapAt != 0 && left > 0
		// Outside a transfer, a swap begins at most once per MinSwapInterval.
		if !isSuccessor && !begun && rateLimited {
			vs.hosts.ScheduleDuties(left)
			return voters
		}
		if at := vs.voterToReplace(voters, order, first, d); at >= 0 {
			vs.swapAt = vs.facts.Now().Mono
			voters = slices.Clone(voters)
			voters[at] = d
			return voters
		}
	}
	return voters
}

// voterToReplace chooses which Raft voter gives up its place to newVoter, usually the lowest ranked and never the
// leader. It returns an index into voters, or -1 if no voter can be replaced.
func (vs *Voters) voterToReplace(voters, ranking, topRanked []demes.DeviceID, newVoter demes.DeviceID) int {
	// Prefer a voter with the same owner as newVoter.
	if at := slices.IndexFunc(voters, func(d demes.DeviceID) bool {
		return vs.facts.State().AccountOf(d) == vs.facts.State().AccountOf(newVoter)
	}); at >= 0 {
		if voters[at] == vs.facts.Self() {
			return -1
		}
		return at
	}
	// Otherwise pick the lowest ranked voter. Those in topRanked are exempt, unless leadership is being transferred to
	// newVoter.
	for i := len(ranking) - 1; i >= 0; i-- {
		at := slices.Index(voters, ranking[i])
		protected := newVoter != vs.hosting.successor && slices.Contains(topRanked, ranking[i])
		if at >= 0 && ranking[i] != vs.facts.Self() && !protected {
			return at
		}
	}
	return -1
}

// keepsVote reports whether a device should remain a Raft voter: it is connected in this line or only briefly absent,
// and is not being removed.
func (vs *Voters) keepsVote(d demes.DeviceID) bool {
	p := vs.peers.Peer(d)
	if vs.hosting.beingRemoved[d] {
		return false
	}
	if vs.peers.SameLine(d) {
		return true
	}
	// A device keeps its vote for Timing.Replace after it lost its connection unexpectedly, or connected from another line.
	left := max(p.LostAt(), p.Since(), vs.hosting.hostSince) + vs.facts.Config().Timing.Replace - vs.facts.Now().Mono
	if p.Goodbye() || left <= 0 {
		return false
	}
	vs.hosts.ScheduleDuties(max(left, DutyInterval))
	return true
}

// qualifies reports whether a device can become a Raft voter: it must be reliably connected and caught up with the
// log. If urgent is true, even a new connection counts as reliable.
func (vs *Voters) qualifies(d demes.DeviceID, urgent bool) bool {
	p := vs.peers.Peer(d)
	// A device that has lost its Raft voting state cannot vote.
	available := vs.peers.SameLine(d) && !p.LostVote() && !p.Goodbye()
	isExcluded := vs.isLeaving(d) || vs.facts.State().Members[d].IsRequested() || vs.hosts.HasLied(d)
	if !available || isExcluded {
		return false
	}
	if vs.peers.SettledBy(d)+session.CheckpointInterval < vs.facts.State().Head.Index || p.Head().Index == 0 {
		vs.hosts.ScheduleDuties(DutyInterval) // poll: no event signals that it has caught up
		return false
	}
	// The connection must have lasted for Timing.Grow, doubled for each recent disconnect.
	backoff := timing.Backoff[int64]{Min: vs.facts.Config().Timing.Grow, Max: maxVoteDelay}
	need := backoff.Delay(vs.links.Get(d).flaps)
	if wait := p.Since() + need - vs.facts.Now().Mono; wait > 0 && !urgent {
		vs.hosts.ScheduleDuties(wait)
		return false
	}
	vs.links.Of(d).flaps = 0
	return true
}

// isLeaving reports whether a device is not a member, has left, or is being removed.
func (vs *Voters) isLeaving(d demes.DeviceID) bool {
	m := vs.facts.State().Members[d]
	return m == nil || m.Leaving || vs.hosting.beingRemoved[d]
}

// councilSize returns how many Raft voters (the council) the chat should have: 1, 3 or 5. The number depends on
// how many people are in the chat, and on the given list of available devices.
func (vs *Voters) councilSize(there []demes.DeviceID) int {
	// Five voters need five people with an available device that is neither a phone nor recently asleep.
	here := map[demes.AccountID]bool{}
	for _, d := range there {
		if vs.hosting.isFit(d) {
			here[vs.facts.State().AccountOf(d)] = true
		}
	}
	switch {
	case vs.facts.State().Electorate() <= 2:
		return 1
	case len(here) >= 5:
		return 5
	}
	return 3
}
