package dht

import (
	"net/netip"
	"slices"

	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

// maxVotes is how many of the latest nodes are heard about the address outside.
const maxVotes = 16

// outside is where most nodes see this socket. Any of them may lie, and some routers use
// another port for each: so the address changes only when another one has a lead.
type outside struct {
	at    netip.AddrPort
	votes []vote // the newest last, one for each IP address
}

type vote struct {
	by netip.Addr
	at netip.AddrPort
}

func (o *outside) hear(by krpc.Node, at netip.AddrPort) {
	if !o.at.IsValid() {
		o.at = at
	}
	if !by.Verified() {
		return
	}
	o.votes = slices.DeleteFunc(o.votes, func(v vote) bool { return v.by == by.At.Addr() })
	o.votes = append(o.votes[max(0, len(o.votes)+1-maxVotes):], vote{by.At.Addr(), at})
	if o.count(at) > max(o.count(o.at), 1) {
		o.at = at
	}
}

func (o *outside) count(at netip.AddrPort) (n int) {
	for _, v := range o.votes {
		if v.at == at {
			n++
		}
	}
	return n
}

// Outside is where the nodes see this socket; invalid when none has said it.
func (c *Client) Outside() netip.AddrPort {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.outside.at
}

// Moved forgets what was true in another network.
func (c *Client) Moved() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outside = outside{}
}
