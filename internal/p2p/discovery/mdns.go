package discovery

import (
	"crypto/ed25519"
	"io"
	"log/slog"
	"regexp"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// maxRendezvous bounds the names this node waits under: each has sockets and
// goroutines of its own.
const maxRendezvous = 8

var rendezvousName = regexp.MustCompile(`^[a-z0-9]{1,15}$`)

// MDNS finds peers on the local network by mDNS, under names that only members
// can derive.
type MDNS struct {
	cfg MDNSConfig
	// announce tells the local network of this node under a name, and hears of others.
	announce func(service string) (io.Closer, error)
	// await tells the holders of an invite there of this node.
	await func(invite ed25519.PublicKey) (io.Closer, error)

	mu      sync.Mutex
	names   []string
	invites []ed25519.PublicKey
	running map[string]io.Closer
	resting bool
	closed  bool
}

// MDNSConfig is what an MDNS needs.
type MDNSConfig struct {
	Misses func() bool // reports whether a peer is still to be found
	Host   host.Host
	Off    bool // nothing is announced or heard
	Log    *slog.Logger
	Spawn  func(func()) // starts a goroutine that the caller waits for when it closes
	Found  func(peer.ID, []ma.Multiaddr)
}

// NewMDNS returns an MDNS that is silent before SetNames.
func NewMDNS(cfg MDNSConfig) *MDNS {
	return &MDNS{cfg: cfg, running: make(map[string]io.Closer), announce: cfg.announce, await: cfg.await}
}

// SetNames says under which names this node waits: letters and digits, at most 15. At most
// maxRendezvous are used, the first ones.
func (m *MDNS) SetNames(names []string) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !rendezvousName.MatchString(name) })
	m.mu.Lock()
	m.names = names[:min(len(names), maxRendezvous)]
	m.mu.Unlock()
	m.cfg.Spawn(m.apply)
}

// SetInvites says for the holders of which invites this node waits.
func (m *MDNS) SetInvites(invites []ed25519.PublicKey) {
	m.mu.Lock()
	m.invites = invites
	m.mu.Unlock()
	m.cfg.Spawn(m.apply)
}

func (m *MDNS) isResting() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.resting
}

// Rest ends all announcements and questions, or takes them up again.
func (m *MDNS) Rest(resting bool) {
	m.mu.Lock()
	m.resting = resting
	m.mu.Unlock()
	m.cfg.Spawn(m.apply)
}

// Restart announces anew: an announcement keeps the addresses of its start.
func (m *MDNS) Restart() {
	m.cfg.Spawn(func() {
		m.mu.Lock()
		m.stop(func(string) bool { return true })
		m.mu.Unlock()
		m.apply()
	})
}

// Close ends all announcements for good.
func (m *MDNS) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	m.stop(func(string) bool { return true })
}

// apply starts and stops what differs from the names wanted.
func (m *MDNS) apply() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cfg.Off || m.closed {
		return
	}
	wanted := m.wanted()
	m.stop(func(name string) bool { return wanted[name] == nil })
	for name, start := range wanted {
		if m.running[name] != nil {
			continue
		}
		service, err := start()
		if err != nil {
			m.cfg.Log.Debug("no discovery on the local network", "err", err)
			continue
		}
		m.running[name] = service
	}
}

// wanted returns how to start each service that should run, by its name. It needs m.mu.
func (m *MDNS) wanted() map[string]func() (io.Closer, error) {
	out := map[string]func() (io.Closer, error){}
	if m.resting {
		return out
	}
	for _, name := range m.names {
		out[name] = func() (io.Closer, error) { return m.announce(serviceOf(name)) }
	}
	for _, invite := range m.invites {
		out[guestName(invite)] = func() (io.Closer, error) { return m.await(invite) }
	}
	return out
}

func serviceOf(name string) string { return "_" + name + "._udp" }

// stop needs m.mu.
func (m *MDNS) stop(which func(string) bool) {
	for name, service := range m.running {
		if which(name) {
			_ = service.Close()
			delete(m.running, name)
		}
	}
}
