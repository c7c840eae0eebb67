package sim

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// alterations change what travels beside the hash of an order's i-th entry.
var alterations = []struct {
	name  string
	alter func(i int, e *wire.SettledEntry)
}{
	{"no slots", func(_ int, e *wire.SettledEntry) { e.Slot = 0 }},
	{"slots one too low", func(_ int, e *wire.SettledEntry) { e.Slot-- }},
	{"slots two too high", func(_ int, e *wire.SettledEntry) { e.Slot += 2 }},
	{"slots far too high", func(_ int, e *wire.SettledEntry) { e.Slot += 1000 }},
	{"other terms", func(i int, e *wire.SettledEntry) { e.Term = uint64(i % 2 * 1000) }},
	{"low slots, and an event withheld", func(i int, e *wire.SettledEntry) {
		e.Slot = 1
		if i == 4 && e.GetEvent() != nil {
			e.What = &wire.SettledEntry_Held{Held: &wire.Mark{Hash: new(wire.EntryHash(e))[:]}}
		}
	}},
}

// alterOrders makes a node alter the entries in its frames.
func (w *World) alterOrders(liar *Node, alter func(int, *wire.SettledEntry)) {
	w.tamper = func(from *Node, f session.Outgoing) bool {
		if from != liar || f.Frame.GetSettled().GetHistory() {
			return false
		}
		for i, e := range f.Frame.GetSettled().GetEntries() {
			alter(i, e)
		}
		return true
	}
}

// readAlteredOrder has a voter miss a change of the host, and get the order from a keeper that alters it.
func readAlteredOrder(t *testing.T, bugs planted.Bugs, alter func(int, *wire.SettledEntry)) error {
	w := atRest(t, 1, 3, bugs)
	keeper := keep(t, w)
	w.Run(30_000)
	members, host := except(w.Nodes, keeper), w.Host()
	victim, next := except(members, host)[0], except(members, host)[1]
	victim.Crash()
	w.Run(1_000)
	host.input(func() { _ = host.chat.At(host.clock()).Hosting().Handover(&next.ID) })
	for range 6 {
		w.Run(3_000)
		greet(host)
	}
	w.Run(5_000)
	host.Crash()
	next.Crash()
	w.alterOrders(keeper, alter)
	had := len(victim.disk.Entries)
	startAll(t, []*Node{victim})
	w.Run(30_000)
	var misplaced error
	for _, got := range victim.disk.Entries[had:] {
		want := host.disk.Entries[got.Index-host.disk.Entries[0].Index]
		if got.Slot != want.Slot || got.Term != want.Term {
			misplaced = fmt.Errorf("%w: entry %d has slot %d and term %d, want %d and %d", B2, got.Index, got.Slot, got.Term, want.Slot, want.Term)
		}
	}
	if len(victim.disk.Entries) == had {
		return errors.New("the voter has settled nothing from the keeper")
	}
	w.tamper = nil
	startAll(t, members)
	w.Run(10_000)
	greet(victim)
	if !w.Until(60_000, w.Settled) || len(victim.chat.Facts().Lines().Known) > 0 {
		return cmp.Or(w.Err(), errors.New("the members do not go on in one line"))
	}
	return cmp.Or(w.Err(), misplaced)
}

func TestAKeeperCannotAlterSlotsOrTerms(t *testing.T) {
	longtest.Only(t)
	for _, a := range some(alterations) {
		t.Run(a.name, func(t *testing.T) {
			if err := readAlteredOrder(t, lan.Planted, a.alter); err != nil {
				t.Error(err)
			}
		})
	}
}

// Two of three voters meet, and one removes the other. The third can check that by mail at once.
func TestAVoterSignsItsOwnRemoval(t *testing.T) {
	longtest.Only(t)
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 3, lan.Planted)
	ann, bo, cy := p.voters[0], p.voters[1], p.voters[2]
	startAll(t, []*Node{ann, cy})
	p.Run(15_000)
	removes(t, ann, cy)
	awaits(t, p.World, 30_000, "the removal", func() bool { return !ann.chat.Facts().State().IsMember(cy.ID) })
	p.Run(30_000)
	ann.Crash()
	cy.Crash()
	if p.settledState(bo).IsMember(cy.ID) {
		t.Error("the third voter has no proof of the removal")
	}
}
