package mailbox

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Each letter has a hash of the revocations that concern the chat, and the revocations themselves until every reader
// has named the same hash (spec/mail.md#letters). The caller applies those of others before it calls Step.

// Revocations selects, of all that this device knows, those of the members' accounts.
//
// Invariant: after update, relevant has at most wire.MaxNews of all, and hash is theirs.
type Revocations struct {
	all      []*wire.Revocation
	relevant []*wire.Revocation
	hash     []byte // of relevant, in any order; nil: there are none
	epoch    uint64 // for which they were selected
	isStale  bool
}

// update selects the revocations again if they or the members have changed. If there are too many for a letter, it
// drops those of devices outside the chat first, and then the oldest.
func (v *Revocations) update(state *ledger.State) {
	if !v.isStale && v.epoch == state.Epoch {
		return
	}
	v.isStale, v.epoch, v.hash = false, state.Epoch, nil
	v.relevant = slices.DeleteFunc(slices.Clone(v.all), func(one *wire.Revocation) bool { return state.DevicesOf(revokedBy(one).Account) == 0 })
	if len(v.relevant) > wire.MaxNews {
		v.relevant = slices.DeleteFunc(v.relevant, func(one *wire.Revocation) bool { return state.Members[revokedBy(one).Device] == nil })
		v.relevant = v.relevant[max(0, len(v.relevant)-wire.MaxNews):]
	}
	var names [][]byte
	for _, one := range v.relevant {
		who := revokedBy(one)
		names = append(names, slices.Concat(who.Account[:], who.Device[:]))
	}
	if len(names) > 0 {
		slices.SortFunc(names, bytes.Compare)
		sum := demes.Sum(slices.CompactFunc(names, bytes.Equal)...)
		v.hash = sum[:]
	}
}

// of returns the revocations of one device.
func (v *Revocations) of(d demes.DeviceID) []*wire.Revocation {
	return slices.DeleteFunc(slices.Clone(v.all), func(one *wire.Revocation) bool { return revokedBy(one).Device != d })
}

// areUnconfirmedBy reports whether a device may lack one of the revocations.
func (v *Revocations) areUnconfirmedBy(r *recipient) bool {
	return v.hash != nil && !bytes.Equal(r.Revoked, v.hash)
}

func revokedBy(one *wire.Revocation) wire.AccountDevice { return wire.Certified(one.GetRevoked()) }

// Set sets all revocations that this device knows, in the order in which it learned them.
func (v *Revocations) Set(all []*wire.Revocation) { v.all, v.isStale = all, true }
