package call

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// sameStart is the time within which two calls count as begun at once.
const sameStart = 5_000

// line is the message that stands for the call in the chat, with the call's times.
type line struct {
	message  demes.EventID // zero: there is no call
	began    int64
	answered bool // two people have been in it
	// These are ages of the call.
	answeredAt int64 // 0: unknown
	heardAt    int64 // when another device was last heard in it
}

// stray is the last device that was ignored because it waits alone in an earlier call.
type stray struct {
	device  demes.DeviceID
	message demes.EventID
}

func (c *Call) lineOf(said *wire.CallPresence) line {
	return line{message: wire.GetRef(said.GetMessage()), began: c.now - int64(said.GetAgeMs()), answered: said.GetAnswered(), answeredAt: int64(said.GetAnsweredMs())}
}

// length is the time from the answer to the last sign of another device.
func (l line) length() uint32 { return uint32(min(max(1, l.heardAt-l.answeredAt), math.MaxUint32)) }

func (l line) isBefore(other line) bool {
	if apart := other.began - l.began; max(apart, -apart) > sameStart {
		return apart > 0
	}
	return cmp.Or(l.message.Device.Compare(other.message.Device), cmp.Compare(l.message.Seq, other.message.Seq)) < 0
}

// follows reports whether a call is a new one, after another that was answered.
func (l line) follows(old line) bool {
	return l.message != old.message && old.answeredAt != 0 && l.began > old.began+sameStart
}

func (p *peer) isInLine(l line) bool {
	return p.isIn() && wire.GetRef(p.said.GetMessage()) == l.message
}

// timeLine notes when the call was answered, and until when somebody was heard.
func (c *Call) timeLine() {
	for _, p := range c.peers {
		if !p.isInLine(c.line) {
			continue
		}
		heard := min(p.signAt-c.line.began, int64(p.said.GetAgeMs())+tellCallEvery) // a presence may have waited long
		if c.line.heardAt = max(c.line.heardAt, heard); c.line.answeredAt == 0 && !c.isMine(p) {
			c.line.answeredAt = max(1, c.now-c.line.began)
		}
	}
}

// learnLine takes the line of somebody who is in the call. Of two calls that were begun apart, the older one's counts.
func (c *Call) learnLine(said *wire.CallPresence) {
	theirs := c.lineOf(said)
	switch {
	case theirs.message == c.line.message:
		c.line.answered = c.line.answered || theirs.answered
		c.line.answeredAt = min(cmp.Or(c.line.answeredAt, theirs.answeredAt), cmp.Or(theirs.answeredAt, c.line.answeredAt))
	case c.role != wire.CallPresence_IN && !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.isInLine(c.line) }):
		c.takeLine(theirs)
	case !theirs.isBefore(c.line):
	case c.role == wire.CallPresence_IN:
		c.note(wire.CallStep_ENDED)
		c.takeLine(theirs)
		c.note(wire.CallStep_JOINED)
	default:
		c.takeLine(theirs)
	}
}

// takeLine counts from the call's beginning if nobody says when it was answered.
func (c *Call) takeLine(theirs line) {
	if c.line = theirs; theirs.answered {
		c.line.answeredAt = max(1, theirs.answeredAt)
	}
}

// keepCallsApart sees to it that who was left behind in a call does not come into the next one unasked.
// That device leaves, and those in the new call ignore it until then. It reports whether to ignore the presence.
func (c *Call) keepCallsApart(device demes.DeviceID, said *wire.CallPresence) (ignore bool) {
	if c.role != wire.CallPresence_IN || said.GetRole() != wire.CallPresence_IN {
		return false
	}
	theirs := c.lineOf(said)
	if c.line.follows(theirs) {
		goesOn := c.stray.message == theirs.message && c.stray.device != device // two are in it
		c.stray = stray{device, theirs.message}
		return !goesOn
	}
	if theirs.follows(c.line) && !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.device != device && p.isInLine(c.line) }) {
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
