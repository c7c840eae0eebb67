package sim

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// TestSettledMessagesSurviveAPowerCutOfAll cuts the power of all devices as soon as one of
// them shows a message as settled. All disks lose what they have not synced (S2).
func TestSettledMessagesSurviveAPowerCutOfAll(t *testing.T) {
	onlyLong(t)
	for seed := range uint64(10) {
		if err := cutAllPower(t, seed, lan); err != nil {
			t.Fatal(err)
		}
	}
}

func cutAllPower(t *testing.T, seed uint64, net Net) error {
	t.Helper()
	w := live(t, seed, 3+int(seed%4), net)
	author := w.Nodes[seed%3]
	before := w.Host().chat.Facts().State().Position
	if err := author.Say("settled"); err != nil {
		t.Fatal(err)
	}
	shown := func() bool {
		for _, n := range w.Nodes {
			if n.chat.Facts().State().Position > before {
				return true
			}
		}
		return false
	}
	for i := 0; !shown(); i++ {
		w.Run(1)
		if i > 5_000 {
			t.Fatalf("seed %d: it does not settle\n%s", seed, w.Describe())
		}
	}
	for _, n := range w.Nodes {
		n.PowerCut()
	}
	w.check.checkSurvival()
	if w.Err() != nil {
		return w.Err()
	}
	w.Run(1_000)
	for _, n := range w.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	if !w.Until(30_000, func() bool { return w.Settled() && shown() }) || w.Final() != nil {
		return fmt.Errorf("seed %d: the message is lost, or not settled again: %w\n%s", seed, w.Err(), w.Describe())
	}
	return nil
}

// TestAHostVotesAgainAfterAPowerCut cuts the host's power when its disk has not synced what
// it told the others. They must not take it for an old copy, which never votes again.
func TestAHostVotesAgainAfterAPowerCut(t *testing.T) {
	longtest.Only(t)
	w := live(t, 3, 8, lan) // five vote, and three are told by the host
	host := w.Host()
	author := others(w, host)[0]
	for range 20 {
		if err := author.Say("on the way"); err != nil {
			t.Fatal(err)
		}
		w.Run(40)
	}
	for i := 0; len(host.synced.relaxed) == 0; i++ {
		w.Run(1)
		if i > 5_000 {
			t.Fatal("the host's disk is always synced")
		}
	}
	host.PowerCut()
	w.Run(3_000)
	if err := host.Start(); err != nil {
		t.Fatal(err)
	}
	if !w.Until(30_000, w.Settled) {
		t.Fatalf("the chat does not go on\n%s", w.Describe())
	}
	if host.chat.Facts().LostVote() {
		t.Errorf("the host has given up its vote\n%s", w.Describe())
	}
}
