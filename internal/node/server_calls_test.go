package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestAMemberGetsEachAddressOfAServersRelayForCalls(t *testing.T) {
	const udp, tcp, tls = "turn:one.example:3478?transport=udp", "turn:one.example:3478?transport=tcp", "turns:one.example:443?transport=tcp"
	for name, tc := range map[string]struct {
		origin            string
		isClosed, overTLS bool
		urls              []string
		port              int
	}{
		"with its own certificate": {origin: "https://one.example", overTLS: true, urls: []string{udp, tcp, tls}, port: 3478},
		"without TLS":              {origin: "https://one.example", urls: []string{udp, tcp}, port: 3478},
		"with TLS alone":           {origin: "https://one.example:8443", isClosed: true, overTLS: true, urls: []string{"turns:one.example:8443?transport=tcp"}, port: 8443},
		"with neither":             {origin: "https://one.example", isClosed: true, port: 3478},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := nodetest.ForTest(t)
			web := &fakeServer{origin: tc.origin, calls: session.CallRelay{Port: 3478, IsClosed: tc.isClosed, OverTLS: tc.overTLS}}
			ann := w.Add("Ann", web.reach)
			chat := w.Group("Ducks", ann)
			link, _, err := ann.InviteKeeper(t.Context(), chat)
			must(t, err)
			w.Add("Box", web.configure).Enter(link)
			time.Sleep(10 * time.Second)

			relays, err := ann.CallRelays(t.Context(), chat)
			must(t, err)
			var urls []string
			for _, relay := range relays {
				urls = append(urls, relay.URLs...)
			}
			if !slices.Equal(urls, tc.urls) {
				t.Errorf("a server %s relays at %q, want %q", name, urls, tc.urls)
			}
			view, err := ann.Chat(t.Context(), chat)
			must(t, err)
			if got := view.ServerOffer; got.CallPort != tc.port || got.CallPortClosed != (tc.urls == nil) {
				t.Errorf("a server %s shows port %d, closed: %v", name, got.CallPort, got.CallPortClosed)
			}
		})
	}
}
