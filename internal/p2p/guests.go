package p2p

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/discovery"
	"github.com/demes-chat/demes/internal/wire"
)

// A link names few members, and none that came later. So guests and members also find each other by the
// invite's public key (docs/protocol.md#finding-members).

// standInMost is the longest pause between two looks for the guests of another member, which go on for days.
const standInMost = time.Minute

// visit is a join of this node that looks for any member.
type visit struct {
	invite ed25519.PublicKey
	found  func(demes.DeviceID, []ma.Multiaddr)
	since  time.Time
}

// SetInvites names the open invites of this node's chats, the newest first: who holds one may look for this
// node in the local network, and where nobody has a public address.
func (t *Transport) SetInvites(open []wire.OpenInvite) {
	var own, nearby []ed25519.PublicKey
	var others []wire.OpenInvite
	for _, i := range open {
		switch {
		case i.Maker == t.self && len(own) < maxInvites:
			own = append(own, i.Key[:])
		case i.Maker != t.self && len(others) < maxInvites:
			others, nearby = append(others, i), append(nearby, i.Key[:])
		}
	}
	t.reasons.mu.Lock()
	t.reasons.invites, t.reasons.others = own, others
	t.reasons.mu.Unlock()
	t.lan.SetInvites(nearby) // the maker is in its link
}

// standIns lists the searches for the guests of members who are absent. The DHT is asked for these members anyway.
func (r *reasons) standIns(absent []*pair) (out []discovery.Target) {
	if r.t.sleep.IsAsleep() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, i := range r.others {
		if i.NotAfter > time.Now().UnixMilli() && slices.ContainsFunc(absent, func(p *pair) bool { return p.device == i.Maker }) {
			out = append(out, discovery.ForGuests(i.Key[:], standInMost, r.t.letIn))
		}
	}
	return out
}

// FindMembers looks for members who know an invite, until the context ends. found may get one several times.
func (t *Transport) FindMembers(ctx context.Context, invite ed25519.PublicKey, found func(*wire.Contact)) {
	v := &visit{invite: invite, since: time.Now(), found: func(device demes.DeviceID, ways []ma.Multiaddr) { found(contactAt(device, ways)) }}
	r := t.reasons
	r.mu.Lock()
	r.visits = append(r.visits, v)
	r.mu.Unlock()
	t.spawn(func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(t.ctx, cancel)()
		t.lan.FindMembers(ctx, invite, func(id peer.ID, ways []ma.Multiaddr) {
			if device, err := deviceOf(id); err == nil {
				v.found(device, ways)
			}
		})
		<-ctx.Done()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.visits = slices.DeleteFunc(r.visits, func(other *visit) bool { return other == v })
	})
}

// stuckVisits lists the searches for any member, of joins that have not ended at once.
func (r *reasons) stuckVisits() (out []discovery.Target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, v := range r.visits {
		if time.Since(v.since) >= joinAfter {
			out = append(out, discovery.ForMembers(v.invite, r.joinPause(v.since, awaitSoon), v.found))
		}
	}
	return out
}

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
