package nat

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	mocknet "github.com/libp2p/go-libp2p/p2p/net/mock"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	circuit "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
)

// node is a Reach on a network in memory, and its Members. Nothing runs by itself.
type node struct {
	*Reach
	host     host.Host
	stranger peer.ID        // everybody else is a member
	open     []ma.Multiaddr // where a member that tries comes in

	probes, announced, relaysFound int
}

func newNode(t *testing.T, world mocknet.Mocknet, at string, cfg Config) *node {
	t.Helper()
	key, _, err := crypto.GenerateEd25519Key(nil)
	if err != nil {
		t.Fatal(err)
	}
	n := &node{}
	if n.host, err = world.AddPeer(key, ma.StringCast(at)); err != nil {
		t.Fatal(err)
	}
	cfg.Host, cfg.Port, cfg.Members, cfg.Log = n.host, 4001, n, slog.New(slog.DiscardHandler)
	cfg.Spawn, cfg.MaxConns, cfg.MaxAddressConns = func(f func()) { f() }, 64, 8
	n.Reach = New(t.Context(), cfg)
	return n
}

func newWorld(t *testing.T) mocknet.Mocknet {
	world := mocknet.New()
	t.Cleanup(func() { _ = world.Close() })
	return world
}

func dial(t *testing.T, world mocknet.Mocknet, from, to *node) network.Conn {
	t.Helper()
	if _, err := world.LinkPeers(from.host.ID(), to.host.ID()); err != nil {
		t.Fatal(err)
	}
	conn, err := world.ConnectPeers(from.host.ID(), to.host.ID())
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

func (n *node) IsMember(id peer.ID) bool { return id != n.stranger }
func (n *node) Announce()                { n.announced++ }
func (n *node) HandleNewRelay()          { n.relaysFound++ }
func (n *node) HandleNetworkChange()     {}

func (n *node) Links() (links []Link) {
	for _, conn := range n.host.Network().Conns() {
		links = append(links, Link{Conn: conn, Relays: true})
	}
	return links
}

func (n *node) Probe(_ context.Context, _ network.Conn, addrs []ma.Multiaddr) ([]ma.Multiaddr, error) {
	n.probes++
	return ma.FilterAddrs(addrs, func(addr ma.Multiaddr) bool { return ma.Contains(n.open, addr) }), nil
}

func (n *node) OpenStream(ctx context.Context, conn network.Conn, id protocol.ID) (network.Stream, error) {
	return n.host.NewStream(ctx, conn.RemotePeer(), id)
}

func (n *node) wantAddresses(t *testing.T, when string, want ...string) {
	t.Helper()
	if got := n.Addresses(); !slices.Equal(got, want) {
		t.Errorf("%s: the addresses are %q, want %q", when, got, want)
	}
}

const (
	atHome    = "/ip4/192.168.1.12/tcp/4001"
	seenAs    = "/ip4/5.0.1.2/udp/50000/quic-v1"
	guessQUIC = "/ip4/5.0.1.2/udp/4001/quic-v1"
	guessTCP  = "/ip4/5.0.1.2/tcp/4001"
)

func TestAnAddressOutsideIsAGuessUntilAMemberComesIn(t *testing.T) {
	world := newWorld(t)
	closed, open := newNode(t, world, atHome, Config{}), newNode(t, world, atHome, Config{})
	open.open = []ma.Multiaddr{ma.StringCast(guessTCP)}
	conn := dial(t, world, closed, open)
	for _, n := range []*node{closed, open} {
		n.RecordObserved(conn, ma.StringCast("/ip4/192.168.1.1/udp/9/quic-v1"))
		n.wantAddresses(t, "seen from the same home", atHome)
		n.RecordObserved(conn, ma.StringCast(seenAs))
		n.RecordObserved(conn, ma.StringCast(seenAs))
		if n.probes != 1 {
			t.Errorf("members were asked %d times, want once", n.probes)
		}
	}
	closed.wantAddresses(t, "nobody came in", atHome, guessQUIC, guessTCP)
	if closed.Relays() || len(closed.OpenAddresses()) > 0 {
		t.Errorf("nobody came in, but it relays (%v) or is open at %v", closed.Relays(), closed.OpenAddresses())
	}
	open.wantAddresses(t, "a member came in", guessTCP, atHome, guessQUIC)
	if !open.Relays() || open.announced != 1 {
		t.Errorf("a member came in: it relays: %v, and said so %d times", open.Relays(), open.announced)
	}
	open.Reach.HandleNetworkChange()
	open.wantAddresses(t, "in another network", atHome)
}

func TestWhatTheUserNamesComesFirst(t *testing.T) {
	for public, port := range map[string]string{"node.example": "4001", "node.example:443": "443"} {
		n := newNode(t, newWorld(t), atHome, Config{Public: public})
		n.wantAddresses(t, public, "/dns/node.example/udp/"+port+"/quic-v1", "/dns/node.example/tcp/"+port, atHome)
		if !n.AlwaysReachable() {
			t.Errorf("%s: the node does not count as reachable", public)
		}
	}
}

func TestOnlyMembersGetAPlaceAtARelay(t *testing.T) {
	world := newWorld(t)
	const there = "/ip4/5.0.3.2/tcp/4001"
	relay, member, stranger := newNode(t, world, there, Config{}), newNode(t, world, atHome, Config{}), newNode(t, world, atHome, Config{})
	relay.stranger = stranger.host.ID()
	relay.offerRelay()
	for _, n := range []*node{member, stranger} {
		dial(t, world, n, relay)
		n.refreshReservations()
		n.refreshReservations()
	}
	stranger.wantAddresses(t, "a stranger", atHome)
	member.wantAddresses(t, "a member", there+"/p2p/"+relay.host.ID().String()+"/p2p-circuit", atHome)
	if member.relaysFound != 1 {
		t.Errorf("the transport was told of the relay %d times, want once", member.relaysFound)
	}
	if err := world.DisconnectPeers(member.host.ID(), relay.host.ID()); err != nil {
		t.Fatal(err)
	}
	member.refreshReservations()
	member.wantAddresses(t, "the relay is gone", atHome)
}

func TestAPlaceAtARelayEndsWithItsConnection(t *testing.T) {
	world := newWorld(t)
	relay, member, caller := newNode(t, world, guessTCP, Config{}), newNode(t, world, atHome, Config{}), newNode(t, world, atHome, Config{})
	member.host.SetStreamHandler(circuit.ProtoIDv2Stop, func(s network.Stream) {
		_ = util.NewDelimitedReader(s, maxReserveResponse).ReadMsg(&pb.StopMessage{})
		_ = util.NewDelimitedWriter(s).WriteMsg(&pb.StopMessage{Type: pb.StopMessage_STATUS.Enum(), Status: pb.Status_OK.Enum()})
	})
	relay.offerRelay()
	first := dial(t, world, member, relay)
	member.refreshReservations()

	// The relay restarts before the member looks again.
	_ = relay.service.Close()
	_ = relay.host.Network().ClosePeer(member.host.ID())
	_ = first.Close()
	relay.service = nil
	relay.offerRelay()
	dial(t, world, member, relay)
	member.refreshReservations()

	s, err := caller.OpenStream(t.Context(), dial(t, world, caller, relay), circuit.ProtoIDv2Hop)
	if err != nil {
		t.Fatal(err)
	}
	_ = util.NewDelimitedWriter(s).WriteMsg(&pb.HopMessage{Type: pb.HopMessage_CONNECT.Enum(), Peer: &pb.Peer{Id: []byte(member.host.ID())}})
	answer := &pb.HopMessage{}
	if err := util.NewDelimitedReader(s, maxReserveResponse).ReadMsg(answer); err != nil || answer.GetStatus() != pb.Status_OK {
		t.Errorf("the relay answers a call for the member with %v, %v; want OK", answer.GetStatus(), err)
	}
}

func TestAMemberTriesTheAddressesOfItsOwnFamily(t *testing.T) {
	for member, want := range map[string]string{"/ip4/5.0.3.2/tcp/4001": guessTCP, "/ip6/2a05:d0:3::2/tcp/4001": "/ip6/2a05:d0:1::2/tcp/4001"} {
		world := newWorld(t)
		n := newNode(t, world, atHome, Config{})
		n.open = []ma.Multiaddr{ma.StringCast(want)}
		n.addObserved(ma.StringCast(seenAs))
		n.addObserved(ma.StringCast("/ip4/5.0.1.2/tcp/50001"))
		n.addObserved(ma.StringCast("/ip6/2a05:d0:1::2/tcp/50002"))
		n.local = address.ParseAll([]string{"[2a05:d0:1::2]:4001", "[2a05:d0:1::3]:4001"}, "")
		n.localAt = time.Now().Add(time.Hour)
		n.probe(dial(t, world, n, newNode(t, world, member, Config{})))
		if !ma.Contains(n.OpenAddresses(), n.open[0]) {
			t.Errorf("a member at %s came in at %v, want %s", member, n.OpenAddresses(), want)
		}
	}
}
