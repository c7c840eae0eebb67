package call

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	ringTimeout = 45_000
	// reconnectTimeout is how long a call of two waits for a lost device, and aloneTimeout how long anybody stays
	// alone: a forgotten microphone must not be open for whoever drops in next.
	reconnectTimeout = 30_000
	aloneTimeout     = 10 * 60_000
	// lingerTimeout is how long a device goes on forwarding after it has left, so that a handover has no gap.
	lingerTimeout = 1_000
)

// Session identifies one stay of a device in a call; each join gets a new one. It is the context from which the
// device's keys are derived.
type Session uint64

func (s Session) String() string { return fmt.Sprintf("%012x", uint64(s)) }

// participation is this device's own role and state in the call.
type participation struct {
	role        wire.CallPresence_Role
	notice      notice
	muted       bool
	takesPairs  bool
	aloneSince  int64 // 0: it is not
	lingerUntil int64 // 0: it does not
	declined    demes.EventID
	ended       demes.CallEnd
	cutOff      bool // the call ended without the others announcing that they left
	reached     bool // another person's device was connected or pushed during this session
	stray       stray
}

// IsActive reports whether this device is in the call, or forwards it as a keeper.
func (c *Call) IsActive() bool {
	return c.role == wire.CallPresence_IN || c.role == wire.CallPresence_FORWARDS
}

// Session returns this device's session id, or 0 if it is not in the call.
func (c *Call) Session() Session {
	if c.role != wire.CallPresence_IN {
		return 0
	}
	return c.own.session
}

// IsOn reports whether anybody is in the call.
func (c *Call) IsOn() bool { return c.role == wire.CallPresence_IN || c.countIn() > 0 }

// Message returns the id of the chat message that represents the call.
func (c *Call) Message() demes.EventID { return c.notice.message }

// IsFull reports whether this device cannot join because the call has the maximum number of participants.
func (c *Call) IsFull() bool { return c.role != wire.CallPresence_IN && c.countIn() >= c.MaxDevices() }

// Start starts and joins a new call, which the given chat message represents. It returns this device's session.
func (c *Call) Start(now int64, message demes.EventID) Session {
	c.now, c.notice = now, notice{message: message, began: now}
	return c.enter(wire.CallPresence_IN)
}

// Join joins the ongoing call and returns a new session, even if this device is already in the call.
func (c *Call) Join(now int64) Session {
	c.now = now
	if c.role != wire.CallPresence_IN {
		c.recordStep(&wire.CallStep{Kind: wire.CallStep_JOINED})
	}
	return c.enter(wire.CallPresence_IN)
}

func (c *Call) enter(role wire.CallPresence_Role) Session {
	session := Session(max(1, c.cfg.Rand()>>(64-contextBits)))
	if c.cfg.Planted.Has(planted.SameCallKey) {
		session = Session(c.self[0]) + 1
	}
	if !c.IsActive() {
		c.route = route{cost: unknownCost}
		for _, p := range c.peers {
			p.restart(p.session, c.now)
		}
	}
	for _, p := range c.peers {
		p.signals = signals{}
	}
	c.role, c.own, c.sender = role, source{session: session}, sender{}
	c.aloneSince, c.lingerUntil, c.ended, c.cutOff = 0, 0, "", false
	c.reached = c.reachesOthers()
	clear(c.presenceSentAt)
	c.tickAt = c.now
	return session
}

// Change mutes or unmutes this device, or switches its video between none, camera and screen. It shows no
// picture unless MayShow.
func (c *Call) Change(now int64, change demes.CallChange) {
	c.now = now
	if change.Muted != nil {
		c.muted, c.sender.before = *change.Muted, nil
	}
	if shows, named := pictures[change.Picture]; named && shows != c.own.shows && c.MayShow() {
		c.own.shows, c.own.wantsKey, c.sender.keyAt = shows, true, 0
		if c.isCalling() {
			clear(c.presenceSentAt) // the devices that ring are no peers yet
		}
	}
	c.schedulePresences()
}

var pictures = map[demes.CallPicture]wire.CallPresence_Picture{
	demes.PictureNone: wire.CallPresence_NONE, demes.PictureCamera: wire.CallPresence_CAMERA, demes.PictureScreen: wire.CallPresence_SCREEN,
}

// Leave takes this device out of the call.
func (c *Call) Leave(now int64, why demes.CallEnd) {
	c.now = now
	if c.IsActive() {
		c.end(why)
	}
}

// Drop leaves the call because the connection to the user's browser is lost. This device's presence then names no
// call, so the others wait for it as for a lost device.
func (c *Call) Drop(now int64) {
	c.now = now
	if !c.IsActive() {
		return
	}
	left := c.notice
	c.notice = notice{}
	c.end("")
	c.notice = left
	c.endNotice()
}

