package session

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Hosts tracks which device is the host (Raft leader), and the presence of other devices as the host reports it.
type Hosts struct {
	facts  *Facts
	out    *Turn
	roster *Roster
	peers  *Peers

	claimants    []demes.DeviceID        // peers that claim to be host; avoids scanning all peers
	lies         map[uint64]Lie          // distrusted hosts, by line
	onlineByHost map[demes.DeviceID]bool // devices online according to the host's last status
	asleepByHost map[demes.DeviceID]bool // devices asleep according to the host's last status
	dutyAt       int64                   // Mono ms of the host's next council review; 0 if none is scheduled

	formerCouncil func() []demes.DeviceID // see SetFormerCouncil
}

// Raft returns this device's local Raft state for the chat.
func (hs *Hosts) Raft() *Raft { return &hs.facts.raft }

// CurrentHost returns the chat's host (Raft leader), or false if none is known. It asks the local Raft node first,
// and falls back on the leader that other members report.
func (hs *Hosts) CurrentHost() (demes.DeviceID, bool) {
	if g := hs.facts.raft.group; g != nil {
		if hs.facts.fatalError != nil {
			return demes.DeviceID{}, false
		}
		if host, _, known := g.Host(); known {
			return host, true
		}
		// A voter ignores the reports of others for a while after losing its leader, because they may be stale.
		r := &hs.facts.raft
		justLostHost := r.lostAt == 0 || hs.facts.now.Mono-r.lostAt < StallTimeout
		if hs.facts.HasVote() && !r.byOthers && justLostHost {
			return demes.DeviceID{}, false
		}
	}
	return hs.hostByOthers()
}

// CurrentTerm returns the current Raft leader's term. If the Raft group knows no leader, it returns the last term
// in the committed log.
func (hs *Hosts) CurrentTerm() uint64 {
	if g := hs.facts.raft.group; g != nil {
		if _, term, known := g.Host(); known {
			return term
		}
	}
	return hs.facts.state.Term
}

// RecordHosting records which host (Raft leader) device d reports following. A nil h means none.
func (hs *Hosts) RecordHosting(d demes.DeviceID, h *wire.Hosting) {
	hs.peers.Peer(d).hosting = h
	hs.claimants = slices.DeleteFunc(hs.claimants, func(other demes.DeviceID) bool { return other == d })
	if wire.Device(h.GetHost()) == d {
		hs.claimants = append(hs.claimants, d)
	}
}

// hostByOthers determines the Raft leader from the reports of peers. It returns a connected member whose claim to
// lead is confirmed by other members. Among several, the highest term wins.
func (hs *Hosts) hostByOthers() (host demes.DeviceID, known bool) {
	var term uint64
	for _, d := range hs.claimants {
		if !hs.peers.IsConnected(d) {
			continue
		}
		h := hs.peers.all[d].hosting
		if h.GetLine() != hs.facts.state.Head.Line || d == hs.lyingHost() || hs.facts.state.Members[d] == nil {
			continue
		}
		isStaleTerm := h.GetTerm() < max(term, hs.facts.state.Term)
		losesTie := h.GetTerm() == term && host.Compare(d) < 0
		if isStaleTerm || losesTie || !hs.IsConfirmedHost(d) {
			continue
		}
		host, term, known = d, h.GetTerm(), true
	}
	return host, known
}

// HostConfirmTimeout is how long this device must be without a host before one person's confirmation is enough to
// follow one, in ms.
const HostConfirmTimeout = 8_000

// IsConfirmedHost reports whether enough connected members name the given device as their host (Raft leader) for
// this device to accept it too. A device's own claim to lead is not trusted at once (spec/log.md#beats).
func (hs *Hosts) IsConfirmedHost(host demes.DeviceID) bool {
	pro, against := 0, 0
	for _, d := range hs.facts.state.Council {
		switch {
		case d == hs.facts.self || !hs.peers.Attends(d):
		case hs.follows(d, host):
			pro++
		default:
			against++
		}
	}
	// A majority of the voters always suffices.
	if pro > len(hs.facts.state.Council)/2 {
		return true
	}
	// Otherwise two people suffice unless most voters disagree, since the voter set may have changed while this device
	// was offline.
	enough := 2
	// After HostConfirmTimeout without a leader, one person suffices if the claim is plausible: a voter agrees, this
	// device is a non-voter and no voter disagrees, or the user chose this leader.
	waited := hs.facts.raft.host == host || hs.facts.raft.lostAt != 0 && hs.facts.now.Mono-hs.facts.raft.lostAt >= HostConfirmTimeout
	byVoter := pro > 0
	unopposed := against == 0 && !hs.facts.HasVote()
	byUser := hs.facts.raft.trustedHost == host
	isPlausible := byVoter || unopposed || byUser
	if waited && isPlausible {
		enough = 1
	}
	return hs.HasFollowers(host, enough) && against <= len(hs.facts.state.Council)/2
}

// HasFollowers reports whether the connected members that name host as their Raft leader belong to at least n
// different accounts. The leader's own account counts.
func (hs *Hosts) HasFollowers(host demes.DeviceID, n int) bool {
	people := map[demes.AccountID]bool{}
	for d, p := range hs.peers.all {
		// Peers on another fork of the log do not count.
		reportsHost := p.hosting != nil && hs.peers.SameLine(d) && hs.facts.state.Members[d] != nil
		if reportsHost && hs.follows(d, host) {
			people[hs.facts.state.AccountOf(d)] = true
			if len(people) >= n {
				return true
			}
		}
	}
	return false
}

