package council

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"github.com/demes-chat/demes"
)

// Host returns the host of this line and its term: the leader that this device follows,
// or else a device that says so in its beats and was confirmed. known is false while
// this device suspects that there is none.
func (g *Group) Host() (device demes.DeviceID, term uint64, known bool) {
	e := &g.election
	switch {
	case g.frozen || e.suspecting:
		return demes.DeviceID{}, g.view.term, false
	case g.view.lead != 0:
		return g.device(g.view.lead), g.view.term, true
	}
	return g.device(e.lastLead), e.lastTerm, e.lastLead != 0 && e.lastLead != g.self
}

// IsHost reports whether this device is the host.
func (g *Group) IsHost() bool { return !g.frozen && g.view.state == raft.StateLeader }

// Term returns the newest term that this device knows.
func (g *Group) Term() uint64 { return g.view.term }

// Voters returns the devices that vote by the applied configuration. While a change is
// under way, these are the voters of both councils. Devices that are no longer members
// are left out.
func (g *Group) Voters() []demes.DeviceID {
	var out []demes.DeviceID
	for _, id := range g.voterIDs() {
		if device := g.device(id); device != (demes.DeviceID{}) {
			out = append(out, device)
		}
	}
	return out
}

// voterIDs returns the Raft ids of the voters, of both councils during a change, in
// order.
func (g *Group) voterIDs() []uint64 {
	ids := slices.Concat(g.log.conf.Voters, g.log.conf.VotersOutgoing)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// IsVoter reports whether this device votes by the applied configuration.
func (g *Group) IsVoter() bool { return g.hasVote(g.self) }

func (g *Group) hasVote(id uint64) bool {
	return slices.Contains(g.log.conf.Voters, id) || slices.Contains(g.log.conf.VotersOutgoing, id)
}

// votesAlone reports whether this device is the only voter, and may lead.
func (g *Group) votesAlone() bool {
	return len(g.voterIDs()) == 1 && g.mayLead()
}

// majority reports whether yes holds for a majority of the voters; during a change, for
// one of each council.
func (g *Group) majority(yes func(id uint64) bool) bool {
	for _, side := range [][]uint64{g.log.conf.Voters, g.log.conf.VotersOutgoing} {
		n := 0
		for _, id := range side {
			if yes(id) {
				n++
			}
		}
		if len(side) > 0 && n <= len(side)/2 {
			return false
		}
	}
	return true
}

// IsMajority is majority by device.
func (g *Group) IsMajority(yes func(demes.DeviceID) bool) bool {
	return g.majority(func(id uint64) bool { return yes(g.device(id)) })
}

// Suspected reports whether this device suspects that there is no host.
func (g *Group) Suspected() bool { return g.election.suspecting }

// LastHeard returns when a host was last heard, in Mono ms. It is negative if there was
// none yet.
func (g *Group) LastHeard() int64 {
	if g.IsHost() {
		return g.now
	}
	return g.election.hostHeard
}

// Serves reports, on the host, whether a device gets the log by Raft: it has a vote, or
// is getting or losing one.
func (g *Group) Serves(device demes.DeviceID) bool {
	return g.IsHost() && g.hasVote(raftID(device))
}

// CaughtUp reports, on the host, whether a voter has all committed entries or is one
// append away from that. It is false for other devices.
func (g *Group) CaughtUp(device demes.DeviceID) bool {
	match := g.Match(device) // 0 until the device has answered this host
	return match > 0 && match+caughtUpLag >= g.view.commit
}

// Match returns, on the host, the index up to which a voter is known to have the log.
// It is 0 for other devices, and on devices that do not host.
func (g *Group) Match(device demes.DeviceID) uint64 { return g.progress(raftID(device)).Match }

// progress returns what RawNode knows of a voter; the zero value for others, and if
// this device is not host.
func (g *Group) progress(id uint64) (found tracker.Progress) {
	if !g.IsHost() {
		return tracker.Progress{}
	}
	g.node.WithProgress(func(at uint64, _ raft.ProgressType, p tracker.Progress) {
		if at == id {
			found = p
		}
	})
	return found
}

// Quiet reports whether nothing is under way: everything known is applied, and a host
// has stopped ticking.
func (g *Group) Quiet() bool {
	settled := g.log.applied == g.view.commit && g.log.applied == g.log.last()
	return settled && (g.hosting.quiet || !g.IsHost() && !g.election.suspecting)
}

// LastIndex returns the index of the last entry that Ready has returned.
func (g *Group) LastIndex() uint64 { return g.log.last() }

// Commit returns the highest index that is known to be committed.
func (g *Group) Commit() uint64 { return g.view.commit }

// CommittedTerm returns the term of the committed entry at an index; 0: it is not in the log here.
func (g *Group) CommittedTerm(index uint64) uint64 {
	if index > g.log.applied {
		return 0
	}
	term, _ := g.log.Term(index)
	return term
}

// Applied returns the highest index that Ready has returned as committed.
func (g *Group) Applied() uint64 { return g.log.applied }

// Changing reports whether a change of the council is under way.
func (g *Group) Changing() bool {
	return len(g.log.conf.VotersOutgoing) > 0 || g.log.confIndex > g.log.applied || g.hosting.proposedConf
}

// HandingOver returns the device that this host is handing over to, if it is.
func (g *Group) HandingOver() (to demes.DeviceID, under bool) {
	return g.device(g.handover.to), g.handover.to != 0
}
