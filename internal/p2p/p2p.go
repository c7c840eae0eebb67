// Package p2p carries frames, heartbeats and join requests between devices over libp2p: QUIC and TCP, with both
// ends authenticated by their device keys.
//
// A pair of devices has at most one active link (connection). Each link has an ordered stream of frames in each
// direction, and a separate stream of heartbeats, which report liveness, the current hosts and the round-trip
// time. The package finds routes by itself: package discovery supplies the addresses of members and packages nat and
// holepunch traverse routers (reach.go, punch.go), when package outreach permits it (outside.go). A sleeping node has its links
// relayed by one member, and sends no heartbeats (sleep.go). A browser has its links relayed by a server (browser.go).
//
// All input from a peer is bounded before it is stored, and a device that is not a peer can use only the join
// protocol. The package does not interpret frames, and does not choose its peers: the caller of SetPeers does.
//
// Call Open, then SetPeers whenever the set changes, then Close.
package p2p

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/admission"
	"github.com/demes-chat/demes/internal/p2p/discovery"
	"github.com/demes-chat/demes/internal/p2p/faults"
	"github.com/demes-chat/demes/internal/p2p/holepunch"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/p2p/lifeline"
	"github.com/demes-chat/demes/internal/p2p/nat"
	"github.com/demes-chat/demes/internal/p2p/outreach"
	"github.com/demes-chat/demes/internal/p2p/packets"
	"github.com/demes-chat/demes/internal/p2p/pipe"
	"github.com/demes-chat/demes/internal/wire"
)

// drainTimeout is how long Close waits for queued frames to arrive.
const drainTimeout = 500 * time.Millisecond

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

// Transport is a running libp2p node that maintains a link to each of its peers.
type Transport struct {
	log            *slog.Logger
	handler        Handler
	tap            *traffic.Tap
	self           demes.DeviceID
	key            ed25519.PrivateKey
	port           int
	isBrowser      bool
	isPaused       atomic.Bool
	session        uint64
	serial         atomic.Uint64
	host           host.Host
	swarm          *swarm.Swarm
	gater          *admission.Gater
	faults         *faults.Table
	hosting        sync.Map     // by device: *hostingList
	beatIntervals  sync.Map     // by device: uint32, the requested heartbeat interval in ms
	dialling       atomic.Int64 // number of dials in progress
	peerCount      atomic.Int64 // number of devices passed to SetPeers
	reach          *nat.Reach
	sockets        *libhost.Sockets
	dht            *discovery.DHT // nil if the DHT is disabled
	policy         *outreach.Policy
	settings       *outreach.Settings
	lan            *discovery.MDNS
	joins          *joinServer
	sleep          *sleep
	circuits       libhost.Circuits
	lifelines      lifeline.Acceptor
	peerLog        logLimiter
	packets        *packets.Carrier
	knockListeners knockListeners
	puncher        *holepunch.Puncher
	failures       failures      // of hole punches
	signals        *rate.Limiter // of the signals that are mailed
	punching       sync.Map      // keys: the addresses, as text, of guests for whom a hole is being punched

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu      sync.Mutex
	closed  bool // Close has begun: no new work is accepted
	stopped bool // no more goroutines are started
	pairs   map[demes.DeviceID]*pair
	links   map[network.Conn]*link
}

