package node

import (
	"context"
	"crypto/ed25519"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Transport sends frames between devices. Both ends of a connection are authenticated: the
// device id that a callback names is proven. internal/p2p is the real one; every
// implementation passes the same contract suite.
type Transport interface {
	// SetPeers sets all devices to be connected to, with the known addresses of each. The transport keeps dialling
	// them, with backoff. It rejects connections from other devices (except for the join protocol), and closes
	// existing ones.
	SetPeers(peers map[demes.DeviceID][]string)

	// Send queues a frame for a connected device. Frames arrive in order and at most once;
	// those in the queue are lost when the connection ends. It returns false if the frame
	// was not queued: the device is not connected, or its queue has wire.MaxQueue bytes.
	Send(to demes.DeviceID, frame []byte) bool

	// Queued returns the number of bytes in the send queues of all devices.
	Queued() int

	// SetHosting sets the payload of the heartbeats to a device: the host that this device follows in each chat that
	// both are in. It must not be called concurrently.
	SetHosting(to demes.DeviceID, hosting []*wire.Hosting)

	// SetBeatInterval sets the maximum heartbeat interval on the link to a device, in milliseconds: wire.FastBeat to
	// wire.RareBeat, or wire.NoBeat. Both ends use the shorter of their two intervals. Devices with rare heartbeats
	// are dialled last.
	SetBeatInterval(to demes.DeviceID, intervalMs uint32)

	// SetPower sets whether this node sleeps, and how well it is suited as a sleep relay for others. A link with a
	// sleeping end carries frames as usual, and is monitored by the transport even if it has no heartbeats.
	SetPower(power demes.Power)

	// SetRosters sets which peers share a chat: a sleeping device's links are relayed by a peer that shares a chat
	// with the others.
	SetRosters(rosters []wire.Roster)

	// SetNeeds sets which links are needed less or more than usual.
	SetNeeds(needs map[demes.DeviceID]wire.Need)

	// NetworkChanged reports that this machine has switched networks. The first call disables the transport's own
	// detection.
	NetworkChanged()

	// Join sends one request of the join protocol to the node at an address, or to a known device, and returns its
	// response. The error is wire.ErrBusy if the device was reached but did not respond, and
	// wire.ErrOutdated if it lacks the protocol.
	Join(ctx context.Context, contact wire.Target, ask []byte) (answer []byte, from demes.DeviceID, err error)

	// OpenFiles opens a stream of the file protocol to a connected device, whose handler gets
	// the other end. The caller closes it.
	OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error)

	// SendPacket sends a packet of a voice or video call to a connected device, unreliably. Urgent packets overtake
	// the others. It does not block. The packet must not be modified afterwards, and its first byte must not be 0.
	SendPacket(to demes.DeviceID, packet []byte, urgent bool)

	// LimitFiles throttles all file transfers for some seconds, to up and down bits per second. It returns the total
	// bytes of files sent and received under a limit.
	LimitFiles(up, down int) (sent, got int64)

	// Addresses returns where others can dial this node, best first. PeerID is the text
	// form of its libp2p peer id.
	Addresses() []string
	PeerID() string

	// Network returns this node's connectivity status. It may block for some seconds.
	Network(ctx context.Context) demes.NetworkView

	// Settings returns whether the DHT and the router's port mapping may be used. ChangeSettings persists the user's
	// choice, and applies it at once.
	Settings() demes.NetworkSettings
	ChangeSettings(change demes.NetworkChange) error

	// Expect is called before Addresses are put into an invite or device link, and may block for some seconds to
	// obtain better ones. invite is the invite's public key, or nil for a device link.
	Expect(ctx context.Context, invite ed25519.PublicKey)

	// Path returns the device that relays the connection to another one, if it is relayed.
	Path(device demes.DeviceID) (relay demes.DeviceID, relayed bool)

	// Signal punches a hole to a peer that has no link but is online, as its letters show. received is the peer's
	// signal, or nil to begin. send may be called later with a signal to mail to the peer, and must not block.
	Signal(device demes.DeviceID, received *wire.Ways, send func(*wire.Ways))

	// IsUnreachable reports whether a device has lately been online at the same time as this one, and no connection
	// came about.
	IsUnreachable(device demes.DeviceID) bool

	// SetRendezvous sets the names by which others find this node on the local network:
	// at most 15 letters and digits each.
	SetRendezvous(names []string)

	// SetInvites sets the open invites of this node's chats, the newest first. The holder of such an invite can find
	// this node, even if nobody has a public address or the invite link does not list it.
	SetInvites(open []wire.OpenInvite)

	// FindMembers searches in the background, until ctx ends, for devices that advertise an invite through SetInvites.
	// found may be called repeatedly for one device, and must not block.
	FindMembers(ctx context.Context, invite ed25519.PublicKey, found func(*wire.Contact))

	// Seek searches at the given rendezvous for devices that do not know this one, until ctx ends, so that Join can
	// reach them. It returns false if the transport does not support that.
	Seek(ctx context.Context, meetings []*wire.Rendezvous) bool

	// SetFaults replaces all faults: connections that are cut, slow or lose frames.
	SetFaults(faults []wire.Fault)

	Close() error
}

// Handler receives a transport's callbacks. Callbacks for one device are ordered and not concurrent; they must not
// block for long.
type Handler interface {
	Connected(device demes.DeviceID, addresses []string)
	// Found reports the addresses that a connected device advertises, best first.
	Found(device demes.DeviceID, addresses []string)
	Disconnected(device demes.DeviceID)
	// AwaitDial blocks until a disconnected device may be dialled, which an overloaded node delays. It returns an error
	// if ctx ends first. It may run concurrently with other callbacks for the device.
	AwaitDial(ctx context.Context, device demes.DeviceID) error
	// Reached reports that a device was dialled successfully. No link follows if it rejects this device. It may run
	// concurrently with other callbacks for the device.
	Reached(device demes.DeviceID)
	// Foreign reports that no link to a device can be set up, because its release uses another protocol. It may run
	// concurrently with other callbacks for the device.
	Foreign(device demes.DeviceID, release demes.Release)
	// Unreachable reports that the result of IsUnreachable may have changed for a device. It may run concurrently with
	// other callbacks for the device.
	Unreachable(device demes.DeviceID)
	Frame(from demes.DeviceID, frame []byte)
	// Beat reports a heartbeat: the time until the next one, and the hosts that the sender follows (the last full list
	// if the heartbeat had none).
	Beat(from demes.DeviceID, intervalMs uint32, hosting []*wire.Hosting)
	// Delay reports one measured round trip, or a lost probe.
	Delay(to demes.DeviceID, rttMs float64, lost, relayed bool)
	// HandleJoin returns the response to a request of the join protocol. It may block until ctx ends.
	HandleJoin(ctx context.Context, from demes.DeviceID, address string, ask []byte) []byte
	// Files serves a stream that a connected device has opened with OpenFiles, and closes it.
	// It runs in a goroutine of its own.
	Files(from demes.DeviceID, stream wire.Stream)
	// Packet delivers a packet of a voice or video call, which the handler then owns. It may run concurrently with
	// other callbacks for the device.
	Packet(from demes.DeviceID, packet []byte)
}
