package links

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/wire"
)

// Chat is one chat's side of the table: here it says what it wants of the
// connections, and asks what is new.
type Chat struct {
	table *Table
	id    demes.ChatID
	wake  func()

	// Guarded by table.mu.
	contacts Contacts
	hosting  *wire.Hosting
	council  []demes.DeviceID
	wish     wire.Pace
	near     []demes.DeviceID           // whom to reach soon; nil: all contacts
	needless []demes.DeviceID           // to whom it needs no link, sorted
	aloneAt  int64                      // Mono ms since when nobody of the council is connected; 0: somebody is
	changes  map[demes.DeviceID]*change // what the chat has not been told yet
	beats    uint64                     // number of the last beat that it has looked at
	resting  bool                       // it wants to be woken when a beat is late
}

// Contacts are the devices that a chat wants to be connected to.
type Contacts struct {
	Addresses map[demes.DeviceID][]string
	Keepers   map[demes.DeviceID]bool // of these, those that have no keys, and so no files
	Former    map[demes.DeviceID]bool // of these, those that are no longer members: they may connect, but are not dialled
	Invites   []wire.OpenInvite       // whose holders may look for this device
	Line      uint64                  // of the chat; after a change of it, hosts are reported again
}

// Beat is one beat of a council member.
type Beat struct {
	From       demes.DeviceID
	IntervalMs uint32
	At         int64         // Mono ms when it arrived
	Hosting    *wire.Hosting // whom the device follows as host of this chat; nil: nobody
}

// Change is what is new about the connection to one device, in the order of the fields.
type Change struct {
	Device     demes.DeviceID
	Lost       bool          // the connection that the chat knew has ended
	Foreign    demes.Release // no connection can be set up: it speaks another protocol; empty: nothing new
	Reached    bool          // it is there, but may refuse this device
	Connected  bool          // there is a new one
	Former     bool          // the device is no longer a member
	IntervalMs uint32        // of its beats; 0: they say nothing new
	Hosting    *wire.Hosting // whom it follows as host of this chat; nil: nobody
	Latency    *centrality.Sample
	Places     []string // where a keeper says that it can be dialled; nil: nothing new
}

// change marks what a chat has to be told about one device. The facts themselves
// are read from the table when the chat asks.
type change struct {
	lost, reached, connected, heard, measured, found bool
	foreign                                          demes.Release // the table has no link for such a device
}

func (c *change) connect() { c.connected = true }
func (c *change) hear()    { c.heard = true }
func (c *change) measure() { c.measured = true }
func (c *change) find()    { c.found = true }

// lose cancels a connection that the chat was not told of.
func (c *change) lose() {
	*c = change{lost: c.lost || !c.connected, reached: c.reached, foreign: c.foreign}
}

// Chat adds a chat to the table. wake is called when Changes has something to
// tell; it must not block.
func (t *Table) Chat(id demes.ChatID, wake func()) *Chat {
	c := &Chat{table: t, id: id, wake: wake, wish: wire.Pace{Others: wire.SlowBeat}}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.chats = append(t.chats, c)
	return c
}

// Close removes the chat from the table: nothing is kept up for it any more.
func (c *Chat) Close() {
	t := c.table
	t.mu.Lock()
	c.council = nil
	c.setWish(wire.Pace{Others: wire.SlowBeat})
	t.chats = slices.DeleteFunc(t.chats, func(other *Chat) bool { return other == c })
	t.mu.Unlock()
	t.wakeDialer()
}

// SetContacts says whom the chat wants to be connected to. Devices that are connected
// already are reported as new connections, and those not wanted any more as lost.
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
			c.note(d, (*change).connect)
		case had && !has:
			c.note(d, (*change).lose)
		case has && next.Line != before.Line:
			c.note(d, (*change).hear)
		}
	}
	t.mu.Unlock()
	t.wakeDialer()
}

