package p2p

import (
	"context"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/wire"
)

// dhtStatusTimeout is how long a status query waits for the first result of a DHT search.
const dhtStatusTimeout = 3 * time.Second

// Network returns a summary of this node's connectivity: reachability, public addresses, port mapping, relays and
// DHT status. It sends no requests.
func (t *Transport) Network(ctx context.Context) demes.NetworkView {
	search := t.dhtStatus(ctx)
	status := t.reach.Status()
	v := demes.NetworkView{Reach: demes.ReachNear, Port: t.port, Open: []string{}, Mapped: status.Mapped, Relays: status.Relays, Search: search}
	v.Router, v.RouterProblem, v.Pinhole = t.portMappingStatus(), status.Problem, status.Pinhole
	for _, addr := range status.Open {
		v.Open = append(v.Open, addr.String())
		if !ma.Contains(status.Confirmed, addr) {
			v.Unconfirmed = append(v.Unconfirmed, addr.String())
		}
	}
	for _, relay := range t.sleep.relayState.Load().relays {
		v.Minders = append(v.Minders, relay.String())
	}
	v.NAT, v.IPv6 = natNames[t.natKind()], slices.ContainsFunc(t.reach.Local(), isPublicIPv6)
	v.UnreachableGuest = t.failures.has(demes.DeviceID{})
	var offs []int64
	for _, p := range t.allPairs() {
		if t.IsUnreachable(p.device) {
			v.Unreachable++
		}
		p.mu.Lock()
		if len(p.links) > 0 {
			v.Connected++
			offs = append(offs, p.clockOffset)
		}
		p.mu.Unlock()
	}
	slices.Sort(offs)
	if len(offs) > 0 {
		v.ClockOff = offs[len(offs)/2]
	}
	if len(v.Open) > 0 || v.Relays > 0 {
		v.Reach = demes.ReachAll
	}
	if v.Reach == demes.ReachNear && v.Search == demes.SearchWorks {
		v.Reach = demes.ReachSought
	}
	if v.Reach == demes.ReachNear && isOffline() {
		v.Reach = demes.ReachNone
	}
	return v
}

var natNames = map[wire.Ways_NAT]demes.NAT{wire.Ways_EASY: demes.NATEasy, wire.Ways_STRICT: demes.NATStrict}

func isPublicIPv6(addr ma.Multiaddr) bool {
	return lanOf(addr).IsValid() && address.RankOf(addr) == address.RankPublic
}

// isOffline reports whether this machine has neither a public nor a LAN address.
func isOffline() bool {
	addrs, err := address.Interfaces()
	return err == nil && !slices.ContainsFunc(addrs, func(addr ma.Multiaddr) bool {
		rank := address.RankOf(addr)
		return rank == address.RankPublic || rank == address.RankLAN
	})
}

// dhtStatus returns whether DHT lookups are disabled, idle, starting, working or failing. If a lookup is just
// starting, it waits up to dhtStatusTimeout for the result.
func (t *Transport) dhtStatus(ctx context.Context) demes.Search {
	if !t.settings.Get().DHT {
		return demes.SearchOff
	}
	ctx, cancel := context.WithTimeout(ctx, dhtStatusTimeout)
	defer cancel()
	for {
		state := t.dht.State()
		if state == demes.SearchIdle && t.policy.AwaitsGuests() {
			state = demes.SearchStarting
		}
		if state != demes.SearchStarting {
			return state
		}
		select {
		case <-ctx.Done():
			return state
		case <-time.After(dhtStatusTimeout / 10):
		}
	}
}

// portMappingStatus returns whether port mapping at the router is disabled, has succeeded, has failed or has not
// been tried.
func (t *Transport) portMappingStatus() demes.Router {
	switch {
	case !t.settings.Get().PortMapping:
		return demes.RouterOff
	case t.reach.Status().Mapped:
		return demes.RouterOpen
	case t.policy.HasAttemptedMapping():
		return demes.RouterClosed
	}
	return demes.RouterIdle
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
