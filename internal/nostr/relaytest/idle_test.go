package relaytest

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
)

func TestIdleTimeoutClosesOnlyASilentConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := NewNetwork()
		relay := network.Add("ws://one.example")
		relay.SetFaults(Faults{Idle: time.Minute})
		client := &http.Client{Transport: &http.Transport{DialContext: network.Dial}}
		socket, _, err := websocket.Dial(t.Context(), relay.URL, &websocket.DialOptions{HTTPClient: client})
		if err != nil {
			t.Fatal(err)
		}
		defer socket.CloseNow()
		socket.CloseRead(t.Context())
		for range 3 {
			time.Sleep(59 * time.Second)
			if err := socket.Ping(t.Context()); err != nil {
				t.Fatalf("a ping within the timeout fails: %v", err)
			}
		}
		time.Sleep(61 * time.Second)
		if open := relay.Stats().Connections; open != 0 {
			t.Errorf("%d connections are open after the timeout", open)
		}
	})
}
