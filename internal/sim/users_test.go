package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/demes-chat/demes"
)

// users sit at the pages of all running devices. They do what a page offers, some seconds after it does,
// and nothing else. They do not know who is lost, and give no link to anybody who was removed.
type users struct {
	world   *World
	rand    *rand.Rand
	offers  map[*Node]offer
	actions map[*Node][]string
}

// offer is what a page asks its user to do.
type offer struct {
	what string
	at   int64 // when the user does it
}

// How long users take, in ms.
const (
	reactLeast = 1_000
	reactMost  = 10_000
	reactAgain = 60_000 // if the page goes on asking for the same
)

func newUsers(w *World) *users {
	return &users{world: w, rand: rand.New(rand.NewPCG(w.Seed, uint64(w.now))), offers: map[*Node]offer{}, actions: map[*Node][]string{}}
}

// usersUntil is Until, with users at the pages.
func (w *World) usersUntil(most int64, what func() bool) bool {
	u := newUsers(w)
	for end := w.now + most; w.now < end && w.Err() == nil && !w.Until(lookEvery, what); {
		for _, n := range w.Up() {
			u.look(n, new(n.chat.View()))
		}
	}
	return what()
}

// look has a user look at the page. It reports whether the page says what to do.
func (u *users) look(n *Node, v *demes.ChatView) (instructed bool) {
	what, do := u.offered(n, v)
	switch old := u.offers[n]; {
	case what != old.what:
		u.offers[n] = offer{what, u.world.now + reactLeast + u.rand.Int64N(reactMost-reactLeast)}
	case do != nil && u.world.now >= old.at:
		u.offers[n] = offer{what, u.world.now + reactAgain}
		u.did(n, what)
		n.input(do)
	}
	return what != ""
}

func (u *users) did(n *Node, what string) {
	u.world.trace(n, "user", what)
	u.actions[n] = append(u.actions[n], what)
}

// offered returns the first thing that a page offers, and how it is done; nil: its user has to wait for others.
func (u *users) offered(n *Node, v *demes.ChatView) (what string, do func()) {
	w := u.world
	for _, k := range v.Knocks {
		if who := w.named(k.Device); who.chat != nil && who.chat.Recovery().Apart() != nil && who.chat.Recovery().Apart().Code == k.Code {
			return "decides on " + who.Name, func() { _ = n.chat.Decide(n.clock(), who.ID, !w.isShutOut(who)) }
		}
	}
	if v.Apart == nil {
		if len(v.CanContinue) == 0 {
			return "", nil
		}
		var without []demes.DeviceID
		for _, p := range v.CanContinue {
			without = append(without, w.named(p.Device).ID)
		}
		return "continues", func() { _ = n.chat.At(n.clock()).Recovery().Continue(without) }
	}
	other := w.named(v.Apart.People[0].Device)
	switch v.Apart.Step {
	case demes.ApartConfirm:
		return "joins them", func() { n.agreed = n.chat.At(n.clock()).Recovery().JoinThem() == nil || n.agreed }
	case demes.ApartKnocking:
		return "knocks", nil
	case demes.ApartInvite:
		return "invites " + other.Name, func() { u.did(other, "opens a link"); u.link(n, other) }
	case demes.ApartAskInvite:
		if w.isShutOut(n) {
			return "is out", nil
		}
		return "asks for a link", func() { u.did(other, "invites "+n.Name); u.link(other, n) }
	}
	return "", nil
}

// link has one user make a link, and another open it.
func (u *users) link(from, to *Node) {
	w := u.world
	w.At(0, func() {
		secret := fmt.Appendf(nil, "new link %07d", len(w.links))
		if from.chat != nil && to.chat != nil && w.Invite(from.index, secret) == nil {
			to.OpenLink(from, secret)
		}
	})
}

// isShutOut reports whether a node was removed, and has not been given a link since.
func (w *World) isShutOut(n *Node) bool {
	return slices.ContainsFunc(w.check.removals, func(r *removal) bool { return r.of == n && !r.over })
}

// named returns the node of a device that a view names.
func (w *World) named(device string) *Node {
	d, _ := demes.ParseDeviceID(device)
	return w.node(d)
}

// step returns what the page of a node says about members who are apart; empty: nothing.
func (n *Node) step() demes.ApartStep {
	if apart := n.chat.View().Apart; apart != nil {
		return apart.Step
	}
	return ""
}
