package p2p

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/discovery"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// seekAfter is how long a member must be away until strangers are asked, and joinAfter how
	// long a join tries the addresses that it has.
	seekAfter = 8 * time.Second
	joinAfter = 2 * time.Second
	// seekMost is the longest pause between two look-ups of a member.
	seekMost = 5 * time.Minute
	// napSeek is the same for a node that sleeps.
	napSeek = 20 * time.Minute
	// awaitMost is the longest pause between two looks whether somebody comes by an
	// invite: that person sits there and waits. Most come right after a link was made or
	// shown, so for expectFor it is awaitSoon.
	awaitMost = 30 * time.Second
	awaitSoon = 4 * time.Second
	// waitingMost is the same for a join that has waited for expectFor, and may do so for days.
	waitingMost = time.Minute
	// maxInvites bounds the invites by which newcomers are awaited, the newest first.
	maxInvites = 4
	// expectFor is how long a new link keeps the router's port open by itself. A device link
	// works that long, and an invite is among the open ones much sooner.
	expectFor = 10 * time.Minute
	// routerWithin is how long a new link waits for the router.
	routerWithin = 4 * time.Second
	// valueLinks is the profile's value with the latest links, as JSON, at most maxMade.
	valueLinks = "invite addresses"
	maxMade    = 4 * maxInvites
	// lanBits is how many leading bits the IPv6 addresses of one local network have in common.
	lanBits = 64
)

// reasons knows why the router or the DHT would be asked. Without a reason, neither is.
type reasons struct {
	t      *Transport
	values Values

	mu       sync.Mutex
	invites  []ed25519.PublicKey // of this device, that are open
	others   []wire.OpenInvite   // of other members
	links    []madeLink          // the newest last
	expected time.Time           // when the last link was made
	waiting  bool                // nobody has joined since
	joins    []joining
	visits   []*visit

	punching sync.Map // the addresses of guests for whom the router is being opened, as text
}

// madeLink is the best address that the link of an invite names.
type madeLink struct {
	Key     ed25519.PublicKey `json:"key"`
	Address string            `json:"address"`
}

// joining is a device that this node asks to be let in.
type joining struct {
	*wire.Meeting
	since time.Time
}

func newReasons(t *Transport, values Values) *reasons {
	r := &reasons{t: t, values: values}
	if raw, err := values.Value(valueLinks); err != nil || json.Unmarshal(raw, &r.links) != nil {
		r.links = nil // then all guests are looked for
	}
	return r
}

// forRouter reports whether the router is to keep a port open: for guests, and for members
// in other networks.
func (r *reasons) forRouter() bool {
	if !r.t.settings.get().PortMapping {
		return false
	}
	r.mu.Lock()
	guests := len(r.invites) > 0 || time.Since(r.expected) < expectFor
	r.mu.Unlock()
	if guests {
		return true
	}
	here := r.t.reach.Local()
	return slices.ContainsFunc(r.t.allPairs(), func(p *pair) bool { return knownOutside(p.dialer.addresses(), here) })
}

// routerRests reports whether the router is left alone: a port that is open stays so until its lease ends.
func (r *reasons) routerRests() bool { return r.t.sleep.IsResting() && !r.expectsGuest() }

// expectsGuest reports whether somebody is about to come by a new link. Only then does a sleeper look for guests.
func (r *reasons) expectsGuest() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.waiting && elapsed(r.expected) < expectFor
}

func (r *reasons) guestCame() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting = false
}

// forDHT lists whom to look for in the DHT, the most urgent first.
func (r *reasons) forDHT() (out []discovery.Target) {
	t := r.t
	if !t.settings.get().DHT {
		return nil
	}
	out = append(r.stuckJoins(), r.stuckVisits()...)
	if !t.settings.get().PortMapping || isClosed(t.reach.RouterAsked()) { // the router comes first
		for _, key := range r.lockedOut() {
			out = append(out, discovery.Target{Own: t.self[:], Other: key, MaxPause: r.awaitPause(), Found: t.letIn})
		}
	}
	pause := seekMost
	if t.sleep.IsAsleep() {
		pause = napSeek
	}
	absent := t.absent(time.Now())
	out = append(out, r.standIns(absent)...)
	for _, p := range absent {
		device := p.device
		out = append(out, discovery.Target{Own: t.self[:], Other: device[:], MaxPause: pause, Found: func(ways []ma.Multiaddr) { t.foundAt(device, ways) }})
	}
	return out
}

// awaitPause returns the longest pause between two looks for guests.
func (r *reasons) awaitPause() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if elapsed(r.expected) < expectFor {
		return awaitSoon
	}
	return awaitMost
}

// joinPause returns the longest pause between two looks of a join that wanted a shorter one at its start.
func (r *reasons) joinPause(since time.Time, wanted time.Duration) time.Duration {
	switch {
	case time.Since(since) < expectFor:
		return wanted
	case r.t.sleep.IsAsleep():
		return napSeek
	}
	return max(wanted, waitingMost)
}

