package portmap

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
)

// homeRouter is a gateway without packets. Its ports close when their leases end.
type homeRouter struct {
	route

	mu       sync.Mutex
	outside  string
	seconds  uint32
	err      error // what it answers instead
	noTCP    bool
	ends     map[protocol]time.Time
	asked    []time.Time // for UDP
	announce func()
}

var errSilence = errors.New("no answer")

func newRouter(number byte, outside string) *homeRouter {
	return &homeRouter{route: route{router: netip.AddrFrom4([4]byte{192, 168, 1, number})}, outside: outside, seconds: leaseSeconds, ends: map[protocol]time.Time{}}
}

func (r *homeRouter) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *homeRouter) ports() (n int) {
	r.change(func() {
		for _, end := range r.ends {
			if time.Now().Before(end) {
				n++
			}
		}
	})
	return n
}

func (r *homeRouter) open(_ context.Context, want mapping) (mapping, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if want.protocol == udp {
		r.asked = append(r.asked, time.Now())
	}
	if r.err != nil {
		return want, r.err
	}
	if r.noTCP && want.protocol == tcp {
		return want, refuse(demes.RouterRefuses, "only UDP")
	}
	r.ends[want.protocol] = time.Now().Add(time.Duration(r.seconds) * time.Second)
	return want.withGrant(netip.MustParseAddr(r.outside), want.preferredPort(), r.seconds)
}

func (r *homeRouter) check(_ context.Context, held mapping) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.ends) == 0 || held.outside.Addr().String() != r.outside {
		return errChanged
	}
	return r.err
}

func (r *homeRouter) remove(_ context.Context, held mapping) {
	r.change(func() { delete(r.ends, held.protocol) })
}

func (r *homeRouter) listen(heard func()) func() {
	r.announce = heard
	return func() {}
}

func (r *homeRouter) String() string { return r.router.String() }

// home is a running Mapper among some routers.
type home struct {
	*Mapper
	t        *testing.T
	wanted   atomic.Bool
	resting  atomic.Bool
	searches atomic.Int32
	changes  atomic.Int32
	end      func()
}

func newHome(t *testing.T, routers ...*homeRouter) *home {
	h := &home{t: t}
	h.wanted.Store(true)
	h.Mapper = New(Config{Port: 4001, Log: slog.New(slog.DiscardHandler), Wanted: h.wanted.Load, Paused: h.resting.Load, Changed: func() { h.changes.Add(1) }})
	h.find = func(context.Context) iter.Seq[gateway] {
		h.searches.Add(1)
		return func(yield func(gateway) bool) {
			for _, r := range routers {
				if !yield(r) {
					return
				}
			}
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { h.Run(ctx) })
	h.end = func() { cancel(); running.Wait() }
	t.Cleanup(h.end)
	h.Wake()
	return h
}

// after waits, and then wants the node at an outside address; empty: at none.
func (h *home) after(wait time.Duration, when, want string, problem demes.RouterProblem) {
	h.t.Helper()
	time.Sleep(wait)
	synctest.Wait()
	at := h.Addresses()
	if want == "" && len(at) > 0 || want != "" && (len(at) == 0 || !strings.HasPrefix(at[0].String(), "/ip4/"+want+"/udp/4001")) || h.Problem() != problem {
		h.t.Fatalf("%s: reached at %v with the problem %q, want %q with %q", when, at, h.Problem(), want, problem)
	}
}

func TestThePortIsOpenOnlyWhileItIsWanted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(1, "5.0.1.2")
		h := newHome(t, r)
		soon := func(when string, wantPorts int, wantSearches int32) {
			t.Helper()
			time.Sleep(2 * address.WatchInterval)
			synctest.Wait()
			if r.ports() != wantPorts || len(h.Addresses()) != wantPorts || h.searches.Load() != wantSearches {
				t.Errorf("%s: %d ports are open after %d searches, want %d after %d", when, r.ports(), h.searches.Load(), wantPorts, wantSearches)
			}
		}
		soon("with a reason", 2, 1)
		r.change(func() { clear(r.ends) })
		h.HandleNetworkChange()
		soon("after a sleep", 2, 1)
		h.wanted.Store(false)
		soon("turned off", 0, 1)
		h.HandleNetworkChange()
		time.Sleep(2 * leaseDuration)
		soon("much later", 0, 1)
		h.wanted.Store(true)
		soon("turned on", 2, 2)
		h.end()
		soon("after the end", 0, 2)
	})
}

func TestALeaseIsRenewedAfterHalfOfItsTime(t *testing.T) {
	for _, seconds := range []uint32{10, 120, leaseSeconds, 1<<32 - 1} {
		synctest.Test(t, func(t *testing.T) {
			r := newRouter(1, "5.0.1.2")
			r.seconds = seconds
			h := newHome(t, r)
			lease := min(time.Duration(seconds)*time.Second, leaseDuration)
			h.after(3*lease, "three leases later", "5.0.1.2", "")
			h.end()
			for i := range r.asked[1:] {
				if gap := r.asked[i+1].Sub(r.asked[i]); gap < lease/2 || gap > lease*5/8 {
					t.Errorf("a lease of %d s is renewed after %s", seconds, gap)
				}
			}
			if len(r.asked) < 5 || h.changes.Load() != 1 {
				t.Errorf("a lease of %d s: %d requests and %d changes", seconds, len(r.asked), h.changes.Load())
			}
		})
	}
}

