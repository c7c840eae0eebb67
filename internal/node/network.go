package node

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/multihop"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/move"
	"github.com/demes-chat/demes/internal/wire"
)

// handler receives the transport's callbacks. It routes connections, heartbeats and round trips to the link table,
// frames to the chats, and join requests to the joinServer.
type handler struct {
	*links.Table
	*joinServer
}

func newHandler(cs *chats, a *announcer, linker *devices.Linker) handler {
	return handler{cs.links, &joinServer{chats: cs, announcer: a, linker: linker, limiters: map[string]*rate.Limiter{}}}
}

// Connected records a new connection to a device. It then wakes the file replicator, and the syncers of
// revocations and of the account.
func (h handler) Connected(device demes.DeviceID, addresses []string) {
	h.Table.Connected(device, addresses)
	h.chats.deviceUpdates.Connected(device)
	h.chats.accountSync.Connected(device)
	if h.chats.drive != nil {
		h.chats.drive.Wake()
	}
}

// Frame decodes a peer's frame and queues it for its chat. It drops the frame if it is malformed, the chat is
// unknown or the queue is full. A frame that concerns an account belongs to no chat. Revocations are
// applied immediately.
func (h handler) Frame(from demes.DeviceID, raw []byte) {
	f, at := &wire.Frame{}, time.Now()
	if err := wire.Unmarshal(raw, f); err != nil {
		h.chats.log.Debug("a frame cannot be read", "from", from.Short(), "bytes", len(raw), "err", err)
		return
	}
	if news := f.GetNews(); move.IsForMover(news) {
		if h.chats.mover.Step(from, news) {
			h.chats.rounds.request()
		}
		return
	}
	if news := f.GetNews(); news != nil {
		h.chats.deviceUpdates.HandleUpdate(from, news)
		return
	}
	if sync := f.GetAccountSync(); sync != nil {
		h.chats.accountSync.Receive(from, sync, len(raw))
		return
	}
	id := demes.ChatID(wire.HashOf(f.GetChat()))
	if r := h.chats.lookup(id); r != nil && !r.inbox.putFrame(peerFrame{from: from, frame: f, size: len(raw), at: at, moment: h.Moment()}) {
		h.chats.stats.inboxDrops.Add(1)
		h.chats.log.Debug("a frame was dropped: the chat is busy", "chat", id.Short(), "from", from.Short())
	}
}

// Delay reports a measured round-trip time, or a lost probe, to the metrics and the connection manager.
func (h handler) Delay(to demes.DeviceID, rttMs float64, lost, relayed bool) {
	if lost {
		h.chats.stats.lostProbes.Add(1)
	} else {
		h.chats.stats.roundTrips.Add(time.Duration(rttMs * float64(time.Millisecond)))
	}
	h.Table.Delay(to, rttMs, lost, relayed)
}

// addresses returns the addresses that this device advertises to members, best first.
func (s *services) addresses() []string {
	all := s.transport.Addresses()
	return all[:min(len(all), wire.MaxAddresses)]
}

// sendFrame queues a frame for a device. It returns false if the device is not connected or its queue is full.
func (s *services) sendFrame(to demes.DeviceID, frame []byte) bool {
	return s.transport.Send(to, frame)
}

// sendLossy queues a frame for a device on a best-effort basis, ignoring whether it is dropped.
func (s *services) sendLossy(to demes.DeviceID, frame []byte) { s.transport.Send(to, frame) }

// indirectMembers returns a chat's members who are online and awake but not directly connected to this device.
// Such members are dialed only on demand.
func (cs *chats) indirectMembers(id demes.ChatID) map[demes.DeviceID]bool {
	if r := cs.lookup(id); r != nil {
		return multihop.Members(r.feed.Last(), cs.me.Device, cs.links.IsUp)
	}
	return nil
}

// relayOf returns the device that relays the connection to the given peer. relayed is false if there is no such
// relay.
func (s *services) relayOf(to demes.DeviceID) (relay demes.DeviceID, relayed bool) {
	return s.transport.Path(to)
}

func (s *services) isUnreachable(device demes.DeviceID) bool {
	return s.transport.IsUnreachable(device)
}

// NetworkChanged notifies the node that this machine has switched networks. The first call disables the node's own
// detection, so the caller must then report every change.
func (n *Node) NetworkChanged() {
	n.transport.NetworkChanged()
	n.mail.NetworkChanged()
}

// Contact returns the addresses at which others can ask to join a chat without an invite. ok is false if no chat
// accepts such requests.
func (n *Node) Contact(context.Context) (contact demes.Contact, ok bool) {
	if n.chatForUninvited() == nil {
		return contact, false
	}
	return demes.Contact{PeerID: n.transport.PeerID(), Device: n.me.Device.String(), Addresses: n.transport.Addresses()}, true
}

// faults holds the link faults that are currently injected.
type faults struct {
	mu    sync.Mutex
	links []demes.LinkFault
}

// Faults returns the faults that are injected into this node's connections.
func (n *Node) Faults(context.Context) []demes.LinkFault {
	n.faults.mu.Lock()
	defer n.faults.mu.Unlock()
	return n.faults.links
}

// SetFaults replaces the faults that are injected into this node's connections, for tests. They are not persisted.
func (n *Node) SetFaults(_ context.Context, links []demes.LinkFault) error {
	if !n.cfg.Faults {
		return demes.Problem(demes.CodeNotAllowed, "This node injects no faults", "Start it with --faults to test and to demonstrate.")
	}
	faults := make([]wire.Fault, 0, len(links))
	for _, l := range links {
		f := wire.Fault{DelayMs: l.DelayMs, JitterMs: l.JitterMs, Loss: l.Loss, Cut: l.Cut}
		if l.Peer != "*" {
			d, err := demes.ParseDeviceID(l.Peer)
			if err != nil {
				return demes.Problem(demes.CodeBadInput, "A fault names no device", `Name a device's id, or "*" for all.`)
			}
			f.Peer = d
		}
		faults = append(faults, f)
	}
	n.faults.mu.Lock()
	defer n.faults.mu.Unlock()
	n.faults.links = append([]demes.LinkFault(nil), links...)
	n.transport.SetFaults(faults)
	return nil
}

// Network returns this node's connectivity status. It may block for some seconds.
func (n *Node) Network(ctx context.Context) demes.NetworkView {
	v := n.transport.Network(ctx)
	if at := n.mail.RelayTime(); !at.IsZero() {
		v.RelayClockOff = new(n.cfg.Now().Wall - at.UnixMilli())
	}
	return v
}