// stuckJoins lists the devices that a join has not reached at once.
func (r *reasons) stuckJoins() (out []discovery.Target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, j := range r.joins {
		id, err := PeerID(j.Device)
		if err != nil || time.Since(j.since) < joinAfter {
			continue
		}
		out = append(out, discovery.Target{Secret: j.Secret, Own: j.As, Other: j.Device[:], MaxPause: r.joinPause(j.since, j.Pause), Found: func(ways []ma.Multiaddr) {
			r.t.host.Peerstore().AddAddrs(id, ways, peerstore.TempAddrTTL)
		}})
	}
	return out
}

// lockedOut lists the open invites whose links name no address at which others come in.
func (r *reasons) lockedOut() []ed25519.PublicKey {
	if r.t.reach.Always() || r.t.sleep.IsAsleep() && !r.expectsGuest() {
		return nil
	}
	doors := r.t.reach.Doors()
	isDoor := func(text string) bool {
		return slices.ContainsFunc(doors, func(door ma.Multiaddr) bool { return door.String() == text })
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.invites), func(key ed25519.PublicKey) bool {
		shown := slices.DeleteFunc(slices.Clone(r.links), func(l madeLink) bool { return !l.Key.Equal(key) }) // each time with the address of that day
		return len(shown) > 0 && !slices.ContainsFunc(shown, func(l madeLink) bool { return !isDoor(l.Address) })
	})
}

// awaitsGuests reports whether somebody with an invite will be looked for.
func (r *reasons) awaitsGuests() bool { return len(r.lockedOut()) > 0 }

// seeks reports whether a device is looked for that does not know this one.
func (r *reasons) seeks(device demes.DeviceID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.t.settings.get().DHT && slices.ContainsFunc(r.joins, func(j joining) bool { return j.Device == device })
}

// absent lists members that have been away for a while and were known outside of the
// local network.
func (t *Transport) absent(now time.Time) (out []*pair) {
	for _, p := range t.allPairs() {
		p.mu.Lock()
		if len(p.links) > 0 {
			p.awaySince = time.Time{}
		} else if p.awaySince.IsZero() {
			p.awaySince = now
		}
		away := !p.awaySince.IsZero() && now.Sub(p.awaySince) >= seekAfter
		p.mu.Unlock()
		if away && !p.dialer.steered().rest && knownOutside(p.dialer.addresses(), t.reach.Local()) {
			out = append(out, p)
		}
	}
	return out
}

// knownOutside reports whether a device was known at a public address. With IPv6, every
// computer of a home has one: those beside this machine's own do not count.
func knownOutside(addrs, here []ma.Multiaddr) bool {
	return slices.ContainsFunc(addrs, func(addr ma.Multiaddr) bool {
		lan := lanOf(addr)
		beside := lan.IsValid() && slices.ContainsFunc(here, func(own ma.Multiaddr) bool { return lanOf(own) == lan })
		return !address.Relayed(addr) && manet.IsPublicAddr(addr) && !beside
	})
}

// lanOf is the local network of an IPv6 address; invalid for any other.
func lanOf(addr ma.Multiaddr) netip.Prefix {
	text, _ := addr.ValueForProtocol(ma.P_IP6)
	ip, _ := netip.ParseAddr(text)
	return netip.PrefixFrom(ip, lanBits).Masked()
}

// foundAt dials a member where its record says.
func (t *Transport) foundAt(device demes.DeviceID, ways []ma.Multiaddr) {
	if p := t.pairOf(device); p != nil {
		// The record of a device that is off stays for hours. A sleeper tries it at its usual times.
		if p.dialer.hear(ways) || !t.sleep.IsAsleep() {
			p.dialer.hurry()
		}
	}
}

// Expect prepares for somebody who will come by a link that is about to be made: it has the
// router open a port, so that the link can name it. invite is nil for a device link.
func (t *Transport) Expect(ctx context.Context, invite ed25519.PublicKey) {
	r := t.reasons
	r.mu.Lock()
	r.expected, r.waiting = time.Now(), true
	r.mu.Unlock()
	if t.settings.get().PortMapping {
		t.reach.CheckPort()
		select {
		case <-t.reach.RouterAsked():
		case <-time.After(routerWithin):
		case <-ctx.Done():
		}
	}
	if addresses := t.Addresses(); invite != nil && len(addresses) > 0 {
		r.note(madeLink{invite, addresses[0]})
	}
}

func (r *reasons) note(link madeLink) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.links, func(l madeLink) bool { return l.Key.Equal(link.Key) && l.Address == link.Address }) {
		return
	}
	r.links = append(r.links[max(0, len(r.links)+1-maxMade):], link)
	raw, _ := json.Marshal(r.links) // never fails
	if err := r.values.SetValue(valueLinks, raw); err != nil {
		r.t.log.Debug("the address of a link was not saved", "err", err)
	}
}

// Seek looks for devices that do not know this one until the context ends; Join then
// knows where they are. It reports whether this node may do so.
func (t *Transport) Seek(ctx context.Context, meetings []*wire.Meeting) bool {
	r := t.reasons
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range meetings {
		r.joins = append(r.joins, joining{m, time.Now()})
	}
	context.AfterFunc(ctx, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.joins = slices.DeleteFunc(r.joins, func(j joining) bool { return slices.Contains(meetings, j.Meeting) })
	})
	return t.settings.get().DHT
}
