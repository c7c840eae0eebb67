package p2p

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/holepunch"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/p2p/outreach"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// absentThreshold is how long a member must be disconnected before it is looked up in the DHT.
	absentThreshold = 8 * time.Second
	// recentAbsence is how long after its last link a member is looked up more often.
	recentAbsence = 2 * time.Hour
)

// SetInvites sets the open invites of this node's chats, newest first, so that their holders can find this node.
// Holders find it on the local network, or through the DHT if no member has a public address.
func (t *Transport) SetInvites(open []wire.OpenInvite) {
	t.lan.SetInvites(t.policy.SetInvites(open)) // only other members' invites: an invite link names its creator
}

// Expect prepares this node for an incoming connection from an invitee, by requesting a port mapping at the
// router. Call it before creating an invite link; it may block for a few seconds.
//
// Pass the invite's public key, or nil when inviting a new device of the user's own account.
func (t *Transport) Expect(ctx context.Context, invite ed25519.PublicKey) {
	t.policy.ExpectGuest(ctx, invite)
}

// Seek starts DHT lookups for the addresses of the given devices, so that this node can ask them to let it join a
// chat. The lookups last until ctx ends. It reports whether the DHT is enabled.
func (t *Transport) Seek(ctx context.Context, meetings []*wire.Rendezvous) bool {
	return t.policy.SearchForDevices(ctx, meetings)
}

// FindMembers searches the LAN and the DHT for members of the chat that issued an invite. The search runs in the
// background until ctx ends. found may be called several times for one member.
func (t *Transport) FindMembers(ctx context.Context, invite ed25519.PublicKey, found func(*wire.Contact)) {
	foundAt := func(device demes.DeviceID, ways []ma.Multiaddr) { found(contactAt(device, ways)) }
	end := t.policy.SearchForMembers(invite, foundAt)
	t.spawn(func() {
		defer end()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(t.ctx, cancel)()
		t.lan.FindMembers(ctx, invite, func(id peer.ID, ways []ma.Multiaddr) {
			if device, err := libhost.DeviceOf(id); err == nil {
				foundAt(device, ways)
			}
		})
		<-ctx.Done()
	})
}

// outreachNode adapts the transport to outreach.Node.
type outreachNode struct{ *sleep }

func (o outreachNode) Reach() outreach.Reach { return o.t.reach }

// HasOutsideMember reports whether any peer without a server is absent, or is known at a public address outside the
// local network.
func (o outreachNode) HasOutsideMember() bool {
	here := o.t.reach.Local()
	return slices.ContainsFunc(o.unservedPairs(), func(p *pair) bool { return p.isAbsent() || hasExternalAddress(p.dialer.addresses(), here) })
}

// unservedPairs returns the peers with which this node shares no available server. The others meet it at the server,
// so neither the DHT nor the router is needed for them.
func (o outreachNode) unservedPairs() []*pair {
	rosters, all := o.rosters.Load(), o.t.allPairs()
	var servers []demes.DeviceID
	for _, p := range all {
		if rosters.isKeeper(p.device) && o.IsServerAvailable(p.device) {
			servers = append(servers, p.device)
		}
	}
	return slices.DeleteFunc(all, func(p *pair) bool {
		return slices.ContainsFunc(servers, func(server demes.DeviceID) bool { return rosters.hasKeeperFor(p.device, server) })
	})
}

// IsServerAvailable reports whether a keeper is a server, and is connected or has only just been dialled.
func (o outreachNode) IsServerAvailable(keeper demes.DeviceID) bool {
	p := o.t.pairOf(keeper)
	return p != nil && slices.ContainsFunc(p.dialer.addresses(), address.IsPipe) && !p.isAbsent()
}

// Absent lists the absent peers without a server, wherever they were last. Those with frequent heartbeats come first.
func (o outreachNode) Absent() []demes.DeviceID {
	intervals := map[demes.DeviceID]uint32{}
	for _, p := range o.unservedPairs() {
		if p.isAbsent() {
			intervals[p.device] = p.beatInterval()
		}
	}
	absent := demes.SortedDevices(intervals)
	slices.SortStableFunc(absent, func(a, b demes.DeviceID) int { return cmp.Compare(intervals[a], intervals[b]) })
	return absent
}

