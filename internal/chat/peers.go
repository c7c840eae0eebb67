package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Connected notes that a device is connected, and compares notes with it.
func (c *Chat) Connected(now demes.Now, d demes.DeviceID) {
	c.Now = now
	p := c.Peer(d)
	if p.Connected || d == c.Self || c.IsRevoked(d) {
		return
	}
	if p.Foreign, p.Barred = "", c.Misfits(d); p.Barred {
		c.SendHave(d, true) // one of the two may have been updated
		return
	}
	p.Connected, p.Since, p.Goodbye, p.Silent, p.ToldRemoved, p.Live, p.Cursor = true, now.Mono, false, false, false, false, 0
	p.Holds, p.Answered = map[demes.DeviceID]uint64{}, false
	p.Clock = 0 // Mono stands still while a computer sleeps
	if d == c.Raft.Host {
		c.Outbox.MarksAt = 0 // it has forgotten this device's clock too
	}
	delete(c.history.Skipped, d)
	p.HaveAt, p.FetchAt, p.Ranges = now.Mono, 0, nil
	if c.Gone() || !c.State.Includes(d) {
		return
	}
	if c.State.IsMember(d) {
		c.Contents.AskAgain()
		c.Recovery.Reached(now, d)
		if c.Raft.Group != nil {
			c.Raft.Group.Connected(now, d)
		}
		c.Hosting.Dirty, c.Hosting.Urgent = true, true
	}
	c.SendHave(d, true)
	c.Hosting.StatusSent = false
	c.Outbox.RetryNow()
	c.WakeHost(c.Calm(50))
	c.Notify(session.Notice{Kind: session.NoticeMembers})
}

// Disconnected notes that the connection to a device is lost.
func (c *Chat) Disconnected(now demes.Now, d demes.DeviceID) {
	c.Now = now
	p := c.Peer(d)
	if p.Barred = false; !p.Connected {
		return
	}
	p.Connected, p.Silent, p.LostAt, p.Live, p.Ping = false, false, now.Mono, false, nil
	c.NoteHosting(d, nil)
	p.Flaps++
	if c.Gone() || !c.State.Includes(d) {
		return
	}
	if c.State.IsMember(d) {
		if c.Raft.Group != nil {
			c.Raft.Group.Lost(now, d)
		}
		c.Hosting.Dirty = true
		c.Hosting.LostPath()
	}
	c.Hosting.StatusSent = false
	c.WakeHost(c.Calm(50))
	c.Notify(session.Notice{Kind: session.NoticeMembers})
}

// Heard takes a heartbeat of a device: how often it sends them, and which host of this
// chat it follows; nil if it knows none.
func (c *Chat) Heard(now demes.Now, d demes.DeviceID, intervalMs uint32, h *wire.Hosting) {
	c.Now = now
	if c.Gone() || !c.State.Includes(d) || c.Peer(d).Barred || c.IsRevoked(d) {
		return
	}
	p := c.Peer(d)
	if c.State.IsMember(d) { // a keeper's word on who hosts does not count
		c.heardMember(d, intervalMs, h)
	}
	if h != nil && h.GetLine() != p.Line {
		p.Line = h.GetLine()
		c.Contents.AskAgain()
		c.SendHave(d, false)
	}
}

// heardMember takes a member's word on who hosts.
func (c *Chat) heardMember(d demes.DeviceID, intervalMs uint32, h *wire.Hosting) {
	p := c.Peer(d)
	c.NoteHosting(d, h)
	p.HeardAt, p.Interval = c.Now.Mono, int64(intervalMs)
	if p.Silent {
		c.setSilent(p, false)
	}
	if g := c.Raft.Group; g != nil {
		if h != nil && h.GetLine() == c.State.Head.Line && wire.Device(h.GetHost()) == d && c.audit.Believes(d) {
			g.Confirmed(c.Now, d, h.GetTerm())
		}
		g.Heard(c.Now, d, intervalMs) // last: from now on the host is expected at this pace
	}
	head := wire.GetHead(h.GetHead())
	c.audit.Compare(d, head)
	if head.Index != 0 && d != c.State.Host { // a host that the log here does not name cannot be held to its signature
		c.audit.CompareHost(d, head)
	}
	if head.Line == c.State.Head.Line && head.Index > c.State.Head.Index && c.Now.Mono-c.Log.MovedAt >= session.StuckAfter {
		p.NoteHead(head) // frames were lost: a device that is too busy drops some, and nobody is told
	}
}

// setSilent notes that the last host is not heard any more, or that it is back.
func (c *Chat) setSilent(p *session.Peer, silent bool) {
	p.Silent, c.Hosting.StatusSent = silent, false
	c.Notify(session.Notice{Kind: session.NoticeMembers})
}

// missedBeats is how many beats in a row a host has missed when it counts as silent. While somebody
// writes, a dead host is replaced before a third one is due.
const missedBeats = 2

// fellSilent reports whether a host that was just replaced is not heard any more. In a quiet chat,
// few beats are due until then. But once another device has suspected the host, all of the council
// send each other more.
func (c *Chat) fellSilent(p *session.Peer) bool {
	every := p.Interval
	if c.haste.alarmedAt != 0 {
		every = wire.FastBeat
	}
	return p.HeardAt != 0 && c.Now.Mono-p.HeardAt >= missedBeats*every
}

// Dropped notes that a frame to a device was not sent. Comparing notes shows what it
// lacks.
func (c *Chat) Dropped(now demes.Now, d demes.DeviceID) {
	c.Now = now
	if p := c.Peer(d); p.Connected && !c.Gone() {
		p.Live, p.CompareAt = false, now.Mono+c.Config.Timing.Resend
	}
}
