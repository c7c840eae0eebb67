package p2p_test

import (
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	circuit "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	libp2pquic "github.com/libp2p/go-libp2p/p2p/transport/quic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/p2p"
)

// device is one transport of a test with what it heard.
type device struct {
	*p2p.Transport
	*transporttest.Recorder
	id demes.DeviceID
}

func newDevice(t testing.TB, reachable bool) *device {
	t.Helper()
	return openDevice(t, p2p.Config{Reachable: reachable})
}

// openDevice starts a transport on loopback, with a new key.
func openDevice(t testing.TB, cfg p2p.Config) *device {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	d := &device{Recorder: transporttest.NewRecorder(), id: demes.DeviceID(key.Public().(ed25519.PublicKey))}
	cfg.Key, cfg.Handler, cfg.Log, cfg.Loopback = key, d.Recorder, testLog(), true
	d.Transport, err = p2p.Open(cfg)
	if err != nil {
		t.Fatalf("open: %v", err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
		for _, wrong := range d.Violations() {
			t.Error(wrong)
		}
	})
	return d
}

func connected(h transporttest.Observed) bool { return h.Connected }

func connect(t testing.TB, a, b *device) {
	t.Helper()
	a.SetPeers(map[demes.DeviceID][]string{b.id: b.Addresses()})
	b.SetPeers(map[demes.DeviceID][]string{a.id: a.Addresses()})
	a.Await(t, b.id, "connected", connected)
	b.Await(t, a.id, "connected", connected)
}

// await polls a state that no event tells of.
func await(t testing.TB, what string, wanted func() bool) {
	t.Helper()
	deadline := time.NewTimer(time.Minute)
	defer deadline.Stop()
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for !wanted() {
		select {
		case <-ticker.C:
		case <-deadline.C:
			t.Fatalf("%s: did not come true", what)
		}
	}
}

func relayAddress(d *device) string {
	for _, address := range d.Addresses() {
		if strings.Contains(address, "/p2p-circuit") {
			return address
		}
	}
	return ""
}

func TestMembersRelayAndThenGoDirect(t *testing.T) {
	longtest.OrRace(t)
	relay, a, b := newDevice(t, true), newDevice(t, false), newDevice(t, false)
	relay.SetPeers(map[demes.DeviceID][]string{a.id: nil, b.id: nil})
	a.SetPeers(map[demes.DeviceID][]string{relay.id: relay.Addresses(), b.id: nil})
	await(t, "a has a place at the relay", func() bool { return relayAddress(a) != "" })

	peers := map[demes.DeviceID][]string{relay.id: relay.Addresses(), a.id: {relayAddress(a)}}
	b.SetPeers(peers)
	b.Await(t, a.id, "connected", connected)
	a.Await(t, b.id, "connected", connected)

	// Frames flow while the direct way is found; none is lost or overtakes.
	const frames = 2000
	for n := range uint32(frames) {
		if n == frames/2 {
			peers[a.id] = append(a.Addresses(), peers[a.id]...)
			b.SetPeers(peers)
		}
		frame := binary.BigEndian.AppendUint32(nil, n)
		if !a.Send(b.id, frame) || !b.Send(a.id, frame) {
			t.Fatalf("frame %d was not taken", n)
		}
		if n%10 == 0 {
			a.Await(t, b.id, "the frame", func(h transporttest.Observed) bool { return len(h.Frames) == int(n)+1 })
		}
	}
	for _, pair := range [][2]*device{{a, b}, {b, a}} {
		heard := pair[0].Await(t, pair[1].id, "all frames", func(h transporttest.Observed) bool { return len(h.Frames) == frames })
		for i, frame := range heard.Frames {
			if got := binary.BigEndian.Uint32(frame); got != uint32(i) {
				t.Fatalf("frame %d arrived at place %d", got, i)
			}
		}
		if heard.Connects != 1 {
			t.Errorf("connected %d times, want the same connection to go on", heard.Connects)
		}
	}
	had := len(a.Of(b.id).Delays)
	a.Await(t, b.id, "direct measurements", func(h transporttest.Observed) bool {
		return len(h.Delays) > h.Relayed && len(h.Delays) > had
	})
}

func TestStrangersGetNoRelay(t *testing.T) {
	longtest.OrRace(t)
	relay, a := newDevice(t, true), newDevice(t, false)
	connect(t, relay, a)
	await(t, "a has a place at the relay", func() bool { return relayAddress(a) != "" })
	stranger := newDevice(t, false)
	stranger.SetPeers(map[demes.DeviceID][]string{a.id: {relayAddress(a)}, relay.id: relay.Addresses()})
	if _, _, err := stranger.Join(t.Context(), target(relayAddress(a), a.id), []byte("ask")); err == nil {
		t.Error("a stranger was relayed to a member")
	}
	if stranger.Of(a.id).Connects > 0 || stranger.Of(relay.id).Connects > 0 {
		t.Error("a stranger was let in")
	}
}

// plainHost is a member with libp2p alone: over QUIC, and without limits of its own.
type plainHost struct {
	host.Host
	id demes.DeviceID
}

func newPlainHost(t *testing.T) plainHost {
	h, err := libp2p.New(libp2p.DisableRelay(), libp2p.DisableMetrics(), libp2p.ResourceManager(&network.NullResourceManager{}),
		libp2p.Transport(libp2pquic.NewTransport), libp2p.ListenAddrStrings("/ip4/127.0.0.1/udp/0/quic-v1"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	key, _ := h.Peerstore().PubKey(h.ID()).Raw()
	return plainHost{h, demes.DeviceID(key)}
}

// TestARelayPassesOnAConnectionForEachMember has one member stand for the others of a large chat.
func TestARelayPassesOnAConnectionForEachMember(t *testing.T) {
	relay := newDevice(t, true)
	from, to := newPlainHost(t), newPlainHost(t)
	relay.SetPeers(map[demes.DeviceID][]string{from.id: nil, to.id: nil})
	info := infoOf(t, relay)
	if err := errors.Join(from.Connect(short(t), info), to.Connect(short(t), info)); err != nil {
		t.Fatal(err)
	}
	to.SetStreamHandler(circuit.ProtoIDv2Stop, func(s network.Stream) {
		_ = util.NewDelimitedWriter(s).WriteMsg(&pb.StopMessage{Type: pb.StopMessage_STATUS.Enum(), Status: pb.Status_OK.Enum()})
	})
	ask := func(a plainHost, request *pb.HopMessage) error {
		s, err := a.NewStream(short(t), info.ID, circuit.ProtoIDv2Hop)
		if err != nil {
			return err
		}
		var answer pb.HopMessage
		if err := errors.Join(util.NewDelimitedWriter(s).WriteMsg(request), util.NewDelimitedReader(s, 4096).ReadMsg(&answer)); err != nil {
			return err
		}
		if answer.GetStatus() != pb.Status_OK {
			return errors.New(answer.GetStatus().String())
		}
		return nil
	}
	if err := ask(to, &pb.HopMessage{Type: pb.HopMessage_RESERVE.Enum()}); err != nil {
		t.Fatal(err)
	}
	for n := range 250 {
		if err := ask(from, &pb.HopMessage{Type: pb.HopMessage_CONNECT.Enum(), Peer: &pb.Peer{Id: []byte(to.ID())}}); err != nil {
			t.Fatalf("connection %d: %v", n+1, err)
		}
	}
}
