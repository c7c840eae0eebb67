package server

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/waking"
	"github.com/demes-chat/demes/internal/wire"
)

// In ms.
const (
	// ringTimeout is the age up to which a call is pushed: the time for which it rings.
	ringTimeout = 45_000
	// minRingInterval is the least time between two pushes of calls to one browser.
	minRingInterval = 15_000
)

// ringing is the last call of which a browser was told.
type ringing struct {
	call demes.EventID
	at   int64 // Mono ms
}

// Ring pushes a new call to the browsers that are not linked, at once and once. presence is the one that a member's
// device has sent for itself. The push replaces that of the call's message.
func (p *Pushes) Ring(from demes.DeviceID, presence *wire.CallPresence, isLinked func(demes.DeviceID) bool) {
	call := wire.GetRef(presence.GetMessage())
	isCaller := presence.GetRole() == wire.CallPresence_IN && len(presence.GetDevice()) == 0 && call.Device == from
	if !isCaller || presence.GetAgeMs() > ringTimeout || p.roster.IsOut(from) {
		return
	}
	state, now := p.facts.State(), p.facts.Now()
	isAnswered := presence.GetAnswered() && len(state.People()) == 2
	for _, d := range demes.SortedDevices(p.stored.Subscribers) {
		s, subscription := p.stored.Subscribers[d], &wire.Subscription{}
		isCalled := state.AccountOf(d) != state.AccountOf(from) && !s.blocks(state.AccountOf(from)) && !isAnswered && !s.IsLimited
		isReachable := !s.HasLapsed && !p.roster.IsOut(d) && wire.Unmarshal(s.Subscription, subscription) == nil
		isTooSoon := s.rung.at != 0 && now.Mono < s.rung.at+minRingInterval
		needsPush := isCalled && s.rung.call != call && !isLinked(d)
		if !needsPush || !isReachable || isTooSoon {
			continue
		}
		s.rung = ringing{call, now.Mono}
		s.Held[from], p.isDirty = max(s.Held[from], call.Seq), true
		p.due = append(p.due, waking.Wake{To: d, Subscription: subscription, CallBeganMs: now.Wall - int64(presence.GetAgeMs())})
	}
}
