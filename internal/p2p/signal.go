package p2p

import (
	"slices"
	"sync"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/holepunch"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Members that have a mailbox exchange their addresses through it, which is quicker than the DHT
// (spec/wire.md#hole-punching).

const (
	// signalDelay is how long an ordinary dial is given before a signal is sent.
	signalDelay = time.Second
	// The rate limit on signals, for all devices together: a burst of signalBurst, then one per signalInterval.
	signalBurst    = 16
	signalInterval = 30 * time.Second
)

// signalBackoff spaces the requests to one device.
var signalBackoff = timing.Backoff[time.Duration]{Min: 2 * time.Minute, Max: 30 * time.Minute}

// signaller is the handshake with one peer through a mailbox.
type signaller struct {
	mu        sync.Mutex
	handshake holepunch.Handshake
	delay     time.Duration // from the last request to the next
}

// reset allows the next request at once.
func (s *signaller) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delay = 0
}

// request makes a request unless the backoff forbids it, and reports whether it did.
func (s *signaller) request() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.delay > 0 && time.Since(s.handshake.RequestedAt()) < s.delay {
		return false
	}
	s.handshake.Request(time.Now())
	s.delay = signalBackoff.Next(s.delay)
	return true
}

func (s *signaller) receive(w *wire.Ways) holepunch.Step {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delay = max(s.delay, signalBackoff.Min)
	return s.handshake.Receive(w, time.Now())
}

func (s *signaller) fill(w *wire.Ways) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handshake.Fill(w)
}

// Signal punches a hole to a peer that has no link but is online, as its letters show. received is the peer's signal,
// or nil to begin. send is called later, from another goroutine, if this node has a signal for the peer. A sleeping
// node takes no part.
func (t *Transport) Signal(device demes.DeviceID, received *wire.Ways, send func(*wire.Ways)) {
	if !address.HasSockets {
		return
	}
	p := t.pairOf(device)
	if p == nil || !p.wantsLink() || t.sleep.IsAsleep() {
		return
	}
	if received == nil {
		if p.signal.request() {
			t.spawn(func() { p.sendSignal(send) })
		}
		return
	}
	addrs := slices.DeleteFunc(address.ParseAll(received.GetAddresses(), p.id), address.Relayed)
	peer := holepunch.Peer{Device: device, Addrs: addrs, NAT: received.GetNat(), Dial: func(addrs []ma.Multiaddr) {
		p.dialer.setAdvertised(addrs)
		p.dialer.redial()
	}}
	step := p.signal.receive(received)
	if step == (holepunch.Step{}) {
		return
	}
	t.spawn(func() {
		peer.Dial(addrs)
		if step.Asked {
			p.sendSignal(send)
		}
		t.puncher.Start(peer, step)
	})
}

// sendSignal finds out this node's external address, and sends it to the peer unless the peer has connected meanwhile.
func (p *pair) sendSignal(send func(*wire.Ways)) {
	t := p.t
	if !timing.Sleep(t.ctx, signalDelay) || !p.wantsLink() || !t.signals.Allow() {
		return
	}
	if t.settings.Get().DHT && slices.Contains(outreachNode{t.sleep}.unservedPairs(), p) {
		t.reach.RecordDHTObserved(t.dht.Observe(t.ctx))
	}
	w := &wire.Ways{Addresses: t.candidateAddresses(), Nat: t.natKind()}
	p.signal.fill(w)
	if p.wantsLink() {
		send(w)
	}
}

// wantsLink reports whether the peer has no link, and this node dials it.
func (p *pair) wantsLink() bool {
	linked, _ := p.linked()
	return !linked && p.dialer.isDialled()
}
