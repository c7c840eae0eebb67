package sim

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// boaster is a member that tells of a side which it has made up. A test writes its adverts and states.
type boaster struct {
	*villain
	found  *wire.Event
	advert *wire.Advert
	lines  *wire.Lines
}

// advertOf returns an advert with which a node says that it hosts a line alone.
func advertOf(n *Node, found *wire.Event, line uint64) *wire.Advert {
	return &wire.Advert{
		Chat: n.world.Chat[:], Proof: wire.AdvertProof(found, n.ID), Head: &wire.Head{Line: line}, Followers: 1, People: 1, Heeds: true, Host: n.ID[:], Term: 1,
	}
}

// boast takes over a node, which from now on only shows its advert to some others, every second. They
// lose their links to it, so that their visits to it do not fail.
func boast(n *Node, to ...*Node) *boaster {
	w := n.world
	b := &boaster{found: n.chat.Facts().Found(), villain: &villain{Node: n, fold: n.chat.Facts().State()}}
	n.Crash()
	w.Run(1_000)
	b.branch(b.fold.Head)
	for _, other := range to {
		delete(other.links, n.ID)
		w.repeat(1_000, func() {
			other.input(func() {
				other.chat.HandleJoinRequest(other.clock(), n.ID, "203.0.113.1", &wire.JoinAsk{Advert: proto.CloneOf(b.advert)})
			})
		})
	}
	return b
}

// branch has the boaster tell of a line that begins at a head.
func (b *boaster) branch(at demes.Head) {
	raw, line := b.continuation(0, at, b.ID)
	b.advert, b.lines = advertOf(b.Node, b.found, line), &wire.Lines{Continuations: [][]byte{raw}}
}

// withoutMajority is a chat of five, of which only two are left who cannot elect a host.
func withoutMajority(t *testing.T) (w *World, victim *Node, v *villain, lost []*Node) {
	t.Helper()
	w = atRest(t, 7, 5, lan.Planted)
	w.Run(10_000)
	rest := others(w, w.Host())
	victim, lost = rest[0], append(rest[2:], w.Host())
	v = turnBad(rest[1])
	v.paused = true // it sends no beats but those of the test
	for _, n := range lost {
		n.Crash()
	}
	return w, victim, v, lost
}

// goesOnWhenOffered has a user continue as soon as the page offers it, and demands a host soon after.
func goesOnWhenOffered(t *testing.T, w *World, n *Node, without []*Node) {
	t.Helper()
	awaits(t, w, 3*recovery.AttemptTimeout, "an offer to continue", func() bool { return len(n.chat.View().CanContinue) > 0 })
	continues(t, n, without...)
	_ = n.Say("I go on")
	awaits(t, w, 2*recovery.AttemptTimeout, n.Name+" hosts", func() bool { return n.chat.IsHost() && settledTexts(n)["I go on"] })
}

// repeat does something now, and again after each pause.
func (w *World) repeat(pause int64, do func()) {
	do()
	w.At(pause, func() { w.repeat(pause, do) })
}

func TestNewStandsDoNotHoldUpContinuing(t *testing.T) {
	onlyLong(t)
	w, victim, v, lost := withoutMajority(t)
	raw, line := v.continuation(0, v.fold.Head, v.ID)
	n := uint64(0)
	w.repeat(1_000, func() {
		n++
		stand := wire.SealStand(v.key, w.Chat, line*(n%2), n)
		v.say(victim, &wire.Frame{Kind: &wire.Frame_Lines{Lines: &wire.Lines{Continuations: [][]byte{raw}, Stands: []*wire.Stand{stand}}}})
	})
	goesOnWhenOffered(t, w, victim, lost)
	if got := victim.chat.Facts().Lines().Stands[v.ID].N; got < 20 {
		t.Errorf("only %d stands have arrived", got)
	}
}

// TestASideWithoutALogDoesNotHoldUpContinuing: a member says that it follows a host in a line which
// begins after the victim's head, and never supplies the entries up to there.
func TestASideWithoutALogDoesNotHoldUpContinuing(t *testing.T) {
	onlyLong(t)
	for name, host := range map[string]func(v *villain, lost []*Node) []byte{
		"it hosts": func(v *villain, _ []*Node) []byte { return v.ID[:] },
		"it names ever other hosts": func(v *villain, lost []*Node) []byte {
			return lost[v.world.now/10_000%3].ID[:]
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, victim, v, lost := withoutMajority(t)
			raw, line := v.continuation(0, demes.Head{Index: v.fold.Head.Index + 5, Hash: demes.Hash{1}}, v.ID)
			said := &wire.Lines{Continuations: [][]byte{raw}, Stands: []*wire.Stand{wire.SealStand(v.key, w.Chat, line, 1)}}
			v.say(victim, &wire.Frame{Kind: &wire.Frame_Lines{Lines: said}})
			w.repeat(wire.FastBeat, func() {
				victim.input(func() {
					victim.chat.Links().HandleBeat(victim.clock(), v.ID, wire.FastBeat, &wire.Hosting{Chat: w.Chat[:], Line: line, Term: 1, Host: host(v, lost)})
				})
			})
			awaits(t, w, recovery.AttemptTimeout, "the victim sets out", func() bool { return victim.chat.Facts().IsSwitchingLine() })
			goesOnWhenOffered(t, w, victim, lost)
		})
	}
}

