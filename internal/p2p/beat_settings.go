package p2p

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// hostingList is the versioned list of chat hosts that the heartbeats to one device carry.
type hostingList struct {
	version uint64
	chats   []*wire.Hosting
}

// SetHosting sets which device this node regards as the host (Raft leader) of each chat that it shares with a
// peer. This node's heartbeats carry the list to that peer, up to 4,096 entries. The transport takes ownership of
// the slice.
func (t *Transport) SetHosting(to demes.DeviceID, hosting []*wire.Hosting) {
	last := t.hostingOf(to)
	next := &hostingList{version: last.version + 1, chats: hosting[:min(len(hosting), maxHosting)]}
	t.hosting.Store(to, next)
	if p := t.pairOf(to); p != nil && (isRare(p.beatInterval()) || !slices.EqualFunc(last.chats, next.chats, sameHost)) {
		p.beatNow()
	}
}

// sameHost reports whether two heartbeat entries name the same leader and term, in the same Raft group of the same
// chat. They must also agree on being watched.
// It ignores their log positions, since a new position can usually wait for the next heartbeat.
func sameHost(a, b *wire.Hosting) bool {
	sameLeader := bytes.Equal(a.GetHost(), b.GetHost()) && a.GetLine() == b.GetLine() && a.GetTerm() == b.GetTerm()
	return bytes.Equal(a.GetChat(), b.GetChat()) && sameLeader && a.GetWatched() == b.GetWatched()
}

// hostingOf returns the list of chat hosts (Raft leaders) that this node reports in its heartbeats to a device.
// The list is empty until SetHosting is called.
func (t *Transport) hostingOf(device demes.DeviceID) *hostingList {
	if list, said := t.hosting.Load(device); said {
		return list.(*hostingList)
	}
	return &hostingList{version: 1}
}

// SetBeatInterval sets the heartbeat interval that this node requests on the link to a device. The link uses the
// shorter of the two sides' requests. Valid values are wire.FastBeat to wire.RareBeat, and wire.NoBeat; the
// default is wire.SlowBeat.
//
// It may be called before SetPeers adds the device.
func (t *Transport) SetBeatInterval(to demes.DeviceID, intervalMs uint32) {
	// The interval also affects dialling: devices with the longest one, wire.RareBeat, are dialled last.
	intervalMs = clampInterval(intervalMs)
	t.beatIntervals.Store(to, intervalMs)
	if p := t.pairOf(to); p != nil {
		p.setBeatInterval(intervalMs)
	}
}

// beatIntervalOf returns the heartbeat interval in ms that was set for a device, or wire.SlowBeat by default.
func (t *Transport) beatIntervalOf(device demes.DeviceID) uint32 {
	if pace, said := t.beatIntervals.Load(device); said {
		return pace.(uint32)
	}
	return wire.SlowBeat
}
