package sim

import (
	"fmt"
	"slices"
	"testing"
)

// TestNoGuestGetsWhatWasWrittenAlone has somebody write before anybody has joined, with the history off.
func TestNoGuestGetsWhatWasWrittenAlone(t *testing.T) {
	for seed := range uint64(4) {
		w := live(t, 450+seed, 1, lan)
		for i := range 3 {
			_ = w.Nodes[0].Say(fmt.Sprint("is anybody there? ", i))
		}
		settle(t, w, 10_000)
		if err := w.invite(0, historySecret, false); err != nil {
			t.Fatal(err)
		}
		settle(t, w, 10_000)
		guests := w.addLate(2)
		w.JoinBy(guests[0].index, 0, historySecret)
		if !w.Until(20_000, func() bool { return told(w, guests[0]) }) {
			t.Fatalf("seed %d: the first guest is told nothing\n%s", w.Seed, w.Describe())
		}
		w.JoinBy(guests[1].index, 0, historySecret)
		if !w.Until(20_000, func() bool { return told(w, guests[1]) }) {
			t.Fatalf("seed %d: the second guest does not come in\n%s", w.Seed, w.Describe())
		}
		for _, s := range slices.Concat(guests[0].disk.Entries, guests[1].disk.Entries) {
			if s.Position != 0 {
				t.Errorf("seed %d: a guest has message %d of before", w.Seed, s.Position)
			}
		}
	}
}
