//go:build planted

package council

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/planted"
)

func TestPlantedBugsOfElectionsAreCaught(t *testing.T) {
	for name, c := range map[string]struct {
		bug   planted.Bug
		scope scope
		fault string
	}{
		"hasty":                  {planted.Hasty, threeVisit, twoOrders},
		"doubting":               {planted.Doubting, threeVisit, stall},
		"choosy":                 {planted.Choosy, founderGoes, stall},
		"modest":                 {planted.Modest, threeMeet, stall},
		"stubborn":               {planted.Stubborn, threeVisit, stall},
		"uninformed":             {planted.Uninformed, threeVisit, stall},
		"clinging":               {planted.Clinging, threeLie, stall},
		"torn":                   {planted.Torn, threeLie, stall},
		"unbending":              {planted.Unbending, threeLie, stall},
		"gullible":               {planted.Gullible, fiveLie.safeTo(4), unsigned},
		"unsigned":               {planted.Unsigned, threeLie, unsigned},
		"meek":                   {planted.Meek, threeLie, takeover},
		"hospitable":             {planted.Hospitable, visitorsCome, stall},
		"hospitable to browsers": {planted.Hospitable, browsersCome, stall},
		"proud":                  {planted.Proud, threeLie, stall},
	} {
		t.Run(name, func(t *testing.T) {
			c.scope.bugs = planted.Only(c.bug)
			found := explore(c.scope)
			t.Log(found)
			if !strings.HasPrefix(found.fault, c.fault) {
				t.Errorf("the search has not found %s", c.fault)
			}
		})
	}
}
