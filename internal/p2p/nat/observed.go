package nat

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes/internal/p2p/address"
)

const (
	// MaxProbed bounds the addresses that a member tries for one question, and ProbeTime
	// how long it tries.
	MaxProbed = 4
	ProbeTime = 4 * time.Second
	// probeAgain is how long an answer about this node's addresses is good for.
	probeAgain = 10 * time.Minute
	// maxObserved bounds the outside addresses kept of each kind.
	maxObserved = 4
)

// See learns from a member where it sees this node, and has it tried.
func (r *Reach) See(conn network.Conn, addr ma.Multiaddr) {
	if r.learn(addr) {
		r.spawn(func() { r.check(conn) })
	}
}

// SeenAt learns from strangers where they see this node.
func (r *Reach) SeenAt(at netip.AddrPort) {
	if !at.IsValid() {
		return
	}
	if addr, err := ma.NewMultiaddr(fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", at.Addr(), at.Port())); err == nil {
		r.learn(addr)
	}
}

// learn takes note of an outside address, and guesses that the own port is open there.
func (r *Reach) learn(addr ma.Multiaddr) bool {
	if address.Relayed(addr) || !manet.IsPublicAddr(addr) {
		return false
	}
	ip, err := manet.ToIP(addr)
	if err != nil {
		return false
	}
	guesses, _, err := address.Parse(net.JoinHostPort(ip.String(), strconv.Itoa(r.port)))
	if err != nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observed = newest(r.observed, addr)
	for _, guess := range slices.Backward(guesses) {
		r.guesses = newest(r.guesses, guess)
	}
	return true
}

// check has the member at the other end of a connection look whether it finds this
// node under its outside addresses, unless one has done so lately.
func (r *Reach) check(conn network.Conn) {
	r.mu.Lock()
	if time.Since(r.asked) < probeAgain || r.sleep.IsAsleep() {
		r.mu.Unlock()
		return
	}
	r.asked = time.Now()
	candidates := slices.Concat(r.guesses, r.observed)
	r.mu.Unlock()
	for _, addr := range slices.Concat(r.Local(), r.mapped()) {
		if address.RankOf(addr) == address.RankPublic {
			candidates = append([]ma.Multiaddr{addr}, candidates...)
		}
	}
	pinholes := r.pinholes()
	// The member tries only the IP address that it sees, so the other family must not crowd that out.
	sameFamily := ma.FilterAddrs(candidates, func(a ma.Multiaddr) bool { return isIPv6(a) == isIPv6(conn.RemoteMultiaddr()) })
	candidates = address.Unique(append(sameFamily, candidates...))
	candidates = slices.DeleteFunc(candidates, func(a ma.Multiaddr) bool { return ma.Contains(pinholes, a) })
	candidates = candidates[:min(len(candidates), MaxProbed)]
	ctx, cancel := context.WithTimeout(r.ctx, 2*ProbeTime)
	defer cancel()
	found, err := r.members.Probe(ctx, conn, candidates)
	r.mu.Lock()
	if err != nil {
		r.asked = time.Time{}
	} else {
		r.confirmed = slices.DeleteFunc(slices.Clone(r.confirmed), func(a ma.Multiaddr) bool { return ma.Contains(candidates, a) })
		for _, addr := range slices.Backward(found) {
			r.confirmed = newest(r.confirmed, addr)
		}
	}
	r.mu.Unlock()
	r.log.Debug("a member looked for this node", "at", candidates, "found", found, "err", err)
	if len(found) > 0 {
		r.offer()
	}
}

// checkAgain has some member look whether this node is still found.
func (r *Reach) checkAgain() {
	for _, l := range r.members.Links() {
		if manet.IsPublicAddr(l.Conn.RemoteMultiaddr()) {
			r.check(l.Conn)
			return
		}
	}
}

// forget drops what was true at another place.
func (r *Reach) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.confirmed, r.guesses, r.observed, r.asked = nil, nil, nil, time.Time{}
}

// Observed lists where own connections seem to come from.
func (r *Reach) Observed() []ma.Multiaddr {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.observed
}

func newest(list []ma.Multiaddr, addr ma.Multiaddr) []ma.Multiaddr {
	out := []ma.Multiaddr{addr}
	for _, other := range list {
		if len(out) < maxObserved && !other.Equal(addr) {
			out = append(out, other)
		}
	}
	return out
}

func (r *Reach) seen() (confirmed, guesses []ma.Multiaddr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.confirmed, r.guesses
}
