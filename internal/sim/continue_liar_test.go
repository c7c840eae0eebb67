package sim

import (
	"slices"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// falseLine returns a letter in which a member says that it has continued the chat at any head, with all people.
func (liar *Node) falseLine(base demes.Head) *wire.LetterBody { return liar.falseLineAgain(base, 0) }

// falseLineAgain is falseLine for the liar's n-th further line.
func (liar *Node) falseLineAgain(base demes.Head, n uint64) *wire.LetterBody {
	chat := liar.world.Chat
	raw := wire.Marshal(&wire.Continuation{Chat: chat[:], Parent: base.Line, Base: wire.PutHead(base), First: liar.ID[:], Again: n})
	base.Line = lines.LineNumber(raw)
	stand := wire.SealStand(liar.key, chat, base.Line, n+1)
	return &wire.LetterBody{
		Chat: chat[:], Number: uint64(liar.clock().Wall), Have: &wire.Have{Head: wire.PutHead(base)}, Proof: &wire.ProofLetter{},
		Side: &wire.Side{
			Lines: &wire.Lines{Continuations: [][]byte{raw}, Stands: []*wire.Stand{stand}},
			Host:  liar.ID[:], Term: 2, Followers: 2, People: uint32(len(liar.world.Nodes)),
		},
	}
}

// viewOf lets a device visit, and returns what its page shows at the end.
func (p *parted) viewOf(n *Node) (v demes.ChatView) {
	p.visit(n, func() {
		p.Run(30_000)
		v = n.chat.View()
	})
	return v
}

// staysInLine fails unless the devices are in the chat's first line after two visits each.
func (p *parted) staysInLine(nodes ...*Node) {
	p.t.Helper()
	for range 2 {
		p.visitUntilAll(1, nodes, func(n *Node) bool { return n.chat.Facts().State().Head.Line == 0 })
	}
}

// joinThem has the user answer the question on the page.
func (n *Node) joinThem(t *testing.T) {
	n.input(func() {
		n.agreed = true
		if err := n.chat.At(n.clock()).Recovery().JoinThem(); err != nil {
			t.Error(err)
		}
	})
}

// undoneIn returns what a question says would be undone.
func undoneIn(apart *demes.ApartView) (all []string) {
	if apart != nil {
		for _, c := range apart.Undone {
			all = append(all, c.Sentence())
		}
	}
	return all
}

// afterDemotion returns a chat of three voters and a former admin, and a head at which she still was one.
func afterDemotion(t *testing.T, bugs planted.Bugs) (p *parted, di *Node, asAdmin demes.Head) {
	cryptotest.SetGlobalRandom(t, 1)
	p = partedChat(t, 1, 4, bugs)
	di = p.nonVoter()
	p.visit(p.founder, func() { p.founder.setRole(di, demes.RoleAdmin) })
	p.visitUntilAll(8, p.Nodes, hasRole(di, demes.RoleAdmin))
	asAdmin = p.settledState(di).Head
	p.visit(p.founder, func() { p.founder.setRole(di, demes.RoleMember) })
	p.visitUntilAll(8, p.Nodes, hasRole(di, demes.RoleMember))
	return p, di, asAdmin
}

func TestNobodyFollowsAContinuationWhileTheVotersCome(t *testing.T) {
	longtest.Only(t)
	p, di, asAdmin := afterDemotion(t, lan.Planted)
	p.relay.postAs(di, di.falseLine(asAdmin))
	apart := p.viewOf(p.founder).Apart
	if apart == nil || apart.Step != demes.ApartConfirm || apart.People[0].Name != di.Name || len(apart.Overruled) != 3 {
		t.Fatalf("the first reader shows %+v, want a question about %s that names three voters", apart, di.Name)
	}
	p.staysInLine(p.voters...)
	p.decides(6, p.voters...)
}

// continueAfterPause has the former admin continue from before her demotion, when nobody has come for weeks.
func continueAfterPause(t *testing.T, bugs planted.Bugs) (p *parted, di *Node, shown demes.ChatView) {
	p, di, asAdmin := afterDemotion(t, bugs)
	p.skip(5 * day)
	p.relay.postAs(di, di.falseLine(asAdmin))
	return p, di, p.viewOf(p.founder)
}

func TestADemotionIsUndoneOnlyWithTheUsersConsent(t *testing.T) {
	longtest.Only(t)
	p, di, shown := continueAfterPause(t, lan.Planted)
	want := []string{p.founder.Name + " made " + di.Name + " an ordinary member"}
	if got := undoneIn(shown.Apart); !slices.Equal(got, want) || shown.Generation != 0 {
		t.Fatalf("in line %d, the page says that %q would be undone, want %q", shown.Generation, got, want)
	}
	p.visit(p.founder, func() {
		p.Run(5_000)
		p.founder.joinThem(t)
		awaits(t, p.World, 10_000, "the move", func() bool { return hasRole(di, demes.RoleAdmin)(p.founder) })
	})
	p.staysInLine(p.voters[1])
}

// continueInSilentChat has a member continue at the newest head, while the voters come daily and have nothing to post.
func continueInSilentChat(t *testing.T, bugs planted.Bugs) (isFollowed bool) {
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, bugs)
	di := p.nonVoter()
	p.daily(6, func(*Node) {}, p.Nodes...)
	p.relay.postAs(di, di.falseLine(p.settledState(di).Head))
	p.daily(5, func(n *Node) {
		p.Run(10_000)
		isFollowed = isFollowed || n.chat.Facts().State().Head.Line != 0
	}, p.voters...)
	return isFollowed
}

