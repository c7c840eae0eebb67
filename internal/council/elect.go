package council

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
)

// Waits of an election, in ms (docs/protocol.md#election).
const (
	// DefaultDelta is δ, the time that each successor gives the one before it. It is
	// enough for a whole election on links with a round trip of up to 130 ms.
	DefaultDelta = 300
	// maxDelta bounds what SetDelta accepts.
	maxDelta = 5000
	// maxRetryDoublings bounds the slots of a candidate that keeps failing: to 8·δ.
	maxRetryDoublings = 3
)

// election is what this device knows about the host's life, and about its own plans to
// take over.
type election struct {
	succession []uint64 // Raft ids, best first
	delta      int64    // δ

	hostHeard   int64  // when a host of the current or a later term was last heard
	appendedAt  int64  // when its last Raft message came
	awaits      int64  // since when this device waits for the host; 0: it does not
	lastLead    uint64 // the last known host
	lastTerm    uint64 // its term
	suspecting  bool   // this device suspects that there is no host
	suspectedAt int64  // since when
	repeatAt    int64  // when it tells the others again
	repeats     int    // how often it has done so
	askedAt     int64  // when a host that others confirmed was last asked for a Raft heartbeat

	campaignAt   int64 // when this device campaigns; 0: not planned
	campaignedAt int64 // when it did so last
	grantedAt    int64 // when it last voted for somebody else
	round        int   // failed campaigns since there was a host

	doubtsUntil    int64 // until when this device doubts its own judgement, because it was stopped
	complainsUntil int64 // until when it wants another host
}

// end ends an election: there is a host.
func (e *election) end(now int64) {
	e.hostHeard = now
	e.campaignAt, e.round, e.repeats = 0, 0, 0
}

// SetSuccession sets the order in which the voters take over, best first. Voters that
// it leaves out come last.
func (g *Group) SetSuccession(devices []demes.DeviceID) { g.election.succession = g.ids(devices) }

// SetDelta sets δ in ms. It should be at least two round trips and two writes to disk.
func (g *Group) SetDelta(ms int64) { g.election.delta = min(max(ms, DefaultDelta), maxDelta) }

// Campaign starts an election at once. It is for the first voter of a new line.
func (g *Group) Campaign(now demes.Now) {
	g.clock(now)
	if g.alive() && g.mayLead() && g.view.state == raft.StateFollower {
		g.startElection()
	}
}

// mayLead reports whether this device may campaign: it has a vote, and its log contains
// the entry at Config.From, behind all that it may have forgotten.
func (g *Group) mayLead() bool { return g.IsVoter() && g.log.applied >= g.cfg.From }

// healthy reports whether there seems to be a host that works.
func (g *Group) healthy() bool {
	e := &g.election
	if g.view.lead == 0 && e.hostHeard <= e.suspectedAt || g.deposed() || g.now < g.peer(e.lastLead).bannedUntil {
		return false
	}
	return !g.peer(e.lastLead).gone && g.now < g.hostSilentAt()
}

// watch begins or ends a suspicion, repeats it, and campaigns when it is time. It runs
// after every input.
func (g *Group) watch() {
	if !g.alive() || g.IsHost() {
		g.election.suspecting = false
		return
	}
	e := &g.election
	switch healthy := g.healthy(); {
	case g.votesAlone():
		// Nobody else can lead: there is nothing to wait for.
		if g.view.state == raft.StateFollower {
			g.startElection()
		}
		return
	case healthy && e.suspecting:
		e.suspecting, e.suspectedAt = false, never
		e.end(e.hostHeard)
		g.tellVoters(true)
	case !healthy && !e.suspecting:
		g.suspect()
	case !healthy && g.now >= e.repeatAt:
		g.forgive()
		g.tellVoters(false)
		e.repeats++
		e.repeatAt = g.now + min(repeatSuspicion<<min(e.repeats, 10), maxRepeatSuspicion)
	}
	g.scheduleCampaign()
}

// suspect begins a suspicion and tells the voters. From now on this device may vote for
// another host.
func (g *Group) suspect() {
	e := &g.election
	e.suspecting, e.suspectedAt, e.repeats = true, g.now, 0
	e.repeatAt = g.now + repeatSuspicion
	if g.view.lead != 0 {
		_ = g.do(func() error { return g.node.ForgetLeader() })
	}
	g.tellVoters(false)
}

