package council

import (
	"encoding/binary"
	"math"

	"github.com/demes-chat/demes"
)

// peer is what the group knows about a member of the chat.
type peer struct {
	id       uint64 // Raft id
	device   demes.DeviceID
	heard    int64 // when anything arrived from it
	beatAt   int64 // when its last beat arrived; 0: none since it connected
	interval int64 // ms until its next beat, as it says; 0: not known
	late     int64 // how late its beats come, in ms: a maximum that fades
	gone     bool  // not connected, or it said goodbye
	suspects int64 // until when its suspicion counts
	// bannedUntil is when it may host again after a majority has complained about it.
	bannedUntil int64

	snapshotAt int64 // when it was sent a snapshot that it has not answered; 0: none
}

// raftID returns a device's id in Raft: the first 8 bytes of its key.
func raftID(device demes.DeviceID) uint64 { return binary.BigEndian.Uint64(device[:]) }

// reserved reports whether the library uses an id for itself.
func reserved(id uint64) bool { return id == 0 || id >= math.MaxUint64-1 }

// member returns the record of another member, and makes one if needed. It returns nil
// for this device, and for a device whose id is reserved or belongs to another member.
func (g *Group) member(device demes.DeviceID) *peer {
	id := raftID(device)
	if id == g.self || reserved(id) {
		return nil
	}
	p := g.peers[id]
	if p == nil {
		p = &peer{id: id, device: device, heard: never}
		g.peers[id] = p
	}
	if p.device != device {
		return nil
	}
	return p
}

// peer returns the record of a Raft id. For an unknown id it is one that counts as
// gone.
func (g *Group) peer(id uint64) *peer {
	if p := g.peers[id]; p != nil {
		return p
	}
	return &peer{id: id, heard: never, gone: true}
}

// device returns the member with a Raft id; zero if there is none.
func (g *Group) device(id uint64) demes.DeviceID { return g.peer(id).device }

// present reports whether a member is this device, or is known to be connected.
func (g *Group) present(id uint64) bool {
	p := g.peer(id)
	return id == g.self || !p.gone && p.heard != never
}

// hear notes that something has arrived from a member.
func (g *Group) hear(p *peer) {
	if p.heard == never && g.hasVote(p.id) {
		g.wake() // it was connected before the group knew of it, and may have missed entries
	}
	p.heard = g.now
}

// isAlone reports whether no other member is connected.
func (g *Group) isAlone() bool {
	for id := range g.peers {
		if id != g.self && g.present(id) {
			return false
		}
	}
	return true
}

// Connected notes that a device is connected again.
func (g *Group) Connected(now demes.Now, device demes.DeviceID) {
	g.clock(now)
	p := g.member(device)
	if p == nil {
		return
	}
	p.heard, p.gone, p.beatAt = g.now, false, 0
	if g.hasVote(p.id) {
		g.wake() // it may have missed entries
	}
	if g.election.suspecting && g.alive() && g.mayVote(p.id) {
		g.sendSuspicion(p.id, false)
	}
	g.watch()
}

// Lost notes that the last connection to a device has closed. If it is the host, it is
// suspected at once. Until Connected, it does not count as host, whatever still arrives
// from it.
func (g *Group) Lost(now demes.Now, device demes.DeviceID) {
	g.clock(now)
	p := g.member(device)
	if p == nil {
		return
	}
	p.gone, p.suspects, p.beatAt = true, 0, 0
	if g.hasVote(p.id) {
		g.unreachable(p.id)
		g.wake()
	}
	g.watch()
}

// Goodbye notes that a device leaves now. If it is the host, it is suspected at once.
func (g *Group) Goodbye(now demes.Now, from demes.DeviceID) { g.Lost(now, from) }
