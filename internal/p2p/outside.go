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
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/p2p/nat"
	"github.com/demes-chat/demes/internal/p2p/outreach"
	"github.com/demes-chat/demes/internal/wire"
)

// seekAfter is how long a member must be away until strangers are asked.
const seekAfter = 8 * time.Second

// SetInvites names the open invites of this node's chats, the newest first: who holds one may look for this
// node in the local network, and where nobody has a public address.
func (t *Transport) SetInvites(open []wire.OpenInvite) {
	t.lan.SetInvites(t.reasons.SetInvites(open)) // only those of others: a link names its maker
}

// Expect has the router open a port for a link that is about to be made. invite is nil for a device link.
func (t *Transport) Expect(ctx context.Context, invite ed25519.PublicKey) {
	t.reasons.Expect(ctx, invite)
}

// Seek looks for devices that do not know this one until the context ends, and reports whether this node may do so.
func (t *Transport) Seek(ctx context.Context, meetings []*wire.Meeting) bool {
	return t.reasons.Seek(ctx, meetings)
}

// FindMembers looks for members who know an invite, until the context ends. found may get one several times.
func (t *Transport) FindMembers(ctx context.Context, invite ed25519.PublicKey, found func(*wire.Contact)) {
	foundAt := func(device demes.DeviceID, ways []ma.Multiaddr) { found(contactAt(device, ways)) }
	end := t.reasons.Visit(invite, foundAt)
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

// outside is the transport as an outreach.Node.
type outside struct{ *sleep }

func (o outside) Reach() outreach.Reach { return o.t.reach }

func (o outside) HasOutsideMember() bool {
	here := o.t.reach.Local()
	return slices.ContainsFunc(o.t.allPairs(), func(p *pair) bool { return knownOutside(p.dialer.addresses(), here) })
}

func (o outside) Absent() (out []demes.DeviceID) {
	now := time.Now()
	for _, p := range o.t.allPairs() {
		p.mu.Lock()
		if len(p.links) > 0 {
			p.awaySince = time.Time{}
		} else if p.awaySince.IsZero() {
			p.awaySince = now
		}
		away := !p.awaySince.IsZero() && now.Sub(p.awaySince) >= seekAfter
		p.mu.Unlock()
		if away && !p.dialer.steered().rest && knownOutside(p.dialer.addresses(), o.t.reach.Local()) {
			out = append(out, p.device)
		}
	}
	return out
}

// FoundMember dials a member where its record says. The record of a device that is off stays for
// hours, so a sleeper tries an unchanged one only at its usual times.
func (o outside) FoundMember(device demes.DeviceID, ways []ma.Multiaddr) {
	if p := o.t.pairOf(device); p != nil && (p.dialer.hear(ways) || !o.IsAsleep()) {
		p.dialer.hurry()
	}
}

func (o outside) FoundInviter(id peer.ID, ways []ma.Multiaddr) {
	o.t.host.Peerstore().AddAddrs(id, ways, peerstore.TempAddrTTL)
}

// FoundGuest opens the router for the guest.
func (o outside) FoundGuest(from []ma.Multiaddr) {
	t, guest := o.t, fmt.Sprint(from)
	if _, underWay := t.punching.LoadOrStore(guest, nil); underWay {
		return
	}
	t.spawn(func() {
		defer t.punching.Delete(guest)
		nat.Punch(t.ctx, t.sockets.Send, from)
	})
}

// Settings says whether the DHT and the router may be asked.
func (t *Transport) Settings() demes.NetworkSettings { return t.settings.Get() }

// ChangeSettings keeps the user's choice, and follows it at once.
func (t *Transport) ChangeSettings(c demes.NetworkChange) error {
	if err := t.settings.Change(c); err != nil {
		return err
	}
	t.reach.CheckPort()
	return nil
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

// lanBits is how many leading bits the IPv6 addresses of one local network have in common.
const lanBits = 64

// contactAt names a device with its best addresses first. A stranger gets no relay.
func contactAt(device demes.DeviceID, ways []ma.Multiaddr) *wire.Contact {
	ways = slices.DeleteFunc(slices.Clone(ways), address.Relayed)
	slices.SortStableFunc(ways, func(a, b ma.Multiaddr) int { return cmp.Compare(address.RankOf(a), address.RankOf(b)) })
	contact := &wire.Contact{Device: device[:]}
	for _, way := range ways[:min(len(ways), wire.MaxAddresses)] {
		contact.Addresses = append(contact.Addresses, way.String())
	}
	return contact
}
