// Package packets carries the media packets of calls, and throttles file transfers while a call needs the
// bandwidth.
package packets

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"math"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/faults"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// Protocol carries the packets of calls (spec/contents.md#packets). While its stream is open, the receiver reads
// QUIC datagrams. Where there are none, over TCP and relays, the stream itself carries the packets.
const Protocol protocol.ID = "/demes/packets/1"

const (
	// Packets older than maxPacketAge are dropped, and so are the oldest beyond maxPackets of one priority.
	maxPacketAge = 400 * time.Millisecond
	maxPackets   = 512
	// A lane ends after laneIdleTimeout without packets, and is reopened no sooner than laneRetryDelay after a
	// failure.
	laneIdleTimeout = 5 * time.Second
	laneRetryDelay  = time.Second
	// laneWriteTimeout bounds a write to the stream.
	laneWriteTimeout = 10 * time.Second
)

// Config is the part of the transport that a Carrier uses.
type Config struct {
	Conn    func(demes.DeviceID) network.Conn // returns nil unless the transport is open and the device connected
	Deliver func(from demes.DeviceID, packet []byte)
	Faults  *faults.Table

	// On closing, the transport waits for the goroutines of Spawn, and for work between Begin and Done. Begin returns
	// false once it is closing.
	Spawn func(func())
	Begin func() bool
	Done  func()
}

// Carrier sends and receives the packets of calls, and throttles file transfers in their favour.
type Carrier struct {
	cfg    Config
	ctx    context.Context
	limits fileLimits

	mu    sync.Mutex
	lanes map[network.Conn]*lane
}

// New returns a Carrier, which sends and receives the media packets of calls until ctx ends.
func New(ctx context.Context, cfg Config) *Carrier {
	return &Carrier{
		cfg: cfg, ctx: ctx, lanes: map[network.Conn]*lane{},
		limits: fileLimits{requested: map[demes.DeviceID]*rateLimit{}, senders: map[demes.DeviceID]time.Time{}},
	}
}

// lane is the packet sender of one connection. It has its own goroutine, because sending blocks under congestion:
// one slow member must not delay the others.
type lane struct {
	conn network.Conn
	wake chan struct{}

	mu     sync.Mutex
	queues [2][]queuedPacket // the urgent ones first
}

type queuedPacket struct {
	data []byte
	at   time.Time
}

// Send queues an audio or video call packet for a connected device, best effort; urgent packets overtake the
// others. It does not block, and the packet must not be modified afterwards.
func (c *Carrier) Send(to demes.DeviceID, packet []byte, urgent bool) {
	if len(packet) == 0 || len(packet) > math.MaxUint16 {
		return
	}
	c.withFaults(to, func() {
		if l := c.laneTo(to); l != nil {
			l.enqueue(packet, urgent)
		}
	})
}

// withFaults simulates a device's network faults for one packet. It runs the given callback, which forwards the
// packet, either at once, after a simulated delay, or never if the packet is lost.
func (c *Carrier) withFaults(device demes.DeviceID, do func()) {
	fault, _ := c.cfg.Faults.Of(device)
	switch late := faults.RandomDelay(fault); {
	case fault.Cut || faults.Lost(fault):
	case late == 0:
		do()
	default:
		time.AfterFunc(late, func() {
			if c.cfg.Begin() {
				defer c.cfg.Done()
				do()
			}
		})
	}
}

// laneTo returns the packet sender for a device's connection, starting it if necessary. It returns nil if the
// device is not connected or the transport is closing.
func (c *Carrier) laneTo(device demes.DeviceID) *lane {
	conn := c.cfg.Conn(device)
	if conn == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.lanes[conn]
	if l == nil && c.cfg.Begin() {
		l = &lane{conn: conn, wake: make(chan struct{}, 1)}
		c.lanes[conn] = l
		go c.runLane(l)
	}
	return l
}

// enqueue appends a packet to the urgent or the normal queue, dropping the oldest if that is full, and wakes the
// sender.
func (l *lane) enqueue(packet []byte, urgent bool) {
	queue := &l.queues[1]
	if urgent {
		queue = &l.queues[0]
	}
	l.mu.Lock()
	if len(*queue) == maxPackets {
		*queue = (*queue)[1:]
	}
	*queue = append(*queue, queuedPacket{packet, time.Now()})
	l.mu.Unlock()
	timing.Wake(l.wake)
}

