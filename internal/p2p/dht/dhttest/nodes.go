package dhttest

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"net/netip"
	"slices"
	"sync"

	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

// bucketSize is how many nodes of one distance a routing table has (BEP 5).
const bucketSize = 8

// What is drawn.
const (
	drawID = iota
	drawBucket
	drawSilent
	drawUnverified
	drawForger
	drawLie
	drawEntry
	drawLoss
	drawDelay
)

// draw returns a number that looks random, and is the same for the same seed and arguments.
func (n *Network) draw(of ...uint64) uint64 {
	h := n.cfg.Seed * 0x94d049bb133111eb
	for _, x := range of {
		h = (h ^ x) + 0x9e3779b97f4a7c15 // SplitMix64
		h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>27) * 0x94d049bb133111eb
		h ^= h >> 31
	}
	return h
}

func (n *Network) chance(share float64, of ...uint64) bool {
	return float64(n.draw(of...)>>11)/(1<<53) < share
}

// node is the node with a number. Its id begins with that number.
func (n *Network) node(i uint64) krpc.Node {
	var id krpc.ID
	binary.BigEndian.PutUint64(id[:], i<<(64-n.cfg.Bits)|n.draw(drawID, i)>>n.cfg.Bits)
	node := bound(id, byte(i))
	if n.chance(n.cfg.Unverified, drawUnverified, i) {
		node.ID[krpc.IDBytes-1] ^= 1
	}
	return node
}

// bound returns a node whose id is this one but for its last byte, at an address that BEP 42
// allows for it. There is another such address for each value of the low six bits of which.
func bound(id krpc.ID, which byte) krpc.Node {
	ip, last := spread(sources()[binary.BigEndian.Uint32(id[:])>>(32-krpc.BoundBits)])
	ip[0], ip[1], ip[2] = ip[0]|64, ip[1]|which<<4, ip[2]|which>>4<<6
	id[krpc.IDBytes-1] = last
	return krpc.Node{ID: id, At: netip.AddrPortFrom(netip.AddrFrom4(ip), FirstPort+uint16(last))}
}

// spread puts 23 bits where BEP 42 reads them: in an address, and in the last byte of an id.
func spread(v uint32) (ip [4]byte, last byte) {
	return [4]byte{byte(v >> 18 & 3), byte(v >> 14 & 15), byte(v >> 8 & 63), byte(v)}, byte(v >> 20)
}

// sources has, for each beginning of an id, 23 bits that lead to it. A CRC is linear, so each
// bit has the same effect whatever the others are.
var sources = sync.OnceValue(func() []uint32 {
	table, zero := make([]uint32, 1<<krpc.BoundBits), krpc.Prefix(spread(0))
	reached := append(make([]uint32, 0, len(table)), zero)
	for bit := uint32(1); bit < 1<<23; bit <<= 1 {
		next := krpc.Prefix(spread(bit))
		if next == zero || table[next] != 0 {
			continue // the bits before have that effect together
		}
		for _, prefix := range reached {
			table[prefix^next^zero] = table[prefix] | bit
			reached = append(reached, prefix^next^zero)
		}
	}
	return table
})

// name writes nodes for an answer. From then on, they can be asked.
func (n *Network) name(numbers []uint64) string {
	var nodes []krpc.Node
	for _, i := range numbers {
		node := n.node(i)
		n.numbers[node.At] = i
		nodes = append(nodes, node)
	}
	return krpc.PutNodes(nodes)
}

// bucket lists whom a node knows among those whose ids have exactly so many leading bits in
// common with its own.
func (n *Network) bucket(i uint64, common uint) (out []uint64) {
	free := n.cfg.Bits - common - 1
	first, size := (i>>free^1)<<free, uint64(1)<<free
	start, step := n.draw(drawBucket, i, uint64(common)), n.draw(drawBucket, i)|1
	for j := range min(size, bucketSize) {
		out = append(out, first|(start+j*step)%size)
	}
	return out
}

// closest lists the nodes of a routing table that are closest to a target.
func (n *Network) closest(i uint64, target krpc.ID) []uint64 {
	to := binary.BigEndian.Uint64(target[:]) >> (64 - n.cfg.Bits)
	common := min(uint(bits.LeadingZeros64((i^to)<<(64-n.cfg.Bits))), n.cfg.Bits-1)
	all := n.bucket(i, common)
	if len(all) < bucketSize {
		all = nil
		for c := n.cfg.Bits - 4; c < n.cfg.Bits; c++ { // its 15 neighbours
			all = append(all, n.bucket(i, c)...)
		}
	}
	slices.SortFunc(all, func(a, b uint64) int { return cmp.Compare(a^to, b^to) })
	return all[:bucketSize]
}
