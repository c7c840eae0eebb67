package nat

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	circuit "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
)

const (
	// MaxPeerCircuits bounds the connections that a relay carries for one member: two to each device of the largest
	// chat, because both sides may dial at once.
	MaxPeerCircuits = 2048
	// wantedRelays is how many relay reservations a node maintains if it cannot be dialled directly.
	wantedRelays = 2
	// maintenanceInterval is how often the reservations are checked.
	maintenanceInterval = 30 * time.Second
	reserveTimeout      = 10 * time.Second
	// reserveRetryDelay is the delay after a failed reservation.
	reserveRetryDelay = 3 * time.Second
	// reservationTTL is how long a relay retains a reservation that is not renewed.
	reservationTTL = time.Hour
	// RenewAfter is the age at which a caller of Reserve should renew its reservation.
	RenewAfter = reservationTTL * 3 / 4
	// maxReserveResponse bounds a relay's response, in bytes, as in libp2p.
	maxReserveResponse = 4096
)

// reservation is a slot that this node holds at a member's circuit relay, so that it can be dialled through it.
type reservation struct {
	addr  ma.Multiaddr // of this node, through the relay
	conn  network.Conn // the relay drops the reservation when this connection ends
	renew time.Time
}

// relayedAddresses lists this node's circuit addresses, one for each relay reservation.
func (r *Reach) relayedAddresses() []ma.Multiaddr {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []ma.Multiaddr
	for _, reservation := range r.reserved {
		out = append(out, reservation.addr)
	}
	return out
}

// Relays reports whether this node offers to relay connections for all members.
func (r *Reach) Relays() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.offered
}

// offerRelay makes this node's circuit relay available to all members. The first time, it also notifies them.
func (r *Reach) offerRelay() {
	r.startRelay()
	r.mu.Lock()
	fresh := !r.offered && r.service != nil
	r.offered = r.offered || fresh
	r.mu.Unlock()
	if fresh {
		r.members.Announce()
	}
}

// startRelay starts this node's circuit relay service, unless it is already running. At first the service relays
// only to members in low-power mode; offerRelay opens it to all members.
func (r *Reach) startRelay() {
	if !address.HasSockets {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.service != nil {
		return
	}
	resources := relay.DefaultResources()
	// Relayed connections between members have no limit on duration or data.
	resources.Limit = nil
	resources.ReservationTTL = reservationTTL
	resources.MaxReservations = r.maxConns / 4
	resources.MaxReservationsPerIP = r.maxAddressConns
	resources.MaxReservationsPerASN = r.maxConns / 4
	resources.MaxCircuits = MaxPeerCircuits
	service, err := relay.New(r.host, relay.WithResources(resources), relay.WithACL(membersOnly{r}),
		relay.WithReservationAddressFilter(func(ma.Multiaddr) bool { return true }))
	if err != nil {
		r.log.Warn("relaying for members did not start", "err", err)
		return
	}
	r.service = service
}

// membersOnly is the relay's relay.ACLFilter.
type membersOnly struct{ *Reach }

// AllowReserve reports whether a peer may reserve a slot at this node's relay. If the relay is open to all
// members, any member may. Otherwise only members in low-power mode may.
func (m membersOnly) AllowReserve(id peer.ID, _ ma.Multiaddr) bool {
	return m.members.IsMember(id) && (m.Relays() || m.sleep.MayReserve(id))
}

// AllowConnect reports whether this node will relay a connection between two peers. It relays only between chat
// members.
func (m membersOnly) AllowConnect(from peer.ID, _ ma.Multiaddr, to peer.ID) bool {
	bothMembers := m.members.IsMember(from) && m.members.IsMember(to)
	// Unless the relay is open to all members, the destination must be in low-power mode and use this node as its
	// relay.
	return bothMembers && (m.Relays() || m.sleep.MayConnect(from, to))
}

// maintain periodically retests whether this node can be dialled directly, until the context ends. While no direct
// address is confirmed, it keeps slots reserved at other members' relays, so that the node stays reachable.
func (r *Reach) maintain() {
	ticker := time.NewTicker(maintenanceInterval)
	defer ticker.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-ticker.C:
			r.probeViaAnyMember()
		case <-r.wake:
		}
		if r.sleep.IsIdle() {
			continue
		}
		r.reserveAtServers()
		if confirmed, _ := r.externalAddresses(); !r.always && len(confirmed) == 0 {
			r.refreshReservations()
		}
	}
}

