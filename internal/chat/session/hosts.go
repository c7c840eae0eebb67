package session

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// LostVote reports whether the log names this device as a voter, but it does not remember
// how it voted.
func (s *Session) LostVote() bool {
	return s.raft.group == nil && slices.Contains(s.state.Council, s.self)
}

// Seatless reports whether this device tells the others that it does not vote: it has forgotten
// how it voted, or has given up its vote for good.
func (s *Session) Seatless() bool { return s.LostVote() || s.raft.gaveUp }

// HasVote reports whether this device votes, by the log and by its Raft group.
func (s *Session) HasVote() bool {
	return s.raft.group != nil && s.raft.group.IsVoter() && s.state.Votes(s.self)
}

// CurrentHost returns the host: the leader of this device's Raft group, or else the one
// that the other members follow. A voter that has just lost its host does not ask the
// others yet, because what they say may be old.
func (s *Session) CurrentHost() (demes.DeviceID, bool) {
	if g := s.raft.group; g != nil {
		if s.trouble != nil {
			return demes.DeviceID{}, false
		}
		if host, _, known := g.Host(); known {
			return host, true
		}
		if s.HasVote() && !s.raft.byOthers && (s.raft.lostAt == 0 || s.now.Mono-s.raft.lostAt < StuckAfter) {
			return demes.DeviceID{}, false
		}
	}
	return s.hostByOthers()
}

// CurrentTerm returns the term of CurrentHost, as far as this device knows it.
func (s *Session) CurrentTerm() uint64 {
	if g := s.raft.group; g != nil {
		if _, term, known := g.Host(); known {
			return term
		}
	}
	return s.state.Term
}

// NoteHosting notes whom a device follows as host; nil: nobody.
func (s *Session) NoteHosting(d demes.DeviceID, h *wire.Hosting) {
	s.Peer(d).hosting = h
	s.claimants = slices.DeleteFunc(s.claimants, func(other demes.DeviceID) bool { return other == d })
	if wire.Device(h.GetHost()) == d {
		s.claimants = append(s.claimants, d)
	}
}

// hostByOthers returns the connected device that says it is host and is confirmed by
// others. If there are several, the one with the highest term counts.
func (s *Session) hostByOthers() (host demes.DeviceID, known bool) {
	var term uint64
	for _, d := range s.claimants {
		if !s.IsConnected(d) {
			continue
		}
		h := s.peers[d].hosting
		if h.GetLine() != s.state.Head.Line || d == s.lyingHost() || s.state.Members[d] == nil {
			continue
		}
		if h.GetTerm() < max(term, s.state.Term) || h.GetTerm() == term && host.Compare(d) < 0 || !s.IsConfirmedHost(d) {
			continue
		}
		host, term, known = d, h.GetTerm(), true
	}
	return host, known
}

// FollowAfter is how long no host is known before this device follows one on a single
// person's word, in ms.
const FollowAfter = 8_000

// IsConfirmedHost reports whether the members here confirm that a device is host. A
// majority of the council does. Unless such a majority says otherwise, two people do: the council may
// have changed while this device was away. After FollowAfter without a host, one is enough if it is
// a voter, or this device has no vote and knows no better, or the user has said so (docs/protocol.md#beats).
func (s *Session) IsConfirmedHost(host demes.DeviceID) bool {
	pro, against := 0, 0
	for _, d := range s.state.Council {
		switch {
		case d == s.self || !s.Attends(d):
		case s.follows(d, host):
			pro++
		default:
			against++
		}
	}
	if pro > len(s.state.Council)/2 {
		return true
	}
	enough := 2
	waited := s.raft.host == host || s.raft.lostAt != 0 && s.now.Mono-s.raft.lostAt >= FollowAfter
	byVoter, knowsNoBetter, byUser := pro > 0, against == 0 && !s.HasVote(), s.raft.believed == host
	if waited && (byVoter || knowsNoBetter || byUser) {
		enough = 1
	}
	return s.HasFollowers(host, enough) && against <= len(s.state.Council)/2
}

// HasFollowers reports whether at least n people in this line say that a device is host. The
// host's own person is one of them.
func (s *Session) HasFollowers(host demes.DeviceID, n int) bool {
	people := map[demes.AccountID]bool{}
	for d, p := range s.peers {
		if p.hosting != nil && s.SameLine(d) && s.state.Members[d] != nil && s.follows(d, host) {
			if people[s.state.AccountOf(d)] = true; len(people) >= n {
				return true
			}
		}
	}
	return false
}

// follows reports whether a connected device says that host is its host.
func (s *Session) follows(d, host demes.DeviceID) bool {
	h := s.peers[d].hosting
	return h != nil && wire.Device(h.GetHost()) == host && h.GetLine() == s.state.Head.Line
}

// HostTerm returns the term in which this device is host; 0 if it is not.
func (s *Session) HostTerm() uint64 {
	if s.raft.IsHost() {
		return s.raft.group.Term()
	}
	return 0
}

// Lie names a host that this device gave up in a term: it told the members different orders, or the
// user has continued without it.
type Lie struct {
	Host demes.DeviceID
	Term uint64
}

// SetLie stores the lie of this device's line; the zero value forgets it.
func (s *Session) SetLie(lie Lie) {
	if s.lies == nil {
		s.lies = map[uint64]Lie{}
	}
	if s.lies[s.state.Head.Line] = lie; lie == (Lie{}) {
		delete(s.lies, s.state.Head.Line)
	}
	var raw []byte
	for _, line := range slices.Sorted(maps.Keys(s.lies)) {
		one := s.lies[line]
		raw = slices.Concat(raw, journal.Number(line), journal.Number(one.Term), one.Host[:])
	}
	s.Put("lies", raw)
}

// readLies reads the saved lies, by line.
func readLies(raw []byte) map[uint64]Lie {
	out := map[uint64]Lie{}
	for ; len(raw) >= 48; raw = raw[48:] {
		out[journal.ReadNumber(raw[:8])] = Lie{wire.Device(raw[16:48]), journal.ReadNumber(raw[8:16])}
	}
	return out
}

// IsSplit reports whether a host told the members different orders of this line.
func (s *Session) IsSplit() bool { return !s.lyingHost().IsZero() }

// lyingHost returns the host that did so; zero if none did.
func (s *Session) lyingHost() demes.DeviceID { return s.lies[s.state.Head.Line].Host }

// HasLied reports whether a device ever told different orders. This device never votes for
// it.
func (s *Session) HasLied(d demes.DeviceID) bool {
	for _, one := range s.lies {
		if one.Host == d {
			return true
		}
	}
	return false
}
