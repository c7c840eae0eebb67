package sim

import (
	"slices"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// A liar who is not followed tries again, or waits for somebody's mistake.

func chatWithLiar(t *testing.T) *parted {
	longtest.Only(t)
	cryptotest.SetGlobalRandom(t, 1)
	return partedChat(t, 1, 4, lan.Planted)
}

// repeatLie posts a letter about a false line under a new number.
func (p *parted) repeatLie(liar *Node, l *wire.LetterBody) {
	p.relay.postAs(liar, &wire.LetterBody{Chat: l.Chat, Number: uint64(liar.clock().Wall), Have: l.Have, Proof: l.Proof, Side: l.Side})
}

// comeDaily has devices visit for some days, and fails if one ends a visit outside the chat's first line.
func (p *parted) comeDaily(days int, do func(*Node), nodes ...*Node) {
	p.t.Helper()
	p.daily(days, func(n *Node) {
		do(n)
		p.Run(15_000)
		if n.chat.Facts().State().Head.Line != 0 || p.Err() != nil {
			p.t.Fatalf("%s has followed unasked: %v", n.Name, p.Err())
		}
	}, nodes...)
}

func silently(*Node) {}

func TestRepeatedContinuationsMoveNobody(t *testing.T) {
	for name, c := range map[string]struct {
		step uint64 // between the numbers of two lines
		days int    // between two lies
	}{"new lines": {1, 5}, "the same line": {0, 5}, "after the last has expired": {1, 16}} {
		t.Run(name, func(t *testing.T) {
			p := chatWithLiar(t)
			liar := p.nonVoter()
			p.comeDaily(4, silently, p.voters...)
			for i := range uint64(20/c.days + 1) {
				p.repeatLie(liar, liar.falseLineAgain(p.settledState(liar).Head, i*c.step))
				p.comeDaily(c.days, silently, p.voters...)
			}
			p.skip(14 * day)
			p.comeDaily(3, silently, p.voters...)
			before := len(p.relay.letters)
			p.comeDaily(3, silently, p.voters...)
			if more := len(p.relay.letters) - before; more >= 3*len(p.voters) { // a weekly repetition may be due
				t.Errorf("after the lies have ended, the voters still post daily: %d letters", more)
			}
		})
	}
}

func TestWhoWasAwayAndHasFollowedALiarComesBack(t *testing.T) {
	p := chatWithLiar(t)
	liar, away := p.nonVoter(), p.voters[1]
	regulars := except(p.voters, away)
	p.comeDaily(5, silently, regulars...)
	lie := liar.falseLine(p.settledState(liar).Head)
	p.repeatLie(liar, lie)
	p.viewOf(away)
	p.comeDaily(2, silently, regulars...)
	p.repeatLie(liar, lie)
	p.comeDaily(1, silently, away)
}

func TestAMistakenContinuationLeadsToNoLiar(t *testing.T) {
	p := chatWithLiar(t)
	liar, mistaken := p.voters[2], p.voters[1]
	honest := except(p.Nodes, liar)
	p.comeDaily(2, greet, honest...)
	lie := liar.falseLine(p.settledState(p.founder).Head)
	p.repeatLie(liar, lie)
	p.comeDaily(1, greet, honest...)
	p.visit(mistaken, func() {
		p.Run(30_000)
		mistaken.input(func() {
			if err := mistaken.chat.At(mistaken.clock()).Recovery().Continue([]demes.DeviceID{p.founder.ID, liar.ID}); err != nil {
				t.Error(err)
			}
		})
		p.Run(60_000)
	})
	p.daily(6, greet, honest...)
	for _, n := range honest {
		if p.settledState(n).Head.Line == lie.GetHave().GetHead().GetLine() {
			t.Errorf("%s is with the liar, whom nobody has agreed to join", n.Name)
		}
	}
}

func TestALiarWithHalfOfTheVotesIsNotFollowed(t *testing.T) {
	p := chatWithLiar(t)
	liar := p.voters[2]
	honest := except(p.Nodes, liar)
	s := p.settledState(p.founder)
	p.relay.postAs(liar, asLeader(liar.falseOrder(s, s.Term+9, liar.ID, p.founder.ID)))
	p.comeDaily(2, greet, honest...)
	s = p.settledState(p.nonVoter())
	if len(s.Council) != 2 {
		t.Fatal("the scene needs a council of two")
	}
	p.repeatLie(liar, liar.falseLine(s.Head))
	p.comeDaily(3, greet, honest...)
}

func TestALineThatBeginsBeforeItsParentLeadsNowhere(t *testing.T) {
	longtest.Only(t)
	p, di, asAdmin := afterDemotion(t, lan.Planted)
	parent := di.falseLine(p.settledState(p.founder).Head)
	asAdmin.Line = parent.GetHave().GetHead().GetLine()
	lie := di.falseLineAgain(asAdmin, 1)
	lie.Side.Lines.Continuations = slices.Concat(lie.Side.Lines.Continuations, parent.Side.Lines.Continuations)
	p.skip(15 * day)
	p.repeatLie(di, lie)
	p.comeDaily(2, greet, p.voters...)
}

func TestAnAnswerCountsOnlyForTheQuestionThatWasRead(t *testing.T) {
	longtest.Only(t)
	p, di, asAdmin := afterDemotion(t, lan.Planted)
	ann := p.founder
	p.repeatLie(di, di.falseLine(p.settledState(ann).Head))
	p.visit(ann, func() {
		p.Run(10_000)
		read := ann.chat.View().Apart.Question
		if err := ann.chat.Recovery().CheckQuestion(read); err != nil {
			t.Fatal(err)
		}
		p.repeatLie(di, di.falseLineAgain(asAdmin, 1))
		p.Run(5_000)
		if ann.chat.Recovery().CheckQuestion(read) == nil {
			t.Errorf("the answer counts, although the question now lists %q", undoneIn(ann.chat.View().Apart))
		}
	})
}
