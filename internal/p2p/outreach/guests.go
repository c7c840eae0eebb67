package outreach

import (
	"crypto/ed25519"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/discovery"
	"github.com/demes-chat/demes/internal/wire"
)

// An invite link lists few members, and none that joined later. So guests and members also find each other by the
// invite's public key (spec/members.md#finding-members).

// maxProxySearchDelay is the maximum backoff between two lookups for the guests of another member, which can go on
// for days.
const maxProxySearchDelay = time.Minute

// memberSearch is a join by this node that searches for any member of the chat.
type memberSearch struct {
	invite ed25519.PublicKey
	found  func(demes.DeviceID, []ma.Multiaddr)
	since  time.Time
}

// SetInvites replaces the list of open invites whose holders this node may search for. The list must be sorted
// newest first. SetInvites retains up to maxInvites invites created by this device, and as many created by other
// members. It returns the public keys of the retained invites of other members.
func (r *Policy) SetInvites(open []wire.OpenInvite) (nearby []ed25519.PublicKey) {
	var own, others []wire.OpenInvite
	for _, i := range open {
		switch {
		case i.Maker == r.self && len(own) < maxInvites:
			own = append(own, i)
		case i.Maker != r.self && len(others) < maxInvites:
			others, nearby = append(others, i), append(nearby, i.Key[:])
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.invites, r.others = own, others
	return nearby
}

// unservedInvites returns the keys of this device's open invites whose holders cannot join through a server.
func (r *Policy) unservedInvites() (keys []ed25519.PublicKey) {
	r.mu.Lock()
	own := r.invites
	r.mu.Unlock()
	for _, i := range own {
		if i.Server.IsZero() || !r.node.IsServerAvailable(i.Server) {
			keys = append(keys, i.Key[:])
		}
	}
	return keys
}

// proxyTargets returns DHT searches for people who were invited by a member that is now offline, so that this node
// can admit them in that member's place. The argument lists the offline members. Expired invites are skipped.
func (r *Policy) proxyTargets(absent []demes.DeviceID) (out []discovery.Target) {
	if r.node.IsAsleep() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, i := range r.others {
		if i.NotAfter > time.Now().UnixMilli() && slices.Contains(absent, i.Maker) {
			out = append(out, discovery.ForGuests(i.Key[:], maxProxySearchDelay, r.node.FoundGuest))
		}
	}
	return out
}

// SearchForMembers starts a DHT search for members of the chat that issued an invite. The search lasts until end
// is called.
func (r *Policy) SearchForMembers(invite ed25519.PublicKey, found func(demes.DeviceID, []ma.Multiaddr)) (end func()) {
	v := &memberSearch{invite, found, time.Now()}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.memberSearches = append(r.memberSearches, v)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.memberSearches = slices.DeleteFunc(r.memberSearches, func(other *memberSearch) bool { return other == v })
	}
}

// memberSearchTargets lists the DHT searches for members of the chats that this node is trying to join, one search
// per invite.
func (r *Policy) memberSearchTargets() (out []discovery.Target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, v := range r.memberSearches {
		// A join attempt first tries the known addresses, for joinSearchDelay.
		if time.Since(v.since) >= joinSearchDelay {
			out = append(out, discovery.ForMembers(v.invite, r.joinBackoffLimit(v.since, eagerSearchDelay), v.found))
		}
	}
	return out
}
