package outreach

import (
	"crypto/ed25519"
	"log/slog"
	"testing"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// lonely is a node that is awake and has no members.
type lonely struct{ Node }

func (lonely) IsAsleep() bool           { return false }
func (lonely) Reach() Reach             { return doorless{} }
func (lonely) Absent() []demes.DeviceID { return nil }

// doorless is the reach of a node at which nobody comes in.
type doorless struct{ Reach }

func (doorless) AlwaysReachable() bool         { return false }
func (doorless) Addresses() []string           { return []string{"/ip4/127.0.0.1/tcp/4001"} }
func (doorless) OpenAddresses() []ma.Multiaddr { return nil }

func TestTheDHTIsAskedOftenOnlyWhileSomebodyIsLikelyToWatch(t *testing.T) {
	r := New(demes.DeviceID{9}, lonely{}, OpenSettings(NoValues{}, true, false), slog.Default())
	invite := make(ed25519.PublicKey, 32)
	r.SetInvites([]wire.OpenInvite{{Key: [32]byte(invite), Maker: r.self}})
	want := func(when string, pause time.Duration) {
		t.Helper()
		if got := r.DHTTargets(); len(got) != 1 || got[0].MaxDelay != pause {
			t.Errorf("%s: looks for %+v, want one with a pause of %s", when, got, pause)
		}
	}
	want("a link of an earlier run", maxGuestSearchDelay)
	r.ExpectGuest(t.Context(), invite)
	want("a link that was just shown", eagerSearchDelay)

	r.SetInvites(nil)
	for waited, pause := range map[time.Duration]time.Duration{time.Minute: time.Second, time.Hour: maxJoinSearchDelay} {
		r.mu.Lock()
		r.joins = []pendingJoin{{&wire.Rendezvous{Device: demes.DeviceID(invite), As: invite, MaxInterval: time.Second}, time.Now().Add(-waited)}}
		r.mu.Unlock()
		want("a join after "+waited.String(), pause)
	}
}

// A member looks for another's guests only while it asks the DHT for that member anyway.
func TestAMemberStandsInForAnAbsentInviter(t *testing.T) {
	r := New(demes.DeviceID{9}, lonely{}, OpenSettings(NoValues{}, true, false), slog.Default())
	invite := make(ed25519.PublicKey, 32)
	maker, other := demes.DeviceID{1}, demes.DeviceID{2}
	for name, c := range map[string]struct {
		left   time.Duration
		absent []demes.DeviceID
		want   int
	}{
		"its maker is absent":     {time.Hour, []demes.DeviceID{other, maker}, 1},
		"somebody else is absent": {time.Hour, []demes.DeviceID{other}, 0},
		"it has expired":          {-time.Hour, []demes.DeviceID{maker}, 0},
	} {
		r.SetInvites([]wire.OpenInvite{{Key: [32]byte(invite), Maker: maker, NotAfter: time.Now().Add(c.left).UnixMilli()}})
		if got := r.proxyTargets(c.absent); len(got) != c.want {
			t.Errorf("%s: %d searches, want %d", name, len(got), c.want)
		}
		if r.AwaitsGuests() || len(r.DHTTargets()) > 0 {
			t.Errorf("%s: the invite counts as this node's own", name)
		}
	}
}

// served is a lonely node whose server is device 1.
type served struct{ lonely }

func (served) HasOutsideMember() bool                  { return false }
func (served) IsServerAvailable(d demes.DeviceID) bool { return d == demes.DeviceID{1} }

func TestAnInviteNeedsNoStrangersWhileItsServerIsThere(t *testing.T) {
	r := New(demes.DeviceID{9}, served{}, OpenSettings(NoValues{}, true, true), slog.Default())
	for server, want := range map[demes.DeviceID]bool{{}: true, {1}: false, {2}: true} {
		r.SetInvites([]wire.OpenInvite{{Maker: r.self, Server: server}})
		if dht, router := r.AwaitsGuests(), r.WantsPortMapping(); dht != want || router != want {
			t.Errorf("with server %d, the DHT is asked: %t, and the router: %t; want %t", server[0], dht, router, want)
		}
	}
}
