package council

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Step validates and processes a Raft message from an authenticated device. An error gives the reason why the
// message was dropped (spec/log.md#guard).
func (g *Group) Step(now demes.Now, from demes.DeviceID, m *wire.Raft) error {
	g.clock.set(now)
	if g.replica.frozen {
		return ErrFrozen
	}
	if !g.replica.active {
		return ErrInactive
	}
	message, err := g.guard.admit(from, m)
	if err != nil {
		return err
	}
	g.recordActivity(g.peers.member(from))
	if message.GetType() == pb.MsgTimeoutNow {
		g.handover.storeHandover(m.GetHandover())
	}
	commit := g.replica.view.commit
	err = g.replica.step(message)
	emptyAppend := message.GetType() == pb.MsgApp && len(message.GetEntries()) == 0
	g.out.setCommitOnly(emptyAppend && g.replica.view.commit > commit)
	g.afterStep(message)
	g.election.update()
	return err
}

// afterStep updates the group's timeouts and bookkeeping after the Raft library has processed the message m.
func (g *Group) afterStep(m *pb.Message) {
	// The message may have truncated the log.
	g.guard.lowerSafeLast(m)
	view := g.replica.view
	switch thisTerm := m.GetTerm() == view.term; m.GetType() {
	case pb.MsgApp, pb.MsgSnap, pb.MsgHeartbeat:
		if thisTerm && m.GetFrom() == view.lead {
			// Restart the leader's failure timeout.
			g.election.recordHostMessage()
		}
	case pb.MsgAppResp:
		g.hosting.snapshotAnswered(m.GetFrom())
	case pb.MsgVote:
		if thisTerm && view.state == raft.StateCandidate {
			g.election.handleSplitVote(m.GetFrom())
		}
	}
}

// recordActivity records for the failure detector that a message from p has just arrived.
func (g *Group) recordActivity(p *peer) {
	if g.clock.now > p.heardAt+g.detector.timeout(p) {
		g.election.recordActivity() // p is back after a timeout
	}
	if first := p.markHeard(g.clock.now); first && g.replica.hasVote(p.id) {
		g.hosting.wake() // it was connected before the group knew of it, and may have missed entries
	}
}

// HandleHeartbeat records a heartbeat from a device, which announces its next heartbeat in intervalMs.
func (g *Group) HandleHeartbeat(now demes.Now, from demes.DeviceID, intervalMs uint32) {
	g.clock.set(now)
	if p := g.peers.member(from); p != nil {
		g.recordActivity(p)
		p.recordHeartbeat(g.clock.now, int64(intervalMs))
		g.election.update()
		g.clock.setNextDue(g.nextDeadline()) // so that heartbeats reported in a batch are not mistaken for a stall
	}
}

// HandleHostClaim handles a heartbeat whose sender claims to be the Raft leader of the given term. If the claim is
// plausible, this device treats the sender as its leader. The caller must filter out claims that most voters
// contradict, because a false leader could later feed this device a false log.
func (g *Group) HandleHostClaim(now demes.Now, from demes.DeviceID, term uint64) {
	g.clock.set(now)
	p := g.peers.member(from)
	connected := p != nil && !p.disconnected
	possibleTerm := term >= g.replica.view.term && term < maxTerm
	if !connected || !possibleTerm || !g.replica.alive() {
		return
	}
	g.recordActivity(p)
	if g.IsHost() {
		g.hosting.wake() // the leader of a later term responds to the next heartbeat with that term
		return
	}
	g.election.update() // drop a silent host before considering the claim of another
	if g.election.acceptsHostClaim(p.id, term, g.guard.hasOtherLeader(term, p.id)) {
		g.election.follow(p.id, term)
	}
}

// HandleSuspicion records another member's report that the leader seems to have failed, or the withdrawal of that
// report. If this device is the leader, it responds with a heartbeat, which ends a false suspicion.
func (g *Group) HandleSuspicion(now demes.Now, from demes.DeviceID, m *wire.Suspicion) {
	g.clock.set(now)
	p := g.peers.member(from)
	if p == nil || !g.replica.alive() {
		return
	}
	g.recordActivity(p)
	g.election.handleSuspicion(p.id, m.GetWithdrawn())
	g.hosting.heartbeatSoon()
	g.election.update()
}

// HandleHandover verifies a signed leadership transfer to this device, and starts an election. Such a
// handover is sent by a leader that was the only voter and has made this device the only voter.
func (g *Group) HandleHandover(now demes.Now, from demes.DeviceID, signed *wire.Handover) error {
	g.clock.set(now)
	if !g.replica.alive() {
		return ErrInactive
	}
	if err := g.guard.admitHandover(from, signed); err != nil {
		return err
	}
	g.recordActivity(g.peers.member(from))
	return g.handover.campaign(raftID(from), signed)
}

// Connected records that a connection to device was established.
func (g *Group) Connected(now demes.Now, device demes.DeviceID) {
	g.clock.set(now)
	p := g.peers.member(device)
	if p == nil {
		return
	}
	p.connect(g.clock.now)
	if g.replica.hasVote(p.id) {
		g.hosting.wake() // it may have missed entries
	}
	g.election.connected(p.id)
	g.election.update()
}

// Lost records that the last connection to device has closed. If device is the Raft leader, it is suspected of
// failure at once. Until device reconnects, any late messages in which it acts as leader are refused.
func (g *Group) Lost(now demes.Now, device demes.DeviceID) {
	g.clock.set(now)
	p := g.peers.member(device)
	if p == nil {
		return
	}
	p.disconnect()
	g.election.forgetSuspicion(p.id)
	if g.replica.hasVote(p.id) {
		g.hosting.reportUnreachable(p.id)
		g.hosting.wake()
	}
	g.election.update()
}

// Goodbye records that a device has announced that it is disconnecting. If it is the leader, it is suspected of
// failure at once.
func (g *Group) Goodbye(now demes.Now, from demes.DeviceID) { g.Lost(now, from) }

// Tick runs the group's timers: the leader's Raft clock, failure detection, campaigns and the retries of a
// leadership transfer. Call it when Deadline is reached; extra calls are harmless.
func (g *Group) Tick(now demes.Now) {
	g.clock.set(now)
	if !g.replica.alive() {
		return
	}
	if g.IsHost() {
		g.hosting.tick(g.handover.inProgress())
	}
	g.proceed()
}

// proceed advances any leadership transfer in progress, checks whether the leader has failed, and starts an
// election campaign if one is due.
func (g *Group) proceed() {
	g.handover.step(g.election.lastLead)
	g.election.update()
}

// Deadline returns the time to call Tick next, in monotonic ms, or 0 if no Tick is needed before the next input.
func (g *Group) Deadline() int64 {
	due := g.nextDeadline()
	g.clock.setNextDue(due)
	return due
}

// OnlyMonitors reports whether the Raft group is idle apart from failure detection, so that Deadline is merely the
// time at which a silent peer would time out.
func (g *Group) OnlyMonitors() bool {
	if g.detector.awaitingSince != 0 || g.handover.deadline() != 0 {
		return false
	}
	if g.IsHost() {
		return g.hosting.quiet
	}
	return !g.election.suspecting
}

func (g *Group) nextDeadline() int64 {
	if !g.replica.alive() {
		return 0
	}
	at := int64(0)
	if g.IsHost() {
		at = g.hosting.deadline()
	} else {
		at = g.election.deadline()
	}
	if next := g.handover.deadline(); next != 0 && (at == 0 || next < at) {
		at = next
	}
	return at
}
