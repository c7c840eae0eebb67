package dht

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/p2p/dht/dhttest"
	"github.com/demes-chat/demes/internal/wire"
)

// strictClientOf returns a client behind a NAT that takes another port for each destination.
func strictClientOf(network *dhttest.Network) (c *Client) {
	receive := func(packet []byte, from netip.AddrPort) { c.Receive(packet, from) }
	c = New(func(packet []byte, to netip.AddrPort) error {
		ip := to.Addr().As4()
		port := uint16(ip[1])*251 + uint16(ip[2])<<8 + uint16(ip[3]) + to.Port()
		return network.Sender(netip.AddrPortFrom(home.Addr(), port|1024), receive)(packet, to)
	}, entries)
	return c
}

// Behind a strict NAT, forgers are the only nodes that agree on a port.
func TestForgersDoNotChooseTheExternalAddressOrTheKindOfNAT(t *testing.T) {
	longtest.OrRace(t)
	clients := map[wire.Ways_NAT]func(*dhttest.Network) *Client{wire.Ways_EASY: clientOf, wire.Ways_STRICT: strictClientOf}
	for kind, newClient := range clients {
		synctest.Test(t, func(t *testing.T) {
			c := newClient(dhttest.New(dhttest.Config{Seed: 1, Bits: 22, Silent: 0.5, Unverified: 0.4, Forgers: 0.05}))
			for round := range 40 {
				public, _ := keyOf(byte(round % 8))
				_ = c.lookup(t.Context(), newWalk(public)) // only the votes matter
				if c.ExternalAddr().Addr() != home.Addr() || c.NAT() != kind {
					t.Errorf("behind a NAT that is %s, lookup %d ends with %s and %s", kind, round, c.ExternalAddr(), c.NAT())
					break
				}
			}
			time.Sleep(responseTimeout) // late answers
		})
	}
}
