package turn

import (
	"bytes"
	"errors"
	"math"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
)

// The quota of a chat.
const (
	// MaxRate is in bits per second. A full call needs less than half.
	MaxRate  = 20_000_000
	maxBurst = 1 << 20 // bytes
	// A pair takes an allocation for each transport and network interface, and as many again while it reconnects. A
	// device that takes one more than maxPerDevice loses the one that it has used least recently.
	maxPerDevice, maxPerChat = 64, 512
	// queueLength is how many packets wait for a slow client. Further ones are dropped.
	queueLength = 128
	// firstPort is the lowest to which browsers send.
	firstPort = 1025
)

// relayIP is reserved for documentation (RFC 5737), so a packet that a client sends there directly reaches nobody.
var relayIP = net.IPv4(198, 51, 100, 1).To4()

var (
	errNoMember = errors.New("the device is not in the chat")
	errQuota    = errors.New("the chat has too many allocations")
)

// network holds the relay addresses of one chat.
type network struct {
	mu        sync.Mutex
	passwords map[demes.DeviceID]string
	ports     map[int]*port
	limiter   *rate.Limiter
}

func newNetwork() *network {
	return &network{ports: map[int]*port{}, limiter: rate.NewLimiter(MaxRate/8, maxBurst)}
}

func (n *network) setMembers(passwords map[demes.DeviceID]string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.ports {
		if passwords[p.owner] != n.passwords[p.owner] {
			n.release(p)
		}
	}
	n.passwords = passwords
}

func (n *network) passwordOf(device demes.DeviceID) (password string, isMember bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	password, isMember = n.passwords[device]
	return password, isMember
}

func (n *network) allocate(owner demes.DeviceID) (*port, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, isMember := n.passwords[owner]; !isMember {
		return nil, errNoMember
	}
	n.makeRoomFor(owner)
	if len(n.ports) >= maxPerChat {
		return nil, errQuota
	}
	number := 0
	for number == 0 || n.ports[number] != nil { // at random, so that a client of an earlier run reaches nobody
		number = firstPort + rand.IntN(math.MaxUint16-firstPort)
	}
	n.ports[number] = &port{
		network: n, owner: owner, address: &net.UDPAddr{IP: relayIP, Port: number}, usedAt: time.Now(),
		queue: make(chan packet, queueLength), closed: make(chan struct{}),
	}
	return n.ports[number], nil
}

// makeRoomFor releases the least recently used allocation of a device that is at its limit. n.mu must be held.
func (n *network) makeRoomFor(owner demes.DeviceID) {
	var oldest *port
	count := 0
	for _, p := range n.ports {
		if p.owner != owner {
			continue
		}
		count++
		if oldest == nil || p.usedAt.Before(oldest.usedAt) {
			oldest = p
		}
	}
	if count >= maxPerDevice {
		n.release(oldest)
	}
}

// release ends an allocation, unless it has ended. n.mu must be held.
func (n *network) release(p *port) {
	if n.ports[p.address.Port] == p {
		delete(n.ports, p.address.Port)
		close(p.closed)
	}
}

// send passes a packet from one relay address of the chat to another, or drops it.
func (n *network) send(from *port, data []byte, to *net.UDPAddr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	from.usedAt = time.Now()
	target, isOpen := n.ports[to.Port], n.ports[from.address.Port] == from
	isDeliverable := isOpen && target != nil && to.IP.Equal(relayIP)
	if !isDeliverable || !n.limiter.AllowN(from.usedAt, len(data)) {
		return
	}
	select {
	case target.queue <- packet{from.address, bytes.Clone(data)}:
	default:
	}
}

type packet struct {
	from net.Addr
	data []byte
}

// port is one relay address. It implements net.PacketConn, without deadlines.
type port struct {
	network *network
	owner   demes.DeviceID
	address *net.UDPAddr
	usedAt  time.Time // guarded by network.mu
	queue   chan packet
	closed  chan struct{}
}

func (p *port) ReadFrom(into []byte) (int, net.Addr, error) {
	select {
	case next := <-p.queue:
		return copy(into, next.data), next.from, nil
	case <-p.closed:
		return 0, nil, net.ErrClosed
	}
}

func (p *port) WriteTo(data []byte, to net.Addr) (int, error) {
	if address, is := to.(*net.UDPAddr); is {
		p.network.send(p, data, address)
	}
	return len(data), nil
}

func (p *port) Close() error {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	p.network.release(p)
	return nil
}

func (p *port) LocalAddr() net.Addr              { return p.address }
func (p *port) SetDeadline(time.Time) error      { return errors.ErrUnsupported }
func (p *port) SetReadDeadline(time.Time) error  { return errors.ErrUnsupported }
func (p *port) SetWriteDeadline(time.Time) error { return errors.ErrUnsupported }