// dequeue removes and returns the next packet, urgent ones first, and discards stale ones. It returns nil if the
// queues are empty.
func (l *lane) dequeue() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.queues {
		for len(l.queues[i]) > 0 {
			next := l.queues[i][0]
			l.queues[i] = l.queues[i][1:]
			if time.Since(next.at) < maxPacketAge {
				return next.data
			}
		}
	}
	return nil
}

// runLane sends the queued audio and video packets of one connection, until it falls idle or a write fails. It
// then removes the sender l from the Carrier. After a failure it delays the removal by laneRetryDelay, which
// rate-limits retries.
func (c *Carrier) runLane(l *lane) {
	defer c.cfg.Done()
	ctx, cancel := context.WithTimeout(c.ctx, framing.SetupTimeout)
	stream, err := framing.OpenStream(ctx, l.conn, Protocol)
	cancel()
	if err == nil {
		err = l.sendLoop(c.ctx, stream)
		_ = stream.Reset()
	}
	if err != nil { // including a peer whose release has no calls
		select {
		case <-c.ctx.Done():
		case <-time.After(laneRetryDelay):
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.lanes, l.conn)
}

// sendLoop sends the queued packets as QUIC datagrams, or on stream where that is not possible. It returns nil
// when no packet has been queued for laneIdleTimeout, or ctx ends.
func (l *lane) sendLoop(ctx context.Context, stream network.Stream) error {
	datagrams := datagramConn(l.conn)
	idle := time.NewTicker(laneIdleTimeout)
	defer idle.Stop()
	for used := true; ; {
		for packet := l.dequeue(); packet != nil; packet = l.dequeue() {
			used = true
			if datagrams != nil && datagrams.SendDatagram(packet) == nil { // else it is too large
				continue
			}
			if err := stream.SetWriteDeadline(time.Now().Add(laneWriteTimeout)); err != nil {
				return err
			}
			if _, err := stream.Write(append(binary.BigEndian.AppendUint16(make([]byte, 0, 2+len(packet)), uint16(len(packet))), packet...)); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-l.wake:
		case <-idle.C:
			if !used {
				return nil
			}
			used = false
		}
	}
}

// datagramConn returns the QUIC connection underlying conn for sending datagrams, or nil if conn is TCP or
// relayed.
func datagramConn(conn network.Conn) (direct *libhost.QUICConn) {
	if !address.Relayed(conn.RemoteMultiaddr()) {
		conn.As(&direct)
	}
	return direct
}

// Serve delivers the call packets that a member sends on stream or as QUIC datagrams, until the stream ends.
func (c *Carrier) Serve(stream network.Stream) {
	defer func() { _ = stream.Reset() }()
	device, err := libhost.DeviceOf(stream.Conn().RemotePeer())
	if err != nil || !c.cfg.Begin() {
		return
	}
	defer c.cfg.Done()
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	if datagrams := datagramConn(stream.Conn()); datagrams != nil {
		c.cfg.Spawn(func() {
			for packet, err := datagrams.ReceiveDatagram(ctx); err == nil; packet, err = datagrams.ReceiveDatagram(ctx) {
				c.handlePacket(device, packet)
			}
		})
	}
	in, size := bufio.NewReader(stream), make([]byte, 2)
	for {
		if _, err := io.ReadFull(in, size); err != nil {
			return
		}
		packet := make([]byte, binary.BigEndian.Uint16(size))
		if _, err := io.ReadFull(in, packet); err != nil {
			return
		}
		c.handlePacket(device, packet)
	}
}

// handlePacket passes a received audio or video packet to the application, subject to injected network faults. If
// the packet is instead a request to slow down file uploads, it applies the requested rate limit.
func (c *Carrier) handlePacket(from demes.DeviceID, packet []byte) {
	c.withFaults(from, func() {
		switch {
		case len(packet) == 0:
		case packet[0] == packetFileRate:
			c.limits.handleRateRequest(from, packet[1:])
		default:
			c.cfg.Deliver(from, packet)
		}
	})
}
