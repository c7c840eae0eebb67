package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
)

// pollInterval is how often a device that is leaving or switching lines checks whether it can proceed, in ms.
const pollInterval = 200

// wallClockInterval is the maximum time between wall clock checks in a chat with expiring contents, in ms. That
// clock jumps when it is set and when the computer wakes.
const wallClockInterval = 60_000

// timer is a scheduled task of a chat.
type timer struct {
	// at returns the deadline in monotonic ms, or 0 if none is set. A past deadline is due immediately.
	at func(c *Chat) int64
	// do runs the task, and must move or clear the deadline. It is nil if Output runs the task at the end of each
	// turn.
	do func(c *Chat)
}

// timers lists all timers in the order in which they run. Tick and Deadline both use only this list, so every
// deadline has a task that handles it.
var timers = append([]timer{{raftAt, func(c *Chat) { c.hosts.Raft().Group().Tick(c.facts.Now()) }}}, otherTimers...)

// otherTimers lists all timers except the Raft tick.
var otherTimers = slices.Concat(memberTimers, cleanupTimers)

// cleanupTimers delete expired data. They keep running after this device has left the chat.
var cleanupTimers = []timer{
	{pruneKeysAt, func(c *Chat) { c.keys.Prune() }},
	{expiryAt, func(c *Chat) { c.contents.Timers().DeleteExpired() }},
	{func(c *Chat) int64 { return c.contents.ClearAt() }, func(c *Chat) { c.contents.ClearNextBatch() }},
}

// memberTimers run only while this device is in the chat.
var memberTimers = []timer{
	{func(c *Chat) int64 { return c.replication.RetryAt() }, func(c *Chat) { c.replication.Retry() }},
	{dutiesAt, (*Chat).runHostDuties},
	{func(c *Chat) int64 { return c.replication.CompareAt() }, func(c *Chat) { c.replication.Compare() }},
	{func(c *Chat) int64 { return c.replication.GapsAt() }, func(c *Chat) { c.replication.RepairGaps() }},
	{func(c *Chat) int64 { return c.hosting.UnreachableReportAt() }, func(c *Chat) { c.hosting.ReportUnreachable() }},
	{func(c *Chat) int64 { return c.links.drowsiness.fitAt }, func(c *Chat) { c.links.endDrowsiness() }},
	{func(c *Chat) int64 { return c.links.powerBroadcast.at }, func(c *Chat) { c.links.sendPower() }},
	{func(c *Chat) int64 { return c.links.headsAt }, func(c *Chat) { c.links.compareHeads() }},
	{func(c *Chat) int64 { return c.links.reachAt() }, func(c *Chat) { c.links.reachOut() }},
	{func(c *Chat) int64 { return c.replication.RequestAt() }, func(c *Chat) { c.replication.RequestMore() }},
	{func(c *Chat) int64 { return c.reads.SaveMarksAt() }, func(c *Chat) { c.reads.SaveMarks() }},
	{leaveAt, (*Chat).tryLeave},
	{func(c *Chat) int64 { return c.retention.due() }, func(c *Chat) { c.retention.prune() }},
	{func(c *Chat) int64 { return c.contents.HealAt() }, func(c *Chat) { c.contents.HealNextBatch() }},
	{func(c *Chat) int64 { return c.keys.RefreshAt() }, func(c *Chat) { c.membership.RefreshKeys() }},

	{at: func(c *Chat) int64 { return c.barrier.SyncAt() }},
	{at: func(c *Chat) int64 { return c.replication.ReceiptsAt() }},
	{at: func(c *Chat) int64 { return c.heartbeat.Due() }},
	{at: func(c *Chat) int64 { return c.links.watch.Due() }},
	{at: func(c *Chat) int64 { return c.replication.RelayAt() }},
	{at: func(c *Chat) int64 { return c.fanout.Deadline() }},
	{at: lineSwitchAt},
	{at: noHostAt},
	{at: func(c *Chat) int64 { return c.membership.AddAt() }},
	{at: func(c *Chat) int64 { return c.hosting.StatusAt() }},
	{at: func(c *Chat) int64 { return c.hosting.Marks().MarksAt() }},
	{at: func(c *Chat) int64 { return c.keys.RejoinDue() }},
	{at: func(c *Chat) int64 { return c.contents.Fetcher().RequestAt() }},
	{at: func(c *Chat) int64 { return c.audit.DisputeDeadline() }},
	{at: func(c *Chat) int64 { return c.removalWatch.lingerAt() }},
	{at: func(c *Chat) int64 { return c.audit.HeadAt() }},
	{at: func(c *Chat) int64 { return c.recovery.ReviewAt() }},
	{at: func(c *Chat) int64 { return c.audit.NextCheckAt() }},
	{at: func(c *Chat) int64 { return c.history.Deadline() }},
	{at: func(c *Chat) int64 { return c.mailbox.Deadline() }},
	{at: func(c *Chat) int64 { return c.pushes.Deadline() }},
	{at: func(c *Chat) int64 { return c.pushMemos.Deadline() }},
	{at: func(c *Chat) int64 { return c.mailRaft.Deadline() }},
}

