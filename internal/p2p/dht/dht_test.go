package dht

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/p2p/dht/dhttest"
	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

var home = netip.MustParseAddrPort("5.0.1.2:4001")

func entries(context.Context) []netip.AddrPort { return []netip.AddrPort{dhttest.Entry} }

func clientOf(network *dhttest.Network) (c *Client) {
	c = New(network.Sender(home, func(p []byte, from netip.AddrPort) { c.Receive(p, from) }), entries)
	return c
}

func keyOf(n byte) (ed25519.PublicKey, ed25519.PrivateKey) {
	key := ed25519.NewKeyFromSeed(append(make([]byte, 31), n))
	return key.Public().(ed25519.PublicKey), key
}

func TestARecordIsFoundByItsKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := dhttest.New(dhttest.Config{Bits: 22})
		writer, reader := clientOf(network), clientOf(network)
		public, key := keyOf(1)
		for range 2 { // the second time, it gets to know more nodes
			if _, err := reader.Get(t.Context(), public, nil); !errors.Is(err, ErrNotFound) {
				t.Errorf("before it is written: %v", err)
			}
		}
		for _, text := range []string{"at home", "in a café"} {
			if err := writer.Put(t.Context(), key, saying(text)); err != nil {
				t.Fatal(err)
			}
			before := network.Queries()
			if got, err := reader.Get(t.Context(), public, nil); err != nil || string(got) != text {
				t.Errorf("got %q (%v), want %q", got, err, text)
			}
			if took := network.Queries() - before; took > replicas+maxConcurrentQueries {
				t.Errorf("looking again took %d questions", took)
			}
		}
		if writer.ExternalAddr() != home {
			t.Errorf("the nodes see the socket at %s, want %s", writer.ExternalAddr(), home)
		}
	})
}

func TestNobodyAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		public, _ := keyOf(1)
		if _, err := clientOf(dhttest.New(dhttest.Config{Bits: 10, Silent: 1})).Get(t.Context(), public, nil); !errors.Is(err, errNoResponse) {
			t.Errorf("got %v, want that nobody answers", err)
		}
	})
}

func TestARecordThatIsDroppedDoesNotCountAsStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := dhttest.New(dhttest.Config{Bits: 16, Forgers: 1})
		_, key := keyOf(1)
		if err := clientOf(network).Put(t.Context(), key, saying("here")); !errors.Is(err, errNotStored) {
			t.Errorf("among forgers only: %v, want %v", err, errNotStored)
		}
	})
}

func TestKnownNodesReplaceTheEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := dhttest.New(dhttest.Config{Bits: 22, Silent: 0.5})
		public, key := keyOf(1)
		first := clientOf(network)
		if err := first.Put(t.Context(), key, saying("here")); err != nil {
			t.Fatal(err)
		}
		network.StopBootstrap()
		saved := first.MarshalNodes()
		damaged := append([]byte{^saved[0]}, saved[1:len(saved)-3]...)
		for name, test := range map[string]struct {
			saved []byte
			want  error
		}{"whole": {saved, nil}, "damaged": {damaged, nil}, "nothing": {nil, errNoResponse}, "other bytes": {make([]byte, 1<<20), errNoResponse}} {
			next := clientOf(network)
			next.LoadNodes(test.saved)
			if _, err := next.Get(t.Context(), public, nil); !errors.Is(err, test.want) {
				t.Errorf("%s: %v, want %v", name, err, test.want)
			}
		}
	})
}

func TestTheEntryIsAskedWhenAllKnownNodesAreGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, key := keyOf(1)
		old, next := clientOf(dhttest.New(dhttest.Config{Seed: 1, Bits: 22})), clientOf(dhttest.New(dhttest.Config{Seed: 2, Bits: 22}))
		if err := old.Put(t.Context(), key, saying("here")); err != nil {
			t.Fatal(err)
		}
		next.LoadNodes(old.MarshalNodes())
		if err := next.Put(t.Context(), key, saying("here")); err != nil {
			t.Error(err)
		}
	})
}

