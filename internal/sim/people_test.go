package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// What happens to people: a laptop is lost, somebody leaves at night, a clock is
// wrong for a minute. None of it may end a chat for the others.

// comesIn has a device ask by the rule of one account; old, if any, is the device
// whose place it takes.
func (w *World) comesIn(late, old *Node, door int) {
	ask := late.request(nil)
	body := &wire.JoinBody{}
	_ = wire.Unmarshal(ask.GetRequest().GetBody(), body)
	if old != nil {
		body.Replaces = old.ID[:]
	}
	ask.Request = wire.SealJoin(late.key, nil, body)
	w.requestJoin(late, door, ask)
}

func in(n *Node) bool { return n.chat != nil && n.chat.Facts().Phase() == demes.PhaseLive }

// TestOneOfTwoGetsANewLaptop: the other one need not do anything: the new device says
// that the old one is gone.
func TestOneOfTwoGetsANewLaptop(t *testing.T) {
	longtest.Only(t)
	for lost := range 2 {
		t.Run(fmt.Sprint(lost), func(t *testing.T) {
			w := live(t, 31, 2, lan)
			_ = w.Nodes[0].Say("before")
			w.Run(120_000)
			old, stays := w.Nodes[lost], w.Nodes[1-lost]
			old.Crash()
			w.Run(60_000)
			late := w.addDeviceOf(old)
			w.comesIn(late, old, stays.index)
			if !w.Until(60_000, func() bool { return in(late) && w.Settled() }) {
				t.Fatalf("not back in after a minute\n%s%v", w.Describe(), w.Err())
			}
			if stays.chat.Facts().State().Members[old.ID] != nil {
				t.Error("the old device is a member still")
			}
			able(t, w, stays)
		})
	}
}

// TestAStolenDeviceIsRevoked, whether it had the chat's only vote or not.
func TestAStolenDeviceIsRevoked(t *testing.T) {
	for _, votes := range []bool{true, false} {
		t.Run(fmt.Sprint(votes), func(t *testing.T) {
			w := live(t, 37, 2, lan)
			w.Run(10_000)
			second := w.addDeviceOf(w.Nodes[1])
			w.comesIn(second, nil, 0)
			if !w.Until(60_000, func() bool { return in(second) && w.Settled() }) {
				t.Fatal("the second device does not come in", w.Describe())
			}
			stolen := w.Nodes[1]
			if votes {
				host := w.Host()
				host.input(func() { _ = host.chat.At(host.clock()).Hosting().Handover(&stolen.ID) })
				if !w.Until(20_000, func() bool { return w.Host() == stolen }) {
					t.Fatal("the device to be stolen does not host", w.Describe())
				}
			}
			w.Run(10_000)
			stolen.Crash()
			w.Run(30_000)
			var err error
			second.input(func() { err = second.chat.Remove(second.clock(), stolen.ID) })
			if !w.Until(60_000, func() bool { return w.Settled() && w.Nodes[0].chat.Facts().State().Members[stolen.ID] == nil }) || err != nil {
				t.Fatalf("not revoked after a minute: %v\n%s", err, w.Describe())
			}
			able(t, w, second)
		})
	}
}

// TestOneOfTwoLeavesAndClosesTheProgram at any moment after that.
func TestOneOfTwoLeavesAndClosesTheProgram(t *testing.T) {
	longtest.Only(t)
	for _, online := range []int64{0, 20, 100, 300} {
		for leaver := range 2 {
			t.Run(fmt.Sprintf("%d after %d ms", leaver, online), func(t *testing.T) {
				w := live(t, 32, 2, lan)
				w.Run(30_000)
				gone, stays := w.Nodes[leaver], w.Nodes[1-leaver]
				gone.input(func() { _ = gone.chat.Leave(gone.clock()) })
				w.Run(online)
				gone.Crash()
				w.Run(30_000)
				goOn(t, w, stays)
			})
		}
	}
}

// TestWhoLeavesAtNightMutesNobody: twelve people; some close their laptops one after
// the other, then one of the rest leaves, and those who are awake chat on.
func TestWhoLeavesAtNightMutesNobody(t *testing.T) {
	onlyLong(t)
	w := live(t, 41, 12, lan)
	for range 7 {
		host := w.Host()
		if host == nil {
			t.Fatal("no host at night", w.Describe())
		}
		asleep := others(w, host)[slices.IndexFunc(others(w, host), func(n *Node) bool { return n.up })]
		asleep.Crash()
		w.Run(25_000)
	}
	leaver := w.Up()[1]
	leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
	w.Run(5_000)
	for _, n := range w.members() {
		_ = n.Say("anybody awake? " + n.Name)
	}
	settle(t, w, 10_000)
}

