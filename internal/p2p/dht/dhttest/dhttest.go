// Package dhttest simulates a BitTorrent DHT of millions of nodes, for tests and benchmarks.
//
// Its one idea: the network is a formula. A node's id, address, routing table and character
// follow from its number and a seed, so only the nodes that somebody meets take memory.
package dhttest

import (
	"crypto/ed25519"
	"net/netip"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

// Config says what a network is like. Shares are from 0 to 1.
type Config struct {
	Seed       uint64
	Bits       uint    // it has 2^Bits nodes: 4 to 24
	Silent     float64 // share of the nodes that never answer, but are in routing tables
	Unverified float64 // share of the nodes that are honest, with an id that BEP 42 does not allow
	Forgers    float64 // share of the nodes that lie (forgers.go)
	Loss       float64 // share of the questions that get lost
}

// Entry is the entry node. Like some real ones, it answers only find_node.
var Entry = netip.MustParseAddrPort("64.0.0.1:6881")

// All nodes have an address in Addresses, and one of so many Ports from FirstPort on.
const (
	Addresses = "64.0.0.0/5"
	FirstPort = 6881
	Ports     = 8
)

// keptFor is when a node drops a record (BEP 44).
const keptFor = 2 * time.Hour

// Network is a simulated DHT. Its methods may be called from several goroutines.
type Network struct {
	cfg Config

	mu        sync.Mutex
	numbers   map[netip.AddrPort]uint64 // of the nodes that were named to somebody
	liars     map[netip.AddrPort]bool   // that forgers have named
	records   map[slot]stored
	skipped   time.Duration
	closed    bool // the entry node
	questions uint64
}

type slot struct {
	node   uint64
	target krpc.ID
}

type stored struct {
	fields krpc.Dict
	at     time.Time
}

// New makes a network without records.
func New(cfg Config) *Network {
	return &Network{cfg: cfg, numbers: map[netip.AddrPort]uint64{}, liars: map[netip.AddrPort]bool{}, records: map[slot]stored{}}
}

// Skip lets time pass at once: records get older, and the silent nodes are others.
func (n *Network) Skip(d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.skipped += d
}

// CloseEntry makes the entry node silent.
func (n *Network) CloseEntry() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.closed = true
}

// Questions counts the packets that were sent to the network.
func (n *Network) Questions() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return int(n.questions)
}

// Sender returns how a client at an address sends. It gets the answers by receive.
func (n *Network) Sender(from netip.AddrPort, receive func([]byte, netip.AddrPort)) func([]byte, netip.AddrPort) error {
	return func(packet []byte, to netip.AddrPort) error {
		if reply, after := n.Answer(packet, from, to); reply != nil {
			time.AfterFunc(after, func() { receive(reply, to) })
		}
		return nil
	}
}

// Answer returns what the node at an address replies, after 30 to 300 ms; nil is nothing.
func (n *Network) Answer(packet []byte, from, to netip.AddrPort) (reply []byte, after time.Duration) {
	m, err := krpc.Decode(packet)
	if err != nil {
		return nil, 0
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.questions++
	args, _ := m["a"].(krpc.Dict)
	target, _ := args.ID("target")
	var body krpc.Dict
	seen := from
	switch i, exists := n.numbers[to]; {
	case n.chance(n.cfg.Loss, drawLoss, n.questions):
	case to == Entry:
		body = n.enter(m["q"])
	case n.liars[to] || exists && n.chance(n.cfg.Forgers, drawForger, i):
		body, seen = n.forge(to, target), falseAddress
	case exists && !n.chance(n.cfg.Silent, drawSilent, i, uint64(n.skipped)):
		body = n.serve(i, m["q"], args, from)
	}
	if body == nil {
		return nil, 0
	}
	after = 30*time.Millisecond + time.Duration(n.draw(drawDelay, n.questions)%uint64(270*time.Millisecond))
	return krpc.Encode(nil, krpc.Dict{"t": m["t"], "y": "r", "r": body, "ip": krpc.PutAddress(seen)}), after
}

// enter is what the entry node answers: any nodes.
func (n *Network) enter(question any) krpc.Dict {
	if n.closed || question != "find_node" {
		return nil
	}
	var some []uint64
	for j := range uint64(2 * bucketSize) {
		some = append(some, n.draw(drawEntry, n.questions, j)>>(64-n.cfg.Bits))
	}
	return krpc.Dict{"id": "the entry of the DHT", "nodes": n.name(some)}
}

// serve is what an honest node answers.
func (n *Network) serve(i uint64, question any, args krpc.Dict, from netip.AddrPort) krpc.Dict {
	self := n.node(i)
	token := krpc.PutAddress(self.At) + from.Addr().String()
	body := krpc.Dict{"id": string(self.ID[:])}
	if question == "put" {
		if args["token"] != token || !n.put(i, args) {
			return nil
		}
		return body
	}
	target, ok := args.ID("target")
	if !ok {
		return nil
	}
	body["nodes"] = n.name(n.closest(i, target))
	if question == "get" {
		body["token"] = token
		for name, value := range n.kept(slot{i, target}) {
			body[name] = value
		}
	}
	return body
}

func (n *Network) kept(s slot) krpc.Dict {
	if r := n.records[s]; time.Now().Add(n.skipped).Sub(r.at) < keptFor {
		return r.fields
	}
	return nil
}

// put stores a record if it is newer. It does not check the signature: readers do.
func (n *Network) put(i uint64, args krpc.Dict) bool {
	key, _ := args["k"].(string)
	seq, _ := args["seq"].(int64)
	s := slot{i, krpc.Target(ed25519.PublicKey(key))}
	if before, _ := n.kept(s)["seq"].(int64); seq <= before {
		return false
	}
	n.records[s] = stored{krpc.Dict{"k": key, "v": args["v"], "seq": seq, "sig": args["sig"]}, time.Now().Add(n.skipped)}
	return true
}
