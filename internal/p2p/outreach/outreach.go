// Package outreach decides when port mapping and the BitTorrent DHT are used, and which devices are searched for.
// Both require a reason and the user's consent.
package outreach

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/discovery"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueLinks is the profile key under which the latest invite links are stored as JSON, at most maxInviteLinks.
var valueLinks = storekey.NewProfile("invite addresses", storekey.OfDevice, storekey.KeptOnRestore)

const (
	// joinSearchDelay is how long a join tries its known addresses before the DHT is used.
	joinSearchDelay = 2 * time.Second
	// maxMemberSearchDelay is the maximum backoff between two DHT lookups of a member.
	maxMemberSearchDelay = 5 * time.Minute
	// maxRecentSearchDelay is the same for a member that has left recently, and may be on its way home.
	maxRecentSearchDelay = time.Minute
	// maxSleepSearchDelay is the maximum backoff between two DHT lookups while this node sleeps.
	maxSleepSearchDelay = 20 * time.Minute
	// maxGuestSearchDelay is the maximum backoff between two lookups for the holder of an invite, who is actively
	// waiting. Most guests arrive right after an invite link was created or shown, so during guestWindow the maximum
	// is eagerSearchDelay.
	maxGuestSearchDelay = 30 * time.Second
	eagerSearchDelay    = 4 * time.Second
	// maxJoinSearchDelay is the maximum backoff for a join that has waited longer than guestWindow, and may wait for
	// days.
	maxJoinSearchDelay = time.Minute
	// maxInvites bounds the invites whose holders are searched for, the newest first.
	maxInvites = 4
	// guestWindow is how long a new invite or device link alone keeps the port mapped. A device link is valid that
	// long, and an invite is among the open ones much sooner.
	guestWindow = 10 * time.Minute
	// mappingTimeout is how long the creation of an invite link waits for a port mapping.
	mappingTimeout = 4 * time.Second
	maxInviteLinks = 4 * maxInvites
)

// Reach reports how the node is reachable. nat.Reach implements it.
type Reach interface {
	AlwaysReachable() bool
	Addresses() []string
	OpenAddresses() []ma.Multiaddr
	CheckPort()
	MappingAttempted() <-chan struct{}
}

// Node is the local node, on whose behalf devices are searched for.
type Node interface {
	IsAsleep() bool
	// IsIdle reports whether the node sleeps and has no peer to dial.
	IsIdle() bool
	Reach() Reach
	// HasOutsideMember reports whether any member is, or may be, outside the local network.
	HasOutsideMember() bool
	// Absent lists the members that have been disconnected for a while, in a stable order and the most needed first.
	Absent() []demes.DeviceID
	// IsServerAvailable reports whether guests can join through a keeper.
	IsServerAvailable(demes.DeviceID) bool
	// HasLeftRecently reports whether an absent member was connected within the last hours.
	HasLeftRecently(demes.DeviceID) bool

	// FoundMember, FoundInviter and FoundGuest receive the addresses that a search has found: of an absent member, of
	// a device to which this node sends a join request, and of the holder of an invite.
	FoundMember(demes.DeviceID, []ma.Multiaddr)
	FoundInviter(peer.ID, []ma.Multiaddr)
	FoundGuest([]ma.Multiaddr)
}

// Policy tracks the reasons for port mapping and DHT searches. Without a reason, neither is used.
type Policy struct {
	self     demes.DeviceID
	node     Node
	settings *Settings
	log      *slog.Logger

	mu             sync.Mutex
	invites        []wire.OpenInvite // open invites created by this device
	others         []wire.OpenInvite // of other members
	links          []inviteLink      // the newest last
	expected       time.Time         // when the last invite or device link was created
	waiting        bool              // nobody has joined since
	joins          []pendingJoin
	memberSearches []*memberSearch
}

// inviteLink records the best address in the link of an invite.
type inviteLink struct {
	Key     ed25519.PublicKey `json:"key"`
	Address string            `json:"address"`
}

// pendingJoin is a device to which this node wants to send a join request.
type pendingJoin struct {
	*wire.Rendezvous
	since time.Time
}