// SetHosting says whom this device follows as host of the chat, which its beats tell
// the members, which devices are on the council with it, and which ones it has to reach
// soon (nil: all).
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

// isNear needs table.mu.
func (c *Chat) isNear(d demes.DeviceID) bool { return c.near == nil || slices.Contains(c.near, d) }

// Connected returns the contacts that are connected now.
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

// tell notes a change and wakes the chat, if the device is one of its contacts. It
// needs table.mu.
func (c *Chat) tell(d demes.DeviceID, what func(*change)) {
	if _, contact := c.contacts.Addresses[d]; contact {
		c.note(d, what)
	}
}

// note needs table.mu.
func (c *Chat) note(d demes.DeviceID, what func(*change)) {
	if c.changes == nil {
		c.changes = map[demes.DeviceID]*change{}
	}
	if c.changes[d] == nil {
		c.changes[d] = &change{}
	}
	what(c.changes[d])
	c.wake()
}

// interval returns the time between the beats of a device, as this chat wants them: 0 until
// the first has come. Another chat may want more beats. If this one expected them as well, it
// would notice their absence sooner, and so have to look more often. It needs table.mu.
func (c *Chat) interval(l *link, d demes.DeviceID) uint32 {
	if l.interval == 0 {
		return 0
	}
	return max(l.interval, c.pace(d))
}

// Beats returns the beats of council members that arrived since the last call, oldest first. A beat
// wakes no chat: it only says that nothing has to be done. Whoever would suspect its sender does so at
// a deadline, and counts the beats that came until then first.
func (c *Chat) Beats() (beats []Beat) {
	t := c.table
	t.mu.Lock()
	defer t.mu.Unlock()
	c.resting = false
	if c.beats == t.beats {
		return nil
	}
	for _, d := range c.council {
		_, contact := c.contacts.Addresses[d]
		untold := c.changes[d] != nil && c.changes[d].connected // the chat is told of the connection first
		if l := t.up[d]; l != nil && contact && !untold {
			beats = c.appendBeats(beats, d, l.beats)
		}
	}
	c.beats = t.beats
	slices.SortStableFunc(beats, func(a, b Beat) int { return cmp.Compare(a.At, b.At) })
	return beats
}

// appendBeats appends the new beats of a device, except for those that only another chat wanted. It
// needs table.mu.
func (c *Chat) appendBeats(beats []Beat, from demes.DeviceID, all []arrival) []Beat {
	first := len(all)
	for first > 0 && all[first-1].number > c.beats {
		first--
	}
	for i, a := range all[first:] {
		interval := max(a.interval, c.pace(from))
		if i == 0 || a.interval != all[first+i-1].interval || a.at >= beats[len(beats)-1].At+int64(interval-a.interval/2) {
			beats = append(beats, Beat{From: from, IntervalMs: interval, At: a.at, Hosting: a.hosts[c.id]})
		}
	}
	return beats
}

// Changes returns what is new about the contacts since the last call. Beats that were
// returned before are older than all of it.
func (c *Chat) Changes() (out []Change) {
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	for d, marks := range c.changes {
		if *marks != (change{}) {
			out = append(out, c.read(d, marks))
		}
	}
	c.changes = nil
	return out
}

// read fills in a change from the table. It needs table.mu.
func (c *Chat) read(d demes.DeviceID, marks *change) Change {
	out := Change{Device: d, Lost: marks.lost, Foreign: marks.foreign, Reached: marks.reached, Connected: marks.connected, Former: c.contacts.Former[d]}
	l := c.table.up[d]
	if l == nil {
		return out
	}
	if marks.connected || marks.heard {
		out.IntervalMs, out.Hosting = c.interval(l, d), l.hosts[c.id]
	}
	if sample, known := l.meter.Report(); known && (marks.connected || marks.measured) {
		out.Latency = &sample
	}
	if c.contacts.Keepers[d] && (marks.connected || marks.found) {
		out.Places = l.places
	}
	return out
}
