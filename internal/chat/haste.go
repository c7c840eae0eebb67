package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// When a chat wants how many heartbeats, in ms (docs/protocol.md#beats).
const (
	// hasteAfter is how long an event may wait for its place in the order. Most have it
	// sooner, so a busy chat in which everything works has no more heartbeats than others.
	hasteAfter = 100
	// hasteMost ends the wait: after that, it is not the host that is missing.
	hasteMost = 10_000
	// alarmFor is how long another voter's suspicion makes this device look by itself.
	alarmFor = 1_000
	// calmAfter is how long nobody says anything until the chat counts as quiet.
	calmAfter = 60_000
)

// haste knows how soon a host that is gone has to be noticed: at once while this device
// waits for it, and later the longer the chat is quiet.
type haste struct {
	s         *session.Session
	saidAt    int64 // Mono ms when somebody's message or change of one settled last
	pendingAt int64 // Mono ms when there was something pending again; 0: nothing waits
	alarmedAt int64 // Mono ms when another device suspected the host; 0: none did
	quick     bool  // whether this device waits
	every     int64 // ms between heartbeats
	calmAt    int64 // Mono ms when they get rarer; 0: they do not
}

// pending notes that an event waits for its place in the order.
func (h *haste) pending() {
	if h.pendingAt == 0 {
		h.pendingAt = h.s.Now().Mono
	}
}

// said notes that somebody's message or change of one has settled.
func (h *haste) said() { h.saidAt = h.s.Now().Mono }

// alarm notes that another device suspects the host.
func (h *haste) alarm() {
	if h.alarmedAt == 0 {
		h.alarmedAt = h.s.Now().Mono
	}
}

// patience returns how long an event may wait before this device wants quick heartbeats. In a large
// chat, those who elect nobody wait longer: their heartbeats would make a slow host slower.
func (h *haste) patience() int64 {
	if h.s.State().Votes(h.s.Self()) {
		return hasteAfter
	}
	return h.s.Calm(hasteAfter)
}

// update ends waits that are over, and tells the Raft group since when there is one.
func (h *haste) update() {
	now := h.s.Now().Mono
	if h.s.Pending().Len() == 0 || h.s.Raft().IsHost() || now >= h.pendingAt+hasteMost {
		h.pendingAt = 0
	}
	if h.s.Raft().IsHost() || now >= h.alarmedAt+alarmFor {
		h.alarmedAt = 0
	}
	h.every, h.calmAt = wire.IdleBeat, h.saidAt+calmAfter
	if now >= h.calmAt {
		h.every, h.calmAt = wire.CalmBeat, 0
	}
	h.quick = h.alarmedAt != 0 || h.pendingAt != 0 && now >= h.pendingAt+h.patience()
	if g := h.s.Raft().Group(); g != nil {
		g.Await(h.s.Now(), session.Earlier(h.pendingAt, h.alarmedAt))
	}
}

// due returns when update has something to change.
func (h *haste) due() int64 {
	at := h.calmAt
	if h.pendingAt != 0 {
		wait := int64(hasteMost)
		if !h.quick {
			wait = h.patience()
		}
		at = session.Earlier(at, h.pendingAt+wait)
	}
	if h.alarmedAt != 0 {
		at = session.Earlier(at, h.alarmedAt+alarmFor)
	}
	return at
}

// Pace returns how many milliseconds may be between heartbeats, and with whom. With all
// others they are slow.
func (c *Chat) Pace() (every int64, with []demes.DeviceID) {
	peers := c.CouncilPeers()
	if c.haste.quick {
		return wire.FastBeat, peers
	}
	host, known := c.CurrentHost()
	switch {
	case !known || peers == nil || !c.State().Votes(c.Self()) && len(c.State().Members) > SmallChat:
		return wire.SlowBeat, nil
	case host != c.Self():
		peers = []demes.DeviceID{host}
	}
	return c.haste.every, peers
}
