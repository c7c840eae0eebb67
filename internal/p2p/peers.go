package p2p

import (
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/wire"
)

// SetPeers replaces the set of devices to which the transport stays connected. The map gives each device's known
// addresses, as host:port or multiaddresses, at most wire.MaxAddresses. Each device is dialled until it is
// connected. Devices outside the set can only send join requests, and devices dropped from the set are
// disconnected soon.
func (t *Transport) SetPeers(peers map[demes.DeviceID][]string) {
	ids := make(map[peer.ID]struct{}, len(peers))
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return
	}
	t.peerCount.Store(int64(len(peers)))
	var added, gone, better []*pair
	for device, texts := range peers {
		id, err := libhost.PeerID(device)
		if err != nil || device == t.self {
			continue
		}
		ids[id] = struct{}{}
		p := t.pairs[device]
		if p == nil {
			p = newPair(t, device, id)
			t.pairs[device] = p
			added = append(added, p)
		}
		p.isBrowser.Store(wire.IsBrowser(texts))
		if p.dialer.setKnownAddresses(texts) {
			better = append(better, p)
		}
	}
	for device, p := range t.pairs {
		if _, ok := ids[p.id]; !ok {
			delete(t.pairs, device)
			gone = append(gone, p)
		}
	}
	t.gater.SetMembers(ids)
	t.mu.Unlock()
	for _, p := range gone {
		t.closePair(p)
	}
	for _, p := range added {
		t.host.ConnManager().Protect(p.id, "demes")
		for _, conn := range t.swarm.ConnsToPeer(p.id) {
			t.linkOf(conn)
		}
		t.spawn(p.dialer.run)
	}
	for _, p := range better {
		p.dialer.redial()
	}
	t.sleep.scheduleReconcile()
}

// closePair closes the connections to a device that has been removed from the peers, and deletes its addresses.
func (t *Transport) closePair(p *pair) {
	p.remove("no peer any more")
	t.beatIntervals.Delete(p.device)
	t.spawn(func() {
		_ = t.swarm.ClosePeer(p.id)
		t.host.ConnManager().Unprotect(p.id, "demes")
		t.host.Peerstore().RemovePeer(p.id)
		t.host.Peerstore().ClearAddrs(p.id)
	})
}

// Send queues a frame for a connected device, and takes ownership of it. Frames are delivered in order and at most
// once, and are dropped when the connection ends. It returns false if the device is not connected, its queue is
// full (wire.MaxQueue bytes), or the frame exceeds wire.MaxFrame.
func (t *Transport) Send(to demes.DeviceID, frame []byte) bool {
	p := t.pairOf(to)
	return p != nil && p.send(frame)
}

// Queued returns the total number of bytes in the send queues of all links.
func (t *Transport) Queued() (bytes int) {
	for _, p := range t.allPairs() {
		p.mu.Lock()
		for _, l := range p.links {
			bytes += l.queue.Size()
		}
		p.mu.Unlock()
	}
	return bytes
}

// pairOf returns the connection state for a device, or nil if the device is not a peer.
func (t *Transport) pairOf(device demes.DeviceID) *pair {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.pairs[device]
}

// pairByPeerID returns the connection state for a libp2p peer id, or nil if the device is not a peer.
func (t *Transport) pairByPeerID(id peer.ID) *pair {
	device, err := libhost.DeviceOf(id)
	if err != nil {
		return nil
	}
	return t.pairOf(device)
}

// allPairs returns the connection state of every peer, in no particular order.
func (t *Transport) allPairs() []*pair {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.AppendSeq(make([]*pair, 0, len(t.pairs)), maps.Values(t.pairs))
}

// connectedPairs returns the pairs that have a connection. Its cost does not depend on the others, of which a server
// has thousands, each with its own dials.
func (t *Transport) connectedPairs() (pairs []*pair) {
	for _, id := range t.swarm.Peers() {
		device, _ := libhost.DeviceOf(id) // the zero id has no pair
		if p := t.pairOf(device); p != nil {
			pairs = append(pairs, p)
		}
	}
	return pairs
}
