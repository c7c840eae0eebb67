package portmap

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
)

const (
	// openTime bounds the talk with one gateway about one mapping.
	openTime = 8 * time.Second
	// shutTime bounds the closing of the ports: the user may wait for the node to end.
	shutTime = 2 * time.Second
)

// grant is what one gateway keeps open: at least one mapping, or it has no gateway.
type grant struct {
	gateway  gateway
	mappings []mapping
}

// public reports whether the internet comes in through the grant.
func (g grant) public() bool { return g.gateway != nil && isPublic(g.mappings[0].outside.Addr()) }

// sameRouter reports whether a gateway is the grant's router, by whatever protocol.
func (g grant) sameRouter(other gateway) bool {
	return g.gateway != nil && other != nil && g.gateway.way().router == other.way().router
}

// of returns the grant's mapping for a protocol.
func (g grant) of(p protocol) (mapping, bool) {
	if i := slices.IndexFunc(g.mappings, func(m mapping) bool { return m.protocol == p }); i >= 0 {
		return g.mappings[i], true
	}
	return mapping{}, false
}

func (g grant) shut() {
	ctx, cancel := context.WithTimeout(context.Background(), shutTime)
	defer cancel()
	var all sync.WaitGroup
	for _, m := range g.mappings {
		all.Go(func() { g.gateway.shut(ctx, m) })
	}
	all.Wait()
}

// round is one attempt to have the ports open.
type round struct {
	port   uint16
	before grant
	moved  bool // the old leases may be those of another network
	log    *slog.Logger

	fresh   bool  // a gateway has granted the result in this round
	failure error // the one that tells the user most
}

// play asks the known gateway, and then every other until one opens a port to the internet.
// Failing that, it returns what is left of the old leases, or a port at a private address: the
// router in front of that one may pass everything on.
func (r *round) play(ctx context.Context, find finder) (best grant) {
	if r.before.gateway != nil {
		best, r.fresh = r.ask(ctx, r.before.gateway)
	}
	if !r.fresh || !best.public() {
		best = r.search(ctx, find, best)
	}
	if !best.sameRouter(r.before.gateway) { // at the same router, the new mappings have replaced the old
		r.before.shut()
	}
	return best
}

// search returns the best of a grant and those of all gateways that can be found.
func (r *round) search(ctx context.Context, find finder, best grant) grant {
	for other := range find(ctx) {
		if other == r.before.gateway || r.fresh && best.sameRouter(other) {
			continue // it has had its turn, and another protocol gives a router no other address
		}
		got, fresh := r.ask(ctx, other)
		loser := got
		if got.public() || best.gateway == nil || got.gateway != nil && best.sameRouter(other) {
			best, loser, r.fresh = got, best, fresh
		}
		if !loser.sameRouter(best.gateway) && !loser.sameRouter(r.before.gateway) {
			loser.shut()
		}
		if r.fresh && best.public() {
			break
		}
	}
	return best
}

// ask has a gateway open the port for both protocols. fresh is false if it granted none, or
// left one unanswered.
func (r *round) ask(ctx context.Context, g gateway) (got grant, fresh bool) {
	var err error
	for _, p := range []protocol{udp, tcp} {
		old, had := r.before.of(p)
		if !silent(err) { // else one wait is enough
			var made mapping
			if made, err = r.open(ctx, g, mapping{protocol: p, inside: r.port, outside: old.outside, pinhole: old.pinhole}); err == nil {
				got = grant{g, append(got.mappings, made)}
				continue
			}
			r.note(g, err)
		}
		if silent(err) && had && g == r.before.gateway && !r.moved && time.Now().Before(old.ends) {
			got = grant{g, append(got.mappings, old)}
		}
	}
	if got.gateway != nil && !got.public() {
		r.note(g, refuse(demes.RouterPrivate, "its outside address is %s", got.mappings[0].outside.Addr()))
	}
	return got, got.gateway != nil && !silent(err)
}

// open asks for one mapping. When the node ends it still waits a moment for the answer, because
// a mapping that is not known cannot be closed.
func (r *round) open(ctx context.Context, g gateway, want mapping) (mapping, error) {
	if ctx.Err() != nil {
		return want, ctx.Err()
	}
	asking, cancel := context.WithTimeout(context.WithoutCancel(ctx), openTime)
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(shutTime, cancel) })()
	return g.open(asking, want)
}

// byWeight lists the problems, the most telling last.
var byWeight = []demes.RouterProblem{demes.RouterSilent, demes.RouterRefuses, demes.RouterFull, demes.RouterOffline, demes.RouterPrivate}

func (r *round) note(g gateway, err error) {
	r.log.Debug("a gateway opened no port", "gateway", g.String(), "err", err)
	if r.failure == nil || slices.Index(byWeight, problemOf(err)) > slices.Index(byWeight, problemOf(r.failure)) {
		r.failure = fmt.Errorf("%s: %w", g, err)
	}
}

// refusal is an answer of a gateway that opens no port. Every other error is silence.
type refusal struct {
	problem demes.RouterProblem
	text    string
}

func (r refusal) Error() string { return r.text }

func refuse(problem demes.RouterProblem, format string, args ...any) error {
	return refusal{problem, fmt.Sprintf(format, args...)}
}

func problemOf(err error) demes.RouterProblem {
	if r, is := errors.AsType[refusal](err); is {
		return r.problem
	}
	return demes.RouterSilent
}

func silent(err error) bool { return err != nil && problemOf(err) == demes.RouterSilent }