func TestSilenceKeepsAPortUntilItsLeaseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(1, "5.0.1.2")
		h := newHome(t, r)
		h.after(time.Second, "at first", "5.0.1.2", "")
		r.change(func() { r.err = errSilence })
		h.after(leaseDuration-5*time.Second, "before the lease ends", "5.0.1.2", "")
		h.after(10*time.Second, "after it", "", demes.RouterSilent)
		r.change(func() { r.err = nil })
		h.after(maxRoundDelay+address.WatchInterval, "the router is back", "5.0.1.2", "")
		r.change(func() { r.err = errSilence })
		h.HandleNetworkChange()
		h.after(time.Second, "in another network", "", demes.RouterSilent)
		r.change(func() { r.err = nil })
		h.after(minRoundDelay+address.WatchInterval, "one request was lost", "5.0.1.2", "")
	})
}

func TestARestartAndANewAddressAreNoticed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(1, "5.0.1.2")
		h := newHome(t, r)
		h.after(time.Second, "at first", "5.0.1.2", "")
		r.change(func() { clear(r.ends) })
		h.after(checkInterval, "after a silent restart", "5.0.1.2", "")
		if r.ports() != 2 {
			t.Errorf("%d ports are open after a silent restart", r.ports())
		}
		r.change(func() { r.outside = "5.0.1.3" })
		r.announce()
		h.after(announcementJitter, "after an announcement", "5.0.1.3", "")

		r.change(func() { r.asked = nil })
		for i := range 200 {
			r.change(func() { r.outside = fmt.Sprint("5.0.2.", i+1) })
			r.announce()
			time.Sleep(100 * time.Millisecond)
		}
		h.end()
		if len(r.asked) > 6 {
			t.Errorf("announcements for 20 s have caused %d requests", len(r.asked))
		}
	})
}

func TestEveryGatewayIsTried(t *testing.T) {
	failing := func(number byte, err error) *homeRouter {
		r := newRouter(number, "5.0.9.9")
		r.err = err
		return r
	}
	offline, refusing := refuse(demes.RouterOffline, "no address"), refuse(demes.RouterRefuses, "no")
	onlyUDP := newRouter(1, "5.0.1.2")
	onlyUDP.noTCP = true
	for name, test := range map[string]struct {
		routers []*homeRouter
		at      string
		problem demes.RouterProblem
		ports   []int
	}{
		"none":                    {nil, "", demes.RouterSilent, nil},
		"a repeater comes first":  {[]*homeRouter{failing(2, offline), newRouter(1, "5.0.1.2")}, "5.0.1.2", "", []int{0, 2}},
		"one protocol refuses":    {[]*homeRouter{failing(1, refusing), failing(1, errSilence), newRouter(1, "5.0.1.2")}, "5.0.1.2", "", []int{0, 0, 2}},
		"a private one is first":  {[]*homeRouter{newRouter(2, "10.0.0.2"), newRouter(1, "5.0.1.2"), newRouter(3, "5.0.1.3")}, "5.0.1.2", "", []int{0, 2, 0}},
		"only private ones":       {[]*homeRouter{newRouter(1, "100.64.0.2"), newRouter(1, "100.64.0.2"), newRouter(2, "10.0.0.2")}, "100.64.0.2", demes.RouterPrivate, []int{2, 0, 0}},
		"the best reason is told": {[]*homeRouter{failing(1, errSilence), failing(1, offline), failing(1, refusing)}, "", demes.RouterOffline, []int{0, 0, 0}},
		"only UDP":                {[]*homeRouter{onlyUDP}, "5.0.1.2", "", []int{1}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHome(t, test.routers...)
				for _, wait := range []time.Duration{time.Second, leaseDuration} {
					h.after(wait, fmt.Sprint("after ", wait), test.at, test.problem)
					var ports []int
					for _, r := range test.routers {
						ports = append(ports, r.ports())
					}
					if !slices.Equal(ports, test.ports) {
						t.Errorf("after %s the routers have %v ports open, want %v", wait, ports, test.ports)
					}
				}
				if h.searches.Load() > 15 {
					t.Errorf("%d searches in half an hour", h.searches.Load())
				}
			})
		})
	}
}

func TestTheRouterIsLeftAloneAtRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(1, "5.0.1.2")
		h := newHome(t, r)
		h.after(time.Second, "at first", "5.0.1.2", "")
		h.resting.Store(true)
		time.Sleep(2 * leaseDuration)
		if open := r.ports(); open != 0 {
			t.Errorf("%d leases were renewed at rest", open)
		}
		h.resting.Store(false)
		h.after(2*address.WatchInterval, "after the rest", "5.0.1.2", "")
		if open := r.ports(); open != 2 {
			t.Errorf("%d ports are open after the rest, want 2", open)
		}
	})
}
