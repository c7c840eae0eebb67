package replication

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Part is the order in one letter. A long order takes several, and a member posts only those that the relays lack. So
// the parts of one order may have different senders (spec/mail.md#letters).
type Part struct {
	From  demes.DeviceID
	Order *wire.Settled
}

// Stranger stands for every sender that is no member here. The entries that add such a device may be in its own letters
// alone, so its parts count as far as they are proven. One id bounds the work that invented senders can cause.
var Stranger = demes.DeviceID{1}

// JoinParts applies the order that consecutive parts add up to, as far as it is proven. Only its last part reveals
// whether all of them are true. So if the log does not grow, it tries again without each sender that has contributed.
func (u *catchUp) JoinParts(parts []Part) {
	_, isHosted := u.hosts.CurrentHost()
	if isHosted || u.facts.Gone() || u.facts.Config().Planted.Has(planted.Disjointed) {
		return
	}
	start, retained := u.facts.State().Head, u.chain
	slices.SortStableFunc(parts, func(a, b Part) int { return cmp.Compare(a.Order.GetFrom(), b.Order.GetFrom()) })
	for _, suspect := range u.joinWithout(parts, demes.DeviceID{}) {
		if u.facts.State().Head == start {
			u.joinWithout(parts, suspect)
		}
	}
	u.chain = retained // it may have entries whose letters are gone
}

// hasPartsOf reports whether the chain has entries from a sender, so that its next part would extend them.
func (u *catchUp) hasPartsOf(from demes.DeviceID) bool {
	w := u.chain
	return w != nil && w.from == from && w.base == u.facts.State().Head && w.head != w.base
}

// joinWithout extends a new chain by the sorted parts of all senders but one, up to the first gap or error. It returns
// the senders whose parts it has used.
func (u *catchUp) joinWithout(parts []Part, excluded demes.DeviceID) (used []demes.DeviceID) {
	w := u.newChain(demes.DeviceID{})
	for _, p := range parts {
		next := w.head.Index + 1
		hasNext := p.Order.GetFrom() <= next && next < p.Order.GetFrom()+uint64(len(p.Order.GetEntries()))
		if !hasNext || p.Order.GetFrom() == 0 || p.From == excluded {
			continue
		}
		if !slices.Contains(used, p.From) {
			used = append(used, p.From)
		}
		w.from, u.chain = p.From, w
		trusted := u.signed
		err := u.extendByLetter(p.From, p.Order, u.verifySignedHead(p.Order.GetSigned()))
		if p.From == Stranger {
			u.signed = trusted
		}
		if err != nil || u.facts.Gone() {
			break
		}
	}
	return used
}
