package council

import (
	"slices"

	"github.com/demes-chat/demes"
)

// Host returns the current Raft leader and its term. If RawNode knows no leader, Host returns the device that last
// announced itself as leader in a heartbeat. known is false if no leader is known, or the leader is suspected of
// failure.
func (g *Group) Host() (device demes.DeviceID, term uint64, known bool) {
	e := g.election
	switch {
	case g.replica.frozen || e.suspecting:
		return demes.DeviceID{}, g.replica.view.term, false
	case g.replica.view.lead != 0:
		return g.peers.device(g.replica.view.lead), g.replica.view.term, true
	}
	return g.peers.device(e.lastLead), e.lastTerm, e.lastLead != 0 && e.lastLead != g.replica.self
}

// IsHost reports whether this device is the host (Raft leader).
func (g *Group) IsHost() bool { return g.replica.isHost() }

// Term returns the newest term that this device knows.
func (g *Group) Term() uint64 { return g.replica.view.term }

// Voters returns the voters of the applied configuration, or of both configurations during a joint change. Devices
// that are no longer members are omitted.
func (g *Group) Voters() []demes.DeviceID { return g.peers.devices(g.replica.voterIDs()) }

// Size returns the number of voters in the applied configuration, including those that are no longer members.
func (g *Group) Size() int { return len(g.replica.log.conf.GetVoters()) }

// Quorums returns the sets of voters of which a decision needs a majority each: during a joint change the former and
// the new ones, and otherwise one set. Each is sorted. A voter that is no longer a member may be the zero id.
func (g *Group) Quorums() (quorums [][]demes.DeviceID) {
	conf := g.replica.log.conf
	for _, ids := range [][]uint64{conf.GetVotersOutgoing(), conf.GetVoters()} {
		var voters []demes.DeviceID
		for _, id := range ids {
			voters = append(voters, g.peers.device(id))
		}
		if len(voters) > 0 {
			quorums = append(quorums, slices.SortedFunc(slices.Values(voters), demes.DeviceID.Compare))
		}
	}
	return quorums
}

// IsVoter reports whether this device is a voter in the applied configuration.
func (g *Group) IsVoter() bool { return g.replica.hasVote(g.replica.self) }

// HasConfiguration reports whether this device has caught up with the record that gave it a vote. Until then, Voters
// are those of the line's beginning.
func (g *Group) HasConfiguration() bool { return g.replica.hasConfiguration() }

// IsSeated reports whether this device votes, and Raft has finished the change to the council that the log names.
func (g *Group) IsSeated() bool {
	r := g.replica
	return r.mayLead() && r.councilsAgree() && len(r.log.conf.GetVotersOutgoing()) == 0
}

// IsMajority reports whether the predicate yes holds for a quorum of the voters. During a joint change, that needs
// a majority of each configuration.
func (g *Group) IsMajority(yes func(demes.DeviceID) bool) bool {
	return g.replica.majority(func(id uint64) bool { return yes(g.peers.device(id)) })
}

// Suspected reports whether this device suspects that the group has no working leader.
func (g *Group) Suspected() bool { return g.election.suspecting }

// LastHeard returns the time at which a Raft leader was last heard from, in monotonic ms. It is negative if none
// has been heard from yet.
func (g *Group) LastHeard() int64 {
	if g.IsHost() {
		return g.clock.now
	}
	return g.election.hostHeard
}

// ReplicatesTo reports whether this device is the leader and replicates the Raft log to device. That holds for
// voters, including those that are being added or removed.
func (g *Group) ReplicatesTo(device demes.DeviceID) bool {
	return g.IsHost() && g.replica.hasVote(raftID(device))
}

// CaughtUp reports whether the voter device is at most caughtUpLag entries behind the Raft commit index. It is
// false for non-voters, and if this device is not the leader.
func (g *Group) CaughtUp(device demes.DeviceID) bool { return g.replica.caughtUp(raftID(device)) }

// Match returns the highest log index known to be replicated to a voter. It is 0 for non-voters, and if this
// device is not the leader.
func (g *Group) Match(device demes.DeviceID) uint64 { return g.replica.progress(raftID(device)).Match }

// Quiet reports whether the Raft group is idle, with the whole log committed and applied. A leader must also have
// stopped ticking, and a follower must consider the leader alive.
func (g *Group) Quiet() bool {
	settled := g.replica.log.applied == g.replica.view.commit && g.replica.log.applied == g.replica.log.last()
	idleFollower := !g.IsHost() && !g.election.suspecting
	return settled && (g.hosting.quiet || idleFollower)
}

// LastIndex returns the index of the last entry in the local Raft log, counting only entries that the Ready method
// has returned.
func (g *Group) LastIndex() uint64 { return g.replica.log.last() }

// Commit returns the highest index that is known to be committed.
func (g *Group) Commit() uint64 { return g.replica.view.commit }

// CommittedTerm returns the term of the committed entry at index, or 0 if that entry is not applied yet or has
// been compacted.
func (g *Group) CommittedTerm(index uint64) uint64 {
	if index > g.replica.log.applied {
		return 0
	}
	term, _ := g.replica.log.Term(index)
	return term
}

// Applied returns the index of the last committed entry that the Ready method has handed out for applying.
func (g *Group) Applied() uint64 { return g.replica.log.applied }

// Changing reports whether a change of the set of voters is in progress.
func (g *Group) Changing() bool { return g.hosting.changing() }

// HandingOver returns the target of the leadership transfer in progress. under is false if there is no transfer.
func (g *Group) HandingOver() (to demes.DeviceID, under bool) {
	return g.peers.device(g.handover.to), g.handover.inProgress()
}

// HandedOver reports whether this device is the leader and got that role by a leadership transfer, not by an
// election after a failure.
func (g *Group) HandedOver() bool { return g.IsHost() && g.handover.namedByLastHost() }
