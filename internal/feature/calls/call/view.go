package call

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Times holds when a call began and when it was answered, on the caller's clock. Answered is 0 if it was not.
type Times struct{ Began, Answered int64 }

// View returns the state of the call for the UI. The times are returned separately, because the call has no wall
// clock.
func (c *Call) View(now int64) (v demes.CallView, times Times) {
	c.now = now
	v = demes.CallView{Chat: c.cfg.Chat.String(), People: []demes.CallerView{}, Ended: c.ended, CutOff: c.cutOff}
	v.Unreachable = c.ended == demes.CallNoAnswer && !c.reached
	if !c.IsOn() {
		return v, times
	}
	times.Began = c.notice.began
	if c.notice.answered {
		times.Answered = c.notice.began + c.notice.answeredAt
	}
	in := c.Session() != 0
	v.Message, v.Ringing = c.notice.message.String(), c.isRinging()
	if in {
		v.Session, v.Waiting = c.own.session.String(), c.isCalling()
		v.Unreachable = v.Waiting && !c.reached
		v.Lost = c.room.Pair && c.notice.answered && c.aloneSince != 0
		v.People = append(v.People, demes.CallerView{
			Peer: c.name(c.self), Session: v.Session, Muted: c.muted, Speaking: c.own.speaks(now) && !c.muted, Poor: now < c.poorUntil, Picture: pictureOf(c.own.shows),
		})
		describePairing(&v.People[0], c.ownPairing(), c.hasBrowser())
		if c.via != nil {
			v.Forwarder = new(c.name(c.via.device))
		} else if c.countPacketPeers() > 1 {
			v.Forwarder = new(c.name(c.self))
		}
	}
	for _, p := range c.peers {
		if !p.isIn() {
			continue
		}
		caller := demes.CallerView{Peer: c.name(p.device), Session: p.session.String()}
		if v.Ringing {
			caller.Picture = pictureOf(p.shows)
		}
		if in {
			caller.Muted, caller.Speaking, caller.Picture, caller.Paused = p.presence.GetMuted(), p.speaks(now) && !p.presence.GetMuted(), pictureOf(p.shows), p.isPaused(now)
			caller.Poor = p.presence.GetPoor() || now > max(p.aliveAt, p.since)+suspectTimeout
		}
		if !c.exchangesPackets(p) { // only the page knows the state of a pair
			caller.Poor, caller.Paused = false, false
		}
		c.showPairing(&caller, p)
		v.People = append(v.People, caller)
	}
	return v, times
}

func pictureOf(shows wire.CallPresence_Picture) demes.CallPicture {
	switch shows {
	case wire.CallPresence_NONE:
		return ""
	case wire.CallPresence_SCREEN:
		return demes.PictureScreen
	}
	return demes.PictureCamera
}
