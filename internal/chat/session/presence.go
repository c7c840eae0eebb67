package session

import (
	"iter"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Online reports whether d is connected to this device or to the Raft leader. A failed leader counts as offline
// even while its connections still appear to be up.
func (hs *Hosts) Online(d demes.DeviceID) bool {
	if p := hs.peers.all[d]; p != nil && p.silent || hs.roster.IsRevoked(d) {
		return false
	}
	if hs.peers.Present(d) {
		return true
	}
	host, known := hs.CurrentHost()
	return known && host != hs.facts.self && hs.onlineByHost[d]
}

// RecordOnline replaces the set of devices that the host (Raft leader) reports as online.
func (hs *Hosts) RecordOnline(devices [][]byte) {
	clear(hs.onlineByHost)
	for _, raw := range devices {
		if d := wire.Device(raw); hs.facts.state.Includes(d) {
			hs.onlineByHost[d] = true
			hs.peers.attendance.RecordSeen(d, hs.facts.now.Wall)
		}
	}
}

// IsAsleep reports whether device d is online but in low-power sleep. If d is not directly connected, the answer
// comes from the Raft leader's last report.
func (hs *Hosts) IsAsleep(d demes.DeviceID) bool {
	if hs.peers.Present(d) {
		return hs.peers.PowerOf(d).IsAsleep() && hs.Online(d)
	}
	return hs.asleepByHost[d] && hs.Online(d)
}

// AnybodySleeps reports whether any member, including this device, is online but in low-power sleep.
func (hs *Hosts) AnybodySleeps() bool {
	for d := range hs.facts.state.Members {
		if hs.IsAsleep(d) {
			return true
		}
	}
	return false
}

// AsleepByHost iterates over the devices that are in low-power sleep according to the last report of the host
// (Raft leader). The order is unspecified.
func (hs *Hosts) AsleepByHost() iter.Seq[demes.DeviceID] { return maps.Keys(hs.asleepByHost) }

// RecordAsleep replaces the set of devices that the host (Raft leader) reports as being in low-power sleep.
func (hs *Hosts) RecordAsleep(devices [][]byte) {
	clear(hs.asleepByHost)
	for _, raw := range devices {
		if d := wire.Device(raw); hs.facts.state.Includes(d) {
			hs.asleepByHost[d] = true
		}
	}
}

// Absent names offline members, of whom Needed have to return. It is zero if nobody has to.
type Absent struct {
	Names  []string
	Needed int
}

// String returns a summary for the user, such as "2 of Ann, Bo, Cy".
func (a Absent) String() string { return a.Words().String() }

// Words is String with its values.
func (a Absent) Words() demes.Words {
	if len(a.Names) == 0 {
		return ""
	}
	if a.Needed == len(a.Names) {
		return demes.Wordsf("%s", demes.ListValue(a.Names, " and "))
	}
	if a.Needed == 1 {
		return demes.Wordsf("1 of %s", demes.ListValue(a.Names, ", "))
	}
	return demes.Wordsf("%d of %s", a.Needed, demes.ListValue(a.Names, ", "))
}

// FillAnswer sets the fields of a join answer that name the awaited members.
func (a Absent) FillAnswer(answer *wire.JoinAnswer) {
	answer.Awaited = a.Names
	answer.Needed = uint32(a.Needed)
}

// WaitsFor returns the offline members that a leaderless chat is waiting for. Normally these members are the Raft
// voters needed for a quorum.
func (hs *Hosts) WaitsFor() (absent Absent) {
	quorums := hs.Quorums()
	if !hs.facts.state.Votes(hs.facts.self) { // it cannot tell whether the last change of the council has ended
		quorums = append(quorums, hs.formerCouncil())
	}
	for _, voters := range quorums {
		if absent.Needed == 0 {
			absent = hs.Missing(voters)
		}
	}
	// If no voter is missing, list all offline members in two cases: this device needs a peer to confirm that its data
	// is current, or a peer's longer log suggests that the voters have changed.
	unheard := !hs.facts.checked && len(hs.peers.ConnectedPeers()) == 0
	if absent.Needed > 0 || !unheard && !hs.peers.FurtherThan(hs.facts.state.Head.Index) {
		return absent
	}
	for _, d := range demes.SortedDevices(hs.facts.state.Members) {
		if !hs.peers.Present(d) {
			absent.Names = append(absent.Names, hs.roster.Name(d))
		}
	}
	absent.Needed = min(1, len(absent.Names))
	return absent
}

// votesWithThisDevice reports whether connected voter d counts towards a Raft quorum with this device. It must
// still be a member, be on the same fork of the log, and have responded since it connected.
func (hs *Hosts) votesWithThisDevice(d demes.DeviceID) bool {
	// A voter never responds if it does not know that this device has joined.
	return hs.facts.state.IsMember(d) && hs.peers.SameLine(d) && hs.peers.all[d].answered
}

// Missing returns the offline devices among the given Raft voters, and how many of them a quorum still needs.
func (hs *Hosts) Missing(devices []demes.DeviceID) Absent {
	var names []string
	need := len(devices)/2 + 1
	isAway := func(d demes.DeviceID) bool {
		return !hs.peers.IsConnected(d) || hs.peers.all[d].goodbye || hs.facts.config.Planted.Has(planted.Blaming)
	}
	for _, d := range devices {
		switch {
		case d != hs.facts.self && !hs.facts.state.IsMember(d): // it keeps its seat until the council changes, but cannot vote
		case d != hs.facts.self && isAway(d):
			names = append(names, hs.roster.Name(d))
		case d == hs.facts.self || hs.votesWithThisDevice(d):
			need--
		}
	}
	if need <= 0 {
		return Absent{}
	}
	return Absent{Names: names, Needed: min(need, len(names))}
}
