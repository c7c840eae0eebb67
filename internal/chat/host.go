package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// noticeHost keeps track of who hosts and whether a majority is there. It runs at the end
// of each turn.
func (c *Chat) noticeHost() {
	c.noticeRules()
	host, known := c.CurrentHost()
	if c.State.Votes(c.Raft.Believed) {
		c.Raft.Believed = demes.DeviceID{}
	}
	c.Raft.ByOthers = known && !c.knownByRaft()
	if known {
		c.Raft.LostAt, c.reach = 0, reach{}
		if term := c.HostTerm(); host != c.Raft.Host || host == c.Self && term != c.Raft.Term {
			c.Raft.Term = term
			c.greetHost(host)
		}
	} else if c.Raft.LostAt == 0 {
		c.Raft.LostAt = c.Now.Mono
		c.Raft.Host = demes.DeviceID{}
		c.Notify(session.Notice{Kind: session.NoticeElection})
	}
	mode := demes.ModeSettled
	if !known && c.Now.Mono-c.Raft.LostAt >= c.provisionalAfter() {
		mode = demes.ModeProvisional
	}
	if mode != c.Mode {
		c.Mode = mode
		c.Outbox.RetryNow()
		c.Notify(session.Notice{Kind: session.NoticeMode})
	}
	c.compareWithBest()
	c.haste.update()
	c.early.update()
	c.audit.NameHead()
	c.Hosting.TellMarks()
	c.Hosting.TellStatus()
}

// knownByRaft reports whether this device's Raft group knows the host.
func (c *Chat) knownByRaft() bool {
	if c.Raft.Group == nil {
		return false
	}
	_, _, known := c.Raft.Group.Host()
	return known
}

// greetHost sends a new host what it needs from this device.
func (c *Chat) greetHost(host demes.DeviceID) {
	last := c.Raft.LastHost
	c.Raft.Host, c.Raft.LastHost = host, host
	if p := c.Peers[last]; p != nil && last != host && p.Connected && c.fellSilent(p) {
		c.setSilent(p, true)
	}
	text := ""
	if last != host && !last.IsZero() && c.State.Live {
		text = c.Name(host) + " hosts now"
		if !c.Online(last) {
			text = c.Name(last) + " went away; " + text
		}
	}
	c.Notify(session.Notice{Kind: session.NoticeHost, Peer: host, Text: text})
	c.Outbox.MarksAt = 0
	c.Hosting.TellLatency(c.Hosting.OwnReports()) // a new host, too: it knows only what the last one told
	if host == c.Self {
		return
	}
	p := c.Peer(host)
	p.HaveAt, p.FetchAt = 0, 0 // it may have answered before its word on the order counted
	c.SendHave(host, false)
	c.Keys.ReportCommits()
	c.Outbox.RetryNow()
}

// compareWithBest keeps comparing notes with the members next in line while no host is
// known: one of them may follow a host that this device cannot reach.
func (c *Chat) compareWithBest() {
	if c.Mode != demes.ModeProvisional {
		return
	}
	for _, d := range c.Targets() {
		if p := c.Peers[d]; p.CompareAt == 0 {
			p.CompareAt = c.Now.Mono + c.Config.Timing.ResendMost
		}
	}
}

// duties is the host's regular look at its chat: the succession, who has to be removed,
// the council, and who should host.
func (c *Chat) duties() {
	c.DutyAt = 0
	if !c.Hosting.HasOpened() {
		return
	}
	c.Hosting.Plan()
	c.Membership.PlanRemovals()
	c.Membership.TellPlaces()
	if c.Hosting.MustOutdate() {
		c.Membership.RefreshWanted = true
	}
	c.stage()
	c.Hosting.SteerCouncil()
}
