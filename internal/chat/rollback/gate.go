package rollback

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Gate applies Decide to one chat on one device.
type Gate struct {
	facts     *session.Facts
	roster    *session.Roster
	peers     *session.Peers
	stateNear func(index uint64) (*ledger.State, error)

	scan      *scan // nil: none is cached
	consent   Proposal
	consents  int
	followers map[demes.AccountID]bool // on a keeper: who was seen with the order of the last proposal
	blockedAt uint64                   // the index of that proposal's first change
}

// NewGate returns the Gate of a chat. stateNear rebuilds the state at an index, or the earliest one after it.
func NewGate(facts *session.Facts, roster *session.Roster, peers *session.Peers, stateNear func(uint64) (*ledger.State, error)) *Gate {
	return &Gate{facts: facts, roster: roster, peers: peers, stateNear: stateNear}
}

// Permit names the changes that a rollback may take back. The zero value permits none.
type Permit struct{ changes []Change }

// CarryOver moves the removals that will be repeated from p.Undone to p.Carried (spec/members.md#removals). Use it only
// for an order with a host over a link: a host that leaves a removal out is replaced, and a leader by mail is not.
func (g *Gate) CarryOver(p Proposal) Proposal { return g.CarryOverAfter(0, p) }

// CarryOverAfter is CarryOver for the removals after an index. By mail, that is for those that only this device has
// settled.
func (g *Gate) CarryOverAfter(index uint64, p Proposal) Proposal {
	undone := p.Undone
	p.Undone = nil
	for _, c := range undone {
		if c.Index > index && g.isRepeated(c) {
			p.Carried = append(p.Carried, c)
		} else {
			p.Undone = append(p.Undone, c)
		}
	}
	return p
}

// isRepeated reports whether a change is a removal that this device has stored beside the log, and whose remover's
// person is online to make it again.
func (g *Gate) isRepeated(c Change) bool {
	isStored := func(r *wire.Removal) bool { return wire.Device(r.GetDevice()) == c.Of.Device }
	if c.Kind == demes.ChangeRole || !slices.ContainsFunc(g.roster.Excluded().GetRemovals(), isStored) {
		return false
	}
	remover := cmp.Or(c.By, c.Of).Account
	repeats := func(d demes.DeviceID) bool {
		return g.facts.State().AccountOf(d) == remover && !g.roster.IsOut(d)
	}
	return repeats(g.facts.Self()) || slices.ContainsFunc(g.peers.ConnectedMembers(), repeats)
}

// Allows reports whether this device may carry out a proposal now, and returns the permit for it. standing is how many
// people are known to have the other order, if that is more than RecordFollowers has seen.
func (g *Gate) Allows(p Proposal, standing int) (permit Permit, isAllowed bool) {
	d := Decider{Consent: g.consent, IsKeeper: g.facts.IsKeeper(), Planted: g.facts.Config().Planted}
	if d.IsKeeper {
		d.Followers, d.People = standing, len(g.facts.State().People())
	}
	if g.hasFollowersFor(p) {
		d.Followers = max(standing, len(g.followers))
	}
	if !Decide(p, d) {
		return Permit{}, false
	}
	return Permit{slices.Concat(p.Undone, p.Carried)}, true
}

// RecordFollowers records on a keeper who is seen with the order of a proposal. They add up for as long as the same
// change blocks it, because most people may never be online together. Call it before Allows.
func (g *Gate) RecordFollowers(p Proposal) {
	if !g.facts.IsKeeper() || len(p.Undone) == 0 {
		return
	}
	if !g.hasFollowersFor(p) {
		g.followers, g.blockedAt = map[demes.AccountID]bool{}, p.Undone[0].Index
	}
	for _, d := range p.With {
		if !g.roster.IsOut(d) {
			g.followers[g.facts.State().AccountOf(d)] = true
		}
	}
}

func (g *Gate) hasFollowersFor(p Proposal) bool {
	return g.followers != nil && len(p.Undone) > 0 && g.blockedAt == p.Undone[0].Index
}

// Limit raises the index of a rollback to the last change that a permit does not name.
func (g *Gate) Limit(to uint64, permit Permit) (uint64, error) {
	changes, err := g.ChangesAfter(to)
	if err != nil {
		return 0, err
	}
	for _, c := range Missing(changes, permit.changes) {
		to = c.Index
	}
	return to, nil
}

// Agree records that the user has read a proposal, and agrees.
func (g *Gate) Agree(p Proposal) {
	g.consent = p
	g.consents++
}

// ConsentCount returns how often the user has agreed in this run.
func (g *Gate) ConsentCount() int { return g.consents }

// Unsettle handles a rollback of the log.
func (g *Gate) Unsettle() { g.scan = nil }

// Close ends the consent, after this device has gone over or the other order is out of sight.
func (g *Gate) Close() { g.consent, g.followers = Proposal{}, nil }
