package sim

import (
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// poll returns a poll as a node shows it.
func (n *Node) poll(t *testing.T, id demes.EventID) *demes.PollView {
	t.Helper()
	entry, known, err := n.disk.Event(n.chat.Facts().ChatID(), id)
	if err != nil || !known {
		t.Fatalf("%s has no poll: %v", n.Name, err)
	}
	return n.chat.Views().Message(journal.Entry(entry)).Poll
}

// TestClaimsAmongCrashesHaveOneResult has everybody claim and give back for a while, as hosts
// crash and links are cut. Afterwards all see the same names in the same order.
func TestClaimsAmongCrashesHaveOneResult(t *testing.T) {
	onlyLong(t)
	for seed := range uint64(6) {
		w := live(t, 700+seed, 5, lan)
		w.Run(5_000)
		var list demes.EventID
		w.Nodes[0].input(func() {
			list, _ = w.Nodes[0].chat.At(w.Nodes[0].clock()).Features().Polls.Send("Three tickets", &wire.Poll{Options: []string{"opera", "cinema"}, Several: true, Places: 3}, "")
		})
		settle(t, w, 10_000)
		for turn := range 60 {
			n := w.Nodes[w.Rand.IntN(len(w.Nodes))]
			switch {
			case turn%15 == 7 && w.Host() != nil:
				w.Host().Crash()
			case !n.up:
				if err := n.Start(); err != nil {
					t.Fatal(err)
				}
			default:
				n.input(func() { _ = n.chat.At(n.clock()).Features().Polls.Choose(list, w.Rand.IntN(2), w.Rand.IntN(3) == 0) })
			}
			w.Run(w.Rand.Int64N(150))
		}
		for _, n := range w.Nodes {
			if !n.up {
				if err := n.Start(); err != nil {
					t.Fatal(err)
				}
			}
			n.input(func() { _ = n.chat.At(n.clock()).Features().Polls.Choose(list, 0, false) }) // all at once
		}
		settle(t, w, 60_000)
		w.Run(5_000)
		first := fmt.Sprintf("%+v", w.Nodes[0].poll(t, list).Options)
		if option := w.Nodes[0].poll(t, list).Options[0]; len(option.By) != 3 || len(option.Late) != 2 || strings.Contains(first, "Pending:[") && len(option.Pending) > 0 {
			t.Errorf("seed %d: %s", w.Seed, first)
		}
		for _, n := range w.Nodes {
			if got := fmt.Sprintf("%+v", n.poll(t, list).Options); got != first || n.poll(t, list).Incomplete {
				t.Errorf("seed %d: %s sees %s, and %s %s", w.Seed, n.Name, got, w.Nodes[0].Name, first)
			}
		}
	}
}
