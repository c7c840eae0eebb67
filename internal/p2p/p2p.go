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
	"log/slog"
	"net/netip"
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
	"github.com/demes-chat/demes/internal/wire"
)

// drainTimeout is how long Close waits for queued frames to arrive.
const drainTimeout = 500 * time.Millisecond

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
	peerLog        *rate.Limiter // of the log lines that peers cause
	unlogged       atomic.Int64  // those dropped since the last one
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
		peerLog: rate.NewLimiter(maxPeerLogRate, maxPeerLogRate),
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
	t.host.SetStreamHandler(retiredJoinProtocol, t.joins.handleStream)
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
