package council

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
)

// Candidate is a device that may keep or get a vote.
type Candidate struct {
	Account   demes.AccountID
	IsRegular bool // by its attendance; otherwise it is a visitor
	IsBrowser bool
	IsSeldom  bool // it comes too seldom to share the only vote of a browser that a server wakes
	IsPresent bool // it can acknowledge a change of the voters
	IsPinned  bool // it leads, or is about to
}

// Seats holds the constraints on a choice of voters, over links and by mail (spec/log.md#attendance).
type Seats struct {
	Voters   []demes.DeviceID // the current ones
	Reserve  []demes.DeviceID // who may take a visitor's seat, best first; includes the voters that may stay
	Describe func(demes.DeviceID) Candidate
	Planted  planted.Bugs
}

// minShared is the size of the smallest council with more than one voter.
const minShared = 3

// Choose corrects the voters that a leader wants, given best first, and returns them sorted. Regulars get a majority
// if they can, and keep one that they have. An only voter shares its vote with no browser, and no seldom device.
// Choose returns nil if the current voters should stay.
func (s Seats) Choose(wanted []demes.DeviceID) []demes.DeviceID {
	return slices.SortedFunc(slices.Values(s.choose(wanted)), demes.DeviceID.Compare)
}

func (s Seats) choose(wanted []demes.DeviceID) []demes.DeviceID {
	if len(wanted) < minShared || s.Planted.Has(planted.Hospitable) {
		return wanted
	}
	for size := len(wanted); size >= minShared; size -= 2 {
		chosen := s.fill(size, wanted)
		if len(chosen) < size || 2*s.count(chosen, isRegular) < size {
			continue
		}
		isAsWanted := len(intersect(wanted, chosen)) == len(wanted)
		if isAsWanted || 2*s.count(chosen, isPresent) > size {
			return chosen
		}
	}
	switch {
	case len(s.Voters) == 1:
		return s.Voters
	case 2*s.count(intersect(s.Voters, s.Reserve), isRegular) > len(s.Voters):
		return nil
	}
	return wanted
}

// fill selects up to size devices, one for each person: the pinned ones, regulars up to a majority, and then the other
// wanted ones. Current voters go first, so that a repeated choice changes nothing.
func (s Seats) fill(size int, wanted []demes.DeviceID) (chosen []demes.DeviceID) {
	seated := map[demes.AccountID]bool{}
	add := func(from []demes.DeviceID, qualifies func(Candidate) bool) {
		for _, d := range from {
			c := s.Describe(d)
			joinsOnlyVoter := len(s.Voters) == 1 && d != s.Voters[0]
			wouldStall := joinsOnlyVoter && (c.IsBrowser || c.IsSeldom)
			hasRoom := len(chosen) < size && !seated[c.Account]
			if hasRoom && !wouldStall && qualifies(c) {
				seated[c.Account] = true
				chosen = append(chosen, d)
			}
		}
	}
	isNeeded := func(c Candidate) bool { return c.IsRegular && 2*s.count(chosen, isRegular) < size }
	add(wanted, func(c Candidate) bool { return c.IsPinned })
	add(wanted, isRegular)
	add(s.votersFirst(s.Reserve), isNeeded)
	add(s.votersFirst(wanted), isPresent)
	add(wanted, func(Candidate) bool { return true })
	return chosen
}

// votersFirst returns the current voters among devices, followed by all of devices.
func (s Seats) votersFirst(devices []demes.DeviceID) []demes.DeviceID {
	return append(intersect(devices, s.Voters), devices...)
}

func (s Seats) count(devices []demes.DeviceID, is func(Candidate) bool) (n int) {
	for _, d := range devices {
		if is(s.Describe(d)) {
			n++
		}
	}
	return n
}

func isRegular(c Candidate) bool { return c.IsRegular }

func isPresent(c Candidate) bool { return c.IsPresent }

// intersect returns the devices of a that are also in b.
func intersect(a, b []demes.DeviceID) []demes.DeviceID {
	return slices.DeleteFunc(slices.Clone(a), func(d demes.DeviceID) bool { return !slices.Contains(b, d) })
}
