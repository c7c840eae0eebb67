package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// Whoever has the order that loses may give it up at once. So each of the two voters comes first in one of the scenes.
func TestTheViewNamesDissentersUntilTheOrdersAreHealed(t *testing.T) {
	longtest.Only(t)
	wasShown := false
	for _, isReversed := range []bool{false, true} {
		p, honest := tellTwoOrders(t, 4)
		if isReversed {
			slices.Reverse(honest)
		}
		namesAnother := func(n *Node) bool {
			return slices.ContainsFunc(honest, func(other *Node) bool {
				return slices.Contains(n.chat.View().Dissenters, *n.chat.Roster().PeerView(other.ID))
			})
		}
		for _, n := range slices.Concat(honest, honest) {
			p.visit(n, func() {
				_ = n.Say("meanwhile")
				wasShown = wasShown || namesAnother(n)
			})
		}
		p.decides(8, honest...)
		p.visitUntilAll(2, honest, func(n *Node) bool { return !namesAnother(n) })
	}
	if !wasShown {
		t.Error("no view has named a member with the other order")
	}
}
