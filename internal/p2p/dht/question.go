package dht

import (
	"context"
	"crypto/rand"
	"net/netip"
	"time"

	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

// answerTime is how long a node may take: most that answer take under a second.
const answerTime = 1500 * time.Millisecond

// question is one that waits for its answer.
type question struct {
	to      netip.AddrPort
	answers chan<- answer
}

// answer is what a node said. Its body is nil if it refused.
type answer struct {
	from krpc.Node
	body krpc.Dict
}

// nodes lists the nodes that an answer names. A stranger cannot send anybody into a local network.
func (a answer) nodes(most int) (out []krpc.Node) {
	text, _ := a.body["nodes"].(string)
	for _, n := range krpc.ReadNodes(text, most) {
		if !krpc.IsLocal(n.At.Addr()) || krpc.IsLocal(a.from.At.Addr()) {
			out = append(out, n)
		}
	}
	return out
}

// batch is the questions of one goroutine, whose answers come on one channel.
type batch struct {
	c       *Client
	answers chan answer // has room for all
	serials []string
}

// newBatch makes room for so many questions. The caller ends it.
func (c *Client) newBatch(most int) *batch { return &batch{c: c, answers: make(chan answer, most)} }

// ask sends a question, unless the context has ended. One that cannot be sent gets no answer.
func (b *batch) ask(ctx context.Context, to netip.AddrPort, name string, args krpc.Dict) {
	if ctx.Err() != nil {
		return
	}
	var random [4]byte          // only who sees the question can answer it
	_, _ = rand.Read(random[:]) // never fails
	serial := string(random[:])
	b.serials = append(b.serials, serial)
	b.c.mu.Lock()
	b.c.waiting[serial] = question{to, b.answers}
	b.c.mu.Unlock()
	args["id"] = string(b.c.self[:])
	_ = b.c.send(krpc.Encode(nil, krpc.Dict{"t": serial, "y": "q", "q": name, "a": args, "ro": int64(1)}), to)
}

// collect returns the answers that come in time.
func (b *batch) collect(ctx context.Context, within time.Duration) (all []answer) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for range b.serials {
		select {
		case a := <-b.answers:
			all = append(all, a)
		case <-ctx.Done():
			return all
		}
	}
	return all
}

// end stops waiting for answers.
func (b *batch) end() {
	b.c.mu.Lock()
	defer b.c.mu.Unlock()
	for _, serial := range b.serials {
		delete(b.c.waiting, serial)
	}
}

// IsPacket reports whether a packet is of the DHT: a bencoded dictionary, whose first
// key has one or two letters. No QUIC packet begins so but by chance.
func IsPacket(p []byte) bool {
	return len(p) > 3 && p[0] == 'd' && (p[1] == '1' || p[1] == '2') && p[2] == ':'
}

// Receive takes a packet that came from an address. Questions are not answered.
func (c *Client) Receive(packet []byte, from netip.AddrPort) {
	m, err := krpc.Decode(packet)
	if err != nil {
		return
	}
	a := answer{from: krpc.Node{At: netip.AddrPortFrom(from.Addr().Unmap(), from.Port())}}
	body, _ := m["r"].(krpc.Dict)
	if id, named := body.ID("id"); named {
		a.from.ID, a.body = id, body
	}
	serial, _ := m["t"].(string)
	c.mu.Lock()
	defer c.mu.Unlock()
	q, is := c.waiting[serial]
	if !is || q.to != a.from.At {
		return
	}
	delete(c.waiting, serial)
	seen, _ := m["ip"].(string)
	if at, ok := krpc.ReadAddress(seen); ok {
		c.outside.hear(a.from, at)
	}
	q.answers <- a
}