func TestInventedRanksOnlyCauseAQuestion(t *testing.T) {
	w := atRest(t, 8, 3, lan.Planted)
	liar := others(w, w.Host())[0]
	honest := others(w, liar)
	b := boast(liar, honest...)
	b.advert.Followers, b.advert.People = 1_000, 1_000
	staysPut(t, w, 3*recovery.AttemptTimeout, honest...)
	for _, n := range honest {
		if apart := n.chat.View().Apart; apart == nil || apart.Step != demes.ApartConfirm || w.named(apart.People[0].Device) != liar {
			t.Errorf("%s shows %+v, want the question whether to join %s", n.Name, apart, liar.Name)
		}
	}
	goesOn(t, w)
}

// falseState is a lie in the state with which a door welcomes a member back.
type falseState struct {
	name  string
	early bool // its line begins before the door came
	alter func(s *wire.State, of memberIn)
}

// memberIn returns what a state says of a node.
type memberIn func(*Node) *wire.MemberState

// lateDoor is a chat of four and a boaster, who has joined last and without the history. The second
// member is shown its adverts.
func lateDoor(t *testing.T, settings demes.SettingsView) (*World, *boaster) {
	t.Helper()
	w := atRest(t, 9, 4, lan.Planted)
	founder, door := w.Nodes[0], w.addLate(1)[0]
	w.comesInAt(door, founder)
	founder.input(func() { _ = founder.chat.At(founder.clock()).Outbox().SetSettings(settings) })
	chatter(t, w, "with the door", 1)
	return w, boast(door, w.Nodes[1])
}

// leaveAlone stops all nodes but one. Without a host, that one follows a single member.
func (w *World) leaveAlone(n *Node) {
	for _, other := range others(w, n) {
		other.Crash()
	}
	w.Run(recovery.AttemptTimeout)
}

func TestAStateThatCouldDoHarmNeedsConsent(t *testing.T) {
	longtest.Only(t)
	w, b := lateDoor(t, demes.SettingsView{})
	founder, victim, door := w.Nodes[0], w.Nodes[1], b.Node
	w.leaveAlone(victim)
	if !b.welcomes(victim, falseState{}) {
		t.Fatalf("the true state is not entered: %+v\n%s", victim.chat.Recovery().Apart(), w.Describe())
	}
	b.needConsent(t, victim, []falseState{
		{name: "makes the door founder", alter: func(s *wire.State, of memberIn) {
			s.Founder, of(door).Role, of(founder).Role = door.ID[:], of(founder).Role, of(door).Role
		}},
		{name: "makes the door admin", alter: func(_ *wire.State, of memberIn) { of(door).Role = ledger.RoleNumber(demes.RoleAdmin) }},
		{name: "gives the door the history", alter: func(_ *wire.State, of memberIn) { of(door).History, of(door).ShownFrom = true, 1 }},
		{name: "forgets what the victim wrote", alter: func(_ *wire.State, of memberIn) {
			of(victim).LastSeq, of(victim).LastHash = 0, make([]byte, len(demes.Hash{}))
		}},
		{name: "takes the others out", alter: func(_ *wire.State, of memberIn) { of(founder).Leaving, of(w.Nodes[2]).Leaving = true, true }},
	})
}

func TestAStateWithoutARemovalNeedsConsent(t *testing.T) {
	longtest.Only(t)
	w, b := lateDoor(t, demes.SettingsView{})
	victim, x := w.Nodes[1], w.Nodes[3]
	removes(t, w.Nodes[0], x)
	awaits(t, w, 60_000, "the removal", func() bool { return !victim.chat.Facts().State().IsMember(x.ID) && w.Settled() })
	w.leaveAlone(victim)
	b.needConsent(t, victim, []falseState{
		{name: "is from before it"},
		{name: "brings the removed person back", alter: func(s *wire.State, of memberIn) { of(x).SinceIndex = s.GetIndex() }},
	})
}

// TestAStateGivesNoRightToInvite: by an invite, the door could share the history with itself.
func TestAStateGivesNoRightToInvite(t *testing.T) {
	onlyLong(t)
	w, b := lateDoor(t, demes.SettingsView{AdminsInvite: true})
	w.leaveAlone(w.Nodes[1])
	b.needConsent(t, w.Nodes[1], []falseState{
		{name: "lets everybody invite", alter: func(s *wire.State, _ memberIn) { s.Settings.AdminsInvite = false }},
		{name: "has the door there from the beginning", early: true, alter: func(_ *wire.State, of memberIn) { of(b.Node).SinceIndex, of(b.Node).ShownFrom = 2, 2 }},
	})
}

