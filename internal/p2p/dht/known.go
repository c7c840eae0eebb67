package dht

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

const (
	// maxKnown bounds the cached starting nodes: one for each id prefix.
	maxKnown = 64
	// maxTargets bounds the records whose holders are cached.
	maxTargets = 128
	// With fewer than minKnown cached nodes the client queries for more, at most once per refillInterval: a lookup
	// that starts at few nodes often ends among unresponsive ones.
	minKnown       = maxKnown / 2
	refillInterval = time.Minute
	// refillQueries is the maximum number of queries for one refill.
	refillQueries = 32
	// maxEntries bounds the bootstrap nodes that are queried, and maxNodesPerEntry the nodes accepted from each.
	maxEntries       = 16
	maxNodesPerEntry = 16
	// bootstrapTTL is how long the responses of the bootstrap nodes are cached, since those nodes serve the whole
	// network.
	bootstrapTTL = 10 * time.Second
)

// nodeCache holds the DHT nodes at which lookups start.
type nodeCache struct {
	spread     [maxKnown]krpc.Node // by the first bits of their ids; only verified ones
	targets    []holders           // the latest last
	refilledAt time.Time
}

// holders lists the nodes that were closest to a target in its last lookup. The next lookup queries them first, so
// that polling a record costs a few packets rather than a hundred.
type holders struct {
	of    krpc.ID
	nodes []krpc.Node
}

// slot returns a pointer to the cache entry for a DHT node id. Ids with the same leading bits share an entry.
func (k *nodeCache) slot(id krpc.ID) *krpc.Node { return &k.spread[int(id[0])*maxKnown/256] }

// update refreshes the DHT node cache from a finished lookup. It adds the verified nodes that responded, evicts
// the nodes that failed, and remembers the nodes closest to the target.
func (k *nodeCache) update(w *walk) {
	for _, n := range w.nodes {
		switch slot := k.slot(n.ID); {
		case n.state == responded && n.rank == trusted:
			*slot = n.Node
		case n.state == failed && slot.At == n.At:
			*slot = krpc.Node{}
		}
	}
	last := holders{of: w.to}
	for _, n := range w.holders() {
		last.nodes = append(last.nodes, n.Node)
	}
	k.targets = slices.DeleteFunc(k.targets, func(h holders) bool { return h.of == w.to })
	k.targets = append(k.targets[max(0, len(k.targets)+1-maxTargets):], last)
}

// all returns the cached DHT nodes, at most one per id prefix.
func (k *nodeCache) all() []krpc.Node {
	return slices.DeleteFunc(slices.Clone(k.spread[:]), func(n krpc.Node) bool { return !n.At.IsValid() })
}

// closeTo returns the DHT nodes at which to start a lookup of a target id. The closest nodes from the previous
// lookup of that id come first, followed by all cached nodes.
func (k *nodeCache) closeTo(to krpc.ID) []krpc.Node {
	nodes := k.all()
	if i := slices.IndexFunc(k.targets, func(h holders) bool { return h.of == to }); i >= 0 {
		return slices.Concat(k.targets[i].nodes, nodes)
	}
	return nodes
}

// farFrom returns the half of the cached nodes that is farthest from a target, as starting nodes for an
// independent lookup.
func (k *nodeCache) farFrom(to krpc.ID) []krpc.Node {
	nodes := slices.SortedFunc(slices.Values(k.all()), func(a, b krpc.Node) int { return to.Compare(a.ID, b.ID) })
	return nodes[len(nodes)/2:]
}

// refillKnown tops up the DHT node cache if it has fewer than minKnown nodes. It asks the cached nodes for further
// nodes from all parts of the id space.
func (c *Client) refillKnown(ctx context.Context) {
	c.mu.Lock()
	nodes := c.known.all()
	due := len(nodes) > 0 && len(nodes) < minKnown && time.Since(c.known.refilledAt) >= refillInterval
	if due {
		c.known.refilledAt = time.Now()
	}
	c.mu.Unlock()
	if !due {
		return
	}
	b := c.newBatch(refillQueries)
	defer b.close()
	for i := range min(refillQueries, replicas*len(nodes)) {
		part := krpc.ID{byte(i * 256 / refillQueries * 5)} // odd steps reach all parts, in a mixed order
		b.send(ctx, nodes[i%len(nodes)].At, "find_node", krpc.Dict{"target": string(part[:])})
	}
	answers := b.collect(ctx, 2*slowThreshold)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range answers {
		for _, n := range a.nodes(replicas) {
			if slot := c.known.slot(n.ID); a.from.Verified() && n.Verified() && !slot.At.IsValid() {
				*slot = n
			}
		}
	}
}

// MarshalNodes encodes the cached DHT nodes, to be passed to LoadNodes after a restart.
func (c *Client) MarshalNodes() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return []byte(krpc.PutNodes(c.known.all()))
}

// LoadNodes fills the DHT node cache from the output of MarshalNodes. It skips any node whose id does not match
// its address, which filters out corrupted entries.
func (c *Client) LoadNodes(saved []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range krpc.ReadNodes(string(saved), maxKnown) {
		if n.Verified() {
			*c.known.slot(n.ID) = n
		}
	}
}

// bootstrapCache caches the nodes that the bootstrap nodes last returned.
type bootstrapCache struct {
	resolve   func(context.Context) []netip.AddrPort
	lock      chan struct{} // a semaphore that guards the fields below
	nodes     []krpc.Node
	queriedAt time.Time
}

// bootstrapNodes queries the DHT's bootstrap servers for nodes at which to start a lookup. The result is cached
// for bootstrapTTL. It uses find_node, because some servers answer no other query.
func (c *Client) bootstrapNodes(ctx context.Context) []krpc.Node {
	e := &c.bootstrap
	select {
	case e.lock <- struct{}{}:
		defer func() { <-e.lock }()
	case <-ctx.Done():
		return nil
	}
	if ctx.Err() != nil || len(e.nodes) > 0 && time.Since(e.queriedAt) < bootstrapTTL {
		return e.nodes
	}
	entries := e.resolve(ctx)
	b := c.newBatch(maxEntries)
	defer b.close()
	for _, at := range entries[:min(len(entries), maxEntries)] {
		b.send(ctx, at, "find_node", krpc.Dict{"target": string(c.self[:])})
	}
	e.nodes, e.queriedAt = nil, time.Now()
	for _, a := range b.collect(ctx, responseTimeout) {
		named := a.nodes(maxNodesPerEntry)
		if a.body != nil && len(named) < replicas {
			named = append(named, a.from) // in a small network, the bootstrap node itself is needed
		}
		e.nodes = append(e.nodes, named...)
	}
	return e.nodes
}