// Open starts a transport and listens for connections. It connects to no peer until SetPeers is called.
func Open(cfg Config) (*Transport, error) {
	if cfg.Handler == nil {
		return nil, errors.New("open transport: no handler")
	}
	key, err := libhost.PrivateKey(cfg.Key)
	if err != nil {
		return nil, fmt.Errorf("open transport: %w", err)
	}
	port, err := cfg.choosePort()
	if err != nil {
		return nil, err
	}
	var random [sessionBytes]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, fmt.Errorf("open transport: %w", err)
	}
	t := &Transport{
		log: cfg.Log, handler: cfg.Handler, tap: cfg.Tap, key: cfg.Key, port: port, isBrowser: cfg.Browser,
		session: binary.BigEndian.Uint64(random[:]) | 1,
		faults:  faults.NewTable(),
		pairs:   make(map[demes.DeviceID]*pair),
		links:   make(map[network.Conn]*link),
	}
	if t.log == nil {
		t.log = slog.Default()
	}
	copy(t.self[:], cfg.Key.Public().(ed25519.PublicKey))
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.sleep = newSleep(t)
	t.gater = admission.New(t.isCut, t.evictStranger)
	t.packets = packets.New(t.ctx, packets.Config{
		Conn: t.packetConn, Deliver: func(from demes.DeviceID, packet []byte) { t.handler.Packet(from, packet) },
		Faults: t.faults, Spawn: t.spawn, Begin: t.beginWork, Done: t.work.Done,
	})
	t.sockets = libhost.NewSockets(func(packet []byte, from netip.AddrPort) {
		if address.HasSockets && t.dht != nil {
			t.dht.Receive(packet, from)
		}
	}, t.knockListeners.handleKnock, func(from netip.AddrPort) { t.puncher.HandleProbe(from) })
	t.puncher, t.signals = t.newPuncher(), rate.NewLimiter(rate.Every(signalInterval), signalBurst)
	if cfg.Values == nil {
		cfg.Values = outreach.NoValues{}
	}
	t.settings = outreach.OpenSettings(cfg.Values, len(cfg.DHT) > 0, cfg.mayMapPorts())
	t.policy = outreach.New(t.self, outreachNode{t.sleep}, t.settings, t.log)
	if address.HasSockets && len(cfg.DHT) > 0 {
		t.dht = t.newDHT(cfg)
	}
	if t.host, err = libhost.New(libhost.Config{
		Key: key, Port: port, Loopback: cfg.Loopback, Gater: t.gater, Rank: t.rankAddresses, KeyLog: cfg.KeyLog, Sockets: t.sockets, Circuits: &t.circuits,
		Lifelines: &t.lifelines, Pipes: cfg.Pipes, Browser: cfg.Browser,
	}); err != nil {
		t.cancel()
		return nil, err
	}
	if err := t.start(cfg); err != nil {
		t.cancel()
		return nil, errors.Join(err, t.host.Close(), t.sockets.Close())
	}
	return t, nil
}

// start registers the stream handlers, starts the background goroutines and begins to accept connections.
func (t *Transport) start(cfg Config) error {
	var ok bool
	t.swarm, ok = t.host.Network().(*swarm.Swarm)
	if !ok {
		return errors.New("open transport: libp2p's network is not a swarm")
	}
	if err := t.circuits.AddTo(linkedHost{t.host, t}, t.swarm); err != nil {
		return err
	}
	t.joins = newJoinServer(t)
	t.lan = discovery.NewMDNS(discovery.MDNSConfig{Host: t.host, Off: cfg.Loopback || cfg.Browser, Log: t.log, Spawn: t.spawn, Found: t.handleLANPeer, HasMissingPeer: t.needsLANDiscovery})
	t.reach = t.newReach(cfg)
	t.host.SetStreamHandler(framesProtocol, func(s network.Stream) {
		if l := t.linkOf(s.Conn()); l != nil {
			l.readLoop(s)
			return
		}
		_ = s.Reset()
	})
	t.host.SetStreamHandler(beatsProtocol, func(s network.Stream) {
		if l := t.linkOf(s.Conn()); l != nil && !l.dialled {
			l.beats.serve(s)
			return
		}
		_ = s.Reset()
	})
	t.host.SetStreamHandler(joinProtocol, t.joins.handleStream)
	t.host.SetStreamHandler(filesProtocol, t.serveFiles)
	t.host.SetStreamHandler(packets.Protocol, t.packets.Serve)
	t.host.SetStreamHandler(addressesProtocol, t.serveAddressExchange)
	t.host.SetStreamHandler(probeProtocol, t.serveProbe)
	t.host.SetStreamHandler(sleepProtocol, t.serveSleepStream)
	// Members may use every protocol. Non-members must not reach libp2p's own handlers.
	members := t.swarm.StreamHandler()
	t.swarm.SetStreamHandler(func(s network.Stream) {
		if t.gater.IsMember(s.Conn().RemotePeer()) {
			members(s)
			return
		}
		t.joins.handleStrangerStream(s)
	})
	t.swarm.Notify(&network.NotifyBundle{
		ConnectedF:    func(_ network.Network, conn network.Conn) { t.linkOf(conn) },
		DisconnectedF: func(_ network.Network, conn network.Conn) { t.handleDisconnect(conn) },
	})
	if err := t.reach.Start(); err != nil {
		return err
	}
	if err := t.watchProtocols(); err != nil {
		return err
	}
	t.gater.SetOpen(true)
	t.spawn(t.sleep.run)
	t.spawn(func() { t.lan.RotateNames(t.ctx) })
	if address.HasSockets && t.dht != nil {
		t.spawn(func() { t.dht.Run(t.ctx) })
	}
	return nil
}

