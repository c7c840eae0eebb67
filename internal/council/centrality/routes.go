package centrality

import "slices"

const (
	// RelayPenaltyMs is the cost added to a path for forwarding by a relay.
	RelayPenaltyMs = 10.0
	relayPenalty   = micros(RelayPenaltyMs * microsPerMs)

	// A relay replaces a direct edge only if that makes the path shorter by a fifth and
	// by 20 ms. Less is not worth another member's bandwidth, and one more device that
	// can fail.
	relayGainShare = 5 // one part in five
	relayGain      = micros(20 * microsPerMs)
)

// Routes are the paths that messages take between all ordered pairs of members: a
// direct edge, or two direct edges with a relay between them.
//
// They are computed by the relaxation of Floyd and Warshall (Floyd, Algorithm 97:
// Shortest Path, CACM 5(6), 1962),
//
//	d(i,j) ← min(d(i,j), d(i,k) + penalty + d(k,j)),
//
// but d on the right is always a direct edge. So no path has two relays, and a path
// through a relay of the transport is never part of a longer one.
type Routes struct {
	roster
	distances []micros // [from*n + to]
	hops      []int16  // [from*n + to]: the next hop, or -1 if there is no path
}

// Relay is a pair of members whose messages go through a third one.
type Relay struct {
	From, Via, To ID
}

// Routes computes the lowest-latency paths between all members, each with at most one relay. Later changes to the
// matrix do not affect the result. It takes O(n³) steps, each an addition and a comparison.
func (m *Matrix) Routes() *Routes {
	n := len(m.members)
	r := &Routes{m.roster, make([]micros, n*n), make([]int16, n*n)}
	first, second := newLegs(n), newLegs(n)
	for i := range n {
		r.hops[i*n+i] = int16(i)
		for j := range n {
			if i == j {
				continue
			}
			e := m.edge(i, j)
			r.setPath(i*n+j, e.cost, j)
			if !e.relayed && e.cost < unreachable {
				first.set(i, j, e.cost+relayPenalty)
				second.set(j, i, e.cost)
			}
		}
	}
	r.relay(first, second)
	return r
}

func (r *Routes) setPath(pair int, distance micros, hop int) {
	r.distances[pair] = distance
	r.hops[pair] = int16(hop)
	if distance >= unreachable {
		r.hops[pair] = -1
	}
}

// relay replaces each direct path by the best path through one relaying member, if that path is sufficiently
// shorter. toRelay and fromRelay hold the latencies of the first and the second hop.
func (r *Routes) relay(toRelay, fromRelay legs) {
	n := len(r.members)
	for i := range n {
		for j := range n {
			pair := i*n + j
			limit := relayLimit(r.distances[pair])
			if i == j || toRelay.least[i]+fromRelay.least[j] >= limit {
				continue // not worth it even if the nearest relay of both were the same
			}
			if path, relay := shortest(toRelay.of(i), fromRelay.of(j), limit); relay >= 0 {
				r.setPath(pair, path, relay)
			}
		}
	}
}

// shortest returns the relay k that minimizes first[k]+second[k], and that sum. relay is -1 if no sum is below
// limit. Ties go to the smallest id.
func shortest(first, second []micros, limit micros) (path micros, relay int) {
	path, relay = limit, -1
	for k := shorter(first, second, path, 0); k >= 0; k = shorter(first, second, path, k+1) {
		path, relay = first[k]+second[k], k
	}
	return path, relay
}

// shorter returns the first index k ≥ from with first[k]+second[k] < limit, or -1 if there is none.
func shorter(first, second []micros, limit micros, from int) int {
	second = second[:len(first)]
	// This is the hot loop of the route computation. Matches are rare, so returning at each match is faster than
	// tracking the minimum here.
	for k := max(from, 0); k < len(first); k++ {
		if first[k]+second[k] < limit {
			return k
		}
	}
	return -1
}

// relayLimit returns the latency below which a relayed path is preferred to a direct path with the given latency.
func relayLimit(direct micros) micros {
	if direct >= unreachable {
		return unreachable
	}
	return min(direct*(relayGainShare-1)/relayGainShare, direct-relayGain) + 1
}

// legs holds the costs of the direct edges that can be half of a relayed path: one row per member, indexed by the
// relay at the other end. A member is not a relay for itself.
type legs struct {
	n     int
	costs []micros // [member*n + relay]
	least []micros // [member]: the cheapest of its row
}

func newLegs(n int) legs {
	return legs{n, slices.Repeat([]micros{unreachable}, n*n), slices.Repeat([]micros{unreachable}, n)}
}

func (l legs) set(member, relay int, cost micros) {
	l.costs[member*l.n+relay] = cost
	l.least[member] = min(l.least[member], cost)
}

func (l legs) of(member int) []micros { return l.costs[member*l.n : (member+1)*l.n] }

// DistanceMs returns the expected one-way delay between two members, in ms. It is 0 from a member to itself, and
// +Inf if there is no path or either id is not a member.
func (r *Routes) DistanceMs(from, to ID) float64 {
	pair, ok := r.pair(from, to)
	if !ok {
		return unreachable.ms()
	}
	return r.distances[pair].ms()
}

// NextHop returns the next hop on the path between two members: the destination itself, or a relay. It returns
// false if there is no path or either id is not a member.
func (r *Routes) NextHop(from, to ID) (ID, bool) {
	pair, ok := r.pair(from, to)
	if !ok || r.hops[pair] < 0 {
		return ID{}, false
	}
	return r.members[r.hops[pair]].ID, true
}

func (r *Routes) pair(from, to ID) (int, bool) {
	i, fromIsMember := r.indexes[from]
	j, toIsMember := r.indexes[to]
	return i*len(r.members) + j, fromIsMember && toIsMember
}

// Relays lists the pairs of members whose best path goes through a third member, sorted by From, then To. All
// other paths are direct.
func (r *Routes) Relays() []Relay {
	n := len(r.members)
	var relays []Relay
	for pair, hop := range r.hops {
		i, j := pair/n, pair%n
		if hop >= 0 && int(hop) != j {
			relays = append(relays, Relay{r.members[i].ID, r.members[hop].ID, r.members[j].ID})
		}
	}
	return relays
}