// HasLeftRecently reports whether a peer has had a link within recentAbsence.
func (o outreachNode) HasLeftRecently(device demes.DeviceID) bool {
	p := o.t.pairOf(device)
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hadLink && timing.Elapsed(p.awaySince) < recentAbsence
}

// isAbsent reports whether this node has been dialling the peer in vain for at least absentThreshold.
func (p *pair) isAbsent() bool {
	p.mu.Lock()
	isAway := len(p.links) == 0 && time.Since(p.awaySince) >= absentThreshold
	p.mu.Unlock()
	return isAway && p.dialer.isDialled()
}

// FoundMember dials a member at the addresses that a DHT lookup has returned. If this node is in low-power mode,
// it dials only when the addresses have changed, because the DHT record of an offline device lasts for hours.
func (o outreachNode) FoundMember(device demes.DeviceID, addrs []ma.Multiaddr) {
	if p := o.t.pairOf(device); p != nil && (p.dialer.setAdvertised(addrs) || !o.IsAsleep()) {
		p.dialer.redial()
	}
}

// FoundInviter adds an inviter's addresses, found in the DHT, to the peerstore for the next dial.
func (o outreachNode) FoundInviter(id peer.ID, addrs []ma.Multiaddr) {
	o.t.host.Peerstore().AddAddrs(id, addrs, peerstore.TempAddrTTL)
}

// FoundGuest starts NAT hole punching towards an invitee's addresses, unless that is already in progress. It
// does not wait for a handshake.
func (o outreachNode) FoundGuest(from []ma.Multiaddr) {
	t, guest := o.t, fmt.Sprint(from)
	if _, underWay := t.punching.LoadOrStore(guest, nil); underWay {
		return
	}
	t.spawn(func() {
		defer t.punching.Delete(guest)
		holepunch.Punch(t.ctx, t.sockets.Send, from)
	})
}

// Settings returns whether the DHT and port mapping are enabled.
func (t *Transport) Settings() demes.NetworkSettings { return t.settings.Get() }

// ChangeSettings persists the user's DHT and port mapping settings, and applies them immediately.
func (t *Transport) ChangeSettings(c demes.NetworkChange) error {
	if err := t.settings.Change(c); err != nil {
		return err
	}
	t.reach.CheckPort()
	return nil
}

// hasExternalAddress reports whether addrs includes a public, unrelayed address outside the local network. An IPv6
// address counts as local if it shares its /64 prefix with one of ownAddrs, the addresses of this machine.
func hasExternalAddress(addrs, ownAddrs []ma.Multiaddr) bool {
	return slices.ContainsFunc(addrs, func(addr ma.Multiaddr) bool {
		lan := lanOf(addr)
		beside := lan.IsValid() && slices.ContainsFunc(ownAddrs, func(own ma.Multiaddr) bool { return lanOf(own) == lan })
		return !address.Relayed(addr) && manet.IsPublicAddr(addr) && !beside
	})
}

// lanOf returns the /64 prefix of an IPv6 address, or an invalid prefix for any other address.
func lanOf(addr ma.Multiaddr) netip.Prefix {
	text, _ := addr.ValueForProtocol(ma.P_IP6)
	ip, _ := netip.ParseAddr(text)
	return netip.PrefixFrom(ip, lanBits).Masked()
}

// lanBits is how many leading bits the IPv6 addresses of one local network have in common.
const lanBits = 64

// contactAt builds the address record by which a non-member can dial a device, best addresses first. It omits
// relayed addresses, which non-members cannot use.
func contactAt(device demes.DeviceID, addrs []ma.Multiaddr) *wire.Contact {
	addrs = slices.DeleteFunc(slices.Clone(addrs), address.Relayed)
	slices.SortStableFunc(addrs, func(a, b ma.Multiaddr) int { return cmp.Compare(address.RankOf(a), address.RankOf(b)) })
	contact := &wire.Contact{Device: device[:]}
	for _, way := range addrs[:min(len(addrs), wire.MaxAddresses)] {
		contact.Addresses = append(contact.Addresses, way.String())
	}
	return contact
}
