package push

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// In ms.
const (
	// ringTimeout is the age up to which a call is pushed: the time for which it rings.
	ringTimeout = 45_000
	// minRingInterval is the least time between two pushes of calls to one browser.
	minRingInterval = 15_000
)

// ring is a call of which a browser was told. Times are Unix ms.
type ring struct {
	ID      demes.EventID
	BeganAt int64
	EndsAt  int64
	End     CallEnd

	isAnswered bool  // by anybody
	pushedAt   int64 // Mono ms
}

// covers reports whether a message is the call's own, or one before it.
func (r ring) covers(author demes.DeviceID, seq uint64) bool {
	return author == r.ID.Device && seq <= r.ID.Seq
}

// Ring pushes a new call to the browsers that are not linked, at once and once, and follows it to its end. presence is
// one that a member's device has sent.
func (p *Pushes) Ring(from demes.DeviceID, presence *wire.CallPresence, isLinked func(demes.DeviceID) bool) {
	if len(presence.GetDevice()) > 0 || p.roster.IsOut(from) {
		return
	}
	p.followCalls(from, presence)
	call := wire.GetRef(presence.GetMessage())
	state, now := p.facts.State(), p.facts.Now()
	isCaller := presence.GetRole() == wire.CallPresence_IN && call.Device == from
	isAnswered := presence.GetAnswered() && len(state.People()) == 2
	if !isCaller || isAnswered || presence.GetAgeMs() > ringTimeout {
		return
	}
	for _, d := range demes.SortedDevices(p.stored.Subscribers) {
		s := p.stored.Subscribers[d]
		isCalled := state.IsMember(d) && !p.roster.IsOut(d) && state.AccountOf(d) != state.AccountOf(from)
		isTooSoon := s.rung.pushedAt != 0 && now.Mono < s.rung.pushedAt+minRingInterval
		needsPush := isCalled && s.rung.ID != call && !isLinked(d)
		if needsPush && !isTooSoon {
			began := now.Wall - int64(presence.GetAgeMs())
			p.startRing(d, s, ring{ID: call, BeganAt: began, EndsAt: began + ringTimeout, End: CallMissed, pushedAt: now.Mono})
		}
	}
}

// startRing queues the push of a call, and schedules that of its end.
func (p *Pushes) startRing(d demes.DeviceID, s *subscriber, r ring) {
	to := s.decode()
	if to == nil {
		return
	}
	s.rung = r
	notification := Notification{Chat: p.facts.ChatID().String(), CallBeganMs: r.BeganAt}
	isDecoy := s.IsLimited || p.isMuted(d) || s.blocks(p.facts.State().AccountOf(r.ID.Device))
	if !isDecoy {
		notification.From, s.Call = r.ID.Device.String(), &r
		p.schedule(s, 0)
	}
	p.due = append(p.due, Wake{To: d, Subscription: to, Notification: notification, IsDecoy: isDecoy})
}

// finishRing tells the caller that it rings, if the last push to the browser was accepted.
func (p *Pushes) finishRing(s *subscriber, result Result) {
	if call := s.rung.ID; result.IsAccepted && s.Last.Outcome == wire.PushResult_ACCEPTED && p.ringing[call.Device] != call.Seq {
		p.ringing[call.Device], p.outdated[call.Device] = call.Seq, true
	}
}

// followCalls ends the ringing of the browsers for which a presence has made it pointless.
func (p *Pushes) followCalls(from demes.DeviceID, presence *wire.CallPresence) {
	state, role := p.facts.State(), presence.GetRole()
	for d, s := range p.stored.Subscribers {
		r := s.Call
		if r == nil || r.ID != wire.GetRef(presence.GetMessage()) {
			continue
		}
		r.isAnswered = r.isAnswered || presence.GetAnswered()
		hasResponded := role == wire.CallPresence_IN || role == wire.CallPresence_DECLINED
		wasLast := r.isAnswered && presence.GetLast()
		hasGivenUp := !r.isAnswered && from == r.ID.Device
		isOver := role == wire.CallPresence_LEFT && (wasLast || hasGivenUp)
		switch {
		case hasResponded && state.AccountOf(from) == state.AccountOf(d):
			r.End = CallElsewhere
		case !isOver:
			continue
		}
		r.EndsAt, p.isDirty = min(r.EndsAt, p.facts.Now().Wall), true
	}
}