// Deadline returns the time at which Tick must next be called, in monotonic ms, or 0 if never. A chat in which
// everything is committed has nothing scheduled.
func (c *Chat) Deadline() int64 { return c.earliest(timers) }

// IdleUntil returns the time at which an idle chat next has work to do other than Raft ticks, in monotonic ms. ok
// is false if the chat or its Raft group is not idle. The result holds only while the voters' heartbeats keep
// arriving.
func (c *Chat) IdleUntil() (next int64, ok bool) {
	// The Raft group is idle if it does nothing but monitor heartbeats.
	if !c.heartbeat.WasQuiet() || raftAt(c) == 0 || !c.hosts.Raft().Group().OnlyMonitors() {
		return 0, false
	}
	return c.earliest(otherTimers), true
}

// earliest returns the earliest deadline among the given timers, in monotonic ms, or 0 if none is set.
func (c *Chat) earliest(of []timer) (next int64) {
	for _, t := range c.running(of) {
		next = session.Earlier(next, t.at(c))
	}
	return next
}

// running returns the given timers while this device is in the chat. After the device has left, it returns only
// the timers that delete expired data.
func (c *Chat) running(of []timer) []timer {
	switch {
	case !c.facts.Gone():
		return of
	case c.facts.Config().Planted.Has(planted.Idle):
		return nil
	}
	return cleanupTimers
}

// Tick runs all timers whose deadline has passed.
func (c *Chat) Tick(now demes.Now) {
	c.At(now)
	for _, t := range c.running(timers) {
		if t.do == nil {
			continue
		}
		if at := t.at(c); at != 0 && at <= now.Mono {
			t.do(c)
		}
	}
	if c.pollAt <= now.Mono {
		c.pollAt = now.Mono + pollInterval
	}
}

// raftAt returns the time at which the Raft group next needs a tick, in monotonic ms, or 0 if this device is
// neither a voter nor the leader.
func raftAt(c *Chat) int64 {
	if g := c.hosts.Raft().Group(); g != nil && (c.facts.State().Votes(c.facts.Self()) || g.IsHost()) {
		return g.Deadline()
	}
	return 0
}

func dutiesAt(c *Chat) int64 {
	if c.hosts.Raft().IsHost() {
		return c.hosts.DutyAt()
	}
	return 0
}

func leaveAt(c *Chat) int64 {
	if c.outbox.Leaving() {
		return max(c.pollAt, 1)
	}
	return 0
}

func lineSwitchAt(c *Chat) int64 {
	if c.facts.IsSwitchingLine() {
		return max(c.pollAt, 1)
	}
	return 0
}

// noHostAt returns the time to notify the user that the chat has no Raft leader and its message order is
// provisional. The result is in monotonic ms, or 0 if no such notice is due.
func noHostAt(c *Chat) int64 {
	if c.hosts.Raft().LostAt() != 0 && c.facts.Mode() == demes.ModeSettled {
		return c.hosts.Raft().LostAt() + c.facts.Config().Timing.ProvisionalAfter()
	}
	return 0
}

// pruneKeysAt returns the time to delete the keys of an ended epoch, in monotonic ms, or 0 if there are none.
func pruneKeysAt(c *Chat) int64 { return byWallClock(c, c.keys.PruneAt()) }

// expiryAt returns the time to next check for expired messages, in monotonic ms, or 0 if no message expires. A
// check is due at least every wallClockInterval, because the wall clock can jump.
func expiryAt(c *Chat) int64 {
	if at := byWallClock(c, c.contents.Timers().ExpiresAt()); at != 0 {
		return min(at, c.facts.Now().Mono+wallClockInterval)
	}
	return 0
}

// byWallClock converts a deadline in Unix ms to monotonic ms. Zero, meaning no deadline, stays zero.
func byWallClock(c *Chat, ms int64) int64 {
	if ms == 0 {
		return 0
	}
	return max(c.facts.Now().Mono+ms-c.facts.Now().Wall, 1)
}