// CheckRelays triggers an immediate check of the relay reservations. It does not block.
func (r *Reach) CheckRelays() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// refreshReservations keeps this node reachable through up to wantedRelays relays. It drops the reservations whose
// connections have ended, renews the ageing ones, and requests new ones as needed.
func (r *Reach) refreshReservations() {
	var fresh, candidates []peer.ID
	links := r.members.Links()
	r.mu.Lock()
	for id, reservation := range r.reserved {
		switch {
		case !slices.ContainsFunc(links, func(l Link) bool { return l.Conn == reservation.conn }):
			delete(r.reserved, id)
		case time.Now().After(reservation.renew):
			candidates = append(candidates, id)
		default:
			fresh = append(fresh, id)
		}
	}
	r.mu.Unlock()
	for _, l := range links {
		if id := l.Conn.RemotePeer(); l.Relays && !r.hasReservation(id) {
			candidates = append(candidates, id)
		}
	}
	lacking := max(0, wantedRelays-len(fresh))
	for _, id := range candidates[:min(len(candidates), lacking)] {
		r.reserveAt(id)
	}
}

// reserveAtServers maintains a reservation at each server, also if installed members can dial this node directly.
func (r *Reach) reserveAtServers() {
	for _, l := range r.members.Links() {
		if l.IsServer && l.Relays && !r.hasFreshReservation(l.Conn) {
			r.reserveAt(l.Conn.RemotePeer())
		}
	}
}

func (r *Reach) hasFreshReservation(conn network.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	held := r.reserved[conn.RemotePeer()]
	return held.conn == conn && time.Now().Before(held.renew)
}

func (r *Reach) hasReservation(id peer.ID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.reserved[id]
	return ok
}

// reserveAt requests a reservation at a member's relay, and records the resulting circuit address. On failure it
// schedules a retry.
func (r *Reach) reserveAt(id peer.ID) {
	links := r.members.Links()
	i := slices.IndexFunc(links, func(l Link) bool { return l.Conn.RemotePeer() == id })
	if i < 0 {
		return
	}
	conn := links[i].Conn
	ctx, cancel := context.WithTimeout(r.ctx, reserveTimeout)
	defer cancel()
	addrs, err := r.requestReservation(ctx, conn)
	inbound := conn.Stat().Direction == network.DirInbound
	if err == nil && inbound && len(addrs) == 0 {
		err = errors.New("it does not say where it is")
	}
	if err != nil {
		r.log.Debug("no place at a relay", "err", err)
		time.AfterFunc(reserveRetryDelay, r.CheckRelays)
		return
	}
	// Use the address at which this node dialled the relay, or else the one that the relay advertises.
	addr := conn.RemoteMultiaddr()
	if inbound {
		addr, _ = peer.SplitAddr(addrs[0])
	}
	through, err := ma.NewMultiaddr(fmt.Sprintf("%s/p2p/%s/p2p-circuit", addr, id))
	if err != nil {
		return
	}
	r.mu.Lock()
	isRenewal := r.reserved[id].conn == conn
	r.reserved[id] = reservation{through, conn, time.Now().Add(reservationTTL / 2)}
	r.mu.Unlock()
	if !isRenewal {
		r.members.HandleNewRelay()
	}
}

// Reserve reserves a slot for this node at the circuit relay of the member on conn. The caller should renew the
// reservation after RenewAfter. The resulting relay address is not added to this node's advertised addresses.
func (r *Reach) Reserve(conn network.Conn) error {
	ctx, cancel := context.WithTimeout(r.ctx, reserveTimeout)
	defer cancel()
	_, err := r.requestReservation(ctx, conn)
	return err
}

// requestReservation asks the circuit relay on conn to reserve a slot for this node, and returns the relay's
// addresses. Unlike libp2p's own client, it ignores the expiry time in the response, so that clock skew cannot
// make it fail. All relays use the same lifetime, reservationTTL.
func (r *Reach) requestReservation(ctx context.Context, conn network.Conn) ([]ma.Multiaddr, error) {
	stream, err := r.members.OpenStream(ctx, conn, circuit.ProtoIDv2Hop)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Reset() }()
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()
	if err := util.NewDelimitedWriter(stream).WriteMsg(&pb.HopMessage{Type: pb.HopMessage_RESERVE.Enum()}); err != nil {
		return nil, err
	}
	reader := util.NewDelimitedReader(stream, maxReserveResponse)
	defer reader.Close()
	answer := &pb.HopMessage{}
	if err := reader.ReadMsg(answer); err != nil {
		return nil, err
	}
	if answer.GetType() != pb.HopMessage_STATUS || answer.GetStatus() != pb.Status_OK {
		return nil, fmt.Errorf("relay answers %s %s", answer.GetType(), answer.GetStatus())
	}
	var addrs []ma.Multiaddr
	for _, raw := range answer.GetReservation().GetAddrs() {
		if addr, err := ma.NewMultiaddrBytes(raw); err == nil {
			addrs = append(addrs, addr)
		}
	}
	return addrs, nil
}
