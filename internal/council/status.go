package council

import "github.com/demes-chat/demes"

// Host returns the host of this line and its term: the leader that this device follows,
// or else a device that says so in its beats and was confirmed. known is false while
// this device suspects that there is none.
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

// IsHost reports whether this device is the host.
func (g *Group) IsHost() bool { return g.replica.isHost() }

// Term returns the newest term that this device knows.
func (g *Group) Term() uint64 { return g.replica.view.term }

// Voters returns the devices that vote by the applied configuration. While a change is
// under way, these are the voters of both councils. Devices that are no longer members
// are left out.
func (g *Group) Voters() []demes.DeviceID { return g.peers.devices(g.replica.voterIDs()) }

// IsVoter reports whether this device votes by the applied configuration.
func (g *Group) IsVoter() bool { return g.replica.hasVote(g.replica.self) }

// IsMajority reports whether yes holds for a majority of the voters; during a change, for
// one of each council.
func (g *Group) IsMajority(yes func(demes.DeviceID) bool) bool {
	return g.replica.majority(func(id uint64) bool { return yes(g.peers.device(id)) })
}

// Suspected reports whether this device suspects that there is no host.
func (g *Group) Suspected() bool { return g.election.suspecting }

// LastHeard returns when a host was last heard, in Mono ms. It is negative if there was
// none yet.
func (g *Group) LastHeard() int64 {
	if g.IsHost() {
		return g.clock.now
	}
	return g.election.hostHeard
}

// Serves reports, on the host, whether a device gets the log by Raft: it has a vote, or
// is getting or losing one.
func (g *Group) Serves(device demes.DeviceID) bool {
	return g.IsHost() && g.replica.hasVote(raftID(device))
}

// CaughtUp reports, on the host, whether a voter has all committed entries or is one
// append away from that. It is false for other devices.
func (g *Group) CaughtUp(device demes.DeviceID) bool { return g.replica.caughtUp(raftID(device)) }

// Match returns, on the host, the index up to which a voter is known to have the log.
// It is 0 for other devices, and on devices that do not host.
func (g *Group) Match(device demes.DeviceID) uint64 { return g.replica.progress(raftID(device)).Match }

// Quiet reports whether nothing is under way: everything known is applied, and a host
// has stopped ticking.
func (g *Group) Quiet() bool {
	settled := g.replica.log.applied == g.replica.view.commit && g.replica.log.applied == g.replica.log.last()
	return settled && (g.hosting.quiet || !g.IsHost() && !g.election.suspecting)
}

// LastIndex returns the index of the last entry that Ready has returned.
func (g *Group) LastIndex() uint64 { return g.replica.log.last() }

// Commit returns the highest index that is known to be committed.
func (g *Group) Commit() uint64 { return g.replica.view.commit }

// CommittedTerm returns the term of the committed entry at an index; 0: it is not in the log here.
func (g *Group) CommittedTerm(index uint64) uint64 {
	if index > g.replica.log.applied {
		return 0
	}
	term, _ := g.replica.log.Term(index)
	return term
}

// Applied returns the highest index that Ready has returned as committed.
func (g *Group) Applied() uint64 { return g.replica.log.applied }

// Changing reports whether a change of the council is under way.
func (g *Group) Changing() bool { return g.hosting.changing() }

// HandingOver returns the device that this host is handing over to, if it is.
func (g *Group) HandingOver() (to demes.DeviceID, under bool) {
	return g.peers.device(g.handover.to), g.handover.underWay()
}

// HandedOver reports whether the last host has named this one. Otherwise this one was
// elected because the last one was silent.
func (g *Group) HandedOver() bool { return g.IsHost() && g.handover.namedByLastHost() }
