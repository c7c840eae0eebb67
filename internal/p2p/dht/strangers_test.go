package dht

import (
	"bytes"
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes/internal/p2p/dht/dhttest"
	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

func TestQuestionsAreNotAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(func(packet []byte, to netip.AddrPort) error {
			t.Errorf("%q is sent to %s", packet, to)
			return nil
		}, entries)
		id := string(make([]byte, 20))
		for _, name := range []string{"ping", "find_node", "get_peers", "get", "put"} {
			c.Receive(krpc.Encode(nil, krpc.Dict{"t": "aa", "y": "q", "q": name, "a": krpc.Dict{"id": id, "target": id}}), dhttest.Entry)
		}
		synctest.Wait()
	})
}

func TestAChangedRecordIsNotTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := dhttest.New(dhttest.Config{Bits: 10})
		public, key := keyOf(1)
		if err := clientOf(network).Put(t.Context(), key, saying("at home")); err != nil {
			t.Fatal(err)
		}
		for shown, want := range map[string]error{"at home": nil, "at work": ErrNotFound} {
			var reader *Client
			reader = New(network.Sender(home, func(p []byte, from netip.AddrPort) {
				reader.Receive(bytes.ReplaceAll(p, []byte("at home"), []byte(shown)), from)
			}), entries)
			if got, err := reader.Get(t.Context(), public, nil); !errors.Is(err, want) {
				t.Errorf("the nodes say %q: got %q (%v), want %v", shown, got, err, want)
			}
		}
	})
}
