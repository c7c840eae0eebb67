package chat

import (
	"iter"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/fanout"
)

// ReachOutInterval is how long a member of a large chat waits without a host before it dials a member outside the
// council, and then the interval at which it doubles their number, in ms. If everyone dialed everyone at once, a
// busy group would never stabilize.
const ReachOutInterval = 20_000

// NearPeers returns the peers that this device should dial first in a large chat, mainly the Raft voters and the
// storage-only peers. It returns nil if the device should dial everyone.
func (l *Links) NearPeers() []demes.DeviceID {
	// Members of a small chat dial everyone, as do voters and storage-only peers.
	if !l.limitsConnections() {
		return nil
	}
	// These peers have nearly all of the chat's data.
	near := slices.Concat(l.facts.State().Council, demes.SortedDevices(l.facts.State().Keepers))
	if l.reach.more == 0 {
		return near
	}
	// The longer the chat lacks a leader, the more candidates for leader are added.
	others := slices.DeleteFunc(l.peers.Succession(), func(d demes.DeviceID) bool { return d == l.facts.Self() || l.facts.State().Votes(d) })
	return append(near, others[:min(len(others), l.reach.more)]...)
}

// limitsConnections reports whether this device initially dials only some members, as non-voting members of a
// large chat do.
func (l *Links) limitsConnections() bool {
	if l.facts.Gone() || !l.hosting.IsLarge() {
		return false
	}
	return !l.facts.State().Votes(l.facts.Self()) && !l.facts.IsKeeper()
}

// reach tracks how many additional members this device dials while there is no host.
type reach struct {
	more int   // number of members outside the council
	at   int64 // Mono ms when that number doubles
}

// reachAt returns the time to dial more members in search of a Raft leader, in monotonic ms, or 0 if there is no
// need.
func (l *Links) reachAt() int64 {
	if l.hosts.Raft().LostAt() == 0 || l.reach.more >= len(l.facts.State().Members) || !l.limitsConnections() {
		return 0
	}
	return max(l.reach.at, l.hosts.Raft().LostAt()+ReachOutInterval)
}

// reachOut doubles the number of non-voting members that this device dials while the chat has no Raft leader.
func (l *Links) reachOut() {
	l.reach = reach{more: max(1, 2*l.reach.more), at: l.facts.Now().Mono + ReachOutInterval}
}

// NeedlessPeers returns, sorted, the members to which this device needs no connection. It lets the non-voters of a
// large chat drop their connections to each other while there is a Raft leader. The caller must not modify the
// result.
func (l *Links) NeedlessPeers() []demes.DeviceID {
	host, known := l.hosts.CurrentHost()
	if !known || !l.limitsConnections() {
		return nil
	}
	// Two non-voters need no connection if either is in low-power sleep or the chat is very large. The user's own
	// devices stay connected.
	if !l.peers.PowerOf(l.facts.Self()).IsAsleep() && !l.needsOnlyVoters() {
		return l.nonVotersAmong(l.hosts.AsleepByHost(), host)
	}
	if state := l.facts.State(); l.nonVoters.head != state.Head || l.nonVoters.host != host {
		l.nonVoters = nonVoters{state.Head, host, l.nonVotersAmong(maps.Keys(state.Members), host)}
	}
	return l.nonVoters.devices
}

// nonVoters caches the result of nonVotersAmong for all members, which every turn of a very large chat needs. It
// is valid for one head of the log and one host.
type nonVoters struct {
	head    demes.Head
	host    demes.DeviceID
	devices []demes.DeviceID
}

// nonVotersAmong returns, sorted, the given devices that are other people's members, and neither host nor voter.
func (l *Links) nonVotersAmong(among iter.Seq[demes.DeviceID], host demes.DeviceID) (out []demes.DeviceID) {
	for d := range among {
		isNonVoter := l.facts.State().IsMember(d) && d != host && !l.facts.State().Votes(d)
		if isNonVoter && !l.roster.IsMine(d) {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, demes.DeviceID.Compare)
	return out
}

// needsOnlyVoters reports whether this device needs connections only to the Raft voters, rather than to all
// members. That requires a very large chat.
func (l *Links) needsOnlyVoters() bool {
	// Another member might have the data that this device lacks.
	lacks := l.history.MissingUpTo() != 0 || l.contents.Fetcher().HasDeferred()
	// Smaller chats stay fully connected, so that members cut off from the voters can continue at once.
	return len(l.facts.State().Members) > fanout.Threshold && !lacks
}
