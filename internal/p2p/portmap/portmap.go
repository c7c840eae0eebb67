// Package portmap maintains a port mapping at the home router: by PCP (RFC 6887), NAT-PMP (RFC 6886) or UPnP IGD 1
// and 2, and in an IPv6 firewall by PCP or UPnP.
//
// A mapping is a lease that any gateway may grant. A gateway's response is authoritative; the lack of one changes
// nothing until the lease ends.
//
//	portmap.go  scheduling: leases, checks and retries
//	round.go    gateway selection: the known one, then all others
//	gateway.go  the interface of the protocols, and gateway discovery
//	route.go    the route to a router: addresses and sockets
//	pcp.go, natpmp.go, upnp.go, pinhole.go  the protocols
//	epoch.go    restart detection for PCP and NAT-PMP
//	ssdp.go     discovery of UPnP devices
//	device.go   their descriptions, and HTTP access to them
package portmap

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// leaseDuration is the requested lifetime of a mapping. The router may grant less.
	leaseDuration = 30 * time.Minute
	// checkInterval is how often a mapping is checked, to detect a restart or a new address that was not announced.
	checkInterval = time.Minute
	// minRoundDelay is the minimum time between two rounds (RFC 6887, 11.2.1). It doubles after each failure, up to
	// maxRoundDelay.
	minRoundDelay = 4 * time.Second
	maxRoundDelay = 5 * time.Minute
	// announcementJitter spreads the requests of all clients that receive one announcement (RFC 6886, 3.7).
	announcementJitter = 5 * time.Second
)

// Config configures a Mapper.
type Config struct {
	Port int  // where the node listens, for UDP and TCP
	IPv6 bool // open the router's IPv6 firewall, not its NAT
	// Secret must be the same at each start: a PCP router lets only its holder change a mapping.
	Secret []byte
	Log    *slog.Logger

	Wanted  func() bool // the user allows it, and there is a reason
	Paused  func() bool // requests to the router are suspended; nil: never
	Changed func()      // called when the result of Addresses changes; must not block
}

// Mapper maintains the port mappings for one IP version. It requests the node's own port number first, so that the
// external address is stable across restarts and members that were offline for days still know it.
type Mapper struct {
	cfg       Config
	find      finder
	wake      chan struct{}
	announced chan struct{} // the gateway has announced something

	// Owned by Run.
	renewAt, checkAt time.Time
	lastRequest      time.Time
	backoff          time.Duration // after the last round; 0: it succeeded
	stopListening    func()

	mu        sync.Mutex
	held      grant // only Run changes it
	problem   demes.RouterProblem
	moved     bool          // since the last round
	attempted chan struct{} // closed after the first round since the mappings became wanted
}

// New returns a Mapper, which maintains port mappings at the home router. It does nothing before Run is called.
func New(cfg Config) *Mapper {
	return &Mapper{
		cfg: cfg, find: (&network{ipv6: cfg.IPv6, secret: cfg.Secret}).find, stopListening: func() {},
		wake: make(chan struct{}, 1), announced: make(chan struct{}, 1), attempted: make(chan struct{}),
	}
}

// Run maintains the port mappings while they are wanted, and deletes them when ctx ends.
func (m *Mapper) Run(ctx context.Context) {
	defer m.release()
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
		case <-m.announced:
			m.checkAt = earlier(m.checkAt, time.Now().Add(max(rand.N(announcementJitter), minRoundDelay-time.Since(m.lastRequest))))
		case <-time.After(m.untilNextStep()):
		}
		switch wanted := m.cfg.Wanted(); {
		case wanted && !m.isPaused():
			m.renewIfNeeded(ctx)
		case !wanted && m.release():
			m.cfg.Changed()
		}
	}
}

// isPaused reports whether the Mapper must currently send no requests to the router, according to Config.Paused.
func (m *Mapper) isPaused() bool { return m.cfg.Paused != nil && m.cfg.Paused() }

// untilNextStep returns how long Run may sleep: until it must renew the port mappings, verify them, or ask again
// whether they are wanted.
func (m *Mapper) untilNextStep() time.Duration {
	rest := timing.Until(address.WatchInterval)
	if m.held.gateway != nil && !m.isPaused() {
		rest = min(rest, time.Until(m.renewAt), time.Until(m.checkAt))
	}
	return rest
}

// renewIfNeeded requests the port mappings if the network has changed, a renewal is due, or a check shows that
// they were lost.
func (m *Mapper) renewIfNeeded(ctx context.Context) {
	m.mu.Lock()
	moved := m.moved
	m.moved = false
	m.mu.Unlock()
	if moved {
		m.backoff = 0
	}
	if moved || !time.Now().Before(m.renewAt) || !m.mappingsIntact(ctx) {
		m.renew(ctx, moved)
	}
}

// mappingsIntact reports whether the router still has the mappings as granted. It queries the router only when a
// check is due, and otherwise returns true.
func (m *Mapper) mappingsIntact(ctx context.Context) bool {
	if m.held.gateway == nil || time.Now().Before(m.checkAt) {
		return true
	}
	m.lastRequest, m.checkAt = time.Now(), time.Now().Add(checkInterval)
	return m.held.gateway.check(ctx, m.held.mappings[0]) == nil
}

