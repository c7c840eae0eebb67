package p2p

import (
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
	"github.com/demes-chat/demes/internal/wire"
)

// TestAConnectedMemberNeedsTheRouterOnlyIfItIsOutside looks at where members are known.
func TestAConnectedMemberNeedsTheRouterOnlyIfItIsOutside(t *testing.T) {
	here := address.ParseAll([]string{"192.168.1.12:4001", "[2a05:d0:7::12]:4001"}, "")
	for text, want := range map[string]bool{
		"[2a05:d0:7::11]:4001": false,
		"192.168.1.11:4001":    false, "10.0.0.1:4001": false, "127.0.0.1:4001": false, "[fe80::1]:4001": false, "[fd00::1]:4001": false,
		"/ip4/5.0.1.2/udp/4001/quic-v1/p2p/12D3KooWA946Mp6LeZzzNtH9zUTUd9dHeCVS4iWDuKM69mDtMfBX/p2p-circuit": false,
		"5.0.1.2:4001": true, "[2a05:d0:1::2]:4001": true,
	} {
		if addrs, _, err := address.Parse(text); err != nil || hasExternalAddress(addrs, here) != want {
			t.Errorf("%s: %v (%v), want %v", text, !want, err, want)
		}
	}
}

func TestAMemberIsSearchedWhereverItWasAndAFormerOneNever(t *testing.T) {
	_, key := newKey(t)
	node, err := Open(Config{Key: key, Handler: transporttest.NewRecorder(), Log: slog.New(slog.DiscardHandler), Loopback: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = node.Close() }()
	neighbour, _ := newKey(t)
	former, _ := newKey(t)
	unreachable := "/ip4/127.0.0.1/udp/1" // no transport dials it
	node.SetPeers(map[demes.DeviceID][]string{demes.DeviceID(neighbour): {unreachable}, demes.DeviceID(former): nil})
	node.pairOf(demes.DeviceID(former)).dialer.setAdvertised(address.ParseAll([]string{"/ip4/5.0.1.2/udp/1"}, ""))
	for _, p := range node.allPairs() {
		p.mu.Lock()
		p.awaySince = time.Now().Add(-absentThreshold)
		p.mu.Unlock()
	}
	if got := (outreachNode{node.sleep}).Absent(); !slices.Equal(got, []demes.DeviceID{demes.DeviceID(neighbour)}) {
		t.Errorf("it searches for %v, want only %x", got, neighbour)
	}
}

func TestAMemberIsNotSearchedWhileItsServerIsThere(t *testing.T) {
	_, key := newKey(t)
	node, err := Open(Config{Key: key, Handler: transporttest.NewRecorder(), Log: slog.New(slog.DiscardHandler), Loopback: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = node.Close() }()
	newDevice := func() demes.DeviceID {
		public, _ := newKey(t)
		return demes.DeviceID(public)
	}
	server, member := newDevice(), newDevice()
	node.SetRosters([]wire.Roster{{server: true, member: false}})
	node.SetPeers(map[demes.DeviceID][]string{server: {"/ip4/127.0.0.1/tcp/1/ws"}, member: {"/ip4/127.0.0.1/udp/1"}})
	goAway := func(device demes.DeviceID) {
		p := node.pairOf(device)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.awaySince = time.Now().Add(-absentThreshold)
	}
	outside := outreachNode{node.sleep}
	goAway(member)
	if got := outside.Absent(); len(got) > 0 || outside.HasOutsideMember() {
		t.Errorf("with the server, it searches for %v, or wants a port at the router", got)
	}
	goAway(server)
	if got := outside.Absent(); len(got) != 2 || !outside.HasOutsideMember() {
		t.Errorf("without the server, it searches for %v, or wants no port; want both devices", got)
	}
}

// TestTheDHTSeesTheSocketOfTheMembers has a node with an invite ask the DHT: the question comes
// from the port where members are awaited.
func TestTheDHTSeesTheSocketOfTheMembers(t *testing.T) {
	longtest.OrRace(t)
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	invite, key := newKey(t)
	node, err := Open(Config{Key: key, Handler: transporttest.NewRecorder(), Log: slog.New(slog.DiscardHandler), Loopback: true, DHT: []string{conn.LocalAddr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = node.Close() }()
	if v := node.Network(t.Context()); v.Search != demes.SearchIdle {
		t.Errorf("without an invite, the search is %s", v.Search)
	}
	node.SetInvites([]wire.OpenInvite{{Key: [32]byte(invite), Maker: node.self}})
	packet := make([]byte, 1500)
	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	n, from, err := conn.ReadFromUDPAddrPort(packet)
	if m, _ := krpc.Decode(packet[:n]); err != nil || int(from.Port()) != node.Port() || m["q"] != "find_node" || m["ro"] != int64(1) {
		t.Errorf("got %q from %s (%v), want a read-only find_node from port %d", packet[:n], from, err, node.Port())
	}
}
