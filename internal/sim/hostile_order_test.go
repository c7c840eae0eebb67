package sim

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// misled is a group in which one member was away while the others wrote, and is
// back with nobody but a villain to talk to. The villain was there to the end.
func misled(t *testing.T, seed uint64) (w *World, v *villain, victim *Node) {
	t.Helper()
	w = live(t, seed, 4, lan)
	settleQuiet(t, w)
	rest := others(w, w.Host())
	victim = rest[0]
	w.Partition(victim.index)
	w.Run(4_000)
	for i := range 12 {
		_ = rest[1+i%2].Say(fmt.Sprint("while one is away ", i))
	}
	w.Run(3_000)
	v = turnBad(rest[1])
	w.cut(v.Node, victim, false)
	w.Run(1_000)
	return w, v, victim
}

// swapped is what follows the victim's head, in another order: two neighbours
// that know nothing of each other changed places.
func (v *villain) swapped(to *Node) []*wire.SettledEntry {
	var out []*wire.SettledEntry
	for _, s := range v.disk.Entries {
		if s.Index <= to.chat.Facts().State().Head.Index || s.Line != to.chat.Facts().State().Head.Line {
			continue
		}
		entry := &wire.SettledEntry{Term: s.Term, LogMs: s.LogMs, Line: s.Line}
		if s.Event == nil {
			record := &wire.Record{}
			_ = wire.Unmarshal(s.Record, record)
			entry.What = &wire.SettledEntry_Record{Record: record}
		} else {
			entry.What = &wire.SettledEntry_Event{Event: wire.PutEvent(s.Event)}
		}
		out = append(out, entry)
	}
	for i := len(out) - 2; i > 0; i-- {
		a, b := out[i].GetEvent(), out[i+1].GetEvent()
		if a == nil || b == nil {
			continue
		}
		first, _ := wire.ReadEvent(a)
		second, _ := wire.ReadEvent(b)
		if first.ID.Device != second.ID.Device && len(second.After) == 0 {
			out[i].What, out[i+1].What = out[i+1].What, out[i].What
			return out
		}
	}
	return nil
}

// TestAnOrderOfOneLiarIsNotTaken has a villain tell an order of its own to somebody
// who meets nobody else.
func TestAnOrderOfOneLiarIsNotTaken(t *testing.T) {
	for seed := range worlds(5) {
		w, v, victim := misled(t, 40+seed)
		entries, before := v.swapped(victim), victim.chat.Facts().State().Head
		if entries == nil {
			t.Fatalf("seed %d: nothing to swap", w.Seed)
		}
		for n := range entries {
			v.say(victim, v.order(victim, entries[:n+1]))
		}
		w.Run(100)
		if got := victim.chat.Facts().State().Head; got != before {
			t.Fatalf("seed %d: the victim took an order that nobody signed: its head is %s, was %s", w.Seed, got, before)
		}
		w.Partition()
		goesOn(t, w)
	}
}

// TestWhoHasNoVoteIsNotBelievedToHost has a member without a seat claim to be
// host, to one who follows the host by its word alone.
func TestWhoHasNoVoteIsNotBelievedToHost(t *testing.T) {
	longtest.Only(t)
	w := live(t, 60, 11, lan)
	settleQuiet(t, w)
	var outside []*Node
	for _, n := range w.Up() {
		if !slices.Contains(n.chat.Facts().State().Council, n.ID) {
			outside = append(outside, n)
		}
	}
	v, victim := turnBad(outside[0]), outside[1]
	before, made := victim.chat.Facts().State().Head, v.made(3)
	for _, term := range []uint64{v.fold.Term, v.fold.Term + 1, math.MaxUint64} {
		v.claim(victim, term)
		v.say(victim, v.order(victim, made))
	}
	w.Run(50)
	if got := victim.chat.Facts().State().Head; got != before {
		t.Fatalf("the victim took the order of a host that cannot be one: its head is %s, was %s", got, before)
	}
	goesOn(t, w)
}
