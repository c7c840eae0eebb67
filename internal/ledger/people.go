package ledger

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// IsMember reports whether a device is a member.
func (s *State) IsMember(d demes.DeviceID) bool { return s.Members[d] != nil }

// Includes reports whether a device is a member or a keeper.
func (s *State) Includes(d demes.DeviceID) bool { return s.Members[d] != nil || s.Keepers[d] != nil }

// CameAt returns the index at which a member or keeper came in; ok is false for others.
func (s *State) CameAt(d demes.DeviceID) (index uint64, ok bool) {
	if m := s.Members[d]; m != nil {
		return m.SinceIndex, true
	}
	if k := s.Keepers[d]; k != nil {
		return k.SinceIndex, true
	}
	return 0, false
}

// Votes reports whether the newest host record names a device as a voter.
func (s *State) Votes(d demes.DeviceID) bool { return slices.Contains(s.Council, d) }

// AccountOf returns the account of a member device; zero for others.
func (s *State) AccountOf(d demes.DeviceID) demes.AccountID {
	if m := s.Members[d]; m != nil {
		return m.Account
	}
	return demes.AccountID{}
}

// People returns the accounts with at least one device that has not left.
func (s *State) People() map[demes.AccountID]bool {
	people := map[demes.AccountID]bool{}
	for _, m := range s.Members {
		if !m.Leaving {
			people[m.Account] = true
		}
	}
	return people
}

// Succession returns the members in the order in which they would become host: first those
// in the plan, then the others. Who has left is not among them.
func (s *State) Succession() []demes.DeviceID {
	out := make([]demes.DeviceID, 0, len(s.Members))
	listed := make(map[demes.DeviceID]bool, len(s.Members))
	add := func(d demes.DeviceID) {
		if m := s.Members[d]; m != nil && !m.Leaving && !listed[d] {
			listed[d] = true
			out = append(out, d)
		}
	}
	for _, r := range s.Plan {
		add(r.Device)
	}
	if len(out) == len(s.Members) {
		return out // nobody is missing in the plan
	}
	for _, d := range demes.SortedDevices(s.Members) {
		add(d)
	}
	return out
}

// MayReadFrom returns the first index whose contents a member may see. It is the same for
// all devices of an account.
func (s *State) MayReadFrom(d demes.DeviceID) uint64 {
	m := s.Members[d]
	return max(s.VisibleFrom(m.Account, m.SinceIndex), 1)
}

// FirstDeviceOf returns the device of an account that has been a member longest; nil: none is.
func (s *State) FirstDeviceOf(account demes.AccountID) (first *Member) {
	for _, m := range s.Members {
		if m.Account == account && (first == nil || cmp.Or(cmp.Compare(m.SinceIndex, first.SinceIndex), m.Device.Compare(first.Device)) < 0) {
			first = m
		}
	}
	return first
}

// WireMembers returns only the members and the index of what Wire returns.
func (s *State) WireMembers() *wire.State {
	out := &wire.State{Index: s.Head.Index}
	for _, d := range demes.SortedDevices(s.Members) {
		out.Members = append(out.Members, s.Members[d].encode())
	}
	return out
}
