//go:build !planted

package council

import (
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestPlantedBugsOfElectionsAreCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }
