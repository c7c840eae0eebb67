package sim

import (
	"fmt"
	"os"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// long is what DEMES_LONG=1 asks for: every world of every test. Without it a few of
// each run.
var long = os.Getenv("DEMES_LONG") != ""

// onlyLong skips a test that cannot be made short.
func onlyLong(t *testing.T) {
	t.Helper()
	if !long {
		t.Skip("takes a while: run it with DEMES_LONG=1")
	}
}

// worlds is how many of a test's worlds run.
func worlds(all uint64) uint64 {
	if long {
		return all
	}
	return (all + 4) / 5
}

// some are the cases of a table that run: the first of every eight.
func some[T any](all []T) (out []T) {
	if long {
		return all
	}
	for i := 0; i < len(all); i += 8 {
		out = append(out, all[i])
	}
	return out
}

// TestALargeGroup has subscribers beside the council, and joins in a row.
func TestALargeGroup(t *testing.T) {
	longtest.Only(t)
	people := 15
	if long {
		people = 50
	}
	w := New(1, people, Net{DelayMin: 2, DelayMax: 60, Jitter: 5, Fsync: 3})
	if err := w.GoLive(); err != nil {
		t.Fatal(err)
	}
	for i := range people {
		_ = w.Nodes[i].Say(fmt.Sprint("hello from ", i))
	}
	settle(t, w, 20_000)
	w.Host().Crash()
	w.Until(8_000, func() bool { return w.Host() != nil })
	again := people * 2 / 5
	for _, n := range w.Up()[:again] {
		_ = n.Say("with another host")
	}
	settle(t, w, 20_000)
	if got := w.Host().chat.Facts().State().Position; got != uint64(people+again) {
		t.Fatalf("position %d, want %d", got, people+again)
	}
}
