// Package links tracks which devices are connected and which connections each chat needs, and configures the
// transport accordingly.
//
// Connection state is stored once, in Table. The transport writes to it, and each chat polls for what has changed
// since its last call (Chat.Changes), so no change can be lost in a full queue.
//
//	transport ─▶ Table ─▶ Chat.Changes ─▶ a chat's goroutine
//	a chat's goroutine ─▶ Chat ─▶ Table ─▶ Dialer ─▶ transport
package links

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// maxReachedAddresses limits the addresses remembered per device.
const maxReachedAddresses = 8

// Table holds the currently connected devices; nothing else in the node stores this state. The transport calls its
// methods Connected, Found, Disconnected, Beat and Delay.
type Table struct {
	self demes.DeviceID
	now  func() demes.Now
	wake chan struct{} // wakes the dialer; holds a token

	begun atomic.Uint64 // number of links established so far; written under mu

	overload overload

	mu      sync.Mutex
	up      map[demes.DeviceID]*link
	chats   []*Chat                     // oldest first
	beats   uint64                      // number of heartbeats received, on all links
	reached map[demes.DeviceID][]string // addresses at which devices were reached since the dialer's last plan
	wanted  map[demes.DeviceID]int64    // Mono ms until which a device is dialled with priority, regardless of the chats' needs
	asleep  map[demes.DeviceID]int      // number of chats that report the link to a device as sleeping
}

// link is the state of the connection to one device.
type link struct {
	number    uint64                         // Table.begun when the link was established
	addresses []string                       // the addresses that the device advertises, best first
	interval  uint32                         // its heartbeat interval in ms; 0 until the first heartbeat
	list      []*wire.Hosting                // the hosts it follows, from its last heartbeat
	hosts     map[demes.ChatID]*wire.Hosting // list indexed by chat; immutable
	beats     []arrival                      // the last maxBeats, oldest first
	lateTimer *time.Timer                    // fires when a heartbeat is late; nil if no idle chat depends on this link
	meter     centrality.Meter
}

// maxBeats limits the heartbeats that a link buffers for chats. At the fastest rate it covers more than the five
// seconds that a chat sleeps at most, unless the chat is idle.
const maxBeats = 64

// arrival is a heartbeat received on a link.
type arrival struct {
	number   uint64 // sequence number across all links
	at       int64  // Mono ms
	interval uint32
	hosts    map[demes.ChatID]*wire.Hosting
}

// claim is the host (leader) that a device's heartbeats name for one chat, in comparable form.
type claim struct {
	host       demes.DeviceID
	line, term uint64
	head       demes.Head // of a council member
	watched    bool
}

func claimOf(h *wire.Hosting) claim {
	return claim{wire.Device(h.GetHost()), h.GetLine(), h.GetTerm(), wire.GetHead(h.GetHead()), h.GetWatched()}
}

// NewTable returns an empty connection table for the device self.
func NewTable(self demes.DeviceID, now func() demes.Now) *Table {
	return &Table{
		self: self, now: now, wake: make(chan struct{}, 1),
		up: map[demes.DeviceID]*link{}, reached: map[demes.DeviceID][]string{}, wanted: map[demes.DeviceID]int64{},
		asleep: map[demes.DeviceID]int{}, overload: overload{dials: newThrottle(), visits: newThrottle()},
	}
}

// wakeDialer signals the dialer goroutine to recompute which connections the chats need. It does not block.
func (t *Table) wakeDialer() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// Count returns how many devices are connected.
func (t *Table) Count() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.up)
}

// IsUp reports whether a device is connected.
func (t *Table) IsUp(d demes.DeviceID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.up[d] != nil
}

// IsDialled reports whether some chat connects to a device, which therefore may know this device's address.
func (t *Table) IsDialled(d demes.DeviceID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.chats, func(c *Chat) bool {
		_, isContact := c.contacts.Addresses[d]
		return isContact && !c.contacts.Former[d] && !c.contacts.Borrowed[d]
	})
}

// A Moment is a logical timestamp that advances whenever a connection is established.
type Moment uint64

// Moment returns a logical timestamp that advances with each new connection. Pass it to IsNewSince to detect later
// connections.
func (t *Table) Moment() Moment { return Moment(t.begun.Load()) }

