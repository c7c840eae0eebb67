package links

import (
	"bytes"
	"cmp"
	"encoding/base32"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Network is the subset of node.Transport that the Dialer configures.
type Network interface {
	SetPeers(peers map[demes.DeviceID][]string)
	SetHosting(to demes.DeviceID, hosting []*wire.Hosting)
	SetBeatInterval(to demes.DeviceID, intervalMs uint32)
	SetRosters(rosters []wire.Roster)
	SetNeeds(needs map[demes.DeviceID]wire.Need)
	SetRendezvous(names []string)
	SetInvites(open []wire.OpenInvite)
}

// Dialer configures the transport from the chats' needs: which peers to connect to, and the content and interval
// of heartbeats. It runs whenever the table changes.
type Dialer struct {
	table   *Table
	network Network
	quit    chan struct{}
	done    chan struct{}

	// The settings last passed to the transport. Only the dialer's goroutine uses them.
	peers      map[demes.DeviceID][]string
	hosting    map[demes.DeviceID][]*wire.Hosting
	intervals  map[demes.DeviceID]uint32
	rendezvous []string
	invites    []wire.OpenInvite
	rosters    []wire.Roster
	needs      map[demes.DeviceID]wire.Need

	addresses *Addresses
}

// NewDialer starts a goroutine that configures the transport to connect to the peers of every chat in table. Close
// stops it.
func NewDialer(table *Table, network Network, addresses *Addresses) *Dialer {
	d := &Dialer{
		table: table, network: network, quit: make(chan struct{}), done: make(chan struct{}),
		intervals: map[demes.DeviceID]uint32{}, addresses: addresses,
	}
	go d.run()
	return d
}

// Close stops the dialer's goroutine and waits for it to exit.
func (d *Dialer) Close() {
	close(d.quit)
	<-d.done
}

func (d *Dialer) run() {
	defer close(d.done)
	quiet := time.NewTimer(time.Hour) // fires when a deadline in the plan expires
	quiet.Stop()
	defer quiet.Stop()
	for {
		select {
		case <-d.quit:
			d.addresses.save(math.MaxInt64)
			return
		case <-d.table.wake:
		case <-quiet.C:
		}
		if left := d.update(); left > 0 {
			quiet.Reset(time.Duration(left) * time.Millisecond)
		} else {
			quiet.Stop()
		}
	}
}

// update recomputes the transport configuration that the chats need, and applies the settings that changed. It
// returns the milliseconds until it must run again, or 0 if there is no deadline.
func (d *Dialer) update() (left int64) {
	p := d.table.plan()
	delete(p.peers, d.table.self)
	delete(p.shared, d.table.self)
	d.addresses.update(p.reached, p.peers)
	d.setRendezvous(p.shared)
	d.setInvites(p.invites)
	d.setRosters(p.rosters)
	d.setIntervals(p) // first, because it also determines who is dialled last
	d.setNeeds(p.needs)
	d.setPeers(p)
	d.setHosting(p.hosting)
	if left := d.addresses.save(d.table.now().Mono); left > 0 {
		p.replanWithin(left)
	}
	return p.left
}

// plan is the transport configuration that all chats together require.
type plan struct {
	peers     map[demes.DeviceID][]string        // members to be connected to, with the addresses that the chats know
	former    map[demes.DeviceID]bool            // former members who may connect
	hosting   map[demes.DeviceID][]*wire.Hosting // the hosts to announce in heartbeats to each device
	intervals map[demes.DeviceID]uint32          // the heartbeat interval for each device, in ms
	shared    map[demes.DeviceID]demes.ChatID    // the chat by which two devices find each other on the local network
	invites   []wire.OpenInvite
	rosters   []wire.Roster
	needs     map[demes.DeviceID]wire.Need
	reached   map[demes.DeviceID][]string // where devices were reached since the last plan
	left      int64                       // ms until the plan must be recomputed; 0 if there is no deadline
}

// plan computes the combined transport configuration for all chats: peers to dial, heartbeat intervals and
// discovery settings.
func (t *Table) plan() plan {
	p := plan{
		peers: map[demes.DeviceID][]string{}, former: map[demes.DeviceID]bool{}, hosting: map[demes.DeviceID][]*wire.Hosting{},
		intervals: map[demes.DeviceID]uint32{}, shared: map[demes.DeviceID]demes.ChatID{},
	}
	now := t.now().Mono
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.chats {
		p.addContacts(c, p.advertisesOnLAN(c, now))
		p.addIntervals(c)
		p.rosters = append(p.rosters, c.roster())
	}
	// Apply the requests for priority dialling, and drop those that have expired.
	for d, until := range t.wanted {
		if _, contact := p.peers[d]; !contact || until <= now {
			delete(t.wanted, d)
			continue
		}
		if t.up[d] == nil {
			p.capInterval(d, wire.SlowBeat)
		}
		p.replanWithin(until - now)
	}
	p.needs = t.needs()
	// Move the newly learned peer addresses into the plan, for the dialer to persist.
	p.reached, t.reached = t.reached, map[demes.DeviceID][]string{}
	return p
}

// lanDiscoveryDelay is how long a member of a large chat must be without the host before it looks for others on
// the local network, in milliseconds.
const lanDiscoveryDelay = 2_000

// advertisesOnLAN reports whether this device should take part in LAN discovery for chat c. Discovery is costly,
// so it is limited to Raft voters and to members that cannot reach a voter. now is in monotonic ms.
func (p *plan) advertisesOnLAN(c *Chat, now int64) bool {
	t := c.table
	if c.contacts.IsHidden {
		return false
	}
	// Every participant responds to each query and receives all responses. So only a voter always takes part. Another
	// member does so after lanDiscoveryDelay without a connection to a voter.
	if slices.Contains(c.council, t.self) || len(c.council) == 0 {
		return true
	}
	if slices.ContainsFunc(c.council, func(d demes.DeviceID) bool { return t.up[d] != nil }) {
		c.aloneAt = 0
		return false
	}
	if c.aloneAt == 0 {
		c.aloneAt = now
	}
	left := c.aloneAt + lanDiscoveryDelay - now
	if left > 0 {
		p.replanWithin(left)
	}
	return left <= 0
}

// addContacts adds the peers of chat c to p, the planned transport configuration. It also adds the chat's active
// invites and its Raft leader, which the transport announces. If inLAN is true, the peers are also searched for on
// the local network.
func (p *plan) addContacts(c *Chat, inLAN bool) {
	p.invites = append(p.invites, c.contacts.Invites...)
	for d, addresses := range c.contacts.Addresses {
		if c.hosting != nil { // former members too: only a host can notify them of their removal
			p.hosting[d] = append(p.hosting[d], c.hostingFor(d))
		}
		if c.contacts.Borrowed[d] {
			continue
		}
		if c.contacts.Former[d] {
			p.former[d] = true
			continue
		}
		p.peers[d] = append(p.peers[d], wire.WithoutRequest(addresses)...)
		if !inLAN || wire.IsRequest(addresses) { // that device does not advertise this chat
			continue
		}
		// Both devices choose the lowest id of the chats that they share.
		if had, any := p.shared[d]; !any || slices.Compare(c.id[:], had[:]) < 0 {
			p.shared[d] = c.id
		}
	}
}

// addIntervals lowers the planned heartbeat interval of each of the chat's peers to the interval that the chat
// needs.
func (p *plan) addIntervals(c *Chat) {
	for d := range c.contacts.Addresses {
		p.capInterval(d, min(c.heartbeatInterval(d), c.probeInterval(d)))
	}
}

// capInterval lowers the planned heartbeat interval for d to at most interval ms.
func (p *plan) capInterval(d demes.DeviceID, interval uint32) {
	if had, any := p.intervals[d]; !any || interval < had {
		p.intervals[d] = interval
	}
}

// replanWithin ensures that the transport configuration is recomputed within the given number of milliseconds.
func (p *plan) replanWithin(left int64) {
	if p.left == 0 || left < p.left {
		p.left = left
	}
}

// setPeers gives the transport the peers to dial and their addresses, if these have changed. The addresses at
// which a peer was last reached come first. Former members are listed without addresses, so that they may connect
// but are not dialled.
func (d *Dialer) setPeers(p plan) {
	for peer := range p.peers {
		p.peers[peer] = d.addresses.dialAddresses(peer, p.peers[peer])
	}
	for peer := range p.former {
		if _, member := p.peers[peer]; !member {
			p.peers[peer] = nil
		}
	}
	if maps.EqualFunc(d.peers, p.peers, slices.Equal) && d.peers != nil {
		return
	}
	d.peers = p.peers
	d.network.SetPeers(maps.Clone(p.peers))
}

// setHosting configures which Raft leaders the transport announces in its heartbeats to each peer. A peer learns
// only the leaders of the chats that it shares with this device.
func (d *Dialer) setHosting(hosting map[demes.DeviceID][]*wire.Hosting) {
	for to := range d.hosting {
		if len(hosting[to]) == 0 {
			d.network.SetHosting(to, nil)
		}
	}
	for to, list := range hosting {
		slices.SortFunc(list, func(a, b *wire.Hosting) int { return slices.Compare(a.GetChat(), b.GetChat()) })
		same := slices.EqualFunc(d.hosting[to], list, func(a, b *wire.Hosting) bool {
			return slices.Equal(a.GetChat(), b.GetChat()) && claimOf(a) == claimOf(b)
		})
		if !same {
			d.network.SetHosting(to, list)
		}
	}
	d.hosting = hosting
}

// setIntervals gives the transport the heartbeat interval of each peer whose interval has changed or that has just
// connected.
func (d *Dialer) setIntervals(p plan) {
	for to := range p.peers {
		interval := p.intervals[to]
		if _, connected := p.reached[to]; connected || d.intervals[to] != interval {
			d.intervals[to] = interval
			d.network.SetBeatInterval(to, interval)
		}
	}
	for to := range d.intervals {
		if _, still := p.peers[to]; !still {
			delete(d.intervals, to)
		}
	}
}

// setRendezvous sets the names that this device advertises for LAN discovery, one for each distinct chat in the
// given map. The map gives, for each peer, a chat that it has in common with this device.
func (d *Dialer) setRendezvous(shared map[demes.DeviceID]demes.ChatID) {
	unique := map[string]bool{}
	for _, id := range shared {
		unique[rendezvousName(id)] = true
	}
	rendezvous := slices.Sorted(maps.Keys(unique))
	if !slices.Equal(rendezvous, d.rendezvous) {
		d.rendezvous = rendezvous
		d.network.SetRendezvous(slices.Clone(rendezvous))
	}
}

// rendezvousName returns a chat's name for local-network discovery. It is a hash of the chat ID, so only current
// and former members can identify the chat.
func rendezvousName(id demes.ChatID) string {
	sum := demes.Sum(append([]byte("demes local network\x00"), id[:]...))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:]))[:15]
}

// setInvites passes the open invites to the transport, so that invitees can discover this device. They are sorted
// newest first, and passed only if they have changed.
func (d *Dialer) setInvites(invites []wire.OpenInvite) {
	slices.SortFunc(invites, func(a, b wire.OpenInvite) int {
		return cmp.Or(cmp.Compare(b.NotAfter, a.NotAfter), bytes.Compare(a.Key[:], b.Key[:]))
	})
	if slices.Equal(invites, d.invites) {
		return
	}
	d.invites = invites
	d.network.SetInvites(slices.Clone(invites))
}
