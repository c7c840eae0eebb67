package wire

import (
	"slices"
	"testing"
)

func TestAddressesInLinks(t *testing.T) {
	for _, test := range []struct {
		name      string
		addresses []string
		packed    int // bytes
		left      int // addresses without a short form
	}{
		{"none", nil, 0, 0},
		{"QUIC and TCP at one place", []string{"/ip4/192.0.2.2/udp/4001/quic-v1", "/ip4/192.0.2.2/tcp/4001"}, 7, 0},
		{"the other way round", []string{"/ip4/192.0.2.2/tcp/4001", "/ip4/192.0.2.2/udp/4001/quic-v1"}, 14, 0},
		{"IPv6 and loopback", []string{"/ip6/fd00::2/udp/4001/quic-v1", "/ip6/::1/tcp/4001", "/ip4/127.0.0.1/tcp/65535"}, 25, 0},
		{"a name, and what follows it", []string{"/ip4/192.0.2.2/tcp/4001", "/dns/example.org/tcp/4001", "/ip4/192.0.2.3/tcp/4001"}, 7, 2},
		{"through a relay", []string{"/ip4/192.0.2.2/tcp/4001/p2p/12D3KooWabc/p2p-circuit"}, 0, 1},
		{"an IP address in another spelling", []string{"/ip6/0:0::1/tcp/4001"}, 0, 1},
		{"a port out of range", []string{"/ip4/192.0.2.2/tcp/65536"}, 0, 1},
		{"no address at all", []string{"", "here"}, 0, 2},
	} {
		short := packAddresses([]*Contact{{Addresses: test.addresses}})
		if got := short[0]; len(got.PackedAddresses) != test.packed || len(got.Addresses) != test.left {
			t.Errorf("%s: %d bytes and %q, want %d bytes and %d addresses", test.name, len(got.PackedAddresses), got.Addresses, test.packed, test.left)
		}
		unpackAddresses(short)
		if !slices.Equal(short[0].Addresses, test.addresses) {
			t.Errorf("%s: %q came back as %q", test.name, test.addresses, short[0].Addresses)
		}
	}
}

func FuzzPackedAddresses(f *testing.F) {
	f.Add([]byte{3, 192, 0, 2, 2, 15, 161})
	f.Add([]byte{15, 15, 161, 4, 1})
	f.Fuzz(func(t *testing.T, raw []byte) {
		addresses := parsePacked(raw)
		again := packAddresses([]*Contact{{Addresses: addresses}})
		unpackAddresses(again)
		if !slices.Equal(again[0].Addresses, addresses) {
			t.Errorf("%x: %q, and then %q", raw, addresses, again[0].Addresses)
		}
	})
}