// scheduleCampaign campaigns when it is this device's turn: a majority suspects the
// host, and the successors before this device had their time.
func (g *Group) scheduleCampaign() {
	e := &g.election
	if !e.suspecting || !g.mayLead() || !g.majority(g.suspects) {
		e.campaignAt = 0
		return
	}
	if e.campaignAt == 0 {
		e.campaignAt = max(g.now+g.rank()*e.delta, e.campaignedAt+2*e.delta)
	}
	if g.now < e.campaignAt {
		return
	}
	if g.now < e.grantedAt+e.delta {
		e.campaignAt = g.laterSlot() // somebody else has this device's vote: wait for the result
		return
	}
	g.startElection()
}

// suspects reports whether a voter has said that there is no host, or that it wants
// another.
func (g *Group) suspects(id uint64) bool {
	if id == g.self {
		return g.election.suspecting || g.now < g.election.complainsUntil
	}
	return g.now < g.peer(id).suspects
}

// rank returns how many voters take over before this device. The suspected host does
// not count. A device that was host itself, and is suspected by the others, comes last.
func (g *Group) rank() (rank int64) {
	own, wasHost := g.position(g.self), g.election.lastLead == g.self
	for _, id := range g.voterIDs() {
		if id != g.self && id != g.election.lastLead && (wasHost || g.position(id) < own) {
			rank++
		}
	}
	return rank
}

// position returns a voter's place in the succession. Voters that are not in it follow
// by id.
func (g *Group) position(id uint64) int {
	if at := slices.Index(g.election.succession, id); at >= 0 {
		return at
	}
	return len(g.election.succession) + slices.Index(g.voterIDs(), id)
}

// laterSlot returns when to campaign again. The slots double and are random, so that
// two candidates do not collide forever, and each is longer than an election.
func (g *Group) laterSlot() int64 {
	e := &g.election
	e.round++
	slot := e.delta << min(e.round, maxRetryDoublings)
	others := max(int64(len(g.Voters()))-2, 0)
	return g.now + slot*max(others, 1) + int64(g.cfg.Rand()%uint64(slot))
}

// collided plans the next try after another device has campaigned in the same term. With few
// voters here, neither wins. So the first in the succession tries again at once, and the other
// one lets it.
func (g *Group) collided(with uint64) {
	e := &g.election
	if g.position(g.self) < g.position(with) {
		e.campaignAt = min(e.campaignAt, g.now+e.delta)
	} else {
		e.campaignAt = g.laterSlot()
	}
}

// startElection campaigns now, and plans the next try in case this one fails.
func (g *Group) startElection() {
	g.election.campaignedAt = g.now
	g.election.campaignAt = g.laterSlot()
	_ = g.do(func() error { return g.node.Campaign() })
}

// voteGranted notes when a message that leaves is a vote for somebody else.
func (g *Group) voteGranted(m *pb.Message) {
	kind := m.GetType()
	if (kind == pb.MsgVoteResp || kind == pb.MsgPreVoteResp) && !m.GetReject() {
		g.election.grantedAt = g.now
	}
}

// stoppedHosting notes that this device has lost the lead.
func (g *Group) stoppedHosting(before view) {
	g.hosting = hosting{}
	e := &g.election
	e.hostHeard, e.suspectedAt = never, never
	e.lastLead = g.self
	if g.view.term > before.term {
		// Somebody else campaigns: give it time.
		e.hostHeard = g.now
	}
}

// watchDeadline returns when watch has something to do on a device that does not lead.
func (g *Group) watchDeadline() int64 {
	e := &g.election
	if !e.suspecting {
		if g.votesAlone() {
			return 0 // it has campaigned; the next Ready has the result
		}
		return max(g.hostSilentAt(), g.now)
	}
	if g.isAlone() {
		return e.campaignAt // whoever connects is told of the suspicion
	}
	at := e.repeatAt
	if e.campaignAt != 0 {
		at = min(at, e.campaignAt)
	}
	return at
}
