package nat

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/wire"
)

// Addresses lists up to wire.MaxAddresses addresses at which this node can be dialled, best first. The order is:
// configured by the user, public, relayed, LAN, guessed from what peers observe, and loopback.
func (r *Reach) Addresses() []string {
	type ranked struct {
		addr ma.Multiaddr
		rank int
	}
	var list []ranked
	seen := make(map[string]bool)
	add := func(addr ma.Multiaddr, rank int) {
		addr, _ = peer.SplitAddr(addr)
		if addr == nil || rank == address.RankUseless || seen[string(addr.Bytes())] {
			return
		}
		seen[string(addr.Bytes())] = true
		list = append(list, ranked{addr, rank})
	}
	for _, addr := range r.public {
		add(addr, address.RankNamed)
	}
	add(r.pipe, address.RankNamed)
	confirmed, guesses := r.externalAddresses()
	for _, addr := range confirmed {
		add(addr, address.RankPublic)
	}
	for _, addr := range r.mappedAddresses() {
		add(addr, address.RankOf(addr)) // not public behind a second router
	}
	for _, addr := range r.relayedAddresses() {
		add(addr, address.RankRelay)
	}
	for _, addr := range r.Local() {
		add(addr, address.RankOf(addr))
	}
	for _, addr := range guesses {
		add(addr, address.RankGuess)
	}
	slices.SortStableFunc(list, func(a, b ranked) int {
		if a.rank != b.rank {
			return a.rank - b.rank
		}
		return transportRank(a.addr) - transportRank(b.addr)
	})
	// Loopback stays in: several nodes on one machine must find each other.
	const loopbacks = 2
	var out, local []string
	for _, r := range list {
		if r.rank == address.RankLoopback {
			local = append(local, r.addr.String())
		} else if len(out) < wire.MaxAddresses-loopbacks {
			out = append(out, r.addr.String())
		}
	}
	return append(out, local[:min(len(local), wire.MaxAddresses-len(out))]...)
}

// transportRank returns a sort key that puts IPv4 before IPv6, and QUIC before TCP.
func transportRank(addr ma.Multiaddr) int {
	rank := 0
	if isIPv6(addr) {
		rank += 2
	}
	if _, err := addr.ValueForProtocol(ma.P_TCP); err == nil {
		rank++
	}
	return rank
}

func isIPv6(addr ma.Multiaddr) bool {
	_, err := addr.ValueForProtocol(ma.P_IP6)
	return err == nil
}

// OpenAddresses lists the public addresses known to accept incoming connections: those confirmed by a member's
// probe, and those mapped by the router.
func (r *Reach) OpenAddresses() []ma.Multiaddr {
	confirmed, _ := r.externalAddresses()
	return ma.FilterAddrs(slices.Concat(confirmed, r.mappedAddresses()), manet.IsPublicAddr)
}

// likelyOpen lists the addresses that are presumably reachable before any probe: the public IPv4 addresses of this
// machine and of its port mappings.
func (r *Reach) likelyOpen() []ma.Multiaddr {
	return ma.FilterAddrs(slices.Concat(r.mappedAddresses(), r.Local()), func(addr ma.Multiaddr) bool {
		_, err := addr.ValueForProtocol(ma.P_IP4)
		return err == nil && address.RankOf(addr) == address.RankPublic
	})
}

// Local lists the listen addresses on this machine's interfaces. The result is cached for a second; libp2p's own
// lists can be a minute old.
func (r *Reach) Local() []ma.Multiaddr {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.localAt) < address.WatchInterval/2 {
		return slices.Clone(r.local)
	}
	addrs, err := address.OnInterfaces(r.host.Network().ListenAddresses())
	if err != nil || len(addrs) == 0 {
		return nil
	}
	r.local, r.localAt = slices.DeleteFunc(addrs, address.Relayed), time.Now()
	return slices.Clone(r.local)
}

// localFingerprint returns this machine's local addresses as one sorted string, for detecting a change of network.
func (r *Reach) localFingerprint() string {
	var texts []string
	for _, addr := range r.Local() {
		texts = append(texts, addr.String())
	}
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

// publicAddresses parses the user's HOST or HOST:PORT into QUIC and TCP addresses, with port as the default. It
// returns nil if text is empty or invalid.
func publicAddresses(text string, port int) []ma.Multiaddr {
	if text == "" {
		return nil
	}
	if _, _, err := net.SplitHostPort(text); err != nil {
		text = net.JoinHostPort(strings.Trim(text, "[]"), strconv.Itoa(port))
	}
	addrs, _, _ := address.Parse(text)
	return addrs
}

// Status describes this node's reachability for display to the user.
type Status struct {
	Open   []ma.Multiaddr // addresses that are known or likely to be reachable
	Mapped bool           // the router has opened a port
	Relays int            // number of members that relay for this node

	Confirmed []ma.Multiaddr // those of Open at which a member has reached this node

	Pinhole bool                // the router's firewall lets IPv6 in
	Problem demes.RouterProblem // why the router opens no port to the internet
}

// Status returns this node's current reachability, without any network request.
func (r *Reach) Status() Status {
	confirmed, _ := r.externalAddresses()
	status := Status{Open: address.Unique(slices.Concat(r.public, confirmed, r.likelyOpen())), Mapped: len(r.mappedAddresses()) > 0, Relays: len(r.relayedAddresses())}
	status.Confirmed = confirmed
	if r.router.nat != nil {
		status.Pinhole, status.Problem = len(r.pinholes()) > 0, r.router.nat.Problem()
	}
	return status
}
