package mailbox

import (
	"testing"

	"github.com/demes-chat/demes/internal/wire"
)

func TestAKeepersPipeNamesItsServer(t *testing.T) {
	for _, c := range []struct {
		address, origin string
		want            bool
	}{
		{"/dns/chat.example/tcp/443/wss", "https://chat.example", true},
		{"/ip4/127.0.0.1/tcp/8080/ws", "http://127.0.0.1:8080", true},
		{"/ip6/::1/tcp/80/ws", "http://[::1]", true},
		{"/dns/chat.example/tcp/443/wss", "https://chat.example:8443", false},
		{"/dns/chat.example/tcp/443/wss", "https://chat.example@relay.example", false},
		{"/dns/chat.example/tcp/443", "https://chat.example", false},
	} {
		relay := wire.ServerRelay(c.origin, wire.ServerTag(nil), "pass")
		if got := ServerOfKeeper([]string{c.address}).Has(relay); got != c.want {
			t.Errorf("a keeper at %s has the mailbox %s: %v, want %v", c.address, relay, got, c.want)
		}
	}
}