// Followers returns the connected members that name the same host as this device, sorted.
func (hs *Hosts) Followers() []demes.DeviceID {
	host, known := hs.CurrentHost()
	if !known {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(hs.peers.ConnectedMembers()), func(d demes.DeviceID) bool { return !hs.follows(d, host) })
}

// follows reports whether connected device d reports host as its Raft leader and is on the same fork of the log as
// this device.
func (hs *Hosts) follows(d, host demes.DeviceID) bool {
	h := hs.peers.all[d].hosting
	return h != nil && wire.Device(h.GetHost()) == host && h.GetLine() == hs.facts.state.Head.Line
}

// HostTerm returns the current Raft term if this device is the host (Raft leader), and otherwise 0.
func (hs *Hosts) HostTerm() uint64 {
	if hs.facts.raft.IsHost() {
		return hs.facts.raft.group.Term()
	}
	return 0
}

// Lie identifies a host that this device distrusts, and its term. Either the host equivocated (sent members
// conflicting orders), or the user continued the chat without it.
type Lie struct {
	Host demes.DeviceID
	Term uint64
}

// SetLie persists that the leader of the current Raft group was caught misbehaving, for example by sending members
// conflicting logs. The given Lie names the leader and its term; a zero Lie clears the record.
func (hs *Hosts) SetLie(lie Lie) {
	if hs.lies == nil {
		hs.lies = map[uint64]Lie{}
	}
	// Each fork of the log has its own Raft group, and so its own record.
	hs.lies[hs.facts.state.Head.Line] = lie
	if lie == (Lie{}) {
		delete(hs.lies, hs.facts.state.Head.Line)
	}
	var raw []byte
	for _, line := range slices.Sorted(maps.Keys(hs.lies)) {
		one := hs.lies[line]
		raw = slices.Concat(raw, journal.Number(line), journal.Number(one.Term), one.Host[:])
	}
	hs.out.Put(valueLies, raw)
}

// readLies decodes the persisted records of Raft leaders that were caught misbehaving. The map has one entry per
// affected fork of the chat's log.
func readLies(raw []byte) map[uint64]Lie {
	out := map[uint64]Lie{}
	for ; len(raw) >= 48; raw = raw[48:] {
		out[journal.ReadNumber(raw[:8])] = Lie{wire.Device(raw[16:48]), journal.ReadNumber(raw[8:16])}
	}
	return out
}

// DistrustsHost reports whether this device has caught a leader of its current Raft group misbehaving, for example
// sending conflicting logs to different members.
func (hs *Hosts) DistrustsHost() bool { return !hs.lyingHost().IsZero() }

// lyingHost returns the leader of the current Raft group that this device has caught misbehaving, or the zero ID
// if there is none.
func (hs *Hosts) lyingHost() demes.DeviceID { return hs.lies[hs.facts.state.Head.Line].Host }

// HasLied reports whether d has been caught misbehaving as a Raft leader of this chat, for example sending
// conflicting logs to different members. This device never votes for such a device.
func (hs *Hosts) HasLied(d demes.DeviceID) bool {
	for _, one := range hs.lies {
		if one.Host == d {
			return true
		}
	}
	return false
}

// Lies returns the Raft leaders that this device has caught misbehaving, one per affected fork of the chat's log.
// The caller must not modify the map.
func (hs *Hosts) Lies() map[uint64]Lie { return hs.lies }

// Targets returns the connected peers to which this device sends new events: normally the Raft leader and two of
// its likely successors. It returns nil on the leader itself.
func (hs *Hosts) Targets() []demes.DeviceID {
	if hs.facts.raft.IsHost() {
		return nil
	}
	// Without a leader, the best reachable candidate takes its place, and all keepers (storage-only peers) are added.
	first, _ := hs.BestReachable()
	host, known := hs.CurrentHost()
	if known {
		first = host
	}
	out := make([]demes.DeviceID, 0, 3)
	if first != hs.facts.self && hs.peers.IsConnected(first) {
		out = append(out, first)
	}
	next := 0
	for _, d := range hs.facts.state.Succession() {
		if next == 2 {
			break
		}
		if d != hs.facts.self && d != first && hs.peers.IsConnected(d) {
			out = append(out, d)
			next++
		}
	}
	if !known {
		out = append(out, hs.peers.ConnectedKeepers()...)
	}
	return out
}

// BestReachable returns the reachable member that is first in line to become Raft leader, which may be this
// device. That member relays events to the others while the chat has no leader.
func (hs *Hosts) BestReachable() (demes.DeviceID, bool) {
	for _, d := range hs.facts.state.Succession() {
		if d == hs.facts.self || hs.peers.IsConnected(d) {
			return d, true
		}
	}
	return demes.DeviceID{}, false
}

// ScheduleDuties schedules the Raft leader's maintenance, such as adjusting the voter set, to run within wait ms.
func (hs *Hosts) ScheduleDuties(wait int64) {
	if at := hs.facts.now.Mono + wait; hs.dutyAt == 0 || at < hs.dutyAt {
		hs.dutyAt = at
	}
}

// DutyAt returns the time at which the Raft leader's maintenance, such as adjusting the voter set, next runs. The
// result is in monotonic ms, or 0 if no run is scheduled.
func (hs *Hosts) DutyAt() int64 { return hs.dutyAt }

// ClearDutyTimer clears the timer for the Raft leader's maintenance. It is called when the maintenance runs.
func (hs *Hosts) ClearDutyTimer() { hs.dutyAt = 0 }
