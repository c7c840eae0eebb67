package server

import (
	"iter"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Any keeper can name any origin. Its offer counts only once that origin has answered for it (spec/server.md#the-proof).

// claim is an offer that waits for its proof. It is not persisted: the next link repeats it.
type claim struct {
	offer     *wire.ServerOffer
	hasFailed bool // the last check of its origin
}

// hold keeps a keeper's newest offer until its origin is checked.
func (o *Offers) hold(keeper demes.DeviceID, m *wire.ServerOffer) {
	last := o.claims[keeper]
	o.claims[keeper] = claim{offer: m, hasFailed: last.hasFailed && last.offer.GetOrigin() == m.GetOrigin()}
}

// Claims yields the linked keepers that have yet to prove an origin, each with that origin.
func (o *Offers) Claims() iter.Seq2[demes.DeviceID, string] {
	return func(yield func(demes.DeviceID, string) bool) {
		for d := range o.claims {
			if origin := o.claimOf(d); origin != "" && !yield(d, origin) {
				return
			}
		}
	}
}

func (o *Offers) claimOf(keeper demes.DeviceID) string {
	if o.facts.State().Keepers[keeper] == nil || !o.peers.IsConnected(keeper) {
		return ""
	}
	return o.claims[keeper].offer.GetOrigin()
}

// FailedClaimOf returns the origin that has not answered for a linked keeper, or "".
func (o *Offers) FailedClaimOf(keeper demes.DeviceID) string {
	if !o.claims[keeper].hasFailed {
		return ""
	}
	return o.claimOf(keeper)
}

// Refute records that an origin has not answered for a keeper.
func (o *Offers) Refute(keeper demes.DeviceID, origin string) {
	if held := o.claims[keeper]; held.offer.GetOrigin() == origin && !held.hasFailed {
		held.hasFailed = true
		o.claims[keeper] = held
		o.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// Prove records that an origin has answered for a keeper, and so for no other. It applies the offer that has waited
// for that, and returns it. It returns nil if there is none.
func (o *Offers) Prove(keeper demes.DeviceID, origin string) *wire.ServerOffer {
	m := o.claims[keeper].offer
	if m.GetOrigin() != origin || o.facts.State().Keepers[keeper] == nil {
		return nil
	}
	delete(o.claims, keeper)
	for d, other := range o.all {
		if other.Origin == origin {
			other.IsProved, other.isCurrent, other.isDue = false, false, false
			o.all[d] = other
		}
	}
	o.apply(keeper, m)
	return m
}
