package p2p

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/huin/goupnp/dcps/internetgateway2"
	natpmp "github.com/jackpal/go-nat-pmp"
	"github.com/libp2p/go-netroute"
	ma "github.com/multiformats/go-multiaddr"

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

// gateway is a home router that opens ports when it is asked.
type gateway interface {
	// open lets others in at an outside port, and returns where that is. The router
	// may choose another port.
	open(ctx context.Context, protocol string, inside, outside int, lease time.Duration) (netip.AddrPort, error)
	shut(ctx context.Context, protocol string, inside, outside int)
}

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
		case <-time.After(pace.Until(placeEvery)):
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

// findGateway asks the local network for a router that opens ports; nil: none does.
func findGateway(ctx context.Context) gateway {
	found := make(chan gateway, 2)
	for _, find := range []func(context.Context) (gateway, error){findNATPMP, findUPnP} {
		go func() { // ends with the context
			router, err := find(ctx)
			if err != nil {
				router = nil
			}
			found <- router
		}()
	}
	for range 2 {
		select {
		case router := <-found:
			if router != nil {
				return router
			}
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// pmpGateway speaks NAT-PMP (RFC 6886).
type pmpGateway struct{ client *natpmp.Client }

// anywhere stands for the internet when the system is asked for its route there: Linux names
// none for 0.0.0.0. Nothing is sent to it.
var anywhere = net.IPv4(192, 0, 2, 1)

func findNATPMP(context.Context) (gateway, error) {
	routes, err := netroute.New()
	if err != nil {
		return nil, err
	}
	_, router, _, err := routes.Route(anywhere)
	if err != nil || router == nil {
		return nil, errors.Join(err, errors.New("no router"))
	}
	client := natpmp.NewClientWithTimeout(router, 2*time.Second)
	if _, err := client.GetExternalAddress(); err != nil {
		return nil, err
	}
	return pmpGateway{client}, nil
}

func (g pmpGateway) open(_ context.Context, protocol string, inside, outside int, lease time.Duration) (at netip.AddrPort, err error) {
	made, err := g.client.AddPortMapping(protocol, inside, outside, int(lease.Seconds()))
	if err != nil {
		return at, err
	}
	answer, err := g.client.GetExternalAddress()
	if err != nil {
		return at, err
	}
	return netip.AddrPortFrom(netip.AddrFrom4(answer.ExternalIPAddress), made.MappedExternalPort), nil
}

func (g pmpGateway) shut(_ context.Context, protocol string, inside, _ int) {
	_, _ = g.client.AddPortMapping(protocol, inside, 0, 0)
}

// upnpClient is what the three kinds of UPnP connections have in common.
type upnpClient interface {
	GetExternalIPAddressCtx(context.Context) (string, error)
	AddPortMappingCtx(ctx context.Context, remoteHost string, externalPort uint16, protocol string, internalPort uint16,
		internalClient string, enabled bool, description string, lease uint32) error
	DeletePortMappingCtx(ctx context.Context, remoteHost string, externalPort uint16, protocol string) error
	LocalAddr() net.IP
}

// upnpGateway speaks UPnP.
type upnpGateway struct{ client upnpClient }

func findUPnP(ctx context.Context) (gateway, error) {
	found := make(chan []upnpClient, 3)
	go func() {
		clients, _, _ := internetgateway2.NewWANIPConnection1ClientsCtx(ctx)
		found <- generally(clients)
	}()
	go func() {
		clients, _, _ := internetgateway2.NewWANIPConnection2ClientsCtx(ctx)
		found <- generally(clients)
	}()
	go func() {
		clients, _, _ := internetgateway2.NewWANPPPConnection1ClientsCtx(ctx)
		found <- generally(clients)
	}()
	for range 3 {
		for _, client := range <-found {
			if _, err := client.GetExternalIPAddressCtx(ctx); err == nil && client.LocalAddr() != nil {
				return upnpGateway{client}, nil
			}
		}
	}
	return nil, errors.New("no router speaks UPnP")
}

func generally[T upnpClient](clients []T) (out []upnpClient) {
	for _, client := range clients {
		out = append(out, client)
	}
	return out
}

func (g upnpGateway) open(ctx context.Context, protocol string, inside, outside int, lease time.Duration) (at netip.AddrPort, err error) {
	address, err := g.client.GetExternalIPAddressCtx(ctx)
	if err != nil {
		return at, err
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return at, fmt.Errorf("the router's address: %w", err)
	}
	// Some routers know no leases: then the port stays open until it is closed.
	for _, seconds := range []uint32{uint32(lease.Seconds()), 0} {
		err = g.client.AddPortMappingCtx(ctx, "", uint16(outside), upnpName(protocol), uint16(inside), g.client.LocalAddr().String(), true, "DeMes", seconds)
		if err == nil {
			return netip.AddrPortFrom(ip, uint16(outside)), nil
		}
	}
	return at, err
}

func (g upnpGateway) shut(ctx context.Context, protocol string, _, outside int) {
	_ = g.client.DeletePortMappingCtx(ctx, "", uint16(outside), upnpName(protocol))
}

func upnpName(protocol string) string {
	if protocol == "tcp" {
		return "TCP"
	}
	return "UDP"
}
