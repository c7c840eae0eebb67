package ledger

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// IsMember reports whether a device is a member.
func (s *State) IsMember(d demes.DeviceID) bool { return s.Members[d] != nil }

// Includes reports whether d is a member or a keeper (keyless storage peer).
func (s *State) Includes(d demes.DeviceID) bool { return s.Members[d] != nil || s.Keepers[d] != nil }

// JoinedAt returns the log index at which d was added as a member or a keeper (storage-only peer). ok is false for
// other devices.
func (s *State) JoinedAt(d demes.DeviceID) (index uint64, ok bool) {
	if m := s.Members[d]; m != nil {
		return m.SinceIndex, true
	}
	if k := s.Keepers[d]; k != nil {
		return k.SinceIndex, true
	}
	return 0, false
}

// Votes reports whether the committed log currently names d as a Raft voter.
func (s *State) Votes(d demes.DeviceID) bool { return slices.Contains(s.Council, d) }

// AccountOf returns the account of the member device d, or the zero id if d is not a member.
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

// Electorate returns how many people have a device that may get a vote. It decides the size of the council.
func (s *State) Electorate() int {
	people := map[demes.AccountID]bool{}
	for _, m := range s.Members {
		if m.IsEligible() {
			people[m.Account] = true
		}
	}
	return len(people)
}

// IsEligible reports whether the device may get a vote: its user has accepted the chat, and has not left. m may be nil.
func (m *Member) IsEligible() bool { return m != nil && !m.Leaving && !m.IsRequested() }

// Succession returns the members in order of priority for becoming Raft leader. Members in the last committed
// ranking come first, then the others by id. Members that are not eligible are omitted.
func (s *State) Succession() []demes.DeviceID {
	out := make([]demes.DeviceID, 0, len(s.Members))
	listed := make(map[demes.DeviceID]bool, len(s.Members))
	add := func(d demes.DeviceID) {
		if s.Members[d].IsEligible() && !listed[d] {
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

// MayReadFrom returns the first log index whose contents the member d may read. It is the same for all devices of
// an account. For a device that is no member, it lies beyond every log.
func (s *State) MayReadFrom(d demes.DeviceID) uint64 {
	m := s.Members[d]
	if m == nil {
		return math.MaxUint64
	}
	return max(s.VisibleFrom(m.Account, m.SinceIndex), 1)
}

// FirstDeviceOf returns the device of account that has been a member longest, or nil if the account has no device
// in the chat.
func (s *State) FirstDeviceOf(account demes.AccountID) (first *Member) {
	for _, m := range s.Members {
		if m.Account == account && (first == nil || cmp.Or(cmp.Compare(m.SinceIndex, first.SinceIndex), m.Device.Compare(first.Device)) < 0) {
			first = m
		}
	}
	return first
}

// WireMembers returns a partial wire encoding of the state, with only the members and the log index.
func (s *State) WireMembers() *wire.State {
	out := &wire.State{Index: s.Head.Index}
	for _, d := range demes.SortedDevices(s.Members) {
		out.Members = append(out.Members, s.Members[d].encode())
	}
	return out
}