func (c *Call) end(why demes.CallEnd) {
	wasIn := c.role == wire.CallPresence_IN
	c.role, c.ended, c.muted, c.via = wire.CallPresence_LEFT, why, false, nil
	c.own.shows, c.sender = wire.CallPresence_NONE, sender{}
	c.broadcastPresence()
	c.lingerUntil = c.now + lingerTimeout
	if !wasIn {
		c.notice = notice{}
	}
	c.endNotice()
}

// endNotice records the end of the call in the chat if no other participant remains. Two devices that leave
// simultaneously both record it.
func (c *Call) endNotice() {
	if c.countIn() == 0 {
		c.recordStep(&wire.CallStep{Kind: wire.CallStep_ENDED})
		c.notice = notice{}
	}
}

// Decline stops the ringing on the user's devices and notifies the caller. It returns false if the call is not
// ringing.
func (c *Call) Decline(now int64) bool {
	c.now = now
	if !c.isRinging() {
		return false
	}
	c.role, c.declined = wire.CallPresence_DECLINED, c.notice.message
	c.recordStep(&wire.CallStep{Kind: wire.CallStep_DECLINED})
	c.broadcastPresence()
	return true
}

// recordStep appends a step to the call's message in the chat. It does nothing on a keeper, or if there is no
// call.
func (c *Call) recordStep(step *wire.CallStep) {
	if c.notice.message.Seq == 0 || c.me().Keeper {
		return
	}
	if step.GetKind() == wire.CallStep_ENDED && c.notice.answered {
		step.LengthMs = c.notice.length()
	}
	c.world.RecordStep(c.notice.message, step)
}

// anyPeerHasRole reports whether another device has the role in this call: one of the user's devices if mine is
// set, otherwise another person's.
func (c *Call) anyPeerHasRole(mine bool, role wire.CallPresence_Role) bool {
	return slices.ContainsFunc(c.peers, func(p *peer) bool {
		matches := p.presence.GetRole() == role && c.isMine(p) == mine
		return matches && (p.isIn() || wire.GetRef(p.presence.GetMessage()) == c.notice.message)
	})
}

// isCalling reports whether this device is in a call of two that has not been answered.
func (c *Call) isCalling() bool { return c.Session() != 0 && c.room.Pair && !c.notice.answered }

func (c *Call) isRinging() bool {
	if mayRing := c.room.Pair && !c.room.Quiet && !c.me().Keeper; !mayRing || c.IsActive() || c.notice.answered {
		return false
	}
	isCalled := c.anyPeerHasRole(false, wire.CallPresence_IN) && !c.anyPeerHasRole(true, wire.CallPresence_IN)
	return isCalled && c.declined != c.notice.message && c.now < c.notice.began+ringTimeout
}

// updateParticipation adjusts this device's role to the other participants: a keeper starts or stops forwarding,
// and a member leaves a call that was declined, unanswered or abandoned.
func (c *Call) updateParticipation() {
	if c.lingerUntil != 0 && c.now >= c.lingerUntil {
		c.lingerUntil = 0
		c.endNotice()
	}
	switch keeper, needed := c.me().Keeper, c.countPacketPeers() >= 2; {
	case keeper && needed && !c.IsActive():
		c.enter(wire.CallPresence_FORWARDS)
	case keeper && !needed && c.IsActive():
		c.end("")
	case c.role == wire.CallPresence_IN:
		c.reached = c.reached || c.reachesOthers() || c.room.Pushed == c.notice.message
		c.updateCallTimes()
		if why := c.endReason(); why != "" {
			c.cutOff = why == demes.CallHungUp && !c.anyPeerHasRole(false, wire.CallPresence_LEFT)
			c.end(why)
		}
	}
}

// endReason returns why this device should leave the call, or "" if it should stay. It also records whether the
// call was answered and since when this device is alone.
func (c *Call) endReason() demes.CallEnd {
	others := c.anyPeerHasRole(false, wire.CallPresence_IN)
	c.notice.answered = c.notice.answered || others
	if others || !c.room.Pair && c.countIn() > 0 {
		c.aloneSince = 0
		return ""
	}
	c.aloneSince = cmp.Or(c.aloneSince, c.now)
	switch alone := c.now - c.aloneSince; {
	case alone >= aloneTimeout:
		return demes.CallAlone
	case !c.room.Pair:
	case c.notice.answered && (c.anyPeerHasRole(false, wire.CallPresence_LEFT) || alone >= reconnectTimeout):
		return demes.CallHungUp
	case c.notice.answered:
	case c.anyPeerHasRole(false, wire.CallPresence_DECLINED):
		return demes.CallDeclined
	case c.now >= c.notice.began+ringTimeout:
		return demes.CallNoAnswer
	}
	return ""
}
