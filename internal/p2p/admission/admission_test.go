package admission

import (
	"fmt"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

func TestGateCountsStrangersPerAddress(t *testing.T) {
	g := New(nil, nil)
	now := time.Now()
	home, office := ma.StringCast("/ip4/192.0.2.1/tcp/1"), ma.StringCast("/ip4/192.0.2.2/tcp/1")
	allowed := 0
	for range 100 {
		if g.allow(home, now) {
			allowed++
		}
	}
	if allowed != strangerBurst {
		t.Errorf("%d strangers at once from one address, want %d", allowed, strangerBurst)
	}
	if !g.allow(office, now) {
		t.Error("another address pays for it")
	}
	if g.allow(home, now.Add(strangerInterval/2)) || !g.allow(home, now.Add(strangerInterval+strangerInterval/2)) {
		t.Error("the rate is not one per strangerEvery")
	}
	for i := range 3 * maxLimiters {
		g.allow(ma.StringCast(fmt.Sprintf("/ip4/10.%d.%d.1/tcp/1", i/256, i%256)), now)
	}
	if len(g.limiters) > maxLimiters {
		t.Errorf("%d addresses remembered, want at most %d", len(g.limiters), maxLimiters)
	}
}

// remote is a connection from an address.
type remote string

func (r remote) RemoteMultiaddr() ma.Multiaddr { return ma.StringCast(string(r)) }
func (remote) LocalMultiaddr() ma.Multiaddr    { return nil }

func TestOnlyMembersComeThroughARelay(t *testing.T) {
	g := New(func(peer.ID) bool { return false }, func(peer.ID) {})
	g.SetOpen(true)
	g.SetMembers(map[peer.ID]struct{}{"member": {}})
	const direct, relayed = remote("/ip4/192.0.2.1/tcp/1"), remote("/ip4/192.0.2.1/tcp/1/p2p-circuit")
	if g.InterceptSecured(network.DirInbound, "stranger", relayed) {
		t.Error("a stranger is admitted through a relay")
	}
	if !g.InterceptSecured(network.DirInbound, "member", relayed) {
		t.Error("a member is refused through a relay")
	}
	if !g.InterceptSecured(network.DirInbound, "guest", direct) {
		t.Error("a guest who knows the address is refused")
	}
}
