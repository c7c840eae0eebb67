package sim

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"testing/cryptotest"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// falseOrder returns a letter that orders one host record of a term after the state s, for which nobody has voted.
func (liar *Node) falseOrder(s *ledger.State, term uint64, council ...demes.DeviceID) *wire.LetterBody {
	host := &wire.HostRecord{WallMs: liar.clock().Wall}
	for _, d := range council {
		host.Council = append(host.Council, d[:])
	}
	line := s.Head.Line
	record := wire.SealRecord(liar.key, &wire.RecordBody{Chat: s.Chat[:], Line: line, Term: term, Kind: &wire.RecordBody_Host{Host: host}})
	entry := &wire.SettledEntry{Line: line, Term: term, Slot: s.Slot + 1000, LogMs: s.LogMs + 1, What: &wire.SettledEntry_Record{Record: record}}
	head := demes.Head{Line: line, Index: s.Head.Index + 1, Hash: ledger.NextHash(s.Head.Hash, entry.LogMs, wire.RecordHash(record))}
	return &wire.LetterBody{
		Chat: s.Chat[:], Number: uint64(liar.clock().Wall), Have: &wire.Have{Head: wire.PutHead(head)},
		Order: &wire.Settled{From: head.Index, Entries: []*wire.SettledEntry{entry}, Signed: wire.SealHead(liar.key, s.Chat, head)},
	}
}

// asLeader adds the claim to lead the term of a false order.
func asLeader(l *wire.LetterBody) *wire.LetterBody {
	entry := l.Order.Entries[0]
	l.Council = &wire.CouncilLetter{State: &wire.VoterState{
		Line: entry.Line, Role: wire.VoterState_LEADER, Term: entry.Term, LastTerm: entry.Term, LastIndex: entry.Slot, Applied: entry.Slot,
	}}
	return l
}

// postAs stores a letter in the box of the last one.
func (r *relay) postAs(liar *Node, body *wire.LetterBody) {
	var secret demes.Hash
	for _, l := range r.letters {
		if l.body != nil {
			secret = l.secret
		}
	}
	speaksToday(body)
	r.lies, r.check.orders.liars[liar.ID] = append(r.lies, body), true
	r.store(stored{secret, wire.SealLetter(liar.key, body), body, liar, liar.clock().Wall})
}

// speaksToday gives a forged letter this release, without which its votes and requests would not even be read.
func speaksToday(body *wire.LetterBody) {
	body.Have = cmp.Or(proto.CloneOf(body.Have), &wire.Have{})
	body.Have.Version = &wire.Version{Release: wire.Release}
}

// withLiar returns a chat at rest, its state, and a voter that is neither its founder nor its host.
func withLiar(t *testing.T, people int) (p *parted, s *ledger.State, liar *Node) {
	cryptotest.SetGlobalRandom(t, 1)
	p = partedChat(t, 1, people, lan.Planted)
	s = p.settledState(p.founder)
	return p, s, except(p.voters, p.founder, p.node(s.Host))[0]
}

func TestAVoterWhoIsBeingRemovedSettlesNothing(t *testing.T) {
	longtest.Only(t)
	p, s, liar := withLiar(t, 4)
	p.visit(p.founder, func() { removes(t, p.founder, liar) })
	p.relay.postAs(liar, asLeader(liar.falseOrder(s, s.Term+1, liar.ID)))
	if p.settledState(p.founder).Host == liar.ID {
		t.Fatal("the false order has settled")
	}
	p.visitUntilAll(12, except(p.Nodes, liar), func(n *Node) bool { return !n.chat.Facts().State().IsMember(liar.ID) })
}

func TestOneVoterSettlesNothingAloneAndTakesNoCouncil(t *testing.T) {
	longtest.Only(t)
	stranger, other := demes.DeviceID{1}, demes.DeviceID{2}
	for name, lie := range map[string]func(*Node, *ledger.State) *wire.LetterBody{
		"an order":   func(n *Node, s *ledger.State) *wire.LetterBody { return n.falseOrder(s, s.Term+9, s.Council...) },
		"a takeover": func(n *Node, s *ledger.State) *wire.LetterBody { return asLeader(n.falseOrder(s, s.Term+9, n.ID)) },
		"a council with strangers": func(n *Node, s *ledger.State) *wire.LetterBody {
			return asLeader(n.falseOrder(s, s.Term+9, n.ID, stranger, other))
		},
	} {
		for _, people := range []int{4, 5} {
			t.Run(fmt.Sprint(name, " among ", people), func(t *testing.T) {
				p, s, liar := withLiar(t, people)
				honest := except(p.Nodes, liar)
				for range 2 { // waiting does not weaken the proof to one signature
					p.relay.postAs(liar, lie(liar, s))
					p.visitUntilAll(1, honest, func(n *Node) bool { return n.chat.Facts().State().Host != liar.ID })
					p.skip(48 * hour)
				}
				p.decides(6, honest...)
			})
		}
	}
}

