package node

import (
	"context"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// network is the transport. The components get it before that is opened, and use it only afterwards.
type network struct{ Transport }

// These methods are declared here so that they can be taken as values before the transport is opened.

func (t *network) Send(to demes.DeviceID, frame []byte) bool { return t.Transport.Send(to, frame) }
func (t *network) Path(to demes.DeviceID) (relay demes.DeviceID, relayed bool) {
	return t.Transport.Path(to)
}
func (t *network) IsUnreachable(device demes.DeviceID) bool { return t.Transport.IsUnreachable(device) }

// sendLossy queues a frame for a device on a best-effort basis, ignoring whether it is dropped.
func (t *network) sendLossy(to demes.DeviceID, frame []byte) { t.Send(to, frame) }

// advertised returns the addresses that this device advertises to members, best first.
func (t *network) advertised() []string {
	all := t.Addresses()
	return all[:min(len(all), wire.MaxAddresses)]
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
	if !n.door.TakesKnocks() {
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
