package call

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// How often a presence (a device's announcement of its state in the call) is repeated, and when it expires.
const (
	participantPresenceInterval = 1_000
	memberPresenceInterval      = 4_000
	asleepPresenceInterval      = 30_000
	presenceTimeout             = 8_000 // after the next one is due
	// suspectTimeout is the silence after which a participant's connection is shown as poor, and it is not waited for.
	suspectTimeout = 1_500
)

// peer is another device from which a presence was received.
type peer struct {
	device   demes.DeviceID
	presence *wire.CallPresence
	since    int64 // when this session became known
	directAt int64 // when a presence came from the device itself
	aliveAt  int64 // its last sign of life, over any route
	until    int64 // when it expires
	signals  signals
	source
	link
	receiver
}

func (p *peer) isIn() bool { return p.presence.GetRole() == wire.CallPresence_IN }

func (p *peer) isActive() bool { return p.isIn() || p.presence.GetRole() == wire.CallPresence_FORWARDS }

// hears reports whether, according to its presence, the peer receives the packets of session s directly.
func (p *peer) hears(s Session) bool { return slices.Contains(p.presence.GetHears(), uint64(s)) }

func (p *peer) restart(s Session, now int64) {
	p.since, p.source, p.link, p.receiver = now, source{session: s, shows: p.presence.GetPicture(), showsSince: now}, newLink(now), receiver{}
	p.signals = signals{}
}

func (p *peer) markAlive(now int64) {
	if p.isActive() {
		p.aliveAt, p.until = now, max(p.until, now+presenceTimeout)
	}
}

// Has reports whether s is the session of another device that is in the call.
func (c *Call) Has(s Session) bool {
	p := c.peerIn(s)
	return p != nil && p.isIn()
}

// HandlePresence validates and records a presence (a device's state in the call) received from a connected device.
// The presence is the sender's own, or relayed for another device.
func (c *Call) HandlePresence(now int64, from demes.DeviceID, said *wire.CallPresence) {
	c.now = now
	device, direct := from, len(said.GetDevice()) == 0
	if !direct {
		device = wire.Device(said.GetDevice())
	}
	if isTrusted := direct || c.acceptsRelayed(from, c.peerOf(device), said); !isTrusted || !c.isValidPresence(device, said) || c.keepCallsApart(device, said) {
		return
	}
	p, session := c.peerOf(device), Session(said.GetSession())
	if p == nil {
		p = &peer{device: device}
		c.peers = append(c.peers, p)
	}
	came := p.presence == nil || p.session != session || !p.isActive()
	if p.shows != said.GetPicture() {
		p.showsSince = now
	}
	p.presence, p.shows = said, said.GetPicture()
	if came {
		p.restart(session, now)
		delete(c.presenceSentAt, device)
	}
	p.aliveAt, p.until = now, now+int64(min(said.GetNextMs(), asleepPresenceInterval))+presenceTimeout
	if direct {
		p.directAt = now
		c.handleSignal(p, said.GetSignal())
		c.relayPresence(p)
	}
	switch {
	case p.isIn():
		c.mergeNotice(said)
	case said.GetRole() == wire.CallPresence_DECLINED && c.isMine(p):
		c.declined = wire.GetRef(said.GetMessage())
	case said.GetLast() && c.lingerUntil != 0 && c.countIn() == 0:
		c.notice = notice{}
	}
	if came || !p.isActive() {
		c.tickAt = min(c.tickAt, now)
	}
}

// isValidPresence reports whether a presence comes from another device of the chat, is within the limits, and has
// a session and role that the device may claim.
func (c *Call) isValidPresence(device demes.DeviceID, said *wire.CallPresence) bool {
	m, member := c.room.Members[device]
	_, in := c.room.Members[c.self]
	if isFellow := in && member && device != c.self; !isFellow || len(said.GetHears()) > len(c.room.Members)+demes.MaxInCall {
		return false
	}
	session := Session(said.GetSession())
	other := c.peerIn(session)
	inRange := session != 0 && session < 1<<contextBits
	unclaimed := session != c.own.session && (other == nil || other.device == device)
	own := inRange && unclaimed
	switch said.GetRole() {
	case wire.CallPresence_IN:
		return own && !m.Keeper && said.GetMessage().GetSeq() != 0
	case wire.CallPresence_FORWARDS:
		return own && m.Keeper
	}
	return true
}

