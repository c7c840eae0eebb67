package hosting

import "github.com/demes-chat/demes/internal/wire"

// takeoverCause returns why this device has just become host, for the record that opens its term
// (spec/log.md#causes).
func (h *Hosting) takeoverCause() wire.HostRecord_Cause {
	state, g := h.facts.State(), h.hosts.Raft().Group()
	previous, link := state.Members[state.Host], h.peers.All()[state.Host]
	saidGoodbye := link != nil && link.Goodbye()
	switch {
	case !state.Live || state.Host == h.facts.Self():
		return wire.HostRecord_UNSTATED
	case g.HandedOver():
		return g.HandoverCause()
	case state.Host.IsZero(): // the first term of a line
		return wire.HostRecord_CONTINUED
	case previous == nil || previous.Leaving || saidGoodbye:
		return wire.HostRecord_DEPARTED
	case previous.IsBrowser():
		return wire.HostRecord_RESTING
	}
	return wire.HostRecord_LOST
}
