package council

import (
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestADeposedHostStaysOutForTenMinutes(t *testing.T) {
	longtest.Only(t)
	w := settled(t, 4, 3, 3)
	liar := w.host()
	for _, n := range []int{2, 3} {
		x := w.node(n)
		x.input(func() { x.group.Complain(w.clock(), testDevice(1)) })
	}
	if !w.runUntil(5_000, func() bool { return w.host() != nil && w.host() != liar }) {
		t.Fatalf("the liar hosts still\n%v", w.trace)
	}
	for _, c := range []struct {
		after int64
		hosts bool
	}{{9 * 60_000, false}, {60_000, true}} {
		w.run(c.after)
		host := w.host()
		host.input(func() { _ = host.group.Handover(w.clock(), testDevice(1)) })
		if got := w.runUntil(10_000, func() bool { return w.host() == liar }); got != c.hosts {
			t.Fatalf("at %d ms the liar hosts: %v, want %v", w.now, got, c.hosts)
		}
	}
}
