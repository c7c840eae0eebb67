package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// amongStrangers is a chat at rest whose devices share no other: only those are connected that know each other.
func amongStrangers(t *testing.T, seed uint64, people int, bugs planted.Bugs) *World {
	t.Helper()
	w := atRest(t, seed, people, bugs)
	w.realBeats = true
	w.keepStrangersApart()
	return w
}

// splitOff cuts a member and some devices off from the others, and has that member continue.
func splitOff(t *testing.T, w *World, n *Node, with ...*Node) {
	t.Helper()
	side := []int{n.index}
	for _, other := range with {
		side = append(side, other.index)
	}
	w.Partition(side...)
	w.Run(5_000)
	continues(t, n, slices.DeleteFunc(others(w, n), func(other *Node) bool { return slices.Contains(with, other) })...)
	awaits(t, w, 60_000, n.Name+" hosts a new line", func() bool { return n.chat.Facts().State().Head.Line != 0 && n.chat.IsHost() })
}

// admittedApart is a chat of five whose last member has gone on alone, and has let a newcomer in.
func admittedApart(t *testing.T, seed uint64, bugs planted.Bugs) (w *World, late *Node) {
	t.Helper()
	w = amongStrangers(t, seed, 5, bugs)
	door, late := w.Nodes[4], w.addLate(1)[0]
	splitOff(t, w, door, late)
	w.comesInAt(late, door)
	_ = late.Say("hello from the other line")
	awaits(t, w, 10_000, "the newcomer writes", func() bool { return settledTexts(door)["hello from the other line"] })
	return w, late
}

// isBack reports whether a node is a member in the first line, by its own state and the founder's.
func (n *Node) isBack() bool {
	return in(n) && n.chat.Facts().State().Head.Line == 0 && n.isMember(n.world.Nodes[0].chat) && n.world.Settled()
}

func TestANewcomerOfAnAbandonedLineNeedsNoInvite(t *testing.T) {
	longtest.Only(t)
	w, late := admittedApart(t, 11, lan.Planted)
	w.Partition()
	awaits(t, w, 60_000, "the newcomer is back", late.isBack)
	allRead(t, w, 30_000, "hello from the other line")
	goesOn(t, w)
}

// TestAnAdmissionThatMissedARemovalOnlyKnocks: the newcomer may be the removed person with a new account.
func TestAnAdmissionThatMissedARemovalOnlyKnocks(t *testing.T) {
	onlyLong(t)
	w, late := admittedApart(t, 12, lan.Planted)
	founder, x := w.Nodes[0], w.Nodes[3]
	removes(t, founder, x)
	awaits(t, w, 60_000, "the removal", func() bool { return !founder.chat.Facts().State().IsMember(x.ID) })
	w.Partition()
	knocks := func() bool {
		return late.chat.View().Apart != nil && late.chat.View().Apart.Step == demes.ApartKnocking
	}
	awaits(t, w, 60_000, "the newcomer knocks", knocks)
	w.Run(30_000)
	if !knocks() || slices.ContainsFunc(others(w, late), func(n *Node) bool { return n.chat.Facts().State().IsMember(late.ID) }) {
		t.Fatalf("the newcomer does not wait at the door\n%s", w.Describe())
	}
	if !w.usersUntil(60_000, late.isBack) {
		t.Fatalf("a member's word does not let the newcomer in\n%s%v", w.Describe(), w.Err())
	}
}

func TestWhoReturnedInAnAbandonedLineNeedsNoNewLink(t *testing.T) {
	onlyLong(t)
	w := amongStrangers(t, 13, 5, lan.Planted)
	back, door := w.Nodes[3], w.Nodes[4]
	back.input(func() { _ = back.chat.Leave(back.clock()) })
	awaits(t, w, 30_000, "it has left", func() bool { return !door.chat.Facts().State().IsMember(back.ID) && w.Settled() })
	splitOff(t, w, door, back)
	back.life++
	back.chat, back.writing, back.inbox = nil, nil, nil
	delete(w.check.heads, back)
	w.comesInAt(back, door)
	_ = back.Say("here I am again")
	awaits(t, w, 30_000, "it writes again", func() bool { return settledTexts(door)["here I am again"] })
	w.Partition()
	awaits(t, w, 60_000, "it is back", back.isBack)
	allRead(t, w, 30_000, "here I am again")
}

