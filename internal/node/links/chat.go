package links

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/wire"
)

// Chat is one chat's handle on the Table. The chat declares the connections it needs through it, and polls it for
// changes.
type Chat struct {
	table *Table
	id    demes.ChatID
	wake  func()

	// Guarded by table.mu.
	contacts  Contacts
	hosting   *wire.Hosting
	council   []demes.DeviceID
	intervals wire.BeatSchedule
	near      []demes.DeviceID           // contacts to connect to promptly; nil means all
	unneeded  []demes.DeviceID           // contacts that the chat needs no link to, sorted
	aloneAt   int64                      // Mono ms since which no council member is connected; 0 if one is
	changes   map[demes.DeviceID]*change // changes that the chat has not fetched yet
	beats     uint64                     // sequence number of the last heartbeat that the chat has read
	idle      bool                       // wake the chat when a heartbeat is late
}

// Contacts are the devices that a chat wants to be connected to, with their addresses.
type Contacts struct {
	Addresses map[demes.DeviceID][]string
	Keepers   map[demes.DeviceID]bool // the storage-only peers, which have no keys and so no files
	Former    map[demes.DeviceID]bool // the former members: they may connect, but are not dialled
	Borrowed  map[demes.DeviceID]bool // the chat uses a link that another chat has to them, but causes none
	IsHidden  bool                    // the chat is not advertised on the local network
	Invites   []wire.OpenInvite       // open invites, whose holders may look for this device
	Line      uint64                  // the chat's log branch; when it changes, the peers' leaders are reported again
}

// Beat is one heartbeat received from a council member.
type Beat struct {
	From       demes.DeviceID
	IntervalMs uint32
	At         int64         // Mono ms when it arrived
	Hosting    *wire.Hosting // whom the device follows as host of this chat; nil: nobody
}

// Change describes what happened to the connection to one device. Its fields are to be applied in order.
type Change struct {
	Device     demes.DeviceID
	Lost       bool          // the connection that the chat knew has ended
	Foreign    demes.Release // the device's release, if its protocol is incompatible; otherwise empty
	Reached    bool          // the device is online, but may refuse this device
	Connected  bool          // a new connection was established
	Former     bool          // the device is no longer a member
	IntervalMs uint32        // its heartbeat interval; 0 if there is no heartbeat update
	Hosting    *wire.Hosting // whom it follows as host of this chat; nil: nobody
	Latency    *centrality.Sample
	Addresses  []string // the addresses that a keeper advertises; nil if unchanged
}

// change holds the dirty flags of one device for one chat. The values themselves are read from the table when the
// chat calls Changes.
type change struct {
	lost, reached, connected, heartbeat, measured, found bool
	foreign                                              demes.Release // the table has no link for such a device
}

func (c *change) markConnected() { c.connected = true }
func (c *change) markHeartbeat() { c.heartbeat = true }
func (c *change) markMeasured()  { c.measured = true }
func (c *change) markFound()     { c.found = true }

// markLost queues a disconnect notification for a chat. If a connect notification is still queued, the two cancel
// out.
func (c *change) markLost() {
	*c = change{lost: c.lost || !c.connected, reached: c.reached, foreign: c.foreign}
}

// Chat registers a chat with the connection table, and returns the chat's handle on the table. wake is called
// whenever the connection to one of the chat's peers changes; it must not block.
func (t *Table) Chat(id demes.ChatID, wake func()) *Chat {
	c := &Chat{table: t, id: id, wake: wake, intervals: wire.BeatSchedule{Others: wire.SlowBeat}}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.chats = append(t.chats, c)
	return c
}

// Close unregisters the chat from the table, so that no connections are maintained for it.
func (c *Chat) Close() {
	t := c.table
	t.mu.Lock()
	c.council = nil
	c.setIntervals(wire.BeatSchedule{Others: wire.SlowBeat})
	t.chats = slices.DeleteFunc(t.chats, func(other *Chat) bool { return other == c })
	t.mu.Unlock()
	t.wakeDialer()
}

// SetContacts sets the devices that the chat wants to be connected to. Adding a device that is already connected
// queues a connect notification for the chat; removing one queues a disconnect notification.
func (c *Chat) SetContacts(next Contacts) {
	t := c.table
	t.mu.Lock()
	before := c.contacts
	c.contacts = next
	for d := range t.up {
		_, had := before.Addresses[d]
		_, has := next.Addresses[d]
		switch {
		case has && !had:
			c.notify(d, (*change).markConnected)
		case had && !has:
			c.notify(d, (*change).markLost)
		case has && next.Line != before.Line:
			c.notify(d, (*change).markHeartbeat)
		}
	}
	t.mu.Unlock()
	t.wakeDialer()
}

