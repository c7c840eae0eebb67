// Package call is one device's state machine for the voice and video call of one chat (spec/contents.md#calls).
//
// It uses no consensus. Each device announces its presence, picks its own forwarder (the device that relays its
// packets to the others), and accepts packets over any route. So a call needs no quorum, and survives the
// departure of any participant.
//
//	participants         presence.go, roster.go, participation.go, notice.go, view.go
//	forwarder selection  route.go, link.go
//	outgoing media       send.go, keys.go, packet.go
//	browsers             pairs.go
//	incoming media       forward.go, receive.go
//	congestion control   rate.go, shares.go, pacer.go, outlet.go, files.go
//
// The package is pure. The caller gives it the time with each input, and calls Tick at Deadline.
package call

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// All times are in milliseconds, and all rates in bits per second.
const (
	tickInterval        = 50    // while this device is in the call, or forwards
	browserTickInterval = 250   // the same in a browser, which handles no packets
	idleTickInterval    = 1_000 // while it only knows of the call
	planInterval        = 100   // between two updates of the rates
	// stallThreshold is how late a tick must be to show that this device itself was stalled.
	stallThreshold = 150
)

// World performs the side effects of a call. Its methods must neither block nor call back into the Call.
type World interface {
	// SendPresence sends a presence to a device. Presences arrive in order.
	SendPresence(to demes.DeviceID, p *wire.CallPresence)
	// Send sends a datagram, which may be lost and must not be modified. Urgent packets overtake the others.
	Send(to demes.DeviceID, packet []byte, urgent bool)
	// Want requests a connection to a device soon.
	Want(device demes.DeviceID)
	// LimitFiles sets the rate limits of all file transfers of this node, and returns the total file bytes sent and
	// received.
	LimitFiles(up, down int) (sent, got int64)

	// Play delivers a media packet of another device to the user, at most once.
	Play(from Session, m Media)
	// WantKeyFrame requests a key frame from the user's video encoder.
	WantKeyFrame()
	// SetVideoRate sets the target bitrate of the user's video encoder.
	SetVideoRate(rate int)
	// RecordStep appends a step (joined, declined, ended) to the call's message in the chat.
	RecordStep(message demes.EventID, step *wire.CallStep)
}

// Config holds the identity and dependencies of a Call.
type Config struct {
	Chat    demes.ChatID
	Self    demes.DeviceID
	World   World
	Rand    func() uint64 // must be unpredictable, and never repeat: keys depend on it
	Browser bool          // this device takes part only in pairs
	Planted planted.Bugs
}

// Room is the state of the chat that a call depends on.
type Room struct {
	Members map[demes.DeviceID]Member // includes this device and the keepers, excludes former members
	Epoch   Epoch
	Power   demes.Power
	Pair    bool          // the chat has exactly two people
	Quiet   bool          // it must not ring
	Pushed  demes.EventID // this device's call that the chat's server has pushed to a closed browser
}

// Member is a device of the chat.
type Member struct {
	Account            demes.AccountID
	Name               string
	Keeper, Asleep     bool
	Connected, Relayed bool
}

// Call is the call of one chat, whether this device is in it or not.
type Call struct {
	cfg   Config
	world World
	now   int64
	keys  keys
	out   outlet

	roster

	participation
	presenceSentAt map[demes.DeviceID]int64 // when a presence was last sent to each member
	route
	own       source
	sender    sender
	files     struct{ up, down fileRate }
	tickAt    int64
	plannedAt int64
}

// New returns a call without participants. Call SetRoom before any other method.
func New(cfg Config) *Call {
	return &Call{cfg: cfg, world: cfg.World, roster: roster{self: cfg.Self}, out: outlet{chat: cfg.Chat, world: cfg.World}, presenceSentAt: map[demes.DeviceID]int64{}}
}

// SetRoom updates the chat's members and keys. Devices that are no longer in the chat are dropped from the call.
func (c *Call) SetRoom(now int64, room Room) {
	c.now = now
	_, in := room.Members[c.self]
	if !in && c.IsActive() { // while the old member list is still there to notify
		c.end(demes.CallOut)
		c.lingerUntil = 0
	}
	c.room = room
	if !c.cfg.Planted.Has(planted.StaleCallKey) || len(c.keys.epochs) == 0 {
		c.keys.set(now, room.Epoch)
	}
	c.dropPeers(func(p *peer) bool {
		m, stays := room.Members[p.device]
		unreachable := !m.Connected && !c.IsActive()
		return !in || !stays || unreachable
	})
	for d := range c.presenceSentAt {
		if !room.Members[d].Connected {
			delete(c.presenceSentAt, d)
		}
	}
}

// Deadline returns the time at which Tick must next be called.
func (c *Call) Deadline() int64 {
	at := c.tickAt
	if c.out.bundlesAt != 0 {
		at = min(at, c.out.bundlesAt)
	}
	for _, p := range c.peers {
		if due, waits := p.pacer.nextSendAt(p.rate.allowed); waits {
			at = min(at, due)
		}
	}
	return at
}

// Tick sends the queued audio bundles and paced video, and runs the periodic tasks if their interval has elapsed.
func (c *Call) Tick(now int64) {
	c.now = now
	c.out.sendBundles(now, c.peers)
	if now >= c.tickAt {
		c.runPeriodicTasks(now-c.tickAt > stallThreshold)
	}
	for _, p := range c.peers {
		c.out.drain(c.now, p, c.IsActive())
	}
}

// runPeriodicTasks expires keys and peers, selects the forwarder, updates the rates, and sends heartbeats, repair
// requests and presences. If this device was stalled (stoodStill), it has unread input, so no peer is timed out.
func (c *Call) runPeriodicTasks(stoodStill bool) {
	c.keys.prune(c.now)
	if !stoodStill {
		c.dropPeers(func(p *peer) bool { return c.now >= p.until })
	}
	c.updateParticipation()
	c.tickAt = c.now + idleTickInterval
	if !c.IsActive() {
		return
	}
	if c.cfg.Browser {
		c.tickAt = c.now + browserTickInterval
		c.world.LimitFiles(pairFileRate, pairFileRate)
		c.sendPresences()
		return
	}
	c.tickAt = c.now + tickInterval
	if !stoodStill {
		c.updateLiveness()
	}
	c.chooseForwarder()
	if c.now >= c.plannedAt+planInterval {
		c.allocateBandwidth()
	}
	c.sendBeats()
	c.requestRepairs()
	c.requestKeyFrame()
	c.sendPresences()
}

// IsOver reports whether the call has no state left and can be discarded.
func (c *Call) IsOver() bool { return !c.IsActive() && c.lingerUntil == 0 && len(c.peers) == 0 }

// Close erases the call's keys.
func (c *Call) Close() { c.keys.clear() }

func (c *Call) dropPeers(gone func(*peer) bool) {
	c.peers = slices.DeleteFunc(c.peers, gone)
	if c.via != nil && !slices.Contains(c.peers, c.via) {
		c.via = nil
	}
	if c.role != wire.CallPresence_IN && c.lingerUntil == 0 && c.countIn() == 0 {
		c.notice = notice{}
	}
}
