//go:build planted

package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
)

// The search in package council has a stand-in for the chat. These lies meet the real one.
func bugsOfProofsLetALiarWin(t *testing.T) {
	t.Cleanup(func() { lan.Planted = planted.Bugs{} })
	for bug, liarWins := range map[planted.Bug]func() bool{
		planted.Gullible: func() bool {
			p, s, liar := withLiar(t, 4)
			p.relay.postAs(liar, liar.falseOrder(s, s.Term+1, s.Council...))
			return p.settledState(p.founder).Host == liar.ID
		},
		planted.Meek: func() bool {
			p, s, liar := withLiar(t, 4)
			p.relay.postAs(liar, asLeader(liar.falseOrder(s, s.Term+9, liar.ID)))
			return len(p.settledState(p.founder).Council) == 1
		},
		planted.Swayed:    func() bool { return continueInSilentChat(t, lan.Planted) },
		planted.Nostalgic: func() bool { return missChange(t, lan.Planted, func(*comeback) {}).isLiarsOrderTaken() },
		planted.Docile: func() bool {
			_, keeper, _ := splitBeforeDemotion(t, lan.Planted)
			return keeper.chat.Facts().State().Head.Line != 0
		},
		planted.Proud: func() bool {
			p, honest := tellTwoOrders(t, 4)
			for _, n := range slices.Repeat(honest, 5) {
				p.visit(n, func() { _ = n.Say("hello") })
			}
			var dissenters []demes.DeviceID
			p.visit(p.founder, func() { dissenters = p.founder.chat.Proofs().Dissenters() })
			return slices.ContainsFunc(honest, func(n *Node) bool { return slices.Contains(dissenters, n.ID) })
		},
	} {
		for bugs, want := range map[planted.Bugs]bool{{}: false, planted.Only(bug): true} {
			lan.Planted = bugs
			if got := liarWins(); got != want {
				t.Errorf("bug %d is planted: %v; the liar wins: %v", bug, want, got)
			}
		}
	}
}