func TestTablesAreBounded(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		network := dhttest.New(dhttest.Config{Bits: 22, Forgers: 0.2})
		c := clientOf(network)
		for i := range maxTargets + 10 {
			public, _ := keyOf(byte(i))
			w := newWalk(public)
			err := c.lookup(t.Context(), w)
			if err != nil || w.queries > maxQueries || w.doubtful > maxDoubtful || len(w.holders()) > 3*replicas {
				t.Fatalf("walk %d: %d questions, %d of them to doubtful nodes, %d holders (%v)", i, w.queries, w.doubtful, len(w.holders()), err)
			}
		}
		if len(c.pending) > 0 || len(c.known.targets) > maxTargets || len(c.external.votes) > maxVotes {
			t.Errorf("left: %d questions, %d targets, %d votes", len(c.pending), len(c.known.targets), len(c.external.votes))
		}
		if c.ExternalAddr() != home {
			t.Errorf("forgers made it believe that it is at %s", c.ExternalAddr())
		}
		time.Sleep(responseTimeout) // late answers
	})
}

func TestAStrangerNamesOneNodeAtAnAddressAndNoLocalOne(t *testing.T) {
	public, _ := keyOf(1)
	w, stranger := newWalk(public), krpc.Node{At: netip.MustParseAddrPort("64.1.1.1:6881")}
	w.addSeeds([]krpc.Node{stranger})
	var named []krpc.Node
	for i, at := range []string{"65.1.1.1:1", "65.1.1.1:2", "64.1.1.1:2", "192.168.1.1:80", "127.0.0.1:53", "224.0.0.1:1", "255.255.255.255:1"} {
		named = append(named, krpc.Node{ID: krpc.ID{byte(i + 1)}, At: netip.MustParseAddrPort(at)})
	}
	w.handleResponse(response{stranger, krpc.Dict{"nodes": krpc.PutNodes(named)}})
	if len(w.nodes) != 2 || w.byHost[hostKey(named[0].At)].Node != named[0] {
		t.Errorf("the walk knows %d nodes, want the stranger and %s", len(w.nodes), named[0].At)
	}
}

func saying(text string) func() []byte { return func() []byte { return []byte(text) } }

func TestARecordIsReportedBeforeTheWalkEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := dhttest.New(dhttest.Config{Bits: 22, Silent: 0.5, Seed: 1})
		public, key, _ := ed25519.GenerateKey(strings.NewReader(strings.Repeat("seed", 8)))
		if err := clientOf(network).Put(t.Context(), key, saying("here")); err != nil {
			t.Fatal(err)
		}
		var reported []string
		var at time.Time
		_, err := clientOf(network).Get(t.Context(), public, func(value []byte) { reported, at = append(reported, string(value)), time.Now() })
		if err != nil || len(reported) != 1 || reported[0] != "here" || !at.Before(time.Now()) {
			t.Errorf("reported %q, %s before the end: %v", reported, time.Since(at), err)
		}
		if err := clientOf(network).Put(t.Context(), key, saying(strings.Repeat("x", MaxValue+1))); err == nil {
			t.Error("a record that is too long is stored")
		}
	})
}

func TestARecordAtTheOnlyNodeThatAnswersDoesNotCountAsStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var writer *Client
		var only netip.AddrPort
		var first sync.Once
		writer = New(dhttest.New(dhttest.Config{Bits: 22}).Sender(home, func(p []byte, from netip.AddrPort) {
			if from != dhttest.Entry {
				first.Do(func() { only = from })
				if from != only {
					return
				}
			}
			writer.Receive(p, from)
		}), entries)
		_, key := keyOf(1)
		if err := writer.Put(t.Context(), key, saying("here")); !errors.Is(err, errNotStored) {
			t.Errorf("got %v, want %v: nobody else would look there", err, errNotStored)
		}
	})
}
