package sim

import (
	"fmt"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// playGuestsAndFiles has two guests join by mail, and get several files through a relay with faults. It returns the trace,
// followed by the hash of each note at the relay.
func playGuestsAndFiles(t *testing.T, seed uint64) []string {
	cryptotest.SetGlobalRandom(t, seed)
	p := partedChat(t, seed, 3, lan.Planted)
	p.Trace, p.relay.faults = &strings.Builder{}, 0.1
	i := p.invitedBy(p.founder, wire.WeekMs)
	guests := []*Node{i.guest.Node, p.relay.addGuest(i.guest.link).Node}
	var files []demes.Hash
	p.visit(p.founder, func() {
		for _, size := range []int64{100, 200, 300, 400, chunks.Size + 1} {
			files = append(files, p.relay.sendFile(p.founder, size))
		}
	})
	lacking := func() (count int) {
		for _, id := range files {
			for _, n := range guests {
				if !p.relay.driveOf(n).Has(id) {
					count++
				}
			}
		}
		return count
	}
	for days := 0; lacking() > 0; days++ {
		if days == 30 {
			t.Fatalf("after a month, the guests lack %d files", lacking())
		}
		p.rounds(1, p.Nodes...)
		p.skip(day)
	}
	for _, l := range p.relay.letters {
		fmt.Fprintf(p.Trace, "note of %s at %d: %s in %s\n", l.from.Name, l.at, demes.Sum(l.raw), l.secret)
	}
	return strings.Split(p.Trace.String(), "\n")
}

func TestASeedRepeatsItsGuestsAndFiles(t *testing.T) {
	longtest.Only(t)
	first, second := playGuestsAndFiles(t, 1), playGuestsAndFiles(t, 1)
	for i := range min(len(first), len(second)) {
		if first[i] != second[i] {
			t.Fatalf("the runs part at line %d:\n%s\n%s", i, first[i], second[i])
		}
	}
	if len(first) != len(second) {
		t.Errorf("the runs have %d and %d lines", len(first), len(second))
	}
}