// renew requests or renews the port mappings, and schedules the next renewal. It calls the Config.Changed callback
// if the external addresses differ afterwards. If moved is true, this machine may be on another network, so the
// old leases are not trusted.
func (m *Mapper) renew(ctx context.Context, moved bool) {
	r := round{port: uint16(m.cfg.Port), before: m.held, moved: moved, log: m.cfg.Log}
	granted := r.run(ctx, m.find)
	changed := m.setGrant(granted)
	if ctx.Err() != nil {
		return // shutting down: Run deletes the mappings
	}
	m.scheduleRenewal(r.fresh)
	m.recordResult(changed, r.failure)
	if changed {
		m.cfg.Changed()
	}
}

// mapBackoff spaces the requests to a router that grants no mapping.
var mapBackoff = timing.Backoff[time.Duration]{Min: minRoundDelay, Max: maxRoundDelay}

// scheduleRenewal sets when the port mappings are next requested. That is after 1/2 to 5/8 of the remaining lease
// (RFC 6887, 11.2.1), or after a backoff if the last attempt failed.
func (m *Mapper) scheduleRenewal(succeeded bool) {
	wait := leaseDuration
	if succeeded {
		m.backoff = 0
	} else {
		m.backoff = mapBackoff.Next(m.backoff)
		wait = m.backoff
	}
	for _, held := range m.held.mappings {
		left := max(0, time.Until(held.ends))
		wait = min(wait, left/2+rand.N(left/8+1))
	}
	m.lastRequest = time.Now()
	m.renewAt, m.checkAt = m.lastRequest.Add(max(wait, minRoundDelay)), m.lastRequest.Add(checkInterval)
}

// setGrant stores g as the current port mappings, and reports whether the external addresses changed. It also
// subscribes to the announcements of the router that granted them.
func (m *Mapper) setGrant(g grant) bool {
	if g.gateway != m.held.gateway {
		m.stopListening()
		if g.gateway != nil {
			m.stopListening = g.gateway.listen(func() { signal(m.announced) })
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	same := slices.EqualFunc(g.mappings, m.held.mappings, func(a, b mapping) bool { return a.protocol == b.protocol && a.outside == b.outside })
	m.held = g
	return !same
}

// recordResult stores the outcome of a port mapping attempt, and marks the first attempt as finished. It logs the
// outcome if that outcome or the external addresses have changed.
func (m *Mapper) recordResult(addressesChanged bool, failure error) {
	var problem demes.RouterProblem
	if !m.held.isPublic() {
		problem = problemOf(failure)
	}
	m.mu.Lock()
	isNew := addressesChanged || problem != m.problem
	m.problem = problem
	select {
	case <-m.attempted:
	default:
		close(m.attempted)
	}
	m.mu.Unlock()
	switch {
	case !isNew:
	case problem == "":
		m.cfg.Log.Info("the router has opened a port", "by", m.held.gateway.String(), "at", m.Addresses())
	case m.cfg.IPv6: // most homes have no IPv6, or nothing to open
		m.cfg.Log.Debug("the router opens no port for IPv6", "reason", problem, "err", failure)
	default:
		m.cfg.Log.Info("the router opens no port to the internet", "reason", problem, "err", failure)
	}
}

// release deletes the port mappings at the router and resets the Mapper. It reports whether any mapping existed.
func (m *Mapper) release() bool {
	opened := m.held
	m.setGrant(grant{})
	m.renewAt, m.backoff = time.Time{}, 0
	m.mu.Lock()
	m.problem = ""
	select {
	case <-m.attempted:
		m.attempted = make(chan struct{})
	default:
	}
	m.mu.Unlock()
	opened.removeAll()
	return opened.gateway != nil
}

// Wake makes Run re-evaluate immediately whether the mappings are wanted.
func (m *Mapper) Wake() { signal(m.wake) }

// HandleNetworkChange makes the Mapper request its port mappings again, after this machine has changed networks or resumed
// from system sleep. The router may then be a different one, or the lease may have expired.
func (m *Mapper) HandleNetworkChange() {
	m.mu.Lock()
	m.moved = true
	m.mu.Unlock()
	m.Wake()
}

// Attempted returns a channel that is closed once the first port mapping attempt has finished, successfully or
// not.
func (m *Mapper) Attempted() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.attempted
}

// Problem returns the reason why the router has opened no public port. It is empty if a port is open, or if none
// is wanted.
func (m *Mapper) Problem() demes.RouterProblem {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.problem
}

// Addresses lists the external addresses that the router has mapped to this node. They are private addresses if
// the router is itself behind another NAT.
func (m *Mapper) Addresses() (out []ma.Multiaddr) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, held := range m.held.mappings {
		form, version := "/ip%d/%s/tcp/%d", 4
		if held.protocol == udp {
			form = "/ip%d/%s/udp/%d/quic-v1"
		}
		if held.outside.Addr().Is6() {
			version = 6
		}
		if addr, err := ma.NewMultiaddr(fmt.Sprintf(form, version, held.outside.Addr(), held.outside.Port())); err == nil {
			out = append(out, addr)
		}
	}
	return out
}

// signal sends on c without blocking.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