// New returns a Policy, which decides when to use port mapping and the DHT. It loads from storage the addresses
// that this node has put into recent invite links.
func New(self demes.DeviceID, node Node, s *Settings, log *slog.Logger) *Policy {
	r := &Policy{self: self, node: node, settings: s, log: log}
	if raw, err := s.values.Value(valueLinks); err != nil || json.Unmarshal(raw, &r.links) != nil {
		r.links = nil // then the holders of all invites are searched for
	}
	return r
}

// WantsPortMapping reports whether a port should be mapped at the router. The user must allow it, and there must
// be a reason: an open invite, a recently created invite or device-pairing link, or a member that may be in
// another network.
func (r *Policy) WantsPortMapping() bool {
	if !r.settings.Get().PortMapping {
		return false
	}
	r.mu.Lock()
	isExpecting := time.Since(r.expected) < guestWindow
	r.mu.Unlock()
	return isExpecting || len(r.unservedInvites()) > 0 || r.node.HasOutsideMember()
}

// PortMappingPaused reports whether port mapping requests to the router should be withheld to save power. The
// result is true while this node is in low-power mode, has no peer to dial and expects no invitee. An existing
// mapping lasts until its lease ends.
func (r *Policy) PortMappingPaused() bool { return r.node.IsIdle() && !r.expectsGuest() }

// expectsGuest reports whether an invitee is likely to connect soon. The result is true if an invite link or
// device-pairing link was created within the last guestWindow, and nobody has joined since.
func (r *Policy) expectsGuest() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.waiting && timing.Elapsed(r.expected) < guestWindow
}

// RecordGuestJoined records that a device has joined since the last invite link was created.
func (r *Policy) RecordGuestJoined() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting = false
}

// DHTTargets lists the devices and invite holders to search for in the DHT, the most urgent first. It is empty if
// the DHT is disabled.
func (r *Policy) DHTTargets() (out []discovery.Target) {
	if !r.settings.Get().DHT {
		return nil
	}
	out = append(r.joinTargets(), r.memberSearchTargets()...)
	if !r.settings.Get().PortMapping || r.HasAttemptedMapping() { // port mapping is tried first
		for _, key := range r.unreachableInvites() {
			out = append(out, discovery.Target{Own: r.self[:], Other: key, MaxDelay: r.guestSearchDelay(), Found: r.node.FoundGuest})
		}
	}
	absent := r.node.Absent()
	out = append(out, r.proxyTargets(absent)...)
	for _, device := range absent {
		out = append(out, r.memberTarget(device))
	}
	return out
}

// memberTarget returns the search for an absent member.
func (r *Policy) memberTarget(device demes.DeviceID) discovery.Target {
	t := discovery.Target{
		Own: r.self[:], Other: device[:], Device: device, Priority: discovery.Absent, MaxDelay: maxMemberSearchDelay,
		Found: func(addrs []ma.Multiaddr) { r.node.FoundMember(device, addrs) },
	}
	switch {
	case r.node.IsAsleep():
		t.MaxDelay, t.Passive = maxSleepSearchDelay, true
	case r.node.HasLeftRecently(device):
		t.MaxDelay, t.Priority = maxRecentSearchDelay, discovery.Recent
	}
	return t
}

// guestSearchDelay returns the maximum backoff between DHT lookups for invitees. It is shorter right after an
// invite link was created.
func (r *Policy) guestSearchDelay() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if timing.Elapsed(r.expected) < guestWindow {
		return eagerSearchDelay
	}
	return maxGuestSearchDelay
}

// joinBackoffLimit returns the maximum delay between DHT lookups for an attempt to join a chat, given when the
// attempt began. Recent attempts get initialLimit. Older attempts get a higher limit, especially in low-power
// mode.
func (r *Policy) joinBackoffLimit(since time.Time, initialLimit time.Duration) time.Duration {
	switch {
	case time.Since(since) < guestWindow:
		return initialLimit
	case r.node.IsAsleep():
		return maxSleepSearchDelay
	}
	return max(initialLimit, maxJoinSearchDelay)
}

