package council

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"github.com/demes-chat/demes"
)

// snapshotRetry is how long a host waits for the answer to a snapshot before it sends
// another, in ms. Meanwhile the receiver fetches the settled log.
const snapshotRetry = 5000

// hosting is the state of Raft's clock, which only a leader runs.
type hosting struct {
	since    int64 // when this device became host
	nextTick int64
	last     uint64 // the end of the log when the clock was looked at last
	// ticks counts since Raft last checked that a majority answers.
	ticks int
	// quiet says that the clock has stopped, because nothing is under way. Invariant:
	// it stops only right after a passed check, so that there is time for a full round
	// of answers before the next one.
	quiet bool
	// owes says that somebody may need a heartbeat: the clock must not stop before one was sent.
	owes bool
	// proposedConf says that a change of the council was proposed and is not in a Ready
	// yet.
	proposedConf bool
}

// Tick does what is due. Call it when Deadline has come; other calls do no harm.
func (g *Group) Tick(now demes.Now) {
	g.clock(now)
	if !g.alive() {
		return
	}
	if g.IsHost() {
		g.tickHost()
	}
	g.continueHandover()
	g.watch()
}

// Deadline returns when to call Tick next, in Mono ms; 0: not before the next input.
func (g *Group) Deadline() int64 {
	g.due = g.nextDeadline()
	return g.due
}

// OnlyListens reports whether Deadline is only the time when another device would count as silent.
func (g *Group) OnlyListens() bool {
	if g.election.awaits != 0 || g.handover.deadline() != 0 {
		return false
	}
	if g.IsHost() {
		return g.hosting.quiet
	}
	return !g.election.suspecting
}

func (g *Group) nextDeadline() int64 {
	if !g.alive() {
		return 0
	}
	at := int64(0)
	if g.IsHost() {
		at = g.hostDeadline()
	} else {
		at = g.watchDeadline()
	}
	if next := g.handover.deadline(); next != 0 && (at == 0 || next < at) {
		at = next
	}
	return at
}

// hostDeadline returns when a host needs to tick. If it is quiet, that is when a voter
// would count as silent.
func (g *Group) hostDeadline() int64 {
	if !g.hosting.quiet {
		return g.hosting.nextTick
	}
	at := int64(0)
	for _, id := range g.voterIDs() {
		p := g.peer(id)
		if id == g.self || !g.present(id) {
			continue
		}
		if due := p.heard + p.timeout(g.cfg.Beat) + 1; at == 0 || due < at {
			at = due
		}
	}
	return at
}

// tickHost runs Raft's clock, and stops it when nothing is under way.
func (g *Group) tickHost() {
	h := &g.hosting
	if h.quiet {
		if g.voterSilent() {
			g.wake()
		}
		return
	}
	if g.now < h.nextTick {
		return
	}
	if h.quiet = h.ticks == 0 && !h.owes && g.nothingUnderWay(); h.quiet {
		return // appends and their answers were enough
	}
	h.nextTick = max(h.nextTick+g.cfg.Beat, g.now+1)
	if h.nextTick < g.now+g.cfg.Beat/2 {
		h.nextTick = g.now + g.cfg.Beat
	}
	before := h.last
	if h.last = g.log.last(); h.last > before && before > 0 && !g.Changing() && g.handover.to == 0 && g.everywhere(before) {
		return // the log flows: appends and their answers do the work of heartbeats
	}
	h.ticks, h.owes = h.ticks+1, false
	_ = g.do(func() error { g.node.Tick(); return nil })
	if !g.IsHost() {
		return
	}
	g.retrySnapshots()
	if h.ticks >= electionTicks {
		h.ticks = 0
		h.quiet = g.nothingUnderWay()
	}
}

// wake makes the host send heartbeats.
func (g *Group) wake() {
	g.startClock()
	g.hosting.owes = true
}

// startClock makes a quiet host look again after a beat.
func (g *Group) startClock() {
	if g.hosting.quiet {
		g.hosting.quiet, g.hosting.nextTick = false, g.now+g.cfg.Beat
	}
}

// answerNow makes the host send a Raft heartbeat soon, but not before a quarter of a
// beat has passed, so that nobody can keep it busy.
func (g *Group) answerNow() {
	if g.IsHost() {
		g.wake()
		g.hosting.nextTick = min(g.hosting.nextTick, g.now+g.cfg.Beat/4)
	}
}

// voterSilent reports whether another voter is connected, but silent.
func (g *Group) voterSilent() bool {
	return slices.ContainsFunc(g.voterIDs(), func(id uint64) bool { return id != g.self && g.present(id) && g.silent(g.peer(id)) })
}

// nothingUnderWay reports whether a host may stop ticking: the connected voters have the whole log, and
// all of it is applied. A voter that connects again wakes the host.
func (g *Group) nothingUnderWay() bool {
	last := g.log.last()
	return g.log.applied == last && !g.Changing() && g.handover.to == 0 && !g.voterSilent() && g.everywhere(last)
}

// everywhere reports whether the log is committed up to an index, all connected voters have that much,
// and they are a majority.
func (g *Group) everywhere(index uint64) bool {
	behind := g.view.commit < index
	g.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		behind = behind || p.Match < index && g.present(id)
	})
	return !behind && g.majority(g.present)
}

// unreachable tells RawNode that messages on their way to a device are lost.
func (g *Group) unreachable(id uint64) {
	if !g.IsHost() {
		return
	}
	_ = g.do(func() error { g.node.ReportUnreachable(id); return nil })
	g.snapshotDone(id, raft.SnapshotFailure)
}

// snapshotAnswered notes that a follower has acknowledged something since it was sent a
// snapshot. RawNode goes on from there.
func (g *Group) snapshotAnswered(id uint64) { g.snapshotDone(id, raft.SnapshotFinish) }

// snapshotDone tells RawNode what became of a snapshot.
func (g *Group) snapshotDone(id uint64, status raft.SnapshotStatus) {
	p := g.peer(id)
	if p.snapshotAt == 0 || !g.IsHost() {
		return
	}
	p.snapshotAt = 0
	_ = g.do(func() error { g.node.ReportSnapshot(id, status); return nil })
}

// retrySnapshots gives up snapshots that were not answered in time. RawNode sends new
// ones.
func (g *Group) retrySnapshots() {
	for _, id := range g.voterIDs() {
		if p := g.peer(id); p.snapshotAt != 0 && g.now >= p.snapshotAt+snapshotRetry {
			g.snapshotDone(id, raft.SnapshotFailure)
		}
	}
}
