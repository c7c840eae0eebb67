//go:build !js

package libhost

import (
	"net"
	"net/netip"
	"testing"
	"time"
)

func TestARoutedPeerSeesTheExtraSocketAndQUICSeesThePeer(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	sockets, local := NewSockets(nil, nil, nil), &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}
	opened, err := sockets.listen("udp4", local)
	must(err)
	defer func() { _ = opened.Close() }()
	peer, err := net.ListenUDP("udp4", local)
	must(err)
	defer func() { _ = peer.Close() }()
	main, peerAt := opened.(*socket), peer.LocalAddr().(*net.UDPAddr)
	must(main.SetDeadline(time.Now().Add(time.Minute)))
	must(peer.SetDeadline(time.Now().Add(time.Minute)))
	sourceOfNext := func() netip.AddrPort {
		_, err := main.WriteTo([]byte("out"), peerAt)
		must(err)
		_, from, err := peer.ReadFromUDPAddrPort(make([]byte, 16))
		must(err)
		return from
	}

	extra, err := sockets.OpenExtra()
	must(err)
	extra.Route(Unmapped(peerAt))
	hole := sourceOfNext()
	if hole.Port() != extra.port {
		t.Errorf("the packet came from %s, want port %d", hole, extra.port)
	}
	_, err = peer.WriteToUDPAddrPort([]byte("in"), hole)
	must(err)
	packet := make([]byte, 16)
	n, from, err := main.ReadFrom(packet)
	if err != nil || string(packet[:n]) != "in" || from.String() != peerAt.String() {
		t.Errorf("got %q from %s (%v), want the peer's packet from %s", packet[:n], from, err, peerAt)
	}

	must(extra.Close())
	if from := sourceOfNext(); from != Unmapped(main.localAddr()) {
		t.Errorf("without the route, the packet came from %s", from)
	}
}
