package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/heartbeat"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
)

// hostWatch reacts to a change or loss of the host.
type hostWatch struct {
	facts       *session.Facts
	roster      *session.Roster
	peers       *session.Peers
	hosts       *session.Hosts
	out         *session.Turn
	owner       session.Owner
	keys        *keys.Keys
	hosting     *hosting.Hosting
	voting      *voting.Voting
	audit       *audit.Audit
	replication *replication.Replication
	heartbeat   *heartbeat.Rate
	links       *Links

	notifiedHead demes.Head // the head when notifyHostless last ran
}

// trackHost checks whether the host (Raft leader) has changed or been lost, and updates the UI and the chat's
// components accordingly. It also sends any status reports that are due. It runs on each call to Chat.Output.
func (w *hostWatch) trackHost() {
	w.links.reviewRules()
	w.suspectRemovedHost()
	now := w.owner.TrackHost()
	if now.Known {
		w.links.reach = reach{}
	}
	if now.New {
		w.greetHost(now.Host, now.Last)
	}
	// The message order counts as provisional once the chat has been leaderless for a while.
	mode := demes.ModeSettled
	if !now.Known && w.facts.Now().Mono-w.hosts.Raft().LostAt() >= w.facts.Config().Timing.ProvisionalAfter() {
		mode = demes.ModeProvisional
	}
	if mode != w.facts.Mode() {
		w.owner.SetMode(mode)
		w.replication.RetryNow()
		w.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
	w.links.reviewWatch()
	w.heartbeat.Update()
	w.compareWithBest()
	if w.voting.ConsumeRefusal() && now.Known { // the host's own events stand behind the refused change
		w.replication.CompareWithin(now.Host, w.facts.Config().Timing.MaxResend)
	}
	w.notifyHostless()
	w.replication.ReviewGaps()
	w.audit.UpdateBeatHead()
	w.hosting.Marks().ReportMarks()
	w.hosting.BroadcastStatus()
}

// suspectRemovedHost makes the local Raft node treat the host (Raft leader) as failed if the host has been removed
// from the chat.
func (w *hostWatch) suspectRemovedHost() {
	// Raft might not notice otherwise: the connection may stay up for other chats, and heartbeats do not time out
	// while either device is in low-power sleep.
	g := w.hosts.Raft().Group()
	if g == nil {
		return
	}
	host, _, known := g.Host()
	_, removed := w.facts.State().Gone[host]
	if known && removed && host != w.facts.Self() {
		g.Lost(w.facts.Now(), host)
	}
}

// greetHost announces a new host (Raft leader) in the UI. It also sends the new host this device's receipts,
// latency reports and sync state. last is the previous host.
func (w *hostWatch) greetHost(host, last demes.DeviceID) {
	p := w.peers.All()[last]
	lastIsConnected := p != nil && p.Connected()
	if lastIsConnected && last != host && w.links.fellSilent(p) {
		w.links.setSilent(p, true)
	}
	text := ""
	if last != host && !last.IsZero() && w.facts.State().Live {
		text = w.roster.Name(host) + " hosts now"
		if !w.hosts.Online(last) {
			text = w.roster.Name(last) + " went away; " + text
		}
	}
	w.out.Notify(session.Notice{Kind: session.NoticeHost, Peer: host, Text: text})
	w.hosting.Marks().ForceReport()
	w.hosting.ReportLatency(w.hosting.OwnReports()) // also if this device is the new host: it knows only what its predecessor reported
	if host == w.facts.Self() {
		return
	}
	w.replication.SyncWithHost(host)
	w.keys.ReportCommits()
}

// idleCompareInterval is the interval between version vector exchanges of devices that have no host and no
// updates, in ms.
const idleCompareInterval = 60_000

// compareWithBest keeps this device's log current while it has no Raft leader, by scheduling a sync with the
// members most likely to become leader.
func (w *hostWatch) compareWithBest() {
	// Those members may be following a leader that this device cannot reach.
	if w.facts.Mode() != demes.ModeProvisional {
		return
	}
	soon := w.facts.Config().Timing.MaxResend
	// If this device or the candidate is in low-power sleep, they synchronize only after recent activity.
	for _, d := range w.hosts.Targets() {
		switch follows, tells := w.peers.Peer(d).Hosting() != nil, w.peers.EitherSleeps(d); {
		case w.heartbeat.IsSeekingHost() || follows && !tells:
			w.replication.CompareWithin(d, soon)
		case !w.peers.EitherSleeps(d):
			w.replication.CompareWithin(d, idleCompareInterval)
		}
	}
	if w.heartbeat.IsSeekingHost() {
		for _, d := range w.heartbeat.Asleep() {
			w.replication.CompareWithin(d, soon)
		}
	}
}

// notifyHostless passes new log entries on to members that have no host (Raft leader), by scheduling a log sync
// with them.
func (w *hostWatch) notifyHostless() {
	if w.notifiedHead == w.facts.State().Head {
		return
	}
	w.notifiedHead = w.facts.State().Head
	// This is needed only if this device or the member is in low-power sleep; otherwise the member polls for new
	// entries itself.
	for _, d := range w.heartbeat.Asleep() {
		if w.facts.State().IsMember(d) && w.peers.Peer(d).Hosting() == nil {
			w.replication.CompareWithin(d, w.facts.Config().Timing.Resend)
		}
	}
}

// runHostDuties performs the Raft leader's periodic maintenance. It ranks the leader candidates, plans member
// removals, adjusts the voter set and decides who should lead.
func (c *Chat) runHostDuties() {
	c.hosts.ClearDutyTimer()
	if !c.hosting.IsTermOpen() {
		return
	}
	c.hosting.UpdateSuccession()
	c.membership.PlanRemovals()
	c.membership.JoinServer().PublishKeeperAddresses()
	if c.hosting.Sequencer().MustSupersedeCommit() {
		c.membership.RequestRefresh()
	}
	c.stageCommit()
	c.hosting.ManageCouncil()
}