// SetHosting records the chat's Raft leader (hosting) and Raft voters (council). This device announces the leader
// in its heartbeats.
//
// near lists the peers to dial with priority; nil means all.
func (c *Chat) SetHosting(hosting *wire.Hosting, council, near []demes.DeviceID) {
	t := c.table
	t.mu.Lock()
	changed := claimOf(hosting) != claimOf(c.hosting) || !slices.Equal(council, c.council) || !slices.Equal(near, c.near)
	if changed {
		c.hosting, c.council, c.near = hosting, council, near
	}
	t.mu.Unlock()
	if changed {
		t.wakeDialer()
	}
}

// isNear reports whether d is among the devices that the chat needs to connect to promptly. table.mu must be held.
func (c *Chat) isNear(d demes.DeviceID) bool { return c.near == nil || slices.Contains(c.near, d) }

// Connected returns the chat's peers that are currently connected.
func (c *Chat) Connected() map[demes.DeviceID]bool {
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	out := map[demes.DeviceID]bool{}
	for d := range c.table.up {
		if _, contact := c.contacts.Addresses[d]; contact {
			out[d] = true
		}
	}
	return out
}

// notifyIfContact notifies the chat that the connection to d has changed, if d is one of the chat's peers. The
// callback sets flags for what has changed. table.mu must be held.
func (c *Chat) notifyIfContact(d demes.DeviceID, what func(*change)) {
	if _, contact := c.contacts.Addresses[d]; contact {
		c.notify(d, what)
	}
}

// notify queues a notification that the connection to d has changed, and wakes the chat. The callback sets flags
// for what has changed. table.mu must be held.
func (c *Chat) notify(d demes.DeviceID, what func(*change)) {
	if c.changes == nil {
		c.changes = map[demes.DeviceID]*change{}
	}
	if c.changes[d] == nil {
		c.changes[d] = &change{}
	}
	what(c.changes[d])
	c.wake()
}

// expectedInterval returns the time, in ms, that this chat should expect between heartbeats from device d. It
// returns 0 before the first heartbeat. table.mu must be held.
func (c *Chat) expectedInterval(l *link, d demes.DeviceID) uint32 {
	if l.interval == 0 {
		return 0
	}
	// Faster heartbeats requested by another chat must not shorten this chat's timeouts.
	return max(l.interval, c.heartbeatInterval(d))
}

// Beats returns the heartbeats received from the chat's Raft voters since the last call, oldest first. Heartbeats
// do not wake the chat, so it must call Beats before suspecting a voter of failure.
func (c *Chat) Beats() (beats []Beat) {
	t := c.table
	t.mu.Lock()
	defer t.mu.Unlock()
	// The chat is polling again, so cancel the wakeup for late heartbeats that EnterIdle set up.
	c.idle = false
	if c.beats == t.beats {
		return nil
	}
	for _, d := range c.council {
		_, contact := c.contacts.Addresses[d]
		untold := c.changes[d] != nil && c.changes[d].connected // the chat must learn of the connection first
		if l := t.up[d]; l != nil && contact && !untold {
			beats = c.appendBeats(beats, d, l.beats)
		}
	}
	c.beats = t.beats
	slices.SortStableFunc(beats, func(a, b Beat) int { return cmp.Compare(a.At, b.At) })
	return beats
}

// appendBeats appends to beats the heartbeats in the peer's buffer (all) that this chat has not read yet. table.mu
// must be held.
func (c *Chat) appendBeats(beats []Beat, from demes.DeviceID, all []arrival) []Beat {
	first := len(all)
	for first > 0 && all[first-1].number > c.beats {
		first--
	}
	// Downsample the heartbeats to the interval that this chat requested.
	for i, a := range all[first:] {
		interval := max(a.interval, c.heartbeatInterval(from))
		if i == 0 || a.interval != all[first+i-1].interval || a.at >= beats[len(beats)-1].At+int64(interval-a.interval/2) {
			beats = append(beats, Beat{From: from, IntervalMs: interval, At: a.at, Hosting: a.hosts[c.id]})
		}
	}
	return beats
}

// Changes returns the changes to the chat's peer connections since the last call, such as connects and
// disconnects. The caller should treat them as more recent than any heartbeat it has already read with the Beats
// method.
func (c *Chat) Changes() (out []Change) {
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	for d, marks := range c.changes {
		if *marks != (change{}) {
			out = append(out, c.buildChange(d, marks))
		}
	}
	c.changes = nil
	return out
}

// buildChange describes what has changed about the connection to d, from the dirty flags in marks and the
// connection's current state. table.mu must be held.
func (c *Chat) buildChange(d demes.DeviceID, marks *change) Change {
	out := Change{Device: d, Lost: marks.lost, Foreign: marks.foreign, Reached: marks.reached, Connected: marks.connected, Former: c.contacts.Former[d]}
	l := c.table.up[d]
	if l == nil {
		return out
	}
	if marks.connected || marks.heartbeat {
		out.IntervalMs, out.Hosting = c.expectedInterval(l, d), l.hosts[c.id]
	}
	if sample, known := l.meter.Report(); known && (marks.connected || marks.measured) {
		out.Latency = &sample
	}
	if c.contacts.Keepers[d] && (marks.connected || marks.found) {
		out.Addresses = l.addresses
	}
	return out
}
