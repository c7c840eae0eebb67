package sim

import (
	"testing"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
)

// What follows are defects that seeds found, played as short scripts.

// TestWhoIsLeftAloneGoesOnAfterARestart has the last one restart: nobody is there to
// compare memories with.
func TestWhoIsLeftAloneGoesOnAfterARestart(t *testing.T) {
	longtest.Only(t)
	for _, people := range []int{2, 3} {
		for last := range people {
			w := live(t, uint64(500+last), people, lan)
			w.Run(10_000)
			n := w.Nodes[last]
			for _, other := range others(w, n) {
				other.Crash()
				w.lost[other] = true
			}
			for range 2 {
				w.Run(5_000)
				n.continueWithoutLost()
				_ = n.Say("alone")
				settle(t, w, 30_000)
				n.Crash()
				if err := n.Start(); err != nil {
					t.Fatal(err)
				}
			}
			goOn(t, w, n)
		}
	}
}

// TestAVoterThatLeftServesAfterARestart has one of three voters leave and restart
// while another is away: the third needs it to settle that it left.
func TestAVoterThatLeftServesAfterARestart(t *testing.T) {
	for seed := uint64(510); seed < 510+worlds(5); seed++ {
		w := live(t, seed, 3, lan)
		settleQuiet(t, w)
		w.Run(10_000)
		rest := others(w, w.Host())
		leaver := rest[0]
		if leaver.index == 0 {
			leaver = rest[1]
		}
		left := func(n *Node, b *journal.Batch) {
			for _, s := range b.Settled {
				if n == leaver && s.Event != nil && s.Event.ID.Device == n.ID {
					w.At(0, n.Crash) // at once when it knows
				}
			}
		}
		w.onDurable = left
		leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
		w.Until(5_000, func() bool { return !leaver.up })
		w.onDurable = nil
		for _, n := range w.Nodes {
			n.Crash()
		}
		for _, n := range w.Nodes {
			if n == leaver || n.index == 0 {
				if err := n.Start(); err != nil {
					t.Fatal(err)
				}
			}
		}
		_ = w.Nodes[0].Say("who is there?")
		settle(t, w, 30_000)
	}
}
