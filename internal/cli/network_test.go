package cli

import (
	"testing"

	"github.com/spf13/pflag"

	"github.com/demes-chat/demes/internal/cli/console"
)

func TestHowANodeIsReached(t *testing.T) {
	for name, test := range map[string]struct {
		args []string
		good bool
		dht  int
	}{
		"nothing said":          {nil, true, len(publicDHT)},
		"an address":            {[]string{"--public", "203.0.113.7"}, true, len(publicDHT)},
		"an address of IPv6":    {[]string{"--public", "2001:db8::1"}, true, len(publicDHT)},
		"a name and a port":     {[]string{"--public", "chat.example.org:4001"}, true, len(publicDHT)},
		"a page":                {[]string{"--public", "https://example.org"}, false, 0},
		"a port that is none":   {[]string{"--public", "example.org:port"}, false, 0},
		"no DHT":                {[]string{"--no-dht"}, true, 0},
		"this machine only":     {[]string{"--loopback"}, true, 0},
		"a DHT on this machine": {[]string{"--loopback", "--dht-node", "127.0.0.1:6881"}, true, 1},
		"public and private":    {[]string{"--loopback", "--public", "203.0.113.7"}, false, 0},
		"a DHT of one's own":    {[]string{"--dht-node", "10.0.0.1:6881"}, true, 1},
		"a node without port":   {[]string{"--dht-node", "10.0.0.1"}, false, 0},
		"one's own, and never":  {[]string{"--dht-node", "10.0.0.1:6881", "--no-dht"}, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var n netFlags
			set := pflag.NewFlagSet("run", pflag.ContinueOnError)
			n.add(set)
			err := set.Parse(test.args)
			if err == nil {
				err = n.check()
			}
			if err != nil {
				if !console.IsUsage(err) || test.good {
					t.Errorf("got %v", err)
				}
				return
			}
			if !test.good || len(n.dht()) != test.dht {
				t.Errorf("accepted, with %d nodes of the DHT", len(n.dht()))
			}
		})
	}
}