// joinTargets lists the devices to look up in the DHT so that this node can ask them to let it join a chat.
func (r *Policy) joinTargets() (out []discovery.Target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, j := range r.joins {
		id, err := libhost.PeerID(j.Device)
		// A join attempt first tries the known addresses, for joinSearchDelay.
		if err != nil || time.Since(j.since) < joinSearchDelay {
			continue
		}
		out = append(out, discovery.Target{
			Secret: j.Secret, Own: j.As, Other: j.Device[:], Device: j.Device, MaxDelay: r.joinBackoffLimit(j.since, j.MaxInterval),
			Found: func(addrs []ma.Multiaddr) { r.node.FoundInviter(id, addrs) },
		})
	}
	return out
}

// unreachableInvites lists this node's open invites whose holders may be unable to dial it, because the address in
// the invite link is not known to work. This node must search for those holders in the DHT.
func (r *Policy) unreachableInvites() []ed25519.PublicKey {
	if r.node.Reach().AlwaysReachable() || r.node.IsAsleep() && !r.expectsGuest() {
		return nil
	}
	doors := r.node.Reach().OpenAddresses()
	isDoor := func(text string) bool {
		return slices.ContainsFunc(doors, func(door ma.Multiaddr) bool { return door.String() == text })
	}
	invites := r.unservedInvites()
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(invites, func(key ed25519.PublicKey) bool {
		shown := slices.DeleteFunc(slices.Clone(r.links), func(l inviteLink) bool { return !l.Key.Equal(key) }) // each link has the address of the day it was shown
		return len(shown) > 0 && !slices.ContainsFunc(shown, func(l inviteLink) bool { return !isDoor(l.Address) })
	})
}

// AwaitsGuests reports whether this node has an open invite whose holder may be unable to dial it, and must
// therefore be searched for in the DHT.
func (r *Policy) AwaitsGuests() bool { return len(r.unreachableInvites()) > 0 }

// IsSearchingFor reports whether a device's address is being looked up in the DHT for a pending join request.
func (r *Policy) IsSearchingFor(device demes.DeviceID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.settings.Get().DHT && slices.ContainsFunc(r.joins, func(j pendingJoin) bool { return j.Device == device })
}

// ExpectGuest prepares this node to be dialled by an invitee; call it before creating the invite link. It waits up
// to mappingTimeout for a port mapping, and then records the best address that the link will contain. invite is
// the invite's public key, or nil if the link pairs a new device with the account.
func (r *Policy) ExpectGuest(ctx context.Context, invite ed25519.PublicKey) {
	r.mu.Lock()
	r.expected, r.waiting = time.Now(), true
	r.mu.Unlock()
	if r.settings.Get().PortMapping {
		r.node.Reach().CheckPort()
		select {
		case <-r.node.Reach().MappingAttempted():
		case <-time.After(mappingTimeout):
		case <-ctx.Done():
		}
	}
	if addresses := r.node.Reach().Addresses(); invite != nil && len(addresses) > 0 {
		r.recordLink(inviteLink{invite, addresses[0]})
	}
}

// recordLink persists which of this node's addresses was put into an invite link. Duplicates are skipped, and only
// the latest maxInviteLinks records are retained.
func (r *Policy) recordLink(link inviteLink) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.links, func(l inviteLink) bool { return l.Key.Equal(link.Key) && l.Address == link.Address }) {
		return
	}
	r.links = append(r.links[max(0, len(r.links)+1-maxInviteLinks):], link)
	raw, _ := json.Marshal(r.links) // never fails
	if err := r.settings.values.SetValue(valueLinks, raw); err != nil {
		r.log.Debug("the address of a link was not saved", "err", err)
	}
}

// SearchForDevices starts DHT searches for the addresses of the given devices, so that this node can ask them to
// let it join a chat. The searches last until ctx ends. It reports whether the DHT is enabled.
func (r *Policy) SearchForDevices(ctx context.Context, meetings []*wire.Rendezvous) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range meetings {
		r.joins = append(r.joins, pendingJoin{m, time.Now()})
	}
	context.AfterFunc(ctx, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.joins = slices.DeleteFunc(r.joins, func(j pendingJoin) bool { return slices.Contains(meetings, j.Rendezvous) })
	})
	return r.settings.Get().DHT
}

// HasAttemptedMapping reports whether the first port mapping attempt has finished, successfully or not.
func (r *Policy) HasAttemptedMapping() bool {
	select {
	case <-r.node.Reach().MappingAttempted():
		return true
	default:
		return false
	}
}
