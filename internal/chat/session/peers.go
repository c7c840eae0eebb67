package session

import (
	"slices"

	"github.com/demes-chat/demes"
)

// Peers tracks the state of remote devices and queues frames for them.
type Peers struct {
	facts  *Facts
	out    *Turn
	roster *Roster
	reads  *Reads

	all        map[demes.DeviceID]*Peer
	forgetters []func(demes.DeviceID) // eviction callback of each PerPeer
	power      power
	versions   versions
	attendance Attendance
}

// All returns the state of every tracked peer, connected or not. The caller must not modify the map.
func (ps *Peers) All() map[demes.DeviceID]*Peer { return ps.all }

// ConnectedMembers returns the connected members, sorted.
func (ps *Peers) ConnectedMembers() []demes.DeviceID { return ps.connected(ps.facts.state.IsMember) }

// AnyMemberConnected reports whether a member is connected.
func (ps *Peers) AnyMemberConnected() bool {
	for d, p := range ps.all {
		if p.connected && ps.facts.state.IsMember(d) {
			return true
		}
	}
	return false
}

// ConnectedPeers returns the connected members and keepers (storage-only peers), sorted.
func (ps *Peers) ConnectedPeers() []demes.DeviceID { return ps.connected(ps.facts.state.Includes) }

func (ps *Peers) connected(which func(demes.DeviceID) bool) []demes.DeviceID {
	out := make([]demes.DeviceID, 0, len(ps.all))
	for d, p := range ps.all {
		if p.connected && which(d) {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, demes.DeviceID.Compare)
	return out
}

// Peer returns the state of device d, creating an empty entry if necessary.
func (ps *Peers) Peer(d demes.DeviceID) *Peer {
	p := ps.all[d]
	if p == nil {
		p = &Peer{holds: map[demes.DeviceID]uint64{}}
		ps.all[d] = p
	}
	return p
}

// IsConnected reports whether a device is connected to this one.
func (ps *Peers) IsConnected(d demes.DeviceID) bool {
	p := ps.all[d]
	return p != nil && p.connected
}

// SameLine reports whether d is connected and follows the same line (fork of the chat's log) as this device.
func (ps *Peers) SameLine(d demes.DeviceID) bool {
	p := ps.all[d]
	return p != nil && p.connected && p.line == ps.facts.state.Head.Line
}

// Attends reports whether d is an active peer: it is connected, follows the same fork of the chat's log as this
// device, and has not announced that it is going offline or leaving.
func (ps *Peers) Attends(d demes.DeviceID) bool { return ps.SameLine(d) && !ps.all[d].goodbye }

// Present reports whether d is this device or a connected peer.
func (ps *Peers) Present(d demes.DeviceID) bool { return d == ps.facts.self || ps.IsConnected(d) }

// ConnectedKeepers returns the connected keepers (keyless storage peers), sorted.
func (ps *Peers) ConnectedKeepers() []demes.DeviceID {
	return ps.connected(func(d demes.DeviceID) bool { return ps.facts.state.Keepers[d] != nil })
}