func TestAFormerVoterSettlesNothing(t *testing.T) {
	longtest.Only(t)
	cryptotest.SetGlobalRandom(t, 1)
	w, r := withMailbox(t, 1, 5, lan.Planted)
	p, rest := &parted{World: w, t: t, relay: r}, others(w, w.Host())
	liar, reader := rest[2], rest[3]
	liar.Crash()
	reader.Crash()
	w.Run(60_000)
	_ = w.Host().Say("three vote now")
	w.Run(60_000)
	allGo(t, w)
	s := p.settledState(reader)
	if s.Votes(liar.ID) || s.Votes(reader.ID) {
		t.Fatal("the scene needs two former voters")
	}
	r.postAs(liar, asLeader(liar.falseOrder(s, s.Term+9, s.Council...)))
	if p.settledState(reader).Head != s.Head {
		t.Error("the false order has settled")
	}
}

func TestAStrangersUnprovenOrderChangesNothing(t *testing.T) {
	p, s, liar := withLiar(t, 4)
	letter := wire.SealLetter(strangersKey(0), liar.falseOrder(s, s.Term+9, s.Council...))
	for _, n := range except(p.Nodes, liar) {
		p.visit(n, func() {
			n.input(func() { n.chat.At(n.clock()).Mailbox().Step([][]byte{letter}) })
			p.Run(1_000)
			if head := n.chat.Facts().State().Head; head != s.Head || n.chat.Proofs().IsStalled() {
				t.Errorf("the log ends at %d after %d, or waits for the stranger's proof", head.Index, s.Head.Index)
			}
		})
	}
}

func TestAFalseOrderJustBeforeTheLeadersChangesNothing(t *testing.T) {
	longtest.Only(t)
	p, s, liar := withLiar(t, 4)
	two := except(p.voters, liar)
	p.visit(p.founder, func() { p.founder.inviteAnybody() })
	leader := p.visitUntilRole(wire.VoterState_LEADER, two[1], two[0])
	p.visit(except(two, leader)[0])
	startAll(t, []*Node{leader})
	awaits(t, p.World, 10_000, "a commit", func() bool { return leader.chat.Facts().State().Head != s.Head })
	p.relay.postAs(liar, liar.falseOrder(s, s.Term+1, s.Council...))
	p.Run(10_000)
	head := leader.chat.Facts().State().Head
	leader.Crash()
	p.visitUntilAll(1, except(p.Nodes, liar), func(n *Node) bool {
		return n.chat.Proofs().HasSettled(head) && slices.Equal(n.chat.Proofs().Dissenters(), []demes.DeviceID{liar.ID})
	})
}

// tellTwoOrders has a liar settle one order with each half of the other voters. The relay loses what would warn the
// second half.
func tellTwoOrders(t *testing.T, people int) (p *parted, honest []*Node) {
	p, s, liar := withLiar(t, people)
	p.check.lied = true
	voters, heads := except(p.voters, liar), map[demes.Head]bool{}
	for half := range slices.Chunk(voters, len(voters)/2) {
		before := len(p.relay.letters)
		for _, n := range half {
			if n == half[0] {
				p.relay.postAs(liar, asLeader(liar.falseOrder(s, s.Term+9, s.Council...)))
			}
			heads[p.settledState(n).Head] = true
		}
		for i := before; i < len(p.relay.letters); i++ {
			p.relay.letters[i].raw = nil
		}
	}
	delete(heads, s.Head)
	if len(heads) != 2 {
		t.Fatalf("the scene needs two orders, and has %d", len(heads))
	}
	return p, except(p.Nodes, liar)
}

func TestTwoOrdersAreShownAndHealedByMail(t *testing.T) {
	longtest.Only(t)
	for _, people := range []int{4, 5} {
		t.Run(fmt.Sprint(people), func(t *testing.T) {
			p, honest := tellTwoOrders(t, people)
			disagrees := func(n *Node) bool {
				return slices.ContainsFunc(honest, func(o *Node) bool { return slices.Contains(n.chat.Proofs().Dissenters(), o.ID) })
			}
			shown := map[demes.LineKind]bool{}
			p.onNotices = func(_ *Node, notices []session.Notice) {
				for _, one := range notices {
					shown[one.Line] = one.Text != ""
				}
			}
			for _, n := range slices.Concat(honest, honest) {
				p.visit(n, func() { _ = n.Say("meanwhile") })
			}
			if !shown[demes.LineDissent] {
				t.Error("nobody has noticed")
			}
			p.decides(8, honest...)
			p.visitUntilAll(2, honest, func(n *Node) bool { return !disagrees(n) && len(n.listed()) == 2*len(honest) })
			if !shown[demes.LineReordered] {
				t.Error("nobody was told that the order has changed")
			}
		})
	}
}
