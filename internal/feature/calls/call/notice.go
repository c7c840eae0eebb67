package call

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// sameStart is the time within which two calls are considered to have started simultaneously.
const sameStart = 5_000

// notice identifies a call by the chat message that represents it, and holds the call's times.
type notice struct {
	message  demes.EventID // zero: there is no call
	began    int64
	answered bool // two people have been in it
	// These are offsets from the start of the call.
	answeredAt int64 // 0: unknown
	heardAt    int64 // when another device was last heard in it
}

// stray is the last device that was ignored because it waits alone in an earlier call.
type stray struct {
	device  demes.DeviceID
	message demes.EventID
}

func (c *Call) noticeOf(said *wire.CallPresence) notice {
	return notice{message: wire.GetRef(said.GetMessage()), began: c.now - int64(said.GetAgeMs()), answered: said.GetAnswered(), answeredAt: int64(said.GetAnsweredMs())}
}

// length returns the call's duration in ms, from the answer to the last sign of life of another device.
func (n notice) length() uint32 { return uint32(min(max(1, n.heardAt-n.answeredAt), math.MaxUint32)) }

func (n notice) isBefore(other notice) bool {
	if apart := other.began - n.began; max(apart, -apart) > sameStart {
		return apart > 0
	}
	return cmp.Or(n.message.Device.Compare(other.message.Device), cmp.Compare(n.message.Seq, other.message.Seq)) < 0
}

// follows reports whether n is a different call that started after the answered call old.
func (n notice) follows(old notice) bool {
	return n.message != old.message && old.answeredAt != 0 && n.began > old.began+sameStart
}

func (p *peer) isInCallOf(n notice) bool {
	return p.isIn() && wire.GetRef(p.presence.GetMessage()) == n.message
}

// updateCallTimes records when the call was answered and when another participant was last alive.
func (c *Call) updateCallTimes() {
	for _, p := range c.peers {
		if !p.isInCallOf(c.notice) {
			continue
		}
		heard := min(p.aliveAt-c.notice.began, int64(p.presence.GetAgeMs())+participantPresenceInterval) // a presence may have waited long
		c.notice.heardAt = max(c.notice.heardAt, heard)
		if c.notice.answeredAt == 0 && !c.isMine(p) {
			c.notice.answeredAt = max(1, c.now-c.notice.began)
		}
	}
}

// mergeNotice merges the call message and times in a participant's presence into the local ones. Of two calls that
// were started independently, the older one wins.
func (c *Call) mergeNotice(said *wire.CallPresence) {
	theirs := c.noticeOf(said)
	switch {
	case theirs.message == c.notice.message:
		c.notice.answered = c.notice.answered || theirs.answered
		c.notice.answeredAt = min(cmp.Or(c.notice.answeredAt, theirs.answeredAt), cmp.Or(theirs.answeredAt, c.notice.answeredAt))
	case c.role != wire.CallPresence_IN && !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.isInCallOf(c.notice) }):
		c.adoptNotice(theirs)
	case !theirs.isBefore(c.notice):
	case c.role == wire.CallPresence_IN:
		c.recordStep(&wire.CallStep{Kind: wire.CallStep_ENDED, Merged: true})
		c.adoptNotice(theirs)
		c.recordStep(&wire.CallStep{Kind: wire.CallStep_JOINED})
	default:
		c.adoptNotice(theirs)
	}
}

// adoptNotice replaces the local notice with a peer's. If the call was answered at an unknown time, the start of
// the call is assumed.
func (c *Call) adoptNotice(theirs notice) {
	c.notice = theirs
	if theirs.answered {
		c.notice.answeredAt = max(1, theirs.answeredAt)
	}
}

// keepCallsApart prevents a device that was left behind in a call from entering the next call without its user's
// consent. That device leaves, and the participants of the new call ignore it until then. It reports whether to
// ignore the presence.
func (c *Call) keepCallsApart(device demes.DeviceID, said *wire.CallPresence) (ignore bool) {
	if c.role != wire.CallPresence_IN || said.GetRole() != wire.CallPresence_IN {
		return false
	}
	theirs := c.noticeOf(said)
	if c.notice.follows(theirs) {
		goesOn := c.stray.message == theirs.message && c.stray.device != device // two are in it
		c.stray = stray{device, theirs.message}
		return !goesOn
	}
	if theirs.follows(c.notice) && !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.device != device && p.isInCallOf(c.notice) }) {
		why := demes.CallAlone
		if c.room.Pair {
			why = demes.CallHungUp
		}
		c.dropPeers(func(*peer) bool { return true })
		c.end(why)
		c.cutOff, c.lingerUntil = true, 0
	}
	return false
}
