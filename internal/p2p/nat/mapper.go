package nat

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"sync"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/pace"
)

const (
	// leaseTime is how long a router keeps a port open that nobody asks for again,
	// and renewEvery how often this node asks.
	leaseTime  = 30 * time.Minute
	renewEvery = 10 * time.Minute
	// askTime bounds the talk with routers in one round.
	askTime = 8 * time.Second
	// shutTime bounds the closing of a port: the user may wait for the node to end.
	shutTime = 500 * time.Millisecond
	// portsTried is how many outside ports are tried: other computers of the home may
	// have the first ones.
	portsTried = 8
)

// mapper keeps this node's port open at the home router. It asks for the node's own
// port number first, so that the address outside stays the same from start to start:
// members who were away for days still know it.
type mapper struct {
	port   int
	find   func(context.Context) gateway
	wanted func() bool // the user allows it, and there is a reason
	change func()      // the addresses are others now
	wake   chan struct{}
	router gateway // the last one that answered; only run uses it

	mu      sync.Mutex
	outside map[string]netip.AddrPort // by protocol
	due     time.Time                 // of the next round
	asked   chan struct{}             // closed once a round has ended since the ports are wanted
}

func newMapper(port int, wanted func() bool, change func()) *mapper {
	return &mapper{port: port, find: findGateway, wanted: wanted, change: change, wake: make(chan struct{}, 1), asked: make(chan struct{})}
}

// run keeps the ports open while they are wanted, and closes them when the context ends.
func (m *mapper) run(ctx context.Context) {
	defer m.close()
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
		case <-time.After(pace.Until(address.WatchEvery)):
		}
		if !m.wanted() {
			if m.close() {
				m.change()
			}
		} else if m.begin() {
			m.renew(ctx)
		}
	}
}

// begin reports whether a round is due, and plans the next one.
func (m *mapper) begin() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Now().Before(m.due) {
		return false
	}
	m.due = time.Now().Add(renewEvery)
	return true
}

// nudge has run look now whether the ports are wanted.
func (m *mapper) nudge() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// look asks again soon: there may be another router, or the lease has ended during a sleep.
func (m *mapper) look() {
	m.mu.Lock()
	m.due = time.Time{}
	m.mu.Unlock()
	m.nudge()
}

// settled is closed once the router has had its chance to open the ports.
func (m *mapper) settled() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.asked
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// renew opens the ports, again or for the first time.
func (m *mapper) renew(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	if found := m.find(ctx); found != nil { // else the last one may have missed the search
		m.router = found
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return // the node ends, and closes what is open
	}
	opened := map[string]netip.AddrPort{}
	if m.router != nil {
		for _, protocol := range []string{"udp", "tcp"} {
			if at, err := m.open(ctx, m.router, protocol); err == nil {
				opened[protocol] = at
			}
		}
	}
	m.mu.Lock()
	same := maps.Equal(opened, m.outside)
	m.outside = opened
	if !isClosed(m.asked) {
		close(m.asked)
	}
	m.mu.Unlock()
	if len(opened) == 0 {
		m.router = nil
	}
	if !same {
		m.change()
	}
}

func (m *mapper) open(ctx context.Context, router gateway, protocol string) (at netip.AddrPort, err error) {
	for i := range portsTried {
		if at, err = router.open(ctx, protocol, m.port, m.port+i, leaseTime); err == nil || ctx.Err() != nil {
			return at, err
		}
	}
	return at, err
}

// close closes the ports, and reports whether any were open.
func (m *mapper) close() bool {
	m.mu.Lock()
	opened := m.outside
	m.outside, m.due = nil, time.Time{}
	if isClosed(m.asked) {
		m.asked = make(chan struct{})
	}
	m.mu.Unlock()
	for protocol, at := range opened {
		ctx, cancel := context.WithTimeout(context.Background(), shutTime)
		m.router.shut(ctx, protocol, m.port, int(at.Port()))
		cancel()
	}
	return len(opened) > 0
}

// addresses are where the router lets others in.
func (m *mapper) addresses() (out []ma.Multiaddr) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, form := range []struct{ protocol, text string }{{"udp", "/ip4/%s/udp/%d/quic-v1"}, {"tcp", "/ip4/%s/tcp/%d"}} {
		at, is := m.outside[form.protocol]
		if !is || !at.Addr().Is4() {
			continue
		}
		if addr, err := ma.NewMultiaddr(fmt.Sprintf(form.text, at.Addr(), at.Port())); err == nil {
			out = append(out, addr)
		}
	}
	return out
}
