package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestTheViewNamesDissentersUntilTheOrdersAreHealed(t *testing.T) {
	longtest.Only(t)
	p, honest := tellTwoOrders(t, 4)
	namesAnother := func(n *Node) bool {
		return slices.ContainsFunc(honest, func(other *Node) bool {
			return slices.Contains(n.chat.View().Dissenters, *n.chat.Roster().PeerView(other.ID))
		})
	}
	wasShown := false
	for _, n := range slices.Concat(honest, honest) {
		p.visit(n, func() {
			_ = n.Say("meanwhile")
			wasShown = wasShown || namesAnother(n)
		})
	}
	if !wasShown {
		t.Error("no view has named a member with the other order")
	}
	p.decides(8, honest...)
	p.visitUntilAll(2, honest, func(n *Node) bool { return !namesAnother(n) })
}
