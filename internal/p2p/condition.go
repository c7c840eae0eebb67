package p2p

import (
	"context"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes"
)

// answerWithin is how long the DHT may take to show a sign of life.
const answerWithin = 3 * time.Second

// Network shows how this node is connected. It asks nobody.
func (t *Transport) Network(ctx context.Context) demes.NetworkView {
	r, search := t.reach, t.search(ctx)
	v := demes.NetworkView{Reach: demes.ReachNear, Port: t.port, Open: []string{}, Mapped: len(r.mapped()) > 0, Relays: len(r.relays()), Search: search}
	v.Router = t.router()
	confirmed, _ := r.seen()
	for _, addr := range ma.Unique(slices.Concat(r.public, confirmed, r.likely())) {
		v.Open = append(v.Open, addr.String())
	}
	var offs []int64
	for _, p := range t.allPairs() {
		p.mu.Lock()
		if len(p.links) > 0 {
			v.Connected++
			offs = append(offs, p.clockOff)
		}
		p.mu.Unlock()
	}
	if slices.Sort(offs); len(offs) > 0 {
		v.ClockOff = offs[len(offs)/2]
	}
	if len(v.Open) > 0 || v.Relays > 0 {
		v.Reach = demes.ReachAll
	}
	if v.Reach == demes.ReachNear && v.Search == demes.SearchWorks {
		v.Reach = demes.ReachSought
	}
	if v.Reach == demes.ReachNear && alone() {
		v.Reach = demes.ReachNone
	}
	return v
}

// alone reports whether this computer has no network.
func alone() bool {
	addrs, err := manet.InterfaceMultiaddrs()
	return err == nil && !slices.ContainsFunc(addrs, func(addr ma.Multiaddr) bool {
		rank := rankOf(addr)
		return rank == rankPublic || rank == rankLAN
	})
}

// likely lists addresses that are open as far as anybody can tell before a member has
// tried: the machine's own public IPv4 address, and what the router maps.
func (r *reach) likely() []ma.Multiaddr {
	return ma.FilterAddrs(slices.Concat(r.mapped(), r.here()), func(addr ma.Multiaddr) bool {
		_, err := addr.ValueForProtocol(ma.P_IP4)
		return err == nil && rankOf(addr) == rankPublic
	})
}

// search says how the search in the DHT goes. It waits a little for one that has just begun.
func (t *Transport) search(ctx context.Context) demes.Search {
	if !t.settings.get().DHT {
		return demes.SearchOff
	}
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	for {
		state := t.meeting.state()
		if state == demes.SearchIdle && t.reasons.awaitsGuests() {
			state = demes.SearchStarting
		}
		if state != demes.SearchStarting {
			return state
		}
		select {
		case <-ctx.Done():
			return state
		case <-time.After(answerWithin / 10):
		}
	}
}

// router says what came of asking the router for a port.
func (t *Transport) router() demes.Router {
	switch {
	case !t.settings.get().PortMapping:
		return demes.RouterOff
	case len(t.reach.mapped()) > 0:
		return demes.RouterOpen
	case isClosed(t.reach.mapper.settled()):
		return demes.RouterClosed
	}
	return demes.RouterIdle
}
