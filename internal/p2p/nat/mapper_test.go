package nat

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/p2p/address"
)

// homeRouter opens ports as UPnP routers do: each once.
type homeRouter struct{ taken map[int]int } // outside → inside

var outsideIP = netip.MustParseAddr("5.0.1.2")

func (r *homeRouter) open(_ context.Context, protocol string, inside, outside int, _ time.Duration) (netip.AddrPort, error) {
	if protocol == "tcp" {
		return netip.AddrPort{}, errors.New("this router forwards UDP only")
	}
	if owner, is := r.taken[outside]; is && owner != inside {
		return netip.AddrPort{}, errors.New("conflict in mapping entry")
	}
	r.taken[outside] = inside
	return netip.AddrPortFrom(outsideIP, uint16(outside)), nil
}

func (r *homeRouter) shut(_ context.Context, _ string, _, outside int) { delete(r.taken, outside) }

// TestTheAddressOutsideStaysTheSame starts a node three times behind a router where
// another computer has the port already.
func TestTheAddressOutsideStaysTheSame(t *testing.T) {
	for name, test := range map[string]struct {
		taken map[int]int
		want  string
	}{
		"free":             {map[int]int{}, "/ip4/5.0.1.2/udp/4001/quic-v1"},
		"taken by another": {map[int]int{4001: 9}, "/ip4/5.0.1.2/udp/4002/quic-v1"},
	} {
		t.Run(name, func(t *testing.T) {
			router := &homeRouter{test.taken}
			for start := range 3 {
				changes := 0
				m := newMapper(4001, nil, func() { changes++ })
				m.find = func(context.Context) gateway { return router }
				m.renew(t.Context())
				m.renew(t.Context())
				if at := m.addresses(); len(at) != 1 || at[0].String() != test.want || changes != 1 {
					t.Errorf("start %d: reached at %v after %d changes, want %s", start, at, changes, test.want)
				}
				m.close()
			}
		})
	}
}

// TestThePortIsOpenOnlyWhileItIsWanted also lets the computer sleep until the lease is over.
func TestThePortIsOpenOnlyWhileItIsWanted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		router := &homeRouter{map[int]int{}}
		var wanted atomic.Bool
		var slept atomic.Int64
		searches := 0
		m := newMapper(4001, wanted.Load, func() {})
		m.find = func(context.Context) gateway { searches++; return router }
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { m.run(t.Context()) })
		running.Go(func() {
			now := func() time.Time { return time.Now().Add(time.Duration(slept.Load())) }
			address.Watch(t.Context(), now, func() string { return "home" }, m.look)
		})
		soon := func(when string, wantPorts, wantSearches int) {
			t.Helper()
			time.Sleep(2 * address.WatchEvery)
			synctest.Wait()
			if len(router.taken) != wantPorts || len(m.addresses()) != wantPorts || searches != wantSearches {
				t.Errorf("%s: %d ports are open after %d searches, want %d after %d", when, len(router.taken), searches, wantPorts, wantSearches)
			}
		}
		soon("without a reason", 0, 0)
		wanted.Store(true)
		soon("with one", 1, 1)
		clear(router.taken)
		slept.Store(int64(leaseTime))
		soon("after a sleep", 1, 2)
		wanted.Store(false)
		soon("turned off", 0, 2)
		time.Sleep(2 * renewEvery)
		soon("much later", 0, 2)
	})
}
