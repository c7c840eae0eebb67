// Package centrality ranks the members of a chat by how well each is placed to be its
// host. The ranking is called the succession.
//
// Its one idea is closeness centrality: a host is good if the sum of its distances to
// all others is small. The reciprocal of that sum is the closeness of Bavelas
// (Communication Patterns in Task-Oriented Groups, JASA 22(6), 1950) and Freeman
// (Centrality in Social Networks: Conceptual Clarification, Social Networks 1(3),
// 1978).
//
// Data moves in one direction:
//
//	probes ─▶ Meter ─▶ Sample ─▶ Matrix ─▶ Routes ─▶ []Rank ─▶ Steering
//
// Each member keeps a Meter for every connection and reports its Samples to the host. The host records the reports
// in a Matrix and computes Routes, the paths that messages actually take, with at most one relay.
// Routes.Succession is the ranking. The host's Steering decides whether to hand over to the top-ranked member.
//
// Distances are whole microseconds inside, so that sums are exact. The ranking is the
// same on every machine, whatever the order of members and reports.
//
// The package does not measure, send, vote or read a clock: the caller passes in the time, in milliseconds of any
// clock. Nor does it detect false reports. Their effect is bounded (see Sample), and a member that makes itself
// host by lying gains only the power to delay.
package centrality

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// MaxMembers bounds a Matrix. Chats are simulated with up to 1,000 members. At this
// size, a Matrix and its Routes take 24 MB.
const MaxMembers = 1024

// ErrTooManyMembers is returned for more than MaxMembers members.
var ErrTooManyMembers = errors.New("more members than can be ranked")

// ErrRepeatedMember is returned when two members have the same id.
var ErrRepeatedMember = errors.New("repeated member")

// ID identifies a member. Its byte order is the final tie-breaker.
type ID = [32]byte

// Member is one candidate for host.
type Member struct {
	ID       ID
	Since    int64 // log time in ms when it joined; the earlier one wins a tie
	Presence Presence
}

// Presence classifies how reliably a member stays online. It weights the member's own score as host, and not the
// distances of others to it.
type Presence uint8

const (
	// Normal is a device on mains power.
	Normal Presence = iota
	// Battery is a device on battery.
	Battery
)

// The weights are in quarters, so that weighted sums stay integers. On battery, each path is lengthened by
// batteryPenalty and then by a fifth. That exceeds Steering's margins, even within one LAN, but not the advantage
// of a central position: of three members in a row, the outer two have paths that are 50% longer.
const (
	weightNormal   = 5
	weightBattery  = 6
	weightUnit     = 4
	batteryPenalty = 3 * microsPerMs
)

// weigh returns a member's score as a leader candidate; lower is better. The score is the member's total latency
// to its peers, with a penalty if the member runs on battery.
func (p Presence) weigh(totalLatency int64, peerCount int) int64 {
	// The result is in µs, scaled by weightUnit.
	if p == Battery {
		return (totalLatency + int64(peerCount)*batteryPenalty) * weightBattery
	}
	return totalLatency * weightNormal
}

// Matrix holds the latest latency report of each member about its connection to each other member.
type Matrix struct {
	roster
	reported []edge // [from*n + to]
}

// roster assigns each member an index.
//
// Invariant: members are sorted by id and never change, so the indices do not depend on the order in which the
// caller listed them.
type roster struct {
	members []Member
	indexes map[ID]int
}

// NewMatrix returns an empty matrix of the latencies between members. It fails if there are more than MaxMembers
// members, or two with the same id.
func NewMatrix(members []Member) (*Matrix, error) {
	n := len(members)
	if n > MaxMembers {
		return nil, fmt.Errorf("new matrix of %d: %w", n, ErrTooManyMembers)
	}
	ordered := slices.Clone(members)
	slices.SortFunc(ordered, func(a, b Member) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	indexes := make(map[ID]int, n)
	for index, member := range ordered {
		indexes[member.ID] = index
	}
	if len(indexes) != n {
		return nil, fmt.Errorf("new matrix of %d: %w", n, ErrRepeatedMember)
	}
	return &Matrix{roster{ordered, indexes}, make([]edge, n*n)}, nil
}

// Report stores a latency sample that one member has measured to another, replacing any earlier one. An empty or
// malformed sample deletes the earlier one. Report returns false, and changes nothing, unless the two ids are
// distinct members.
func (m *Matrix) Report(from, to ID, sample Sample) bool {
	i, fromIsMember := m.indexes[from]
	j, toIsMember := m.indexes[to]
	if !fromIsMember || !toIsMember || i == j {
		return false
	}
	m.reported[i*len(m.members)+j] = sample.edge()
	return true
}

// edge returns the latency cost of the direct connection from member i to member j. It uses i's measurement if
// there is one, and otherwise j's, since a round trip covers both directions. If neither member has reported a
// measurement, the connection counts as unreachable.
func (m *Matrix) edge(i, j int) edge {
	n := len(m.members)
	if own := m.reported[i*n+j]; own.known {
		return own
	}
	if mirror := m.reported[j*n+i]; mirror.known {
		return mirror
	}
	return edge{cost: unreachable}
}

// Rank is a member's score as a candidate for host (Raft leader).
type Rank struct {
	ID ID
	// ScoreMs is the sum of the distances to the reachable members, weighted by presence. It is always finite.
	// Unreachable members are reflected only in Reachable, which takes precedence in the ranking.
	ScoreMs   float64
	Reachable int // other members that it reaches, directly or through one relay
}

// Succession ranks all members as candidates for Raft leader, best first. It orders them by fewest unreachable
// members, then by the smaller weighted sum of latencies, the earlier join, and the smaller id.
func (r *Routes) Succession() []Rank {
	scores := make([]score, len(r.members))
	for i := range scores {
		scores[i] = r.score(i)
	}
	slices.SortFunc(scores, score.compare)
	ranks := make([]Rank, len(scores))
	for index, s := range scores {
		ranks[index] = Rank{s.member.ID, float64(s.sum) / (weightUnit * microsPerMs), s.reachable}
	}
	return ranks
}

type score struct {
	member    Member
	reachable int
	sum       int64 // microseconds × weightUnit
}

func (r *Routes) score(i int) score {
	n := len(r.members)
	s := score{member: r.members[i]}
	for j, distance := range r.distances[i*n : (i+1)*n] {
		if j != i && distance < unreachable {
			s.reachable++
			s.sum += int64(distance)
		}
	}
	s.sum = s.member.Presence.weigh(s.sum, s.reachable)
	return s
}

func (s score) compare(other score) int {
	return cmp.Or(
		cmp.Compare(other.reachable, s.reachable),
		cmp.Compare(s.sum, other.sum),
		cmp.Compare(s.member.Since, other.member.Since),
		bytes.Compare(s.member.ID[:], other.member.ID[:]),
	)
}
