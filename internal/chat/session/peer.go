package session

import (
	"iter"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Peer is the state of a remote device that all components share. Components keep private state in a PerPeer.
// Times are monotonic ms, and 0 means never.
type Peer struct {
	connected  bool
	barred     bool                      // the link is up but the versions are incompatible, so this chat treats it as disconnected
	foreign    demes.Release             // its release, if that speaks another protocol and prevents a link; otherwise empty
	foreignAt  int64                     // Unix ms of the evidence for foreign
	since      int64                     // when it last connected
	lostAt     int64                     // when it last disconnected
	head       demes.Head                // the settled head that it last reported
	newest     demes.Head                // the highest head that it has reported in its line
	line       uint64                    // the line that it is in
	lostVote   bool                      // it cannot vote in its line, even if it is on the council
	hosting    *wire.Hosting             // the host that it follows, or nil if unknown; set by RecordHosting
	holds      map[demes.DeviceID]uint64 // by author, the highest sequence number that it has
	haveAt     int64                     // when it was last sent a Have
	lastBeatAt int64                     // when its last heartbeat arrived
	interval   int64                     // announced ms until its next heartbeat
	silent     bool                      // it was replaced as host for missing heartbeats, and has sent none since
	answered   bool                      // it has sent a Have since it connected
	goodbye    bool                      // it announced that it is going offline or has left the chat

	power       *wire.Power // the power state that it last reported; nil if none
	powerNumber uint64      // sequence number of that report, if it arrived on this connection
}

// RecordHeld records that the peer has event id and all earlier events by the same author.
func (p *Peer) RecordHeld(id demes.EventID) {
	if id.Seq > p.holds[id.Device] && (len(p.holds) < MaxMarks || p.holds[id.Device] != 0) {
		p.holds[id.Device] = id.Seq
	}
}

// RecordHead records the head (last index and hash) of the peer's committed log, as reported by the peer.
func (p *Peer) RecordHead(head demes.Head) {
	p.head = head
	// Also track the highest head reported, starting over when the peer switches to another fork of the log.
	if head.Line != p.newest.Line || head.Index > p.newest.Index {
		p.newest = head
	}
}

// RecordLastHead records the head (last index and hash) of a former member's committed log. It does not raise the
// highest log position ever seen for the peer, which may rejoin with a shorter log.
func (p *Peer) RecordLastHead(head demes.Head) { p.head = head }

// RecordLine records which line (fork of the chat's log) the peer follows, and reports whether that changed.
func (p *Peer) RecordLine(line uint64) (changed bool) {
	changed, p.line = p.line != line, line
	return changed
}

// RecordLostVote records whether the peer reports that it cannot vote.
func (p *Peer) RecordLostVote(lost bool) { p.lostVote = lost }

// MarkAnswered records that the peer has sent its version vector (a Have frame) on this connection.
func (p *Peer) MarkAnswered() { p.answered = true }

// RecordGoodbye records the peer's announcement that it is going offline or has left the chat.
func (p *Peer) RecordGoodbye() { p.goodbye = true }

// RecordBeat records a heartbeat from the peer. at is the monotonic arrival time and interval is the announced
// time until the next heartbeat, both in ms.
func (p *Peer) RecordBeat(at, interval int64) { p.lastBeatAt, p.interval = at, interval }

// SetSilent marks the peer, a former Raft leader, as having stopped sending heartbeats, or clears that mark.
func (p *Peer) SetSilent(silent bool) { p.silent = silent }

// SetBarred sets whether the chat treats this connected peer as offline because its version is incompatible.
func (p *Peer) SetBarred(barred bool) { p.barred = barred }

// PerPeer holds one component's private state for each peer. An entry is evicted together with its Peer.
type PerPeer[T any] struct {
	peers *Peers
	of    map[demes.DeviceID]*T
}

// NewPerPeer returns an empty map from devices to values of type T. A device's entry is deleted automatically when
// peers stops tracking that device.
func NewPerPeer[T any](peers *Peers) PerPeer[T] {
	p := PerPeer[T]{peers, map[demes.DeviceID]*T{}}
	peers.forgetters = append(peers.forgetters, func(d demes.DeviceID) { delete(p.of, d) })
	return p
}

// Of returns a pointer to the entry of device d, creating it if necessary.
func (p PerPeer[T]) Of(d demes.DeviceID) *T {
	entry := p.of[d]
	if entry == nil {
		p.peers.Peer(d)
		entry = new(T)
		p.of[d] = entry
	}
	return entry
}

// Get returns a copy of the entry of device d, or the zero value if there is none.
func (p PerPeer[T]) Get(d demes.DeviceID) (entry T) {
	if have := p.of[d]; have != nil {
		return *have
	}
	return entry
}

// All iterates over the entries in unspecified order.
func (p PerPeer[T]) All() iter.Seq2[demes.DeviceID, *T] { return maps.All(p.of) }

// Connected reports whether the device is connected.
func (p *Peer) Connected() bool { return p.connected }

// Barred reports whether the chat treats this connected peer as offline because its version is incompatible.
func (p *Peer) Barred() bool { return p.barred }

// Since returns the time at which the peer last connected, in monotonic ms.
func (p *Peer) Since() int64 { return p.since }

// LostAt returns the time at which the peer last disconnected, in monotonic ms, or 0 if it never has.
func (p *Peer) LostAt() int64 { return p.lostAt }

// Head returns the end of the peer's committed log, as the peer last reported it.
func (p *Peer) Head() demes.Head { return p.head }

// Line returns the ID of the line (fork of the chat's log) that the peer follows.
func (p *Peer) Line() uint64 { return p.line }

// LostVote reports whether the peer has declared that it cannot vote in its Raft group.
func (p *Peer) LostVote() bool { return p.lostVote }

// Hosting returns the Raft leader and term that the peer reports following, or nil if they are unknown.
func (p *Peer) Hosting() *wire.Hosting { return p.hosting }

// Holds returns the peer's version vector: for each author, the highest event sequence number that the peer has.
// The caller must not modify the map.
func (p *Peer) Holds() map[demes.DeviceID]uint64 { return p.holds }

// LastBeatAt returns the time at which the peer's last heartbeat arrived, in monotonic ms, or 0 if none has.
func (p *Peer) LastBeatAt() int64 { return p.lastBeatAt }

// Interval returns the heartbeat interval that the peer announced, in ms.
func (p *Peer) Interval() int64 { return p.interval }

// Silent reports whether the peer was replaced as Raft leader for missing heartbeats and has sent none since.
func (p *Peer) Silent() bool { return p.silent }

// Answered reports whether the peer has sent its version vector (a Have frame) since it connected.
func (p *Peer) Answered() bool { return p.answered }

// Goodbye reports whether the peer has announced that it is going offline or has left the chat.
func (p *Peer) Goodbye() bool { return p.goodbye }