// handleDisconnect closes the link that used a connection which has ended. If that was a non-member's last
// connection, the non-member stops counting against the connection limit.
func (t *Transport) handleDisconnect(conn network.Conn) {
	t.mu.Lock()
	l := t.links[conn]
	delete(t.links, conn)
	t.mu.Unlock()
	if l != nil {
		l.close("connection closed")
	}
	if id := conn.RemotePeer(); len(t.swarm.ConnsToPeer(id)) == 0 {
		t.gater.Release(id)
	}
}

// evictStranger disconnects a non-member that has exceeded its allowed connection time. It does nothing if the
// peer has meanwhile become a member.
func (t *Transport) evictStranger(id peer.ID) {
	if !t.gater.IsMember(id) {
		_ = t.swarm.ClosePeer(id)
	}
}

// isCut reports whether a pause or a simulated network fault currently disconnects this node from a peer.
func (t *Transport) isCut(id peer.ID) bool {
	device, err := libhost.DeviceOf(id)
	hasFault := err == nil && t.faults.Cuts(device)
	return hasFault || t.isPaused.Load()
}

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

// SetRendezvous sets the mDNS service names under which this node announces itself on the local network. There is
// one name per chat, of at most 15 letters and digits, and only the chat's members can derive it. If there are
// many, they are rotated.
func (t *Transport) SetRendezvous(names []string) { t.lan.SetNames(names) }

// SetFaults replaces all injected network faults (delay, loss, disconnection). There are none unless it is called.
func (t *Transport) SetFaults(list []wire.Fault) {
	t.faults.Set(list)
	t.sleep.scheduleReconcile()
	for _, p := range t.allPairs() {
		p.dialer.redial()
	}
}

// PeerID returns this node's libp2p peer id as text.
func (t *Transport) PeerID() string { return t.host.ID().String() }

// Port returns the UDP and TCP port on which this node listens.
func (t *Transport) Port() int { return t.port }

// Close flushes the send queues for up to drainTimeout, closes all connections and waits for the transport's
// goroutines. Peers see their connections close immediately.
func (t *Transport) Close() error {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return nil
	}
	t.closed = true
	t.mu.Unlock()
	t.gater.SetOpen(false)
	t.lan.Close()
	pairs := t.allPairs()
	for _, p := range pairs {
		p.retireAll()
	}
	ctx, cancel := context.WithTimeout(t.ctx, drainTimeout)
	for _, p := range pairs {
		p.awaitEmpty(ctx)
	}
	cancel()
	t.reach.Close()
	t.cancel()
	for _, p := range pairs {
		p.remove("this node is closing")
	}
	err := errors.Join(t.host.Close(), t.sockets.Close())
	t.mu.Lock()
	t.stopped = true
	t.mu.Unlock()
	t.work.Wait()
	for _, p := range pairs {
		p.mute()
	}
	return err
}

// spawn runs f in a goroutine that Close waits for. f must return when the context ends or the connections close.
func (t *Transport) spawn(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.spawnLocked(f)
}

// spawnLocked runs f in a goroutine that Close waits for, unless the transport has stopped. t.mu must be held.
func (t *Transport) spawnLocked(f func()) {
	if t.stopped {
		return
	}
	t.work.Go(f)
}

// beginWork registers the calling goroutine as one that Close waits for; the caller must then call t.work.Done. It
// returns false, without registering, once Close has begun.
func (t *Transport) beginWork() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return false
	}
	t.work.Add(1)
	return true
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
