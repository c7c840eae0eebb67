package nat

import (
	"context"
	"crypto/rand"
	"net/netip"
	"time"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes/internal/p2p/address"
)

const (
	// openFor and openEvery are how a router is made to let somebody in: by packets
	// that go to where that person comes from.
	openFor   = 12 * time.Second
	openEvery = 500 * time.Millisecond
	// maxKnocked bounds the addresses that get such packets: who holds an invite can
	// name anybody's.
	maxKnocked = 4
)

// Punch opens a hole in the router for somebody who will come from these addresses. send
// uses the socket where that person is awaited. It returns after openFor, or with the context.
func Punch(ctx context.Context, send func(packet []byte, to netip.AddrPort) error, from []ma.Multiaddr) {
	var there []netip.AddrPort
	for _, addr := range from {
		if at, ok := udpOf(addr); ok && len(there) < maxKnocked {
			there = append(there, at)
		}
	}
	ticker := time.NewTicker(openEvery)
	defer ticker.Stop()
	for end := time.Now().Add(openFor); time.Now().Before(end); {
		for _, at := range there {
			_ = send(knock(), at)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// knock is a packet that means nothing to anybody: the router shall see it.
func knock() []byte {
	packet := make([]byte, 32)
	_, _ = rand.Read(packet) // never fails
	packet[0] = 0            // neither QUIC nor the DHT
	return packet
}

// udpOf is the address of a QUIC multiaddress with a public IPv4 address.
func udpOf(addr ma.Multiaddr) (at netip.AddrPort, ok bool) {
	if _, err := addr.ValueForProtocol(ma.P_QUIC_V1); err != nil || address.Relayed(addr) || !manet.IsPublicAddr(addr) {
		return at, false
	}
	hostPort, ok := address.HostPort(addr)
	if !ok {
		return at, false
	}
	at, err := netip.ParseAddrPort(hostPort)
	return at, err == nil && at.Addr().Is4()
}
