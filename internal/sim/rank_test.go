package sim

import (
	"fmt"
	"slices"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// postFrom stores a letter in the box of a secret, in that week and the next ones.
func (r *relay) postFrom(secret demes.Hash, liar *Node, body *wire.LetterBody) {
	r.lies, r.check.orders.liars[liar.ID] = append(r.lies, body), true
	for range 6 {
		speaksToday(body)
		r.store(stored{secret, wire.SealLetter(liar.key, body), body, liar, liar.clock().Wall})
		secret = wire.NextSecret(secret)
	}
}

// comeback is a chat whose council has changed while the voter away was absent. The liar was a voter then.
type comeback struct {
	*parted
	before     *ledger.State
	away, liar *Node
	honest     []*Node // away first
}

// missChange lets the others meet and change something, and then nobody come for two weeks. The liar posts an order of
// a later term from before the meeting, which away is the first to read.
func missChange(t *testing.T, bugs planted.Bugs, change func(c *comeback)) *comeback {
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, bugs)
	c := &comeback{parted: p, away: p.voters[1], liar: p.voters[2], honest: []*Node{p.voters[1], p.nonVoter(), p.founder}}
	c.before = p.settledState(c.away)
	secret, meeting := p.lastLetter(c.away).secret, except(p.Nodes, c.away)
	startAll(t, meeting)
	p.Run(60_000)
	change(c)
	for range 10 {
		greet(p.founder)
		p.Run(6_000)
	}
	for _, n := range meeting {
		n.Crash()
	}
	p.daily(3, greet, c.honest[1:]...)
	p.skip(15 * day)
	p.check.lied = true
	p.relay.postFrom(secret, c.liar, asLeader(c.liar.falseOrder(c.before, c.before.Term+500, c.away.ID, c.liar.ID)))
	if p.settledState(c.away).Host != c.liar.ID {
		t.Fatal("the scene needs a voter that follows the liar")
	}
	return c
}

// isLiarsOrderTaken lets the honest devices come for eight days, and reports whether one has the liar's order then.
func (c *comeback) isLiarsOrderTaken() (isTaken bool) {
	for range 8 {
		isTaken = false
		for _, n := range c.honest {
			isTaken = c.settledState(n).Term >= c.before.Term+500 && !c.hasTrueOrder(n) || isTaken
		}
		c.skip(day)
	}
	return isTaken
}

// hasTrueOrder reports whether a device's log does not begin with the liar's record after the fork.
func (c *comeback) hasTrueOrder(n *Node) bool {
	for _, e := range n.disk.Entries {
		if e.Index == c.before.Head.Index+1 {
			return e.Term < c.before.Term+500
		}
	}
	return false
}

func TestAReplacedCouncilNeverOutranksItsSuccessors(t *testing.T) {
	longtest.Only(t)
	for name, change := range map[string]func(*comeback){
		"the absent voter is replaced": func(*comeback) {},
		"the liar is removed":          func(c *comeback) { removes(t, c.founder, c.liar) },
	} {
		t.Run(name, func(t *testing.T) {
			c := missChange(t, lan.Planted, change)
			if c.isLiarsOrderTaken() {
				t.Fatal("a device has the liar's order")
			}
			c.decides(8, c.honest...)
		})
	}
}

// forkWithRole has the liar settle one order with the founder, in which she makes the member without a vote an admin.
func forkWithRole(t *testing.T) *deceived {
	d := deceivedChat(t)
	d.check.lied = true
	d.visit(d.ann, func() { d.ann.setRole(d.idle, demes.RoleAdmin) })
	if d.agreeWith(d.ann, true).Members[d.idle.ID].Role != demes.RoleAdmin {
		t.Fatal("the scene needs a settled change of role")
	}
	d.relay.forget()
	return d
}

func TestAnOrderThatLacksAChangeLosesDespiteItsTerm(t *testing.T) {
	d := forkWithRole(t)
	d.post(asLeader(d.liar.falseOrder(d.start, d.start.Term+500, d.start.Council...)))
	if d.settledState(d.bo).Host != d.liar.ID {
		t.Fatal("the scene needs two orders")
	}
	d.decides(12, d.honest()...)
	d.visitUntilAll(1, d.honest(), hasRole(d.idle, demes.RoleAdmin))
}

