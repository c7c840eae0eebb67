package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/fanout"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Connected marks device d as connected, notifies the chat's components, and starts synchronization by sending d
// this device's version vector.
func (l *Links) Connected(now demes.Now, d demes.DeviceID) {
	l.owner.SetNow(now)
	p := l.peers.Peer(d)
	if p.Connected() || d == l.facts.Self() || l.roster.IsRevoked(d) {
		return
	}
	l.peers.SetForeign(d, "", now.Wall)
	p.SetBarred(l.peers.IsIncompatible(d))
	if p.Barred() {
		l.peers.SendHave(d, true) // one of the two may have been updated
		return
	}
	l.owner.Connect(d)
	l.heartbeat.LinksChanged()
	l.heartbeat.ExtendSeek()
	l.replication.Connected(d)
	l.hosting.Connected(d)
	if l.facts.Gone() || !l.facts.State().Includes(d) {
		return
	}
	if l.facts.State().IsMember(d) {
		l.history.Connected(d)
		l.contents.Fetcher().Connected(d)
		l.recovery.Reached(d)
		if l.hosts.Raft().Group() != nil {
			l.hosts.Raft().Group().Connected(now, d)
		}
	}
	l.peers.SendHave(d, true)
	l.announcer.SendOffer(d) // its Have may have come while it was still a stranger here
	l.replication.RetryNow()
	l.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// GreetAgain repeats the synchronization with all connected devices. Call it after their frames were dropped.
func (l *Links) GreetAgain(now demes.Now) {
	l.owner.SetNow(now)
	for _, d := range l.peers.ConnectedPeers() {
		l.replication.Connected(d)
		l.peers.SendHaveNow(d)
	}
	l.replication.RetryNow()
}

// Disconnected marks device d as disconnected, and notifies the chat's components and the UI.
func (l *Links) Disconnected(now demes.Now, d demes.DeviceID) {
	l.owner.SetNow(now)
	p := l.peers.Peer(d)
	p.SetBarred(false)
	if !p.Connected() {
		return
	}
	l.owner.Disconnect(d)
	l.heartbeat.LinksChanged()
	l.replication.Unsubscribe(d)
	l.hosting.Disconnected(d)
	if l.facts.Gone() || !l.facts.State().Includes(d) {
		return
	}
	if l.facts.State().IsMember(d) && l.hosts.Raft().Group() != nil {
		l.hosts.Raft().Group().Lost(now, d)
	}
	l.replication.Disconnected()
	l.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// HandleBeat records a heartbeat from device d and checks d's log position against the local log. intervalMs is
// the time until d's next heartbeat. h names the Raft leader that d follows in this chat, and is nil if d knows
// none.
func (l *Links) HandleBeat(now demes.Now, d demes.DeviceID, intervalMs uint32, h *wire.Hosting) {
	l.owner.SetNow(now)
	if l.facts.Gone() || !l.facts.State().Includes(d) {
		return
	}
	if l.peers.Peer(d).Barred() || l.roster.IsRevoked(d) {
		return
	}
	p := l.peers.Peer(d)
	if l.facts.State().IsMember(d) { // a keeper's report of the host is ignored
		l.handleMemberBeat(d, intervalMs, h)
	}
	l.reads.RecordKeeperHead(d, wire.GetHead(h.GetHead()))
	if h != nil && p.RecordLine(h.GetLine()) {
		l.contents.Fetcher().RetryDeferred()
		l.peers.SendHave(d, false)
	}
}

// handleMemberBeat records a heartbeat from member d and the leader that it names, and feeds both to the Raft
// group's failure detector.
func (l *Links) handleMemberBeat(d demes.DeviceID, intervalMs uint32, h *wire.Hosting) {
	p := l.peers.Peer(d)
	if old := p.Hosting(); wire.Device(old.GetHost()) != wire.Device(h.GetHost()) || old.GetTerm() != h.GetTerm() {
		l.heartbeat.ExtendSeek()
	}
	l.hosts.RecordHosting(d, h)
	p.RecordBeat(l.facts.Now().Mono, int64(intervalMs))
	if p.Silent() {
		l.setSilent(p, false)
	}
	if g := l.hosts.Raft().Group(); g != nil {
		claimsToHost := h != nil && h.GetLine() == l.facts.State().Head.Line && wire.Device(h.GetHost()) == d
		if claimsToHost && l.audit.AcceptsHostClaim(d) {
			g.HandleHostClaim(l.facts.Now(), d, h.GetTerm())
		}
		g.HandleHeartbeat(l.facts.Now(), d, intervalMs) // must come last: the host's next heartbeats are expected at this interval
	}
	l.compareHead(d)
}

// compareHead compares the log position in member d's last heartbeat with the local log, to detect divergence or
// lost entries.
func (l *Links) compareHead(d demes.DeviceID) {
	p := l.peers.Peer(d)
	head := wire.GetHead(p.Hosting().GetHead())
	l.audit.Compare(d, head)
	if head.Index != 0 && d != l.facts.State().Host { // a host that the local log does not name cannot be held to its signature
		l.audit.CompareHost(d, head)
	}
	if head.Line != l.facts.State().Head.Line || head.Index <= l.facts.State().Head.Index {
		return
	}
	if l.hasLostFrames() {
		p.RecordHead(head) // a busy device drops frames silently
	}
	// d has the longer log. If its next heartbeat is far off, compare again before then.
	if p.Interval() > wire.SlowBeat {
		l.headsAt = session.Earlier(l.headsAt, l.facts.Now().Mono+wire.SlowBeat)
	}
}

// hasLostFrames reports whether this device has waited so long for log entries that it should assume they were
// lost in transit. Call it when a heartbeat shows that a peer has a longer log.
func (l *Links) hasLostFrames() bool {
	now, movedAt, state := l.facts.Now().Mono, l.facts.Log().LastCommitAt(), l.facts.State()
	if now-movedAt < session.StallTimeout {
		return false
	}
	if l.aheadAt <= movedAt {
		l.aheadAt = now
	}
	// Non-voters in a very large chat wait longer, because their entries are relayed and can arrive after the
	// heartbeat.
	return len(state.Members) <= fanout.Threshold || state.Votes(l.facts.Self()) || now-l.aheadAt >= session.RequestTimeout
}

// compareHeads compares the log position in each connected member's last heartbeat with the local log, to detect
// divergence or lost entries.
func (l *Links) compareHeads() {
	l.headsAt = 0
	for _, d := range l.peers.ConnectedMembers() {
		l.compareHead(d)
	}
}

// powerModeChanged notifies the heartbeat tracker that device d has entered or left low-power sleep. If d woke up,
// it also notifies the Raft leadership and replication components.
func (l *Links) powerModeChanged(d demes.DeviceID) {
	l.heartbeat.LinksChanged()
	if !l.peers.PowerOf(d).IsAsleep() {
		l.hosting.Woke(d)
		l.replication.Woke()
	}
}

// setSilent records whether p, a former Raft leader, has stopped sending heartbeats. A silent peer is shown as
// offline, so it also triggers a presence update and notifies the UI.
func (l *Links) setSilent(p *session.Peer, silent bool) {
	p.SetSilent(silent)
	l.hosting.OnlineChanged()
	l.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// maxMissedBeats is how many consecutive heartbeats a host must miss to count as silent. In an active chat, a dead
// host is replaced before a third is due.
const maxMissedBeats = 2

// fellSilent reports whether p, the previous Raft leader, has missed enough heartbeats to be considered offline.
func (l *Links) fellSilent(p *session.Peer) bool {
	every := p.Interval()
	// Time out sooner if another device has recently suspected the leader of failing.
	if l.heartbeat.IsAlarmed() {
		every = wire.FastBeat
	}
	return p.LastBeatAt() != 0 && l.facts.Now().Mono-p.LastBeatAt() >= min(maxMissedBeats*every, every+wire.SlowBeat)
}

// Dropped records that the transport failed to send a frame to device d. A later exchange of version vectors
// reveals what must be resent.
func (l *Links) Dropped(now demes.Now, d demes.DeviceID) {
	l.owner.SetNow(now)
	if l.peers.Peer(d).Connected() && !l.facts.Gone() {
		l.replication.Dropped(d)
	}
}