// TestWhoEntersAgainGetsTheMessagesInBetween: no log reaches a member until it has entered again.
func TestWhoEntersAgainGetsTheMessagesInBetween(t *testing.T) {
	onlyLong(t)
	for _, continued := range []bool{false, true} {
		t.Run(fmt.Sprint("in a new line: ", continued), func(t *testing.T) {
			w := amongStrangers(t, 14, 3, lan.Planted)
			a, b, away := w.Nodes[0], w.Nodes[1], w.Nodes[2]
			from := away.chat.Facts().State().Head.Index
			w.Partition(away.index)
			_ = a.Say("first in between")
			awaits(t, w, 20_000, "two go on", func() bool { return settledTexts(a)["first in between"] })
			if continued {
				b.Crash()
				splitOff(t, w, a, b)
				from = a.chat.Facts().Lines().Known[a.chat.Facts().State().Head.Line].Base.Index // no state of that line is earlier
				startAll(t, []*Node{b})
			}
			_ = a.Say("second in between")
			awaits(t, w, 60_000, "two go on", func() bool { return settledTexts(b)["second in between"] })
			w.withhold(func(_ *Node, f session.Outgoing) bool {
				return f.To == away.ID && away.reentries == 0 && (f.Frame.GetSettled() != nil || f.Frame.GetRaft() != nil)
			})
			w.Partition()
			awaits(t, w, 90_000, "it enters again", func() bool { return away.reentries > 0 })
			if away.entered.Index > from {
				t.Errorf("it enters at %d, want the state at %d, from which it can check the log", away.entered.Index, from)
			}
			allRead(t, w, 60_000, "in peace 0", "first in between", "second in between")
		})
	}
}

func TestWhoMissedTheEndOfItsLeavingComesToRest(t *testing.T) {
	onlyLong(t)
	w := amongStrangers(t, 15, 3, lan.Planted)
	host := w.Host()
	gone := others(w, host)[0]
	w.withhold(func(_ *Node, f session.Outgoing) bool { return f.To == gone.ID })
	gone.input(func() { _ = gone.chat.Leave(gone.clock()) })
	awaits(t, w, 60_000, "the others take it out", func() bool { return !host.chat.Facts().State().IsMember(gone.ID) })
	awaits(t, w, 60_000, "it is told", func() bool { return gone.chat.Facts().Dismissed() })
	for _, when := range []string{"at first", "after a restart"} {
		if !gone.chat.Facts().State().IsMember(gone.ID) {
			t.Fatal("it has missed nothing")
		}
		if v := gone.chat.View(); !gone.chat.Facts().Gone() || v.Phase != demes.PhaseLeft || v.Apart != nil || len(v.CanContinue) > 0 {
			t.Errorf("%s it is %s, gone: %v, with the step %+v and the offer %v", when, v.Phase, gone.chat.Facts().Gone(), v.Apart, v.CanContinue)
		}
		if err := w.fallSilent(); err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		gone.Crash()
		startAll(t, []*Node{gone})
	}
}

// pleads has a device show an admission at a door for some seconds, with both kinds of request. It
// reports whether the device is a member then.
func (n *Node) pleads(door *Node, admission *wire.Admission) bool {
	w := n.world
	for _, returns := range []bool{false, true} {
		ask := n.request(nil)
		if returns {
			ask = n.request(w.inviteKey(fmt.Appendf(nil, "own key %08d", w.now)))
		}
		ask.Returns, ask.Advert = returns, advertOf(n, door.chat.Facts().Found(), 5)
		ask.Advert.Admission = admission
		for range 6 {
			door.input(func() { door.chat.HandleJoinRequest(door.clock(), n.ID, "203.0.113.1", ask) })
			w.Run(500)
		}
	}
	return door.chat.Facts().State().IsMember(n.ID)
}

