package discovery

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/dht"
	"github.com/demes-chat/demes/internal/p2p/dht/dhttest"
	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

func newKey(t *testing.T) (ed25519.PublicKey, ed25519.PrivateKey) {
	t.Helper()
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return public, key
}

// TestTwoDevicesMeetWhereNobodyElseLooks derives the places of records from both sides.
func TestTwoDevicesMeetWhereNobodyElseLooks(t *testing.T) {
	annPublic, ann := newKey(t)
	boPublic, bo := newKey(t)
	_, eve := newKey(t)
	now := time.Unix(1_800_000_000, 0)
	at := func(own ed25519.PrivateKey, other, author ed25519.PublicKey, when time.Time) recordLocation {
		t.Helper()
		secret, err := wire.SharedSecret(own, other)
		if err != nil {
			t.Fatal(err)
		}
		p, err := deriveLocation(secret, author, weekOf(when))
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	here := at(ann, boPublic, annPublic, now)
	record := here.seal.Seal(nil, nil, []byte{}, nil)
	if at(bo, annPublic, annPublic, now).open(record) == nil {
		t.Error("Bo cannot open what Ann sealed for him")
	}
	for who, other := range map[string]recordLocation{
		"who knows both public keys": at(eve, boPublic, annPublic, now),
		"the record of the other":    at(bo, annPublic, boPublic, now),
		"two weeks later":            at(bo, annPublic, annPublic, now.Add(2*rotationInterval)),
	} {
		if other.open(record) != nil || bytes.Equal(other.key, here.key) {
			t.Errorf("%s: leads to the same place", who)
		}
	}
	if _, err := wire.SharedSecret(ann, append([]byte{1}, make([]byte, 31)...)); err == nil {
		t.Error("a key that nobody has is taken")
	}
}

// TestRecordsAreWhereReleasesLookForThem has values that the release 2b75ff3 computed.
func TestRecordsAreWhereReleasesLookForThem(t *testing.T) {
	p, err := deriveLocation([]byte("secret"), make(ed25519.PublicKey, 32), weekOf(time.Unix(1_800_000_000, 0)))
	if err != nil {
		t.Fatal(err)
	}
	if got := hex.EncodeToString(p.key.Public().(ed25519.PublicKey)); got != "382270edb64893d0ef4c9eb7986f435496a0923d0a51adb8f8c6bab89bfa3b06" {
		t.Errorf("the record's key is %s", got)
	}
	sealed, _ := hex.DecodeString("906bd024c7fb8f2a5d7c77bcc07a0f403824cddf3c01817f0e1ac047901aa0f2396dda863596c7f96ae93d2e8942340e10fad0")
	if record := p.open(sealed); fmt.Sprint(record.GetAddresses()) != "[/ip4/5.0.1.2/tcp/4001]" {
		t.Errorf("the record says %v", record)
	}
}

// values is a profile in memory.
type values struct{ sync.Map }

func (v *values) Value(name storekey.Profile) ([]byte, error) {
	kept, _ := v.Load(name)
	data, _ := kept.([]byte)
	return data, nil
}

func (v *values) SetValue(name storekey.Profile, data []byte) error {
	v.Store(name, data)
	return nil
}

func TestKnownNodesAreSavedInTheProfile(t *testing.T) {
	entries := []string{"dht.example.org:6881"}
	node := []byte(krpc.PutNodes([]krpc.Node{{At: netip.MustParseAddrPort("10.0.0.1:6881")}}))
	first, kept := dht.New(nil, nil), &values{}
	first.LoadNodes(node)
	if err := loadNodes(first, kept, entries).save(); err != nil {
		t.Fatal(err)
	}
	saved, _ := kept.Value(valueNodes)
	for name, test := range map[string]struct {
		saved, want []byte
		entries     []string
	}{
		"as it was saved":   {saved, node, entries},
		"cut short":         {saved[:len(saved)-1], nil, entries},
		"one byte":          {saved[:1], nil, entries},
		"of a later format": {append([]byte{nodesVersion + 1}, saved[1:]...), nil, entries},
		"of another DHT":    {saved, nil, []string{"10.0.0.2:6881"}},
	} {
		next := dht.New(nil, nil)
		_ = kept.SetValue(valueNodes, test.saved)
		loadNodes(next, kept, test.entries)
		if !bytes.Equal(next.MarshalNodes(), test.want) {
			t.Errorf("%s: knows %x, want %x", name, next.MarshalNodes(), test.want)
		}
	}
}

// TestTheSearchWorksOnlyIfItsRecordIsFound is what demes node doctor goes by.
func TestTheSearchWorksOnlyIfItsRecordIsFound(t *testing.T) {
	for cfg, want := range map[dhttest.Config]demes.Search{
		{Bits: 22}: demes.SearchWorks, {Bits: 22, Silent: 1}: demes.SearchSilent, {Bits: 22, Forgers: 1}: demes.SearchSilent,
	} {
		synctest.Test(t, func(t *testing.T) {
			var running sync.WaitGroup
			t.Cleanup(running.Wait)
			network, seeded := dhttest.New(cfg), rand.NewChaCha8([32]byte{})
			h := newHome(network, "5.0.1.2:4001", seeded, 0)
			if got := h.State(); got != demes.SearchIdle {
				t.Errorf("before any search: %s", got)
			}
			h.look(t.Context(), &running, newHome(network, "5.0.2.2:4001", seeded, 0), nil, awaitMost)
			time.Sleep(2 * roundTimeout)
			if got := h.State(); got != want {
				t.Errorf("%+v: %s, want %s", cfg, got, want)
			}
		})
	}
}

// TestNodesAreSavedAlthoughASearchEndsEarly stops as soon as the other side is found, as a join does.
func TestNodesAreSavedAlthoughASearchEndsEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		network, seeded := dhttest.New(dhttest.Config{Bits: 22}), rand.NewChaCha8([32]byte{})
		member, guest := newHome(network, "5.0.1.2:4001", seeded, 0), newHome(network, "5.0.2.2:4001", seeded, 0)
		member.look(t.Context(), &running, guest, nil, awaitMost)
		time.Sleep(roundTimeout)

		var saved atomic.Int64
		guest.save = func() { saved.Store(int64(len(guest.client.MarshalNodes()))) }
		ctx, stop := context.WithCancel(t.Context())
		<-guest.look(ctx, &running, member, nil, awaitMost)
		stop()
		synctest.Wait()
		if saved.Load() == 0 {
			t.Error("the guest has saved no node")
		}
	})
}