// needConsent tries lies one after the other, each in a line of its own.
func (b *boaster) needConsent(t *testing.T, n *Node, lies []falseState) {
	for i, lie := range lies {
		t.Run(lie.name, func(t *testing.T) {
			at := demes.Head{Index: b.fold.Head.Index, Hash: demes.Hash{byte(i)}}
			if lie.early {
				at.Index = 1
			}
			b.branch(at)
			b.isRefusedUntilAgreed(t, n, lie)
		})
	}
}

// isRefusedUntilAgreed demands that a node takes a state only once its user has said so.
func (b *boaster) isRefusedUntilAgreed(t *testing.T, n *Node, lie falseState) {
	t.Helper()
	step := func(want demes.ApartStep) {
		t.Helper()
		b.world.Run(2_000)
		awaits(t, b.world, recovery.AttemptTimeout, "the step "+string(want), func() bool { return n.chat.Recovery().Apart() != nil && n.chat.Recovery().Apart().Step == want })
	}
	step(demes.ApartMoving)
	if b.welcomes(n, lie) {
		t.Fatal("it is entered unasked")
	}
	step(demes.ApartConfirm)
	if err := n.chat.At(n.clock()).Recovery().JoinThem(); err != nil {
		t.Fatal(err)
	}
	step(demes.ApartMoving)
	if !b.welcomes(n, lie) {
		t.Error("it is not entered although the user has agreed")
	}
}

// welcomes answers a node's visit with a state, and reports whether the node would go on with it.
func (b *boaster) welcomes(n *Node, lie falseState) bool {
	s := proto.CloneOf(b.fold.Wire())
	s.Line = b.advert.GetHead().GetLine()
	if lie.alter != nil {
		lie.alter(s, func(of *Node) *wire.MemberState {
			return s.Members[slices.IndexFunc(s.Members, func(m *wire.MemberState) bool { return wire.Device(m.GetDevice()) == of.ID })]
		})
	}
	base := &wire.Base{State: s, Tree: b.fold.Group.Tree(), Lines: b.lines, Found: b.found}
	return n.chat.HandleVisitResponse(n.clock(), b.ID, &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Base: base, Advert: b.advert}) != nil
}

// TestAdvertsOfOutsidersCountForNothing shows adverts to a device without a host, which would follow any member.
func TestAdvertsOfOutsidersCountForNothing(t *testing.T) {
	w := atRest(t, 10, 4, lan.Planted)
	founder, n, member, x, outsider := w.Nodes[0], w.Nodes[1], w.Nodes[2], w.Nodes[3], newNode(w, 700)
	removes(t, founder, x)
	awaits(t, w, 20_000, "the removal", func() bool { return !n.chat.Facts().State().IsMember(x.ID) && w.Settled() })
	w.Run(15_000)
	for _, other := range []*Node{founder, member, x} {
		other.Crash()
	}
	found := n.chat.Facts().Found()
	shows := func(from *Node, proof []byte) (answer *wire.Advert, counts bool) {
		advert := advertOf(from, found, 5)
		advert.Proof, advert.Followers, advert.People = proof, 2, 9
		for range 2 * session.HostConfirmTimeout / 500 {
			n.input(func() {
				answer = n.chat.HandleJoinRequest(n.clock(), from.ID, "203.0.113.1", &wire.JoinAsk{Advert: advert}).GetAdvert()
			})
			w.Run(500)
			counts = counts || n.chat.Recovery().Apart() != nil || n.chat.Facts().IsSwitchingLine()
		}
		return answer, counts
	}
	for _, from := range []*Node{outsider, member} {
		for _, proof := range [][]byte{nil, wire.AdvertProof(found, founder.ID)} {
			if answer, counts := shows(from, proof); answer != nil || counts {
				t.Errorf("an advert of %s without its proof counts: %v, and gets %v", from.Name, counts, answer)
			}
		}
	}
	for _, from := range []*Node{x, outsider} { // the removed person can make a proof for any key
		answer, counts := shows(from, wire.AdvertProof(found, from.ID))
		rank := &wire.Advert{
			Chat: w.Chat[:], Proof: wire.AdvertProof(found, n.ID), Head: &wire.Head{}, Followers: answer.GetFollowers(), People: answer.GetPeople(), Out: from == x,
		}
		if from == x {
			rank.Removals = answer.GetRemovals() // its own
		}
		if counts || !proto.Equal(answer, rank) {
			t.Errorf("the advert of %s counts: %v, and gets %v, want only the rank", from.Name, counts, answer)
		}
	}
	if answer, counts := shows(member, wire.AdvertProof(found, member.ID)); !counts || answer.GetName() != n.Name || wire.GetHead(answer.GetHead()) != n.chat.Facts().State().Head {
		t.Errorf("a member's advert counts: %v, and gets %v", counts, answer)
	}
}
