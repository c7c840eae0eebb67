package session

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Standing ranks a device's eligibility to host and vote. A device does so only while no device with a better
// (lower) standing can (spec/log.md#power).
type Standing int

// The standings, best first.
const (
	Fit        Standing = iota
	Drowsy              // woke recently, and may soon sleep again
	LastResort          // is asleep, or is a phone
	Browser             // runs in a browser, whose storage may be deleted at any time
)

// power is this device's own power state.
type power struct {
	own       *wire.Power // replaced, never modified in place
	loweredAt int64       // Mono ms when its standing last got worse; 0: never
}

// powerOf returns the power state that device d last reported, or nil if it has reported none.
func (ps *Peers) powerOf(d demes.DeviceID) *wire.Power {
	if d == ps.facts.self {
		return ps.power.own
	}
	if p := ps.all[d]; p != nil {
		return p.power
	}
	return nil
}

// OwnPower returns this device's power state in wire form. The caller must not modify it.
func (ps *Peers) OwnPower() *wire.Power { return ps.power.own }

// PowerOf returns the last known power state of d, which may be this device. A device that has reported none is
// assumed to be awake and on mains power.
func (ps *Peers) PowerOf(d demes.DeviceID) demes.Power { return wire.GetPower(ps.powerOf(d)) }

// StandingOf rates how suitable device d is as Raft leader or voter, based on its power state. Lower is better.
func (ps *Peers) StandingOf(d demes.DeviceID) Standing {
	switch m := ps.powerOf(d); {
	case ps.facts.config.Planted.Has(planted.Sleepless):
	case ps.facts.state.Members[d].IsBrowser():
		return Browser
	case m.GetAsleep() || m.GetPhone():
		return LastResort
	case m.GetDrowsy():
		return Drowsy
	}
	return Fit
}

// LoweredAt returns the time at which a power state change last made this device less suitable as Raft leader or
// voter. The result is in monotonic ms, or 0 for never.
func (ps *Peers) LoweredAt() int64 { return ps.power.loweredAt }

// Succession returns the members in order of priority to become Raft leader. Phones and sleeping or just-woken
// devices come last, even if the ranking in the log does not yet reflect their power state.
func (ps *Peers) Succession() []demes.DeviceID { return ps.ByStanding(ps.facts.state.Succession()) }

// ByStanding sorts devices by how well their power state suits a Raft leader or voter, best first. It sorts stably
// and in place, and returns the slice.
func (ps *Peers) ByStanding(devices []demes.DeviceID) []demes.DeviceID {
	slices.SortStableFunc(devices, func(a, b demes.DeviceID) int { return cmp.Compare(ps.StandingOf(a), ps.StandingOf(b)) })
	return devices
}

// RecordPower records the power state reported by device d, unless a newer report has already arrived on this
// connection.
func (ps *Peers) RecordPower(d demes.DeviceID, m *wire.Power) {
	if p := ps.Peer(d); m.GetNumber() >= p.powerNumber {
		p.power, p.powerNumber = m, m.GetNumber()
	}
}

// SetPower sets this device's power state, and numbers the update so that peers can discard older ones. drowsy
// means that the device woke from sleep only recently.
func (o Owner) SetPower(p demes.Power, drowsy bool) {
	s, next := o.s, wire.PutPower(p)
	before := s.Peers.StandingOf(s.Facts.self)
	next.Drowsy, next.Number = drowsy, max(s.Peers.power.own.GetNumber()+1, uint64(max(s.Facts.now.Wall, 0)))
	s.Peers.power.own = next
	if s.Peers.StandingOf(s.Facts.self) > before {
		s.Peers.power.loweredAt = s.Facts.now.Mono
	}
}

// EitherSleeps reports whether either this device or peer d is in low-power sleep. The link between them then carries no
// periodic or redundant frames (spec/log.md#beats).
func (ps *Peers) EitherSleeps(d demes.DeviceID) bool {
	return d != ps.facts.self && (ps.PowerOf(ps.facts.self).IsAsleep() || ps.PowerOf(d).IsAsleep())
}

// RetryDelay returns how many ms to wait before retrying a request to peer d. It returns the given wait, with
// exponential backoff if either device is in low-power sleep. The since parameter is the time of the first
// attempt, in monotonic ms.
func (ps *Peers) RetryDelay(d demes.DeviceID, since, wait int64) int64 {
	if ps.EitherSleeps(d) {
		// Waiting as long as the request's age doubles the delay with each retry.
		return max(wait, ps.facts.now.Mono-since)
	}
	return wait
}