func TestVotersWithNothingToSayKeepTheirCouncil(t *testing.T) {
	longtest.Only(t)
	if continueInSilentChat(t, lan.Planted) {
		t.Error("a voter has followed the continuation")
	}
}

func TestAnOnlyVoterFollowsNoContinuationOfOnePerson(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 2, lan.Planted)
	bo := p.nonVoter()
	p.relay.postAs(bo, bo.falseLine(p.settledState(bo).Head))
	p.staysInLine(p.founder)
}

// continuesAlone has a user continue without all whom the page names.
func (p *parted) continuesAlone(n *Node) {
	p.t.Helper()
	p.Run(30_000)
	_, click := newUsers(p.World).offered(n, new(n.chat.View()))
	if click == nil {
		p.t.Fatalf("%s is offered nothing\n%s", n.Name, p.Describe())
	}
	n.input(click)
	awaits(p.t, p.World, 30_000, "a new line", func() bool { return n.chat.Facts().State().Head.Line != 0 })
}

func TestWhoHasContinuedByMistakeComesBackWithEveryMessage(t *testing.T) {
	longtest.Only(t)
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, lan.Planted)
	di := p.nonVoter()
	p.daily(10, greet, p.voters...)
	p.skip(5 * day)
	p.daily(1, greet, p.voters...)
	p.relay.setDown(true)
	p.visit(di, func() {
		p.continuesAlone(di)
		_ = di.Say("is anybody there?")
	})
	p.relay.setDown(false)
	p.viewOf(di)
	p.staysInLine(p.voters...)
	p.visitUntilAll(8, p.Nodes, func(n *Node) bool {
		readable := slices.DeleteFunc(n.listed(), func(m demes.MessageView) bool { return m.Text == "" })
		return n.chat.Facts().State().Head.Line == 0 && n.step() == "" && len(readable) == 34
	})
}

func TestOneClickIsEnoughByMailWhenTheVotersAreGone(t *testing.T) {
	longtest.Only(t)
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, lan.Planted)
	di := p.nonVoter()
	p.daily(15, greet, p.founder, di)
	p.visit(di, func() { p.continuesAlone(di) })
	if line := p.viewOf(p.founder).Generation; line == 0 || p.Err() != nil {
		t.Errorf("the founder has not followed at the next visit: %v", p.Err())
	}
}

// splitBeforeDemotion returns a chat with a keeper, in which one member has missed a demotion and continued.
func splitBeforeDemotion(t *testing.T, bugs planted.Bugs) (w *World, keeper, alone *Node) {
	w = atRest(t, 1, 3, bugs)
	keeper, alone = keep(t, w), w.Nodes[2]
	w.Nodes[0].setRole(alone, demes.RoleAdmin)
	w.Run(5_000)
	alone.Crash()
	w.Nodes[0].setRole(alone, demes.RoleMember)
	w.Run(10_000)
	for _, n := range w.Up() {
		n.Crash()
	}
	startAll(t, []*Node{alone})
	(&parted{World: w, t: t}).continuesAlone(alone)
	startAll(t, []*Node{keeper})
	w.Run(60_000)
	return w, keeper, alone
}

func TestAKeeperUndoesAChangeOnceMostPeopleHave(t *testing.T) {
	w, keeper, alone := splitBeforeDemotion(t, lan.Planted)
	if keeper.chat.Facts().State().Head.Line != 0 {
		t.Fatal("the keeper has followed one person")
	}
	bo := w.Nodes[1]
	startAll(t, []*Node{bo})
	awaits(t, w, 60_000, "a question that names the demotion", func() bool { return len(undoneIn(bo.chat.View().Apart)) == 1 })
	bo.joinThem(t)
	awaits(t, w, 60_000, "the keeper follows", func() bool { return keeper.chat.Facts().State().Head == alone.chat.Facts().State().Head })
}