// TestTheFounderLeaves, and somebody else may do what the founder could.
func TestTheFounderLeaves(t *testing.T) {
	longtest.Only(t)
	w := live(t, 34, 4, lan)
	w.Run(10_000)
	founder := w.Nodes[0]
	founder.input(func() {
		_ = founder.chat.At(founder.clock()).Outbox().SetSettings(demes.SettingsView{AdminsInvite: true})
	})
	w.Run(2_000)
	founder.input(func() { _ = founder.chat.Leave(founder.clock()) })
	if !w.Until(60_000, func() bool { h := w.Host(); return h != nil && h.chat.Facts().State().Members[founder.ID] == nil }) {
		t.Fatal("the founder is not taken out", w.Describe())
	}
	w.Run(5_000)
	f := w.Host().chat.Facts().State()
	if f.Members[f.Founder] == nil || f.Members[f.Founder].Role != demes.RoleFounder {
		t.Fatal("nobody has the founder's role")
	}
	heir := w.node(f.Founder)
	able(t, w, heir)
	troll := others(w, heir)[slices.IndexFunc(others(w, heir), func(n *Node) bool { return n != founder })]
	if err := heir.chat.Remove(heir.clock(), troll.ID); err != nil {
		t.Fatal(err)
	}
	w.removed[troll.ID] = true
	heir.turn()
	if !w.Until(20_000, func() bool { return heir.chat.Facts().State().Members[troll.ID] == nil }) {
		t.Fatal("the troll is a member still", w.Describe())
	}
}

// TestAClockThatWasWrongOnce: the founder's clock is 300 days ahead for a second.
func TestAClockThatWasWrongOnce(t *testing.T) {
	w := New(36, 3, lan)
	w.Nodes[0].skew = 300 * day
	if err := w.Found(); err != nil {
		t.Fatal(err)
	}
	w.Run(1_000)
	w.Nodes[0].skew = 0
	w.Join(1)
	w.Join(2)
	w.Until(20_000, func() bool { return len(w.Up()) == 3 })
	w.Run(1_000)
	w.Nodes[0].input(func() { _ = w.Nodes[0].chat.At(w.Nodes[0].clock()).Hosting().Start() })
	if !w.Until(20_000, func() bool { return w.Live(0) && w.Live(1) && w.Live(2) && w.Host() != nil }) {
		t.Fatal("not started", w.Describe())
	}
	_ = w.Nodes[1].Say("what time is it?")
	settle(t, w, 10_000)
	if ahead := w.Nodes[0].chat.Facts().State().LogMs - w.now - epoch; ahead > day {
		t.Errorf("log time is %d days ahead", ahead/day)
	}
}

// TestADeadHostIsReplacedWhoeverWasAway: a member was away, or quit, and is back when
// the host dies. A majority is there: it takes seconds, not a minute.
func TestADeadHostIsReplacedWhoeverWasAway(t *testing.T) {
	onlyLong(t)
	for _, people := range []int{3, 5} {
		for _, away := range []int64{500, 5_000, 30_000, 80_000} {
			t.Run(fmt.Sprintf("%d people, %d ms", people, away), func(t *testing.T) {
				w := live(t, 38, people, lan)
				w.Run(10_000)
				host := w.Host()
				for _, n := range others(w, host)[:people/2] {
					n.Crash()
				}
				w.Run(away)
				for _, n := range w.Nodes {
					if err := n.Start(); err != nil {
						t.Fatal(err)
					}
				}
				w.Run(300)
				host = w.Host()
				if host == nil {
					t.Fatal("no host", w.Describe())
				}
				host.Crash()
				if !w.Until(3_000, func() bool { return w.Host() != nil }) {
					t.Fatalf("nobody hosts three seconds after\n%s", w.Describe())
				}
				_ = w.Host().Say("here I am")
				settle(t, w, 10_000)
			})
		}
	}
}

// TestTheStartIsNoTrap: everybody writes from the first moment, and the founder dies
// at any time after the start.
func TestTheStartIsNoTrap(t *testing.T) {
	longtest.Only(t)
	for _, after := range []int64{50, 300, 1_000, 3_000} {
		t.Run(fmt.Sprint(after), func(t *testing.T) {
			w := live(t, 39, 3, lan)
			for at := int64(0); at < after; at += 10 {
				_ = w.Nodes[at/10%3].Say("first")
				w.Run(10)
			}
			w.Nodes[0].Crash()
			if !w.Until(3_000, func() bool { return w.Host() != nil }) {
				t.Fatalf("stuck without the founder\n%s", w.Describe())
			}
			settle(t, w, 10_000)
		})
	}
}
