package p2p

import (
	"context"
	"crypto/ed25519"
	"io"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/p2p/outreach"
	"github.com/demes-chat/demes/internal/p2p/pipe"
	"github.com/demes-chat/demes/internal/wire"
)

// Config configures a Transport.
type Config struct {
	Key     ed25519.PrivateKey // of this device
	Port    int                // for UDP and TCP; 0 picks a free port, which the caller should persist (see Transport.Port)
	Handler Handler
	Log     *slog.Logger // nil: slog.Default

	// Loopback restricts the node to this machine: no LAN, no port mapping, no hole punching.
	Loopback bool
	// DHT lists the bootstrap nodes of the BitTorrent DHT, as HOST:PORT. The DHT is used to find members whose
	// addresses have changed; an empty list disables it.
	DHT []string
	// NoPortMapping disables port mapping at the router, regardless of the settings.
	NoPortMapping bool
	// Values persists the settings and the known DHT nodes; nil persists nothing.
	Values outreach.Values
	// Public is the HOST or HOST:PORT at which this node is publicly reachable, according to its user. It implies
	// Reachable.
	Public string
	// Reachable declares that this node is publicly reachable (a public address or a forwarded port). It then relays
	// for members without waiting for a successful probe.
	Reachable bool
	// Pipes, if not nil, makes this node a server: it accepts browsers there, and relays for members.
	Pipes *pipe.Listener
	// Browser restricts the node to dialling servers, and circuits through them. It opens no port.
	Browser bool

	// KeyLog, if not nil, receives the keys of all connections in the NSS key log format.
	KeyLog io.Writer
	// Tap, if not nil, observes all sent and received messages.
	Tap *traffic.Tap
}

// mayMapPorts reports whether the configuration allows port mapping at the router.
func (cfg Config) mayMapPorts() bool {
	knownReachable := cfg.Reachable || cfg.Public != ""
	hasRouter := !cfg.Loopback && !cfg.Browser
	return hasRouter && !cfg.NoPortMapping && !knownReachable
}

// choosePort returns the port on which the node is to listen, or 0 for a browser.
func (cfg Config) choosePort() (int, error) {
	if cfg.Browser || !address.HasSockets {
		return 0, nil
	}
	return libhost.FreePort(cfg.Port, cfg.Loopback)
}

// Handler receives the callbacks of a Transport. Calls about one device are serialized and in order; they must not
// block for long, and must not call Close. There are no calls after Close has returned.
type Handler interface {
	// Connected reports that frames can be sent to a device, with the addresses at which it can be dialled.
	Connected(device demes.DeviceID, addresses []string)
	// Found reports the addresses that a connected device has advertised, best first.
	Found(device demes.DeviceID, addresses []string)
	// Disconnected reports that the link to a device has ended. Frames in flight may be lost.
	Disconnected(device demes.DeviceID)
	// AwaitDial returns when a disconnected device may be dialled, or with an error when the context ends. It may block
	// until then, and run concurrently with other calls about the device.
	AwaitDial(ctx context.Context, device demes.DeviceID) error
	// Reached reports that a dial to a device succeeded. No link follows if the device rejects this node. It may run
	// concurrently with other calls about the device.
	Reached(device demes.DeviceID)
	// Foreign reports that no link to a device can be set up, because its release uses an incompatible protocol
	// version. It may run concurrently with other calls about the device.
	Foreign(device demes.DeviceID, release demes.Release)
	// Unreachable reports that the result of IsUnreachable may have changed for a device. It may run concurrently with
	// other calls about the device.
	Unreachable(device demes.DeviceID)
	// Frame delivers a received frame. The Handler takes ownership of the slice.
	Frame(from demes.DeviceID, frame []byte)
	// Beat delivers a received heartbeat: the heartbeat interval, and the sender's list of chat hosts (the last full
	// list if the heartbeat carried none).
	Beat(from demes.DeviceID, intervalMs uint32, hosting []*wire.Hosting)
	// Delay reports one round-trip time sample, or one lost heartbeat.
	Delay(to demes.DeviceID, rttMs float64, lost, relayed bool)
	// HandleJoin returns the response to a join protocol request. It may block until the context ends. A nil response
	// resets the requester's stream.
	HandleJoin(ctx context.Context, from demes.DeviceID, address string, ask []byte) []byte
	// Files serves a stream of the file protocol, and closes it.
	Files(from demes.DeviceID, stream wire.Stream)
	// Packet delivers a packet of a call. The Handler takes ownership of the slice. It may run concurrently with other
	// calls about the device.
	Packet(from demes.DeviceID, packet []byte)
}
