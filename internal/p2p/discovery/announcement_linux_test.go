package discovery

import (
	"context"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	mocknet "github.com/libp2p/go-libp2p/p2p/net/mock"
	ma "github.com/multiformats/go-multiaddr"
)

func TestNeighboursAreFoundWithoutIPv6(t *testing.T) {
	if os.Getenv("DEMES_TEST_NO_IPV6") == "" {
		again := exec.Command("sh", "-c", `ip link set lo up multicast on && exec "$@"`, "sh", os.Args[0], "-test.run=^"+t.Name()+"$")
		again.Env = append(os.Environ(), "DEMES_TEST_NO_IPV6=1")
		again.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		if out, err := again.CombinedOutput(); os.IsPermission(err) {
			t.Skip("a network namespace needs root")
		} else if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	// While this socket holds the port, mDNS gets none for IPv6.
	if taken, err := net.ListenPacket("udp6", "[::]:5353"); err == nil {
		defer taken.Close()
	}
	lo, err := net.InterfaceByName("lo")
	if err != nil {
		t.Fatal(err)
	}
	world, err := mocknet.WithNPeers(2)
	if err != nil {
		t.Fatal(err)
	}
	defer world.Close()
	hosts, links := world.Hosts(), []net.Interface{*lo}
	neighbour, err := MDNSConfig{Host: hosts[0]}.register("_a._udp", links)
	if err != nil {
		t.Fatal(err)
	}
	defer neighbour.Close()

	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	MDNSConfig{
		Host: hosts[1], Found: func(peer.ID, []ma.Multiaddr) { stop() },
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})),
	}.browse(ctx, "_a._udp", links, peersIn)
	if ctx.Err() != context.Canceled {
		t.Error("the search has ended without finding the neighbour")
	}
}
