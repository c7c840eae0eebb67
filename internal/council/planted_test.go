//go:build planted

package council

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/planted"
)

func TestPlantedBugsOfElectionsAreCaught(t *testing.T) {
	for _, c := range []struct {
		bug   planted.Bug
		scope scope
		fault string
	}{
		{planted.Hasty, threeVisit, twoOrders},
		{planted.LateNominee, fiveToThree.safeTo(7), twoLeaders},
		{planted.Doubting, threeVisit, stall},
	} {
		t.Run(c.fault, func(t *testing.T) {
			c.scope.bugs = planted.Only(c.bug)
			found := explore(c.scope)
			t.Log(found)
			if !strings.HasPrefix(found.fault, c.fault) {
				t.Errorf("the search has not found %s", c.fault)
			}
		})
	}
}