// acceptsRelayed reports whether to accept a presence that from relays for the peer about, which is nil if
// unknown. from must be a participant, and about must not have sent its own presence recently. A pair needs a link, so
// nothing is relayed for or to a browser.
func (c *Call) acceptsRelayed(from demes.DeviceID, about *peer, said *wire.CallPresence) bool {
	relay := c.peerOf(from)
	isOfBrowser := said.GetPairing() == wire.CallPresence_ONLY_PAIRS || about != nil && about.isBrowser()
	if relay == nil || !c.exchangesPackets(relay) || isOfBrowser {
		return false
	}
	return about == nil || about.directAt == 0 || c.now > about.directAt+suspectTimeout
}

// relayPresence forwards a peer's presence to the participants that have no direct link to that peer.
func (c *Call) relayPresence(about *peer) {
	if c.role != wire.CallPresence_IN || c.cfg.Browser || about.isBrowser() {
		return
	}
	var said *wire.CallPresence
	for _, p := range c.peers {
		if p == about || !p.handlesPackets() || p.hears(about.session) {
			continue
		}
		if said == nil {
			said = proto.CloneOf(about.presence)
			said.Device = about.device[:]
		}
		c.world.SendPresence(p.device, said)
	}
}

// schedulePresences makes the next tick send this device's presence to all peers of the call.
func (c *Call) schedulePresences() {
	for _, p := range c.peers {
		delete(c.presenceSentAt, p.device)
	}
}

// broadcastPresence sends this device's presence to all connected members immediately.
func (c *Call) broadcastPresence() {
	clear(c.presenceSentAt)
	c.sendPresences()
}

// sendPresences sends this device's presence to each member whose interval has elapsed, and requests the
// connections that the call lacks.
func (c *Call) sendPresences() {
	var due []demes.DeviceID
	for d, m := range c.room.Members {
		if at, told := c.presenceSentAt[d]; d != c.self && (!told || c.now >= at+c.presenceInterval(d, m)) {
			due = append(due, d)
		}
	}
	if len(due) == 0 {
		return
	}
	slices.SortFunc(due, demes.DeviceID.Compare)
	if c.now >= c.costAt+participantPresenceInterval {
		c.cost, c.costAt = c.ownCost(), c.now
	}
	for _, d := range due {
		m, p := c.room.Members[d], c.peerOf(d)
		inside := p != nil && p.isActive()
		needsLink := inside || c.via == nil && !m.Asleep
		c.presenceSentAt[d] = c.now
		switch {
		case !inside && c.me().Keeper:
		case m.Connected:
			said := c.presence(c.presenceInterval(d, m), inside)
			if inside {
				p.addSignals(said)
			}
			c.world.SendPresence(d, said)
		case c.IsActive() && needsLink:
			c.world.Want(d) // in a large chat, most pairs connect slowly
		}
	}
}

func (c *Call) presenceInterval(d demes.DeviceID, m Member) int64 {
	switch p := c.peerOf(d); {
	case p != nil && p.isActive():
		return participantPresenceInterval
	case m.Asleep:
		return asleepPresenceInterval
	}
	return memberPresenceInterval
}

// presence builds this device's presence. next is the time until the next one. The microphone's state and link
// details are included only for a recipient inside the call.
func (c *Call) presence(next int64, inside bool) *wire.CallPresence {
	said := &wire.CallPresence{Role: c.role, Session: uint64(c.own.session), Message: wire.PutRef(c.notice.message)}
	if !c.IsActive() {
		said.Last = c.countIn() == 0
		return said
	}
	said.NextMs, said.AgeMs, said.Answered = uint32(next), uint32(min(c.now-c.notice.began, math.MaxUint32)), c.notice.answered
	said.AnsweredMs = uint32(min(c.notice.answeredAt, math.MaxUint32))
	said.Picture, said.Pairing = c.own.shows, c.ownPairing()
	if !inside {
		return said
	}
	said.Muted, said.Cost = c.muted, c.cost
	said.Poor, said.Lossy = c.now < c.poorUntil, c.now < c.lossyUntil
	for _, p := range c.peers {
		if p.alive && p.isActive() {
			said.Hears = append(said.Hears, uint64(p.session))
		}
	}
	return said
}
