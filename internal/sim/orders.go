package sim

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// A liar with a vote is in two majorities, so it can get two orders settled. Even then the orders part only where it
// has had a vote (S1), and a head goes back only if they have parted (S8).

// orders is what all nodes have settled.
type orders struct {
	hashes   map[[2]uint64]demes.Hash        // (line, index) → the first running hash there
	councils map[demes.Head][]demes.DeviceID // the voters at each head at which a turn has ended
	forks    map[uint64]uint64               // line → the lowest index with two hashes
	liars    map[demes.DeviceID]bool         // who has lied by mail or in a frame; empty: a test has not said who
}

func newOrders() orders {
	return orders{
		hashes: map[[2]uint64]demes.Hash{}, councils: map[demes.Head][]demes.DeviceID{}, forks: map[uint64]uint64{}, liars: map[demes.DeviceID]bool{},
	}
}

// checkOneOrder compares an entry that a node has settled with those of the others (S1).
func (c *checker) checkOneOrder(n *Node, s journal.Entry) {
	o, at := &c.orders, [2]uint64{s.Line, s.Index}
	have, was := o.hashes[at]
	switch {
	case c.misled[n]: // what the host told it may be false for a moment; in the end all logs are compared
	case !was:
		o.hashes[at] = s.Hash
	case have == s.Hash || o.hasForked(s.Line, s.Index):
	case c.lied && o.liarVotedAt(s.Line, s.Index-1):
		o.forks[s.Line] = s.Index
	default:
		c.broke(S1, "%s settled %d:%d as %s, another as %s", n.Name, s.Line, s.Index, s.Hash.String()[:8], have.String()[:8])
	}
}

// hasForked reports whether a line has two orders at an index or before.
func (o *orders) hasForked(line, index uint64) bool {
	fork, has := o.forks[line]
	return has && fork <= index
}

// liarVotedAt reports whether a liar may have been a voter at an index of a line.
func (o *orders) liarVotedAt(line, index uint64) bool {
	voters, isKnown := o.councils[demes.Head{Line: line, Index: index, Hash: o.hashes[[2]uint64{line, index}]}]
	return !isKnown || len(o.liars) == 0 || slices.ContainsFunc(voters, func(d demes.DeviceID) bool { return o.liars[d] })
}

// checkHeadKept checks that a node's head is not below its last one in that line (S8).
func (c *checker) checkHeadKept(n *Node, last demes.Head) {
	state := n.chat.Facts().State()
	c.orders.councils[state.Head] = state.Council
	wentBack := state.Head.Line == last.Line && state.Head.Index < last.Index
	_, hasTwoOrders := c.orders.forks[last.Line]
	if wentBack && !hasTwoOrders && !c.misled[n] {
		c.broke(S8, "the head of %s went from %s back to %s", n.Name, last, state.Head)
	}
}