// IsNewSince reports whether the current connection to d was established after the given logical timestamp. It
// returns false if d is not connected.
func (t *Table) IsNewSince(d demes.DeviceID, then Moment) bool {
	if t.Moment() == then {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.up[d] != nil && t.up[d].number > uint64(then)
}

// wantTTL is how long a device is dialled with priority after Want, in milliseconds.
const wantTTL = 60_000

// Want asks for device to be dialled with high priority for the next wantTTL ms. Without this, members of a large
// chat can take a long time to connect to each other.
func (t *Table) Want(device demes.DeviceID) {
	t.mu.Lock()
	_, already := t.wanted[device]
	t.wanted[device] = t.now().Mono + wantTTL
	t.mu.Unlock()
	if !already {
		t.wakeDialer()
	}
}

// awaitPollInterval is how often Await checks for the connection.
const awaitPollInterval = 20 * time.Millisecond

// Await requests a connection to device and blocks until it is up. It returns false if ctx ends first.
func (t *Table) Await(ctx context.Context, device demes.DeviceID) bool {
	for !t.IsUp(device) {
		t.Want(device)
		if !timing.Sleep(ctx, awaitPollInterval) {
			return false
		}
	}
	return true
}

// Connected records a new connection to device, replacing any earlier one, and notifies the device's chats.
// addresses lists where the device was reached.
func (t *Table) Connected(device demes.DeviceID, addresses []string) {
	t.mu.Lock()
	if t.up[device] != nil {
		t.notifyChats(device, (*change).markLost)
	}
	t.up[device] = &link{number: t.begun.Add(1)}
	if len(addresses) > 0 {
		t.recordAddresses(device, addresses)
	}
	t.notifyChats(device, (*change).markConnected)
	t.mu.Unlock()
	t.wakeDialer()
}

// Found records the dial addresses that a connected device advertises, best first.
func (t *Table) Found(device demes.DeviceID, addresses []string) {
	t.mu.Lock()
	t.recordAddresses(device, addresses)
	if l := t.up[device]; l != nil {
		l.addresses = t.reached[device]
		for _, c := range t.chats {
			if c.contacts.Keepers[device] { // a keeper cannot announce its addresses to the members itself
				c.notify(device, (*change).markFound)
			}
		}
	}
	t.mu.Unlock()
	t.wakeDialer()
}

// recordAddresses queues the addresses at which device was reached, for the dialer to persist. t.mu must be held.
func (t *Table) recordAddresses(device demes.DeviceID, addresses []string) {
	t.reached[device] = slices.Clone(addresses[:min(len(addresses), maxReachedAddresses)])
}

// Disconnected removes the connection to device and notifies the chats that include it.
func (t *Table) Disconnected(device demes.DeviceID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.up[device] != nil {
		delete(t.up, device)
		t.notifyChats(device, (*change).markLost)
		t.wakeDialer()
	}
}

// Reached notifies the chats that include the given device that it responded to a dial. This shows that the device
// is online, even if it then refuses the connection.
func (t *Table) Reached(device demes.DeviceID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.notifyChats(device, func(c *change) { c.reached = true })
}

// Foreign records that device runs a software release with an incompatible protocol, so that no connection is
// possible. It notifies the chats that include the device.
func (t *Table) Foreign(device demes.DeviceID, release demes.Release) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.notifyChats(device, func(c *change) { c.foreign = release })
}

// Beat buffers a heartbeat received from a peer until the chats poll for it. hosting lists, per chat, the Raft
// leader that the peer follows.
func (t *Table) Beat(from demes.DeviceID, intervalMs uint32, hosting []*wire.Hosting) {
	now := t.now().Mono
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.up[from]
	if l == nil {
		return
	}
	first := l.interval == 0
	l.interval = intervalMs
	// Wake a chat only if the peer's leader for it has changed, or this is the connection's first heartbeat.
	t.setHosting(from, l, hosting)
	if first {
		t.notifyChats(from, (*change).markHeartbeat)
	}
	if len(l.beats) == maxBeats {
		l.beats = l.beats[1:]
	}
	t.beats++
	l.beats = append(l.beats, arrival{number: t.beats, at: now, interval: intervalMs, hosts: l.hosts})
	t.resetLateTimer(from, l, now)
}

// setHosting stores which Raft leader a peer follows in each chat, as listed in the peer's heartbeat. It notifies
// each chat whose entry has changed. t.mu must be held.
func (t *Table) setHosting(from demes.DeviceID, l *link, hosting []*wire.Hosting) {
	if slices.Equal(hosting, l.list) {
		return // the common case
	}
	before := l.hosts
	l.list, l.hosts = hosting, make(map[demes.ChatID]*wire.Hosting, len(hosting))
	for _, h := range hosting {
		l.hosts[demes.ChatID(wire.HashOf(h.GetChat()))] = h
	}
	for _, c := range t.chats {
		now, hosts := l.hosts[c.id]
		was, hosted := before[c.id]
		if hosts != hosted || claimOf(now) != claimOf(was) {
			c.notifyIfContact(from, (*change).markHeartbeat)
		}
	}
}

// Delay records a round-trip time sample, or a lost probe, for the connection to a device.
func (t *Table) Delay(to demes.DeviceID, rttMs float64, lost, relayed bool) {
	now := t.now().Mono
	t.mu.Lock()
	defer t.mu.Unlock()
	if lost {
		rttMs = math.Inf(1)
	}
	l := t.up[to]
	if l == nil {
		return
	}
	if _, measured := l.meter.Report(); measured && t.isAsleep(to) {
		return // samples from a sleeping link measure the device's wake-up time
	}
	hurried := l.meter.WantsFastProbes()
	if l.meter.Probe(now, rttMs, relayed) {
		t.notifyChats(to, (*change).markMeasured)
	}
	if hurried != l.meter.WantsFastProbes() {
		t.wakeDialer()
	}
}

// notifyChats reports a change in a device's connection to every chat that includes the device. The callback sets
// flags for what has changed. t.mu must be held.
func (t *Table) notifyChats(device demes.DeviceID, mark func(*change)) {
	for _, c := range t.chats {
		c.notifyIfContact(device, mark)
	}
}
