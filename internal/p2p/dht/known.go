package dht

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

const (
	// maxKnown bounds the nodes that are remembered as a way in: one for each beginning of an id.
	maxKnown = 64
	// maxTargets bounds the records whose holders are remembered.
	maxTargets = 128
	// leastKnown is below how many known nodes the client asks for more, at most every
	// widenAgain: a walk that begins at few often ends among silent ones.
	leastKnown = maxKnown / 2
	widenAgain = time.Minute
	// widenQuestions is how many questions that takes.
	widenQuestions = 32
	// maxEntries bounds the entry nodes that are asked, and entryNodes what is taken from each.
	maxEntries = 16
	entryNodes = 16
	// enterAgain is how long the answers of the entry nodes are used: they serve everybody.
	enterAgain = 10 * time.Second
)

// known is the nodes at which walks begin.
type known struct {
	spread  [maxKnown]krpc.Node // by the first bits of their ids; only verified ones
	targets []holders           // the latest last
	widened time.Time
}

// holders were closest to a target at the last walk. They are asked first at the next: a record
// that is looked for again and again costs some packets each time, and not a hundred.
type holders struct {
	of    krpc.ID
	nodes []krpc.Node
}

func (k *known) place(id krpc.ID) *krpc.Node { return &k.spread[int(id[0])*maxKnown/256] }

// learn remembers who has answered in a walk, and forgets who has not.
func (k *known) learn(w *walk) {
	for _, n := range w.nodes {
		switch place := k.place(n.ID); {
		case n.state == answered && n.rank == trusted:
			*place = n.Node
		case n.state == failed && place.At == n.At:
			*place = krpc.Node{}
		}
	}
	last := holders{of: w.to}
	for _, n := range w.holders() {
		last.nodes = append(last.nodes, n.Node)
	}
	k.targets = slices.DeleteFunc(k.targets, func(h holders) bool { return h.of == w.to })
	k.targets = append(k.targets[max(0, len(k.targets)+1-maxTargets):], last)
}

func (k *known) all() []krpc.Node {
	return slices.DeleteFunc(slices.Clone(k.spread[:]), func(n krpc.Node) bool { return !n.At.IsValid() })
}

// closeTo lists where the shortest way to a target begins.
func (k *known) closeTo(to krpc.ID) []krpc.Node {
	nodes := k.all()
	if i := slices.IndexFunc(k.targets, func(h holders) bool { return h.of == to }); i >= 0 {
		return slices.Concat(k.targets[i].nodes, nodes)
	}
	return nodes
}

// farFrom lists where a stranger's way to a target may begin.
func (k *known) farFrom(to krpc.ID) []krpc.Node {
	nodes := slices.SortedFunc(slices.Values(k.all()), func(a, b krpc.Node) int { return to.Compare(a.ID, b.ID) })
	return nodes[len(nodes)/2:]
}

// widen asks the known nodes for others in all parts of the DHT, if there are few.
func (c *Client) widen(ctx context.Context) {
	c.mu.Lock()
	nodes := c.known.all()
	due := len(nodes) > 0 && len(nodes) < leastKnown && time.Since(c.known.widened) >= widenAgain
	if due {
		c.known.widened = time.Now()
	}
	c.mu.Unlock()
	if !due {
		return
	}
	b := c.newBatch(widenQuestions)
	defer b.end()
	for i := range min(widenQuestions, copies*len(nodes)) {
		part := krpc.ID{byte(i * 256 / widenQuestions * 5)} // odd steps reach all parts, in a mixed order
		b.ask(ctx, nodes[i%len(nodes)].At, "find_node", krpc.Dict{"target": string(part[:])})
	}
	answers := b.collect(ctx, 2*slowAfter)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range answers {
		for _, n := range a.nodes(copies) {
			if place := c.known.place(n.ID); a.from.Verified() && n.Verified() && !place.At.IsValid() {
				*place = n
			}
		}
	}
}

// Known returns the nodes at which walks begin, for Know at the next start.
func (c *Client) Known() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return []byte(krpc.PutNodes(c.known.all()))
}

// Know takes what Known returned. A node that was damaged is left out, since its id does not
// fit its address.
func (c *Client) Know(saved []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range krpc.ReadNodes(string(saved), maxKnown) {
		if n.Verified() {
			*c.known.place(n.ID) = n
		}
	}
}

// entry is the way into the DHT for who knows nobody.
type entry struct {
	resolve func(context.Context) []netip.AddrPort
	turn    chan struct{} // who has filled it owns the fields below
	nodes   []krpc.Node
	asked   time.Time
}

// enter asks the entry nodes for other nodes. It uses find_node, because some of them answer
// nothing else.
func (c *Client) enter(ctx context.Context) []krpc.Node {
	e := &c.entry
	select {
	case e.turn <- struct{}{}:
		defer func() { <-e.turn }()
	case <-ctx.Done():
		return nil
	}
	if ctx.Err() != nil || len(e.nodes) > 0 && time.Since(e.asked) < enterAgain {
		return e.nodes
	}
	entries := e.resolve(ctx)
	b := c.newBatch(maxEntries)
	defer b.end()
	for _, at := range entries[:min(len(entries), maxEntries)] {
		b.ask(ctx, at, "find_node", krpc.Dict{"target": string(c.self[:])})
	}
	e.nodes, e.asked = nil, time.Now()
	for _, a := range b.collect(ctx, answerTime) {
		named := a.nodes(entryNodes)
		if a.body != nil && len(named) < copies {
			named = append(named, a.from) // in a small network, it is needed itself
		}
		e.nodes = append(e.nodes, named...)
	}
	return e.nodes
}
