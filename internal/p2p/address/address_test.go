package address

import (
	"fmt"
	"strings"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestAddressesAreRead(t *testing.T) {
	key := "12D3KooWGC6TvWhfapngX6wvJHMYvKpDMXPb3ZnCZ6dMoaMtimQ5"
	id, err := peer.Decode(key)
	if err != nil {
		t.Fatal(err)
	}
	tests := []struct {
		text string
		want string // addresses joined by a space; empty: refused
		id   peer.ID
	}{
		{"192.168.1.20:4001", "/ip4/192.168.1.20/udp/4001/quic-v1 /ip4/192.168.1.20/tcp/4001", ""},
		{" [2001:db8::1]:4001 ", "/ip6/2001:db8::1/udp/4001/quic-v1 /ip6/2001:db8::1/tcp/4001", ""},
		{"node.example:4001", "/dns/node.example/udp/4001/quic-v1 /dns/node.example/tcp/4001", ""},
		{"/ip4/192.0.2.1/tcp/4001", "/ip4/192.0.2.1/tcp/4001", ""},
		{"/ip4/192.0.2.1/tcp/4001/p2p/" + key, "/ip4/192.0.2.1/tcp/4001", id},
		{"/p2p/" + key, "", ""},
		{"192.168.1.20", "", ""},
		{":4001", "", ""},
		{"a/b:4001", "", ""},
		{"host:70000", "", ""},
		{"/ip4/999.0.0.1/tcp/1", "", ""},
		{strings.Repeat("a", 600) + ":1", "", ""},
		{"", "", ""},
	}
	for _, test := range tests {
		addrs, got, err := Parse(test.text)
		var texts []string
		for _, addr := range addrs {
			texts = append(texts, addr.String())
		}
		if (err != nil) != (test.want == "") || strings.Join(texts, " ") != test.want || got != test.id {
			t.Errorf("%q: %v, id %q, error %v; want %q, id %q", test.text, texts, got, err, test.want, test.id)
		}
	}
}

func FuzzParseAddress(f *testing.F) {
	f.Add("192.168.1.20:4001")
	f.Add("/dns4/a/tcp/1/p2p/x")
	f.Fuzz(func(_ *testing.T, text string) { _, _, _ = Parse(text) })
}

// The host notices a keeper's move by its first address, and long lists are cut at the end.
func TestTheBestAddressStaysFirst(t *testing.T) {
	want := []string{"/dns/node.example/tcp/1", "/ip4/203.0.113.9/tcp/1", "/ip6/2001:db8::1/tcp/1", "/ip4/10.0.0.2/tcp/1", "/ip4/127.0.0.1/tcp/1"}
	if got := ParseAll(append(want, want[1]), ""); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
