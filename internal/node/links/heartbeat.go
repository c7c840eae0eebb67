package links

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/wire"
)

// SetHeartbeatIntervals sets the heartbeat intervals that the chat requires for its peers.
func (c *Chat) SetHeartbeatIntervals(intervals wire.BeatSchedule) {
	t := c.table
	t.mu.Lock()
	changed := !intervals.Equal(c.intervals)
	if changed {
		c.setIntervals(intervals)
	}
	t.mu.Unlock()
	if changed {
		t.wakeDialer()
	}
}

// setIntervals stores the heartbeat intervals that the chat requires. The schedule also lists the devices in
// low-power sleep, which setIntervals records in the connection table. table.mu must be held.
func (c *Chat) setIntervals(intervals wire.BeatSchedule) {
	asleep := c.table.asleep
	for _, d := range c.intervals.Asleep {
		asleep[d]--
		if asleep[d] == 0 {
			delete(asleep, d)
		}
	}
	for _, d := range intervals.Asleep {
		asleep[d]++
	}
	c.intervals = intervals
}

// isAsleep reports whether this device or peer d is in low-power sleep. t.mu must be held.
//
// One chat reporting the sleep is enough, since the sleeping device may have left the other chats.
func (t *Table) isAsleep(d demes.DeviceID) bool { return t.asleep[d] > 0 }

// heartbeatInterval returns the heartbeat interval, in ms, that this chat requires for d. table.mu must be held.
func (c *Chat) heartbeatInterval(d demes.DeviceID) uint32 {
	every := c.intervals.Of(d, c.table.isAsleep(d))
	if !c.isNear(d) && !slices.Contains(c.intervals.With, d) {
		return max(every, wire.RareBeat)
	}
	return every
}

// needsLatency reports whether the chat needs the round-trip time to d in order to choose its Raft leader. That is
// the case if the chat dials d with priority and neither device is in low-power sleep. table.mu must be held.
func (c *Chat) needsLatency(d demes.DeviceID) bool {
	_, contact := c.contacts.Addresses[d]
	return contact && c.isNear(d) && !c.table.isAsleep(d)
}

// probeInterval returns the shortened heartbeat interval, in ms, to use while the latency to d is being measured.
// At other times it returns wire.NoBeat. table.mu must be held.
func (c *Chat) probeInterval(d demes.DeviceID) uint32 {
	if l := c.table.up[d]; l != nil && l.meter.WantsFastProbes() && c.needsLatency(d) {
		return uint32(centrality.SurveyInterval(len(c.contacts.Addresses)))
	}
	return wire.NoBeat
}

// Survey starts remeasuring the round-trip times to the peers that the chat dials with priority. Heartbeats are
// sent faster until the measurement completes. A connection is skipped if either device is in low-power sleep.
func (c *Chat) Survey() {
	t := c.table
	t.mu.Lock()
	for d, l := range t.up {
		if c.needsLatency(d) {
			l.meter.Survey()
		}
	}
	t.mu.Unlock()
	t.wakeDialer()
}

// hostingFor returns the chat's entry in the heartbeats to d. Each change of it is sent at once, so only voters that
// are awake learn that the chat is watched. table.mu must be held.
func (c *Chat) hostingFor(d demes.DeviceID) *wire.Hosting {
	h := c.hosting
	if !h.GetWatched() || slices.Contains(c.council, d) && !c.table.isAsleep(d) {
		return h
	}
	unwatched := proto.CloneOf(h)
	unwatched.Watched = false
	return unwatched
}
