package recovery

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Rank orders the sides (partitions) of a chat (spec/log.md#sides). The zero value means no side.
type Rank struct {
	Followers int // people who follow a host there: 0, 1, or 2 for more
	People    int // people whose newest stand is in its line
	Line      uint64
}

// Compare decides which of two partitions wins when a split chat reunites. It returns a positive number if the
// receiver wins, a negative number if it loses, and 0 for a tie. It compares the number of Raft followers, then
// the number of people, and finally prefers the lower log ID.
func (r Rank) Compare(other Rank) int {
	if r.Followers == 0 || other.Followers == 0 {
		return cmp.Compare(r.Followers, other.Followers)
	}
	return cmp.Or(cmp.Compare(r.Followers, other.Followers), cmp.Compare(r.People, other.People), cmp.Compare(other.Line, r.Line))
}

// hostClaim is a device's own statement of which host it follows, in which line and term.
type hostClaim struct {
	device, host demes.DeviceID
	line, term   uint64
}

// side is a partition of the chat: the devices that follow a host in one line, as far as this device knows.
type side struct {
	line     uint64
	host     demes.DeviceID
	devices  []demes.DeviceID // sorted
	forgives bool             // it continues in this device's line, whose host this device has convicted of lying
	known    Rank             // counting only the people whom this device knows and trusts
	claimed  Rank             // by the side's own count; never below known
}

// hostClaims returns the host (Raft leader) that each other device claims to follow, sorted by device.
func (r *Recovery) hostClaims() (out []hostClaim) {
	// A claim comes from the device's heartbeats, or else from the advert that describes its partition.
	all := map[demes.DeviceID]hostClaim{}
	for d, heard := range r.adverts.received {
		if heard.GetFollowers() > 0 && !r.exchangesFrames(d) {
			all[d] = hostClaim{d, wire.Device(heard.GetHost()), heard.GetHead().GetLine(), heard.GetTerm()}
		}
	}
	for d, p := range r.peers.All() {
		if h := p.Hosting(); h != nil && p.Connected() && r.facts.State().IsMember(d) {
			all[d] = hostClaim{d, wire.Device(h.GetHost()), h.GetLine(), h.GetTerm()}
		}
	}
	for _, d := range demes.SortedDevices(all) {
		if !r.facts.State().IsMember(d) || !r.roster.IsOut(d) {
			out = append(out, all[d])
		}
	}
	return out
}

// exchangesFrames reports whether member d is connected, has completed the handshake, and also regards this device
// as a member.
func (r *Recovery) exchangesFrames(d demes.DeviceID) bool {
	heard := r.adverts.received[d]
	connected := r.facts.State().IsMember(d) && r.peers.IsConnected(d) && r.peers.All()[d].Answered()
	return connected && (heard == nil || heard.GetKnows())
}

// trusts reports whether to believe a device's report of which Raft leader it follows, without asking the user.
// Reports from non-members and from leaders known to be faulty are not believed.
func (r *Recovery) trusts(w hostClaim) bool {
	lie, lied := r.hosts.Lies()[w.line]
	for _, old := range r.hosts.Lies() {
		if w.line != r.facts.State().Head.Line && r.roster.SamePerson(w.device, old.Host) {
			return false // anybody can begin another line
		}
	}
	if !r.facts.State().IsMember(w.device) {
		return false
	}
	// The followers of a faulty leader are not believed either, until there has been a new election.
	followsOldTerm := w.host == lie.Host && w.term <= lie.Term
	return !lied || !r.roster.SamePerson(w.device, lie.Host) && !followsOldTerm
}

// RankOf returns the size of the partition that uses the given fork of the chat's log, counting only known and
// trusted people. The size decides which partition wins when a split chat reunites.
func (r *Recovery) RankOf(line uint64) Rank { return r.rankOf(line, r.hostClaims()) }

// rankOf measures the partition on the given line (fork of the chat's log). It counts the people on that fork, and
// those among them who follow a Raft leader. claims holds each device's latest report of its fork and leader.
func (r *Recovery) rankOf(line uint64, claims []hostClaim) Rank {
	newest := make(map[demes.AccountID]demes.DeviceID, len(r.facts.State().Members))
	for d, m := range r.facts.State().Members {
		if other, has := newest[m.Account]; !r.roster.IsOut(d) && (!has || r.facts.Lines().Stands[d].Newer(r.facts.Lines().Stands[other])) {
			newest[m.Account] = d
		}
	}
	stands, followers := make(map[demes.AccountID]bool, len(newest)), make(map[demes.AccountID]bool, len(claims))
	for account, d := range newest {
		stands[account] = r.facts.Lines().Stands[d].Line == line
	}
	for _, w := range claims { // a claim is newer than any stand
		if account := r.facts.State().AccountOf(w.device); r.facts.State().IsMember(w.device) && !followers[account] {
			stands[account], followers[account] = w.line == line, w.line == line && r.trusts(w)
		}
	}
	return Rank{Followers: min(count(followers), 2), People: count(stands), Line: line}
}

// count returns how many accounts in set are true.
func count(set map[demes.AccountID]bool) (n int) {
	for _, in := range set {
		if in {
			n++
		}
	}
	return n
}

// ownRank returns the size of this device's partition, which decides whether it wins when a split chat reunites.
// The size is zero if the device has no working Raft leader.
func (r *Recovery) ownRank() Rank {
	line := r.facts.State().Head.Line
	if !r.hasWorkingHost() {
		return Rank{Line: line}
	}
	host, _ := r.hosts.CurrentHost()
	return r.rankOf(line, append(r.hostClaims(), hostClaim{r.facts.Self(), host, line, r.hosts.CurrentTerm()}))
}

// sides returns the partitions of the chat that other devices claim to be in, sorted by the ID of each partition's
// log.
func (r *Recovery) sides() (out []*side) {
	all := map[uint64]*side{}
	claims := r.hostClaims()
	for _, w := range claims {
		s := all[w.line]
		if s == nil {
			known := r.rankOf(w.line, claims)
			s = &side{line: w.line, host: w.host, known: known, claimed: known, forgives: w.line == r.facts.State().Head.Line && r.hosts.DistrustsHost()}
			all[w.line] = s
		}
		s.devices = append(s.devices, w.device)
		if heard := r.adverts.received[w.device]; heard != nil && heard.rank().Line == w.line && heard.rank().Compare(s.claimed) > 0 {
			s.claimed = heard.rank()
		}
	}
	for _, line := range slices.Sorted(maps.Keys(all)) {
		out = append(out, all[line])
	}
	return out
}

// isSafe reports whether this device may join the partition without asking the user. ownSize describes the
// device's current partition.
func (s *side) isSafe(ownSize Rank) bool {
	// On the same fork of the log, two followers are needed, because a single follower could forge the log's order.
	if s.line == ownSize.Line && !s.forgives {
		return s.known.Followers == 2
	}
	// Otherwise the partition must be larger, counting only trusted people. One follower is also enough if the current
	// partition has fewer than two.
	return s.known.Compare(ownSize) > 0 || s.known.Followers > 0 && ownSize.Followers < 2
}

// highestOf returns the one of the given partitions that this device should join, or nil if none beats its current
// partition, described by ownSize. It prefers partitions that can be joined without asking the user, and then the
// largest.
func (r *Recovery) highestOf(sides []*side, ownSize Rank) (best *side) {
	for _, s := range sides {
		if s.claimed.Compare(ownSize) <= 0 {
			continue
		}
		if s.line == ownSize.Line {
			worthSwitching := ownSize.Followers <= 0 && (s.forgives || slices.ContainsFunc(s.devices, r.isAhead))
			if !worthSwitching {
				continue
			}
		}
		if best == nil || s.isPreferred(best, ownSize) {
			best = s
		}
	}
	return best
}

// isPreferred reports whether this partition is a better one to join than the other. A partition that can be
// joined without asking the user wins; otherwise the one that claims to be larger does. ownSize describes this
// device's current partition.
func (s *side) isPreferred(other *side, ownSize Rank) bool {
	if s.isSafe(ownSize) != other.isSafe(ownSize) {
		return s.isSafe(ownSize)
	}
	return s.claimed.Compare(other.claimed) > 0
}

// isAhead reports whether device d has gone on without this device: d has a longer committed log, or does not
// list this device as a member.
func (r *Recovery) isAhead(d demes.DeviceID) bool {
	// Either case shows that this device is cut off from more than just the Raft leader.
	heard := r.adverts.received[d]
	if r.peers.SettledBy(d) > r.facts.State().Head.Index {
		return true
	}
	return heard != nil && (!heard.GetKnows() || heard.GetHead().GetIndex() > r.facts.State().Head.Index)
}