func TestAFalseAdmissionLetsNobodyIn(t *testing.T) {
	w := amongStrangers(t, 16, 4, lan.Planted)
	founder, member, x, late := w.Nodes[0], w.Nodes[1], w.Nodes[3], w.addLate(2)
	old := x.chat.Membership().JoinServer().Admission()
	if old == nil {
		t.Fatal("a member has no admission")
	}
	removes(t, founder, x)
	founder.input(func() {
		_ = founder.chat.At(founder.clock()).Outbox().SetSettings(demes.SettingsView{AdminsInvite: true})
	})
	awaits(t, w, 20_000, "the removal", func() bool { return !founder.chat.Facts().State().IsMember(x.ID) && w.Settled() })
	signs := func(by, of *Node) *wire.Admission { // in a line that has all of this log
		head := founder.chat.Facts().State().Head
		raw, line := (&villain{Node: by}).continuation(0, head, by.ID)
		return wire.SealAdmission(by.key, &wire.AdmissionBody{Chat: w.Chat[:], Device: of.ID[:], Line: line, SinceIndex: head.Index + 2, Continuations: [][]byte{raw}})
	}
	forged := signs(member, late[0])
	forged.Device = founder.ID[:]
	for _, c := range []struct {
		name      string
		of        *Node
		admission *wire.Admission
	}{
		{"signed by a removed member", late[0], signs(x, late[0])},
		{"signed by a member who may not invite", late[0], signs(member, late[0])},
		{"signed by its bearer", late[0], signs(late[0], late[0])},
		{"in the founder's name", late[0], forged},
		{"for another device", late[0], signs(founder, late[1])},
		{"from before its bearer's removal", x, old},
		{"for a removed person", x, signs(founder, x)},
	} {
		if c.of.pleads(founder, c.admission) {
			t.Fatalf("an admission %s lets %s in", c.name, c.of.Name)
		}
	}
	if !late[1].pleads(founder, signs(founder, late[1])) || w.Err() != nil {
		t.Errorf("a true admission lets nobody in\n%s%v", w.Describe(), w.Err())
	}
}

// pleadAfterRemoval has a person's further device admitted in another line, while the founder removes the
// person. Both devices then show their admissions to a member who has joined since, and knows of no removal.
func pleadAfterRemoval(t *testing.T, seed uint64, bugs planted.Bugs) error {
	w := amongStrangers(t, seed, 5, bugs)
	founder, x, apart := w.Nodes[0], w.Nodes[3], w.Nodes[4]
	old, second, door := x.chat.Membership().JoinServer().Admission(), w.addDeviceOf(x), w.addLate(1)[0]
	splitOff(t, w, apart, second)
	w.oneContact = true
	w.comesIn(second, nil, apart.index)
	awaits(t, w, 20_000, "the further device is in", func() bool { return in(second) })
	admission := second.chat.Membership().JoinServer().Admission()
	apart.Crash()
	second.Crash()
	removes(t, founder, x)
	awaits(t, w, 60_000, "the removal", func() bool { return !founder.chat.Facts().State().IsMember(x.ID) })
	w.welcoming = func(base *wire.Base) { base.Removals = nil } // as 2b75ff3 sends it
	w.comesInAt(door, founder)
	if x.pleads(door, old) || second.pleads(door, admission) {
		w.Run(1_000)
		return fmt.Errorf("the removed person is back: %w", w.Err())
	}
	return w.Err()
}

func TestARemovedPersonsAdmissionsDoNotFoolANewMember(t *testing.T) {
	onlyLong(t)
	if err := pleadAfterRemoval(t, 17, lan.Planted); err != nil {
		t.Fatal(err)
	}
}
