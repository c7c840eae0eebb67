package p2p

import (
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
	"github.com/demes-chat/demes/internal/wire"
)

// TestNobodyIsAskedAboutALocalChat looks at where members were known.
func TestNobodyIsAskedAboutALocalChat(t *testing.T) {
	here := address.ParseAll([]string{"192.168.1.12:4001", "[2a05:d0:7::12]:4001"}, "")
	for text, want := range map[string]bool{
		"[2a05:d0:7::11]:4001": false,
		"192.168.1.11:4001":    false, "10.0.0.1:4001": false, "127.0.0.1:4001": false, "[fe80::1]:4001": false, "[fd00::1]:4001": false,
		"/ip4/5.0.1.2/udp/4001/quic-v1/p2p/12D3KooWA946Mp6LeZzzNtH9zUTUd9dHeCVS4iWDuKM69mDtMfBX/p2p-circuit": false,
		"5.0.1.2:4001": true, "[2a05:d0:1::2]:4001": true,
	} {
		if addrs, _, err := address.Parse(text); err != nil || knownOutside(addrs, here) != want {
			t.Errorf("%s: %v (%v), want %v", text, !want, err, want)
		}
	}
}

// TestTheDHTSeesTheSocketOfTheMembers has a node with an invite ask the DHT: the question comes
// from the port where members are awaited.
func TestTheDHTSeesTheSocketOfTheMembers(t *testing.T) {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	invite, key := newKey(t)
	node, err := Open(Config{Key: key, Handler: struct{ Handler }{}, Log: slog.New(slog.DiscardHandler), Loopback: true, DHT: []string{conn.LocalAddr().String()}})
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

// openQuiet opens a transport whose DHT is a socket that never answers.
func openQuiet(t *testing.T) *Transport {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_, key := newKey(t)
	node, err := Open(Config{Key: key, Handler: struct{ Handler }{}, Log: slog.New(slog.DiscardHandler), Loopback: true, DHT: []string{conn.LocalAddr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Close() })
	return node
}

func TestTheDHTIsAskedOftenOnlyWhileSomebodyIsLikelyToWatch(t *testing.T) {
	node := openQuiet(t)
	r := node.reasons
	invite, _ := newKey(t)
	node.SetInvites([]wire.OpenInvite{{Key: [32]byte(invite), Maker: node.self}})
	want := func(when string, pause time.Duration) {
		t.Helper()
		if got := r.forDHT(); len(got) != 1 || got[0].MaxPause != pause {
			t.Errorf("%s: looks for %+v, want one with a pause of %s", when, got, pause)
		}
	}
	want("a link of an earlier run", awaitMost)
	node.Expect(t.Context(), invite)
	want("a link that was just shown", awaitSoon)

	node.SetInvites(nil)
	for waited, pause := range map[time.Duration]time.Duration{time.Minute: time.Second, time.Hour: waitingMost} {
		r.mu.Lock()
		r.joins = []joining{{&wire.Meeting{Device: demes.DeviceID(invite), As: invite, Pause: time.Second}, time.Now().Add(-waited)}}
		r.mu.Unlock()
		want("a join after "+waited.String(), pause)
	}
}

// A member looks for another's guests only while it asks the DHT for that member anyway.
func TestAMemberStandsInForAnAbsentInviter(t *testing.T) {
	node := openQuiet(t)
	invite, _ := newKey(t)
	maker, other := &pair{device: demes.DeviceID{1}}, &pair{device: demes.DeviceID{2}}
	for name, c := range map[string]struct {
		left   time.Duration
		absent []*pair
		want   int
	}{
		"its maker is absent":     {time.Hour, []*pair{other, maker}, 1},
		"somebody else is absent": {time.Hour, []*pair{other}, 0},
		"it has expired":          {-time.Hour, []*pair{maker}, 0},
	} {
		node.SetInvites([]wire.OpenInvite{{Key: [32]byte(invite), Maker: maker.device, NotAfter: time.Now().Add(c.left).UnixMilli()}})
		if got := node.reasons.standIns(c.absent); len(got) != c.want {
			t.Errorf("%s: %d searches, want %d", name, len(got), c.want)
		}
		if node.reasons.awaitsGuests() || len(node.reasons.forDHT()) > 0 {
			t.Errorf("%s: the invite counts as this node's own", name)
		}
	}
}
