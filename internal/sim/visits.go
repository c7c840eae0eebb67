package sim

import (
	"fmt"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// Times of real nodes, in ms.
const (
	dialTimeout       = 5_000   // until a request to a device that is away has failed
	joinRetryInterval = 2_000   // between two requests of a joiner
	redialInterval    = 500     // until a node notices that it wants other connections
	maxDialDelay      = 30_000  // between two dials of a device that refuses
	formerTimeout     = 10_000  // that a former member stays connected
	formerInterval    = 600_000 // until it may connect again
)

// visit sends the join-protocol requests that a node's chat has due to other nodes, or re-enters the chat if a new
// one is ready.
func (n *Node) visit() {
	if next := n.next; next != nil {
		n.enterAgain(next)
		return
	}
	for _, v := range n.chat.Recovery().DrainVisits() {
		if n.links[v.To] == nil {
			continue
		}
		to := n.world.node(v.To)
		n.sendJoinRequest(to, v.Ask, func(answer *wire.JoinAnswer) {
			if next := n.chat.HandleVisitResponse(n.clock(), to.ID, answer); next != nil {
				n.next = next
				n.chat.StoreNow()
			}
		})
	}
}

// sendJoinRequest sends a request of the join protocol to another node. It calls answered with the response, or
// with nil after dialTimeout.
func (n *Node) sendJoinRequest(to *Node, ask *wire.JoinAsk, answered func(*wire.JoinAnswer)) {
	w, l, life, raw := n.world, n.links[to.ID], n.life, wire.Marshal(ask)
	done := false
	finish := func(answer *wire.JoinAnswer) {
		if !done && n.life == life {
			done = true
			n.input(func() { answered(answer) })
		}
	}
	w.At(dialTimeout, func() { finish(nil) })
	w.At(3*l.delay, func() {
		if l.cut || to.chat == nil {
			return
		}
		to.input(func() {
			ask, answer := &wire.JoinAsk{}, &wire.JoinAnswer{}
			if w.visited != nil {
				w.visited(n, to)
			}
			if wire.Unmarshal(raw, ask) != nil || wire.Unmarshal(wire.Marshal(to.chat.HandleJoinRequest(to.clock(), n.ID, "203.0.113.1", ask)), answer) != nil {
				w.check.fail("a question of %s, or the answer of %s, does not decode", n.Name, to.Name)
			}
			if base := answer.GetBase(); base != nil && w.welcoming != nil {
				w.welcoming(base)
			}
			w.At(l.delay+w.Net.Fsync, func() {
				if !l.cut {
					finish(answer)
				}
			})
		})
	})
}

// enterAgain ends the chat of a node that has never left it, and goes on with another.
func (n *Node) enterAgain(next *chat.Chat) {
	w := n.world
	w.trace(n, "enters", fmt.Sprint("again at ", next.Facts().State().Head))
	n.enteredBefore = append(n.enteredBefore, n.entered.Index)
	n.next, n.before, n.timer, n.entered = nil, nil, 0, next.Facts().State().Head
	n.life++
	n.reentries++
	delete(w.check.heads, n) // it may come in again below what it had settled
	delete(w.check.named, n)
	maps.DeleteFunc(w.check.own[n], func(id demes.EventID, _ bool) bool { return id.Seq <= next.Facts().State().Members[n.ID].LastSeq }) // settled there
	if err := next.Inherit(n.disk.Load(), true); err != nil {
		w.check.fail("%s cannot enter again: %v", n.Name, err)
	}
	n.begin(next)
}

// OpenLink has the user of a node that is in the chat open a link that another node has made.
func (n *Node) OpenLink(contact *Node, secret []byte) {
	w, request := n.world, n.request(n.world.inviteKey(secret))
	keys := n.keys
	n.agreed = true
	w.check.changes.of(n).agree()
	var ask func()
	ask = func() {
		n.sendJoinRequest(contact, request, func(answer *wire.JoinAnswer) {
			if state := answer.GetState(); state == wire.JoinAnswer_REFUSED {
				return
			} else if state != wire.JoinAnswer_WELCOME {
				w.At(joinRetryInterval, ask)
				return
			}
			sent, err := chat.Enter(n.config(), n.clock(), answer.GetBase(), keys)
			if err != nil {
				w.check.fail("%s cannot enter: %v", n.Name, err)
			} else if enters, _ := n.chat.HandleInviteState(n.clock(), contact.ID, sent); enters {
				n.next = sent
				n.chat.StoreNow()
			}
		})
	}
	ask()
}

// keepStrangersApart connects two nodes only while each has the other as a member, as real nodes do that
// share no other chat. A former member stays connected for a moment.
func (w *World) keepStrangersApart() {
	w.strangers = true
	for _, a := range w.Nodes {
		for _, b := range w.Nodes[:a.index] {
			l := a.links[b.ID]
			usable := !l.cut && a.up && b.up
			haveChats := a.chat != nil && b.chat != nil
			if l.connected && usable {
				w.sever(a, b)
			} else if l.connected || l.cut || !haveChats {
				l.dialAt = 0
			} else if w.mayConnect(a, b) {
				w.connect(a, b)
			} else if w.now >= l.dialAt {
				l.dialAt = w.now + maxDialDelay
				a.reportReachable(b)
				b.reportReachable(a)
			}
		}
	}
	w.At(redialInterval, w.keepStrangersApart)
}

// reportReachable notifies a node's chat that a member which it dials is reachable.
func (n *Node) reportReachable(other *Node) {
	if n.knows(other) {
		n.input(func() { n.chat.At(n.clock()).Recovery().Reached(other.ID) })
	}
}

// mayConnect reports whether two running nodes want a connection, or keep the one that they have.
func (w *World) mayConnect(a, b *Node) bool {
	if !w.strangers {
		return true
	}
	if a.chat == nil || b.chat == nil {
		return false
	}
	l := a.links[b.ID]
	allows := func(n, other *Node) bool {
		lingers := n.chat.Facts().Gone() && l.connected
		return n.knows(other) || n.knew(other) || lingers
	}
	switch {
	case a.knows(b) && b.knows(a):
		l.formerAt = 0
		return true
	case !allows(a, b) || !allows(b, a):
		return false
	case l.formerAt == 0 || w.now >= l.formerAt+formerTimeout+formerInterval:
		l.formerAt = w.now
	}
	return w.now < l.formerAt+formerTimeout
}

// knows reports whether a node is in the chat, and has another one as a member or keeper.
func (n *Node) knows(other *Node) bool {
	return !n.chat.Facts().Gone() && n.chat.Facts().State().Includes(other.ID)
}

// knew reports whether it has the other one as a former member.
func (n *Node) knew(other *Node) bool {
	_, was := n.chat.Facts().State().Gone[other.ID]
	return was && !n.chat.Facts().Gone()
}
