package mailbox

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Each letter has a hash of the revocations that concern the chat, and the revocations themselves until every reader
// has named the same hash (spec/members.md#letters). The caller applies those of others before it calls Step.

// revocations selects, of all that this device knows, those of the members' accounts.
type revocations struct {
	all      []*wire.Revocation
	relevant []*wire.Revocation
	hash     []byte // of relevant, in any order; nil: there are none
	epoch    uint64 // for which they were selected
	isStale  bool
}

// SetRevocations sets all revocations that this device knows, in the order in which it learned them.
func (m *Mailbox) SetRevocations(all []*wire.Revocation) {
	m.revocations.all, m.revocations.isStale = all, true
}

// update selects the revocations again if they or the members have changed. If there are too many for a letter, it
// drops those of devices outside the chat first, and then the oldest.
func (v *revocations) update(state *ledger.State) {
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
func (v *revocations) of(d demes.DeviceID) []*wire.Revocation {
	return slices.DeleteFunc(slices.Clone(v.all), func(one *wire.Revocation) bool { return revokedBy(one).Device != d })
}

// areUnconfirmedBy reports whether a device may lack one of the revocations.
func (v *revocations) areUnconfirmedBy(r *recipient) bool {
	return v.hash != nil && !bytes.Equal(r.Revoked, v.hash)
}

func revokedBy(one *wire.Revocation) wire.AccountDevice { return wire.Certified(one.GetRevoked()) }

// reviewRevocations makes a letter due at once if there is a new revocation. Readers will ignore the revoked device's
// letters, so what these carried is posted again.
func (m *Mailbox) reviewRevocations() {
	k := &m.stored
	m.revocations.update(m.facts.State())
	if m.read && !bytes.Equal(k.Revoked, m.revocations.hash) {
		k.Revoked, k.OwesLetter = m.revocations.hash, true
		m.repostUnacknowledged()
	}
}

// unconfirmedRevocations returns the revocations for the next letter.
func (m *Mailbox) unconfirmedRevocations() []*wire.Revocation {
	if m.facts.Config().Planted.Has(planted.Discreet) {
		return nil
	}
	for _, r := range m.stored.Recipients {
		if !r.KnowsOut && m.revocations.areUnconfirmedBy(r) {
			return m.revocations.relevant
		}
	}
	return nil
}

// HasUnpostedRevocations reports whether a reader may lack one of the given revocations, and the relays do too. all is
// as for SetRevocations, which may not have been called with the newest yet.
func (m *Mailbox) HasUnpostedRevocations(all []*wire.Revocation) bool {
	current := revocations{all: all, isStale: true}
	current.update(m.facts.State())
	if !m.IsOn() || bytes.Equal(current.hash, m.stored.RevokedPosted) {
		return false
	}
	for d, r := range m.stored.Recipients {
		isRevoked := len(current.of(d)) > 0
		if !isRevoked && !r.KnowsOut && current.areUnconfirmedBy(r) {
			return true
		}
	}
	return false
}