func TestAHigherOrderThatLacksAChangeNeedsConsent(t *testing.T) {
	d := forkWithRole(t)
	d.post(asLeader(d.liar.falseOrder(d.start, d.start.Term+500, d.liar.ID, d.bo.ID, d.idle.ID)))
	for _, n := range slices.Repeat([]*Node{d.bo, d.idle}, 3) {
		d.visit(n, func() { greet(n) })
	}
	isAsked := func(n *Node) bool { return n != d.ann || len(undoneIn(n.chat.View().Apart)) == 1 }
	d.visitUntilAll(6, d.honest(), isAsked)
	d.visitUntilAll(4, d.honest(), func(n *Node) bool {
		if n == d.ann && n.step() == demes.ApartConfirm {
			n.joinThem(t)
		}
		return n.step() == "" && n.chat.Facts().State().Term >= d.start.Term+500
	})
	d.decides(12, d.honest()...)
}

// A host tells one member another order, with a change of role before the two part or after.
func TestADivergedLogKeepsItsChangesOrAsks(t *testing.T) {
	longtest.Only(t)
	for _, isAfterFork := range []bool{false, true} {
		t.Run(fmt.Sprint("after the fork: ", isAfterFork), func(t *testing.T) {
			w := atRest(t, 51, 4, lan.Planted)
			host, founder := w.Host(), w.Nodes[0]
			honest := others(w, host)
			victim := honest[slices.IndexFunc(honest, func(n *Node) bool { return n.chat.Facts().HasVote() })]
			if isAfterFork {
				twoOrders(w, host, victim, true)
			}
			founder.setRole(w.Nodes[3], demes.RoleAdmin)
			w.Run(200)
			twoOrders(w, host, victim, true)
			greet(victim)
			w.Run(15_000)
			host.Crash()
			w.tamper, w.lost[host] = nil, true
			if !isAfterFork {
				awaits(t, w, 60_000, "one order without a question", w.Settled)
			}
			together(t, w)
			for _, n := range honest {
				if !hasRole(w.Nodes[3], demes.RoleAdmin)(n) {
					t.Errorf("%s has lost the change", n.Name)
				}
			}
		})
	}
}

// An admin with a vote signs her demotion. She then gives the third voter an order in which she first removes a member.
func TestADemotedAdminsRemovalInASecondOrderLoses(t *testing.T) {
	longtest.Only(t)
	d := deceivedChat(t)
	d.visit(d.ann, func() { d.ann.setRole(d.liar, demes.RoleAdmin) })
	d.visitUntilAll(8, d.Nodes, hasRole(d.liar, demes.RoleAdmin))
	d.daily(2, silently, d.Nodes...)
	d.start, d.check.lied = d.settledState(d.ann), true
	d.visit(d.ann, func() { d.ann.setRole(d.liar, demes.RoleMember) })
	d.agreeWith(d.ann, true)
	var events []*demes.Event
	d.relay.forget()
	d.visit(d.liar, func() {
		removes(t, d.liar, d.idle)
		d.Run(30_000)
		events = slices.Clone(d.liar.chat.Facts().Pending().Logs[d.liar.ID])
	})
	d.relay.forget()
	for _, e := range d.ann.disk.Entries {
		if e.Index > d.start.Head.Index && e.Event != nil && e.Event.Kind == demes.KindRole {
			events = append(events, e.Event)
		}
	}
	l := asLeader(d.liar.falseOrder(d.start, d.start.Term+50, d.start.Council...))
	head, first := wire.GetHead(l.Have.Head), l.Order.Entries[0]
	for i, e := range events {
		entry := &wire.SettledEntry{Term: first.Term, Slot: first.Slot + uint64(i) + 1, LogMs: first.LogMs, What: &wire.SettledEntry_Event{Event: wire.PutEvent(e)}}
		l.Order.Entries = append(l.Order.Entries, entry)
		head.Index, head.Hash = head.Index+1, ledger.NextHash(head.Hash, entry.LogMs, wire.EntryHash(entry))
	}
	l.Have.Head, l.Order.Signed = wire.PutHead(head), wire.SealHead(d.liar.key, d.Chat, head)
	d.post(l)
	if d.settledState(d.bo).IsMember(d.idle.ID) {
		t.Fatal("the scene needs a third voter who has settled the removal")
	}
	d.daily(5, greet, d.ann, d.bo)
	if !d.settledState(d.ann).IsMember(d.idle.ID) {
		t.Error("the founder has taken a removal that the liar made after her demotion")
	}
	if undone := undoneIn(d.viewOf(d.bo).Apart); len(undone) != 1 {
		t.Errorf("the third voter is asked about %q, want the removal", undone)
	}
}
