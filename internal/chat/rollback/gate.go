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

	scan      *Collector // the changes after scanFrom, up to scanEnd; nil: none is cached
	scanFrom  uint64
	scanEnd   uint64
	consent   Proposal
	consents  int
	allowed   []Change                 // those of the last proposal that was allowed
	followers map[demes.AccountID]bool // on a keeper: who was seen with the order of the last proposal
	blockedAt uint64                   // the index of that proposal's first change
}

// NewGate returns the Gate of a chat. stateNear rebuilds the state at an index, or the earliest one after it.
func NewGate(facts *session.Facts, roster *session.Roster, peers *session.Peers, stateNear func(uint64) (*ledger.State, error)) *Gate {
	return &Gate{facts: facts, roster: roster, peers: peers, stateNear: stateNear}
}

// ChangesAfter returns the changes in the stored log after an index, oldest first. The caller must not modify them.
func (g *Gate) ChangesAfter(index uint64) []Change {
	if index >= g.facts.Log().Durable() {
		return nil
	}
	if g.scan == nil || index < g.scanFrom {
		state, err := g.stateNear(index)
		if err != nil {
			return nil // the rollback needs that state too, and fails
		}
		g.scan, g.scanFrom, g.scanEnd = NewCollector(state), index, state.Head.Index
	}
	for g.scanEnd < g.facts.Log().Durable() {
		entries, _ := g.facts.Store().Settled(g.facts.ChatID(), g.scanEnd+1, wire.MaxBatch) // an error ends the chat
		if len(entries) == 0 {
			break
		}
		for i := range entries {
			g.scan.Add(&entries[i])
		}
		g.scanEnd = entries[len(entries)-1].Index
	}
	first := slices.IndexFunc(g.scan.Changes, func(c Change) bool { return c.Index > index })
	if first < 0 {
		return nil
	}
	return slices.Clip(g.scan.Changes[first:])
}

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
	isStored := func(r *wire.Removal) bool { return wire.Device(r.GetDevice()) == c.Device }
	if c.View.Kind == demes.ChangeRole || !slices.ContainsFunc(g.roster.Excluded().GetRemovals(), isStored) {
		return false
	}
	remover := cmp.Or(c.View.By, c.View.Member).Account
	repeats := func(d demes.DeviceID) bool {
		return g.facts.State().AccountOf(d).String() == remover && !g.roster.IsOut(d)
	}
	return repeats(g.facts.Self()) || slices.ContainsFunc(g.peers.ConnectedMembers(), repeats)
}

// Allows reports whether this device may carry out a proposal now. standing is how many people are known to have the
// other order, if that is more than its devices show.
func (g *Gate) Allows(p Proposal, standing int) bool {
	d := Decider{Consent: g.consent, IsKeeper: g.facts.IsKeeper(), Planted: g.facts.Config().Planted}
	if d.IsKeeper {
		d.Followers, d.People = max(standing, g.countFollowers(p)), len(g.facts.State().People())
	}
	if !Decide(p, d) {
		return false
	}
	g.allowed = slices.Concat(p.Undone, p.Carried)
	return true
}

// countFollowers returns how many people were seen with the other order since the same change began to block it. Most
// people may never be online together.
func (g *Gate) countFollowers(p Proposal) int {
	if len(p.Undone) == 0 {
		return 0
	}
	if g.followers == nil || g.blockedAt != p.Undone[0].Index {
		g.followers, g.blockedAt = map[demes.AccountID]bool{}, p.Undone[0].Index
	}
	for _, d := range p.With {
		if !g.roster.IsOut(d) {
			g.followers[g.facts.State().AccountOf(d)] = true
		}
	}
	return len(g.followers)
}

// Limit raises the index of a rollback to the last change that no allowed proposal has named.
func (g *Gate) Limit(to uint64) uint64 {
	for _, c := range Missing(g.ChangesAfter(to), g.allowed) {
		to = c.Index
	}
	return to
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
func (g *Gate) Close() { g.consent, g.allowed, g.followers = Proposal{}, nil, nil }
