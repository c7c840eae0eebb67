//go:build !planted

package modeltest

import (
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestPlantedBugsOfNodesAreCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }

func TestPlantedBugsOfDenseWorldsAreCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }

func TestPlantedBugsOfFamiliesAreCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }

func TestPlantedHistoryForEveryGuestIsCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }

func TestPlantedWordOfARemovedMemberIsCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }

func TestPlantedLossInAMoveIsCaught(t *testing.T) { longtest.RerunWithPlantedBugs(t) }
