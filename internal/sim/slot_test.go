package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestWrongSlotsHoldUpNobody has a host tell a member slots that are too high: first one that
// gets all entries from the host, then one with a vote, which gets them from Raft, too.
func TestWrongSlotsHoldUpNobody(t *testing.T) {
	longtest.Only(t)
	for _, votes := range []bool{false, true} {
		t.Run(fmt.Sprint("votes ", votes), func(t *testing.T) {
			w := live(t, 53, 7, lan)
			w.Run(10_000)
			settleQuiet(t, w)
			host := w.Host()
			rest := others(w, host)
			victim := rest[slices.IndexFunc(rest, func(n *Node) bool { return slices.Contains(host.chat.Facts().State().Council, n.ID) == votes })]
			w.Partition(victim.index)
			for i := range 8 {
				_ = host.Say(fmt.Sprint("while one is away ", i))
				w.Run(100)
			}
			lied := false
			w.tamper = func(from *Node, f session.Outgoing) bool {
				if lied || from != host || f.To != victim.ID || f.Frame.GetRaft() == nil && f.Frame.GetSettled() == nil {
					return false
				}
				order := &wire.Settled{From: victim.chat.Facts().State().Head.Index + 1, Term: host.chat.Facts().State().Term, Head: wire.PutHead(host.chat.Facts().State().Head), Last: true}
				for _, entry := range host.disk.Entries {
					if entry.Index >= order.From {
						entry.Slot += 1000
						order.Entries = append(order.Entries, session.PutEntry(entry, false))
					}
				}
				f.Frame.Kind, lied = &wire.Frame_Settled{Settled: order}, len(order.Entries) > 0 && victim.chat.Facts().State().Term == host.chat.Facts().State().Term
				return true
			}
			w.Partition()
			if !w.Until(10_000, func() bool { return lied }) {
				t.Fatal("the host did not get to lie")
			}
			goesOn(t, w)
		})
	}
}
