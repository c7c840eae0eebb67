//go:build !planted

package call

import (
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestPlantedBugsOfCallsAreCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }
