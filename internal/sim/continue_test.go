package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// goOn has a node's user go on without those that are down, and waits until what
// is written settles and a newcomer is in.
func goOn(t *testing.T, w *World, by *Node) {
	t.Helper()
	var without []demes.DeviceID
	for _, n := range w.Nodes {
		if !n.up && by.chat.Facts().State().Members[n.ID] != nil {
			without = append(without, n.ID)
		}
	}
	w.Run(5_000)
	by.input(func() {
		if err := by.chat.At(by.clock()).Recovery().Continue(without); err != nil {
			t.Error(err)
		}
	})
	able(t, w, by)
}

// able demands that a member can write, settle and let somebody in within a minute.
func able(t *testing.T, w *World, by *Node) {
	t.Helper()
	_ = by.Say("I go on")
	secret := fmt.Append(nil, "sixteen bytes ", len(w.Nodes))
	if err := w.Invite(by.index, secret); err != nil {
		t.Fatal(err)
	}
	late := w.addLate(1)[0]
	w.JoinBy(late.index, by.index, secret)
	if !w.Until(60_000, func() bool { return late.chat != nil && w.Settled() }) {
		t.Fatalf("seed %d: nobody can come in, or what was said is not settled, a minute after the others went on\n%s%v", w.Seed, w.Describe(), w.Err())
	}
}

// TestWhoeverIsLeftGoesOn loses devices for good, in every place, and has one of
// the others go on. When the lost ones return after all, they follow by themselves.
func TestWhoeverIsLeftGoesOn(t *testing.T) {
	onlyLong(t)
	for _, one := range []struct{ people, lost int }{{2, 1}, {3, 1}, {3, 2}, {4, 2}, {5, 3}, {7, 4}} {
		for first := range one.people {
			if first > 0 && !long {
				break
			}
			t.Run(fmt.Sprintf("%d of %d, from %d on", one.lost, one.people, first), func(t *testing.T) {
				w := live(t, uint64(100+first), one.people, lan)
				w.Run(10_000)
				for i := range 6 {
					_ = w.Nodes[i%one.people].Say(fmt.Sprint("message ", i))
				}
				w.Run(20)
				for i := range one.lost {
					w.Nodes[(first+i)%one.people].Crash()
				}
				goOn(t, w, w.Nodes[(first+one.lost)%one.people])
				for _, n := range w.Nodes {
					if n.up {
						continue
					}
					if err := n.Start(); err != nil {
						t.Fatal(err)
					}
					settle(t, w, 60_000)
				}
			})
		}
	}
}

// TestTwoWhoGoOnAloneMeet has two people continue the same chat, each alone.
func TestTwoWhoGoOnAloneMeet(t *testing.T) {
	longtest.Only(t)
	for _, people := range []int{2, 3, 5} {
		t.Run(fmt.Sprint(people), func(t *testing.T) {
			w := live(t, 7, people, lan)
			w.Run(10_000)
			_ = w.Nodes[0].Say("before")
			w.Run(2_000)
			a, b := w.Nodes[people-1], w.Nodes[people-2]
			for _, n := range w.Nodes {
				if n != a && n != b {
					n.Crash()
				}
			}
			w.Partition(a.index)
			w.Run(5_000)
			for _, n := range []*Node{a, b} {
				n.input(func() { _ = n.chat.At(n.clock()).Recovery().Continue(nil) })
				_ = n.Say("alone with " + n.Name)
			}
			w.Run(20_000)
			w.Partition()
			settle(t, w, 60_000)
			able(t, w, b)
		})
	}
}

// leftWithANewcomer loses all devices but two: a newcomer, and a member who has missed its addition.
func leftWithANewcomer(t *testing.T) (w *World, behind, newcomer *Node) {
	t.Helper()
	w = linked(t, 1, 3, lan.Planted)
	behind, newcomer = w.Nodes[2], w.addLate(1)[0]
	behind.Crash()
	w.Run(5_000)
	w.comesInAt(newcomer, w.Nodes[0])
	for _, n := range w.Nodes[:2] {
		n.Crash()
		w.lost[n] = true
	}
	newcomer.Crash()
	w.Run(1_000)
	startAll(t, []*Node{behind, newcomer})
	return w, behind, newcomer
}

// TestTheNewcomerIsOfferedToContinueFirst: if both continued, one of the two new lines would be given up at once.
func TestTheNewcomerIsOfferedToContinueFirst(t *testing.T) {
	longtest.Only(t)
	w, behind, newcomer := leftWithANewcomer(t)
	isOffered := func(n *Node) bool { return len(n.chat.View().CanContinue) > 0 }
	awaits(t, w, 25_000, "the newcomer is offered to continue", func() bool { return isOffered(newcomer) })
	if w.Until(5_000, func() bool { return isOffered(behind) }) {
		t.Fatal("both are offered to continue")
	}
	together(t, w)
	if w.slow != nil {
		t.Error(w.slow)
	}
}

func TestAnIdleNewcomerOnlyDelaysTheOfferToContinue(t *testing.T) {
	w, behind, _ := leftWithANewcomer(t)
	awaits(t, w, 45_000, "the member is offered to continue", func() bool { return len(behind.chat.View().CanContinue) > 0 })
}

// A voter has missed that the host got a vote, and knows none of its followers. It takes no log until its user confirms.
func TestAVoterGetsTheMessagesOfAHostThatItDoesNotTrustYet(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 1, 4, lan.Planted)
	w.Run(30_000)
	old := w.Host()
	votes := func(n *Node) bool { return slices.Contains(old.chat.Facts().State().Council, n.ID) }
	host := w.Nodes[slices.IndexFunc(w.Nodes, func(n *Node) bool { return !votes(n) })]
	voters := slices.DeleteFunc(slices.Clone(w.Nodes), func(n *Node) bool { return n == old || n == host })
	behind, newcomer := voters[0], w.addLate(1)[0]
	behind.Crash()
	w.Run(5_000)
	w.comesInAt(newcomer, old)
	awaits(t, w, 60_000, "the voter is replaced", func() bool { return !votes(behind) })
	w.Run(5_000)
	voters[1].Crash()
	awaits(t, w, 90_000, "two others vote", func() bool { return votes(host) && votes(newcomer) })
	w.Run(15_000)
	old.input(func() { _ = old.chat.At(old.clock()).Hosting().Handover(&host.ID) })
	awaits(t, w, 20_000, "the handover", func() bool { return w.Host() == host })
	old.Crash()
	if err := host.Say("settled meanwhile"); err != nil {
		t.Fatal(err)
	}
	w.Run(2_000)
	startAll(t, []*Node{behind})
	awaits(t, w, 40_000, "its user is asked", func() bool { return behind.step() == demes.ApartConfirm })
	if lacking := behind.lacksOf(host); lacking != "" {
		t.Error(lacking)
	}
}

// The member cannot sign its leave, because it meets nobody whom it knows. It will never follow the newcomer either.
func TestNobodyWaitsForAMemberWhoHasLeftUnheard(t *testing.T) {
	longtest.Only(t)
	w, behind, newcomer := leftWithANewcomer(t)
	behind.input(func() { _ = behind.chat.Leave(behind.clock()) })
	together(t, w)
	for range 2 {
		w.comesInAt(w.addLate(1)[0], newcomer)
		w.Run(60_000)
	}
	if step := w.Host().step(); step != "" {
		t.Errorf("the host's page asks for the step %q", step)
	}
	if slices.Contains(newcomer.chat.Facts().State().Council, behind.ID) {
		t.Error("the member who has left keeps a vote")
	}
	if err := w.fallSilent(); err != nil {
		t.Error(err)
	}
}
