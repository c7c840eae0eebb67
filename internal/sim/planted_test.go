//go:build planted

package sim

import (
	"errors"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes/internal/planted"
)

// trial plays with a bug, and returns the failure. A random one has another world for each seed.
type trial func(t *testing.T, seed uint64, bug Net) error

// trialSeeds is how many worlds a bug gets to show itself.
const trialSeeds = 60

// plantedBugs are the bugs, each with the one promise whose check has to find it.
var plantedBugs = []struct {
	name   string
	bug    Net
	breaks Promise
	trial  trial
	slow   bool // it shows late, or in few worlds
}{
	{"another order on some devices", with(planted.Swap), S1, inChaos, true},
	{"promises leave before a sync", with(planted.Rash), S2, inPowerCut, false},
	{"no look at what is consumed already", with(planted.Twice), S3, inChaos, false},
	{"an answer before its question", with(planted.Unshown), S5, inConversation, false},
	{"the tail dropped at a restart", with(planted.Forget), S6, inChaos, false},
	{"a restart at an old state", with(planted.Rewind), S8, inChaos, false},
	{"a disk that syncs later", Net{Lazy: true}, S8, inChaos, false},
	{"a state that depends on who folds it", with(planted.Diverge), S9, inChaos, false},
	{"frames leave before the commit is durable", Net{Hasty: true}, S11, inChaos, false},
	{"message keys that are not stored as used", with(planted.Reuse), S11, inChaos, false},
	{"a device that signs before anybody's memory was compared", with(planted.Unasked), S11, inChaos, true},
	{"an author who did not seal it", with(planted.Credulous), B2, underAttack, false},
	{"keys of messages that stay", with(planted.Keep), C2, inChaos, false},
	{"keys that stay in a chat without faults", with(planted.Keep), C2, inCalm, false},
	{"a decision on old and new delays", with(planted.Mixed), L7, inChange, false},
	{"new rules before everybody knows them", with(planted.Impatient), U1, inUpdate, false},
	{"contents for who is being removed", with(planted.Lenient), C4, inSplit, false},
	{"keys for who is being removed", with(planted.Inclusive), C4, inSplit, false},
	{"a removal that is forgotten", with(planted.Fickle), C4, inSplit, false},
	{"a removal that is lost with its remover", with(planted.Deaf), C4, withoutRemover, false},
	{"a settled message that goes with its author", with(planted.Careless), S12, inReturn, false},
	{"a settled message that goes with its number", with(planted.Overwritten), S12, bySigningTwice, false},
	{"links that outlive a removal", with(planted.Ajar), C4, inRemoval, false},
	{"links that outlive a removal in a random world", with(planted.Ajar), C4, inChaos, true},
	{"the timer of the moment in which it settles", with(planted.Belated), C5, inExpiry, false},
	{"timers that end with membership", with(planted.Idle), C5, inExpiry, false},
	{"timers that end with membership in a random world", with(planted.Idle), C5, inTimedChaos, true},
	{"an admission that has missed a removal", with(planted.Trusting), C4, byAdmission, false},
	{"keys that nobody restarts", with(planted.Locked), L8, withoutKeys, false},
	{"a device that never enters again", with(planted.Homebound), L8, inAbandonedLine, true},
	{"a host that sleeps on", with(planted.Sleepless), L9, inSleep, false},
	{"a board that any member changes", with(planted.Usurped), B6, byMember, false},
	{"a member's message where only admins post", with(planted.Outspoken), B6, byMember, false},
	{"messages that are listed only when they settle", with(planted.Unlisted), P1, inSparse, false},
	{"a message that is sent before it arrives", with(planted.Hopeful), P2, inSparse, false},
	{"a message that waits again after a restart", with(planted.Doubtful), P2, inSparse, false},
	{"a board that waits for the order", with(planted.Stiff), P3, inSparse, false},
	{"waiting for somebody who is there", with(planted.Blaming), P4, inSparse, false},
	{"a keeper that hands nothing on", with(planted.Hoarding), P5, inSparse, false},
	{"a mailbox that vouches for anybody", with(planted.Unread), S11, asOldCopy, false},
	{"events of which the mailbox is not told", with(planted.Unmarked), S11, asOldCopy, false},
	{"a mailbox whose secret outlives a removal", with(planted.Unrenewed), C4, byLetter, false},
	{"a vote by mail counts as an acknowledgement", with(planted.Hasty), S1, withLostLeader, false},
	{"slots on a keeper's word", with(planted.Misplaced), B2, withAlteredSlots, false},
	{"a demotion that is undone unasked", with(planted.Revisionist), S13, afterPause, false},
}

// TestPlantedBugsAreCaught proves that the checks can fail. A world that fails for another
// reason than the bug's own promise counts for nothing.
func TestPlantedBugsAreCaught(t *testing.T) {
	tried := map[planted.Bugs]bool{}
	for _, c := range plantedBugs {
		tried[c.bug.Planted] = true
		t.Run(c.name, func(t *testing.T) {
			if c.slow {
				onlyLong(t)
			}
			for seed := range uint64(trialSeeds) {
				cryptotest.SetGlobalRandom(t, seed)
				err := c.trial(t, seed, c.bug)
				if errors.Is(err, c.breaks) {
					t.Logf("caught: %v", err)
					return
				}
				if err != nil {
					first, _, _ := strings.Cut(err.Error(), "\n")
					t.Logf("does not count: %s", first)
				}
			}
			t.Fatalf("the check of %s did not catch it in %d worlds", c.breaks, trialSeeds)
		})
	}
	t.Run("proofs that are not checked", bugsOfProofsLetALiarWin)
	for bug := range planted.Count {
		if !tried[planted.Only(bug)] {
			t.Errorf("bug %d of package planted is in no trial", bug)
		}
	}
}

func with(bug planted.Bug) Net { return Net{Planted: planted.Only(bug)} }

func inChaos(_ *testing.T, seed uint64, bug Net) error { return chaos(seed, bug, nil, nil) }

func inSparse(_ *testing.T, seed uint64, bug Net) error { return sparseWorld(seed, bug, nil, nil) }

func asOldCopy(t *testing.T, seed uint64, bug Net) error {
	w, _, _ := runOldCopy(t, seed, bug.Planted, false, false)
	return w.Err()
}

func byLetter(t *testing.T, seed uint64, bug Net) error {
	return postAfterRemoval(t, seed, bug.Planted)
}

func withAlteredSlots(t *testing.T, _ uint64, bug Net) error {
	return readAlteredOrder(t, bug.Planted, alterations[0].alter)
}

func afterPause(t *testing.T, _ uint64, bug Net) error {
	p, _, _ := continueAfterPause(t, bug.Planted)
	return p.Err()
}

func withLostLeader(t *testing.T, seed uint64, bug Net) error {
	return loseLeader(t, seed, bug.Planted)
}

func inCalm(t *testing.T, seed uint64, bug Net) error { return reopened(t, seed, bug.Planted) }

func inConversation(t *testing.T, _ uint64, bug Net) error { return answerFirst(t, bug.Planted) }

func inSplit(t *testing.T, seed uint64, bug Net) error {
	return removeApart(t, seed, split{5, 0, 1, 1}, bug.Planted)
}

func withoutRemover(t *testing.T, seed uint64, bug Net) error {
	return loseTheRemover(t, seed, false, bug.Planted)
}

func inReturn(t *testing.T, seed uint64, bug Net) error {
	return returnWithoutTheAuthor(t, seed, false, bug.Planted)
}

func bySigningTwice(t *testing.T, seed uint64, bug Net) error {
	return signTwice(t, seed, true, bug.Planted)
}

func inRemoval(t *testing.T, seed uint64, bug Net) error {
	return removeAndPester(t, seed, bug.Planted)
}

func inExpiry(t *testing.T, seed uint64, bug Net) error { return outliveTimers(t, seed, bug.Planted) }

func byMember(t *testing.T, seed uint64, bug Net) error { return overstep(t, seed, bug.Planted) }

func inSleep(t *testing.T, seed uint64, bug Net) error { return hostSleeps(t, seed, bug.Planted) }

func inTimedChaos(_ *testing.T, seed uint64, bug Net) error { return chaos(8*seed+4, bug, nil, nil) }

func inPowerCut(t *testing.T, seed uint64, bug Net) error {
	net := lan
	net.Planted = bug.Planted
	return cutAllPower(t, seed, net)
}

func underAttack(t *testing.T, seed uint64, bug Net) error {
	w, v := keyBesieged(t, seed, bug.Planted)
	v.plays(keyAttack{do: accomplice})
	return w.Err()
}

func inChange(t *testing.T, seed uint64, bug Net) error {
	w := silentWorld(t, seed, 4, Net{DelayMin: 1, DelayMax: 2, Jitter: 2, Fsync: 2, Planted: bug.Planted})
	w.Run(15_000)
	w.drawCosts()
	_, err := w.followChange()
	return err
}

func inUpdate(t *testing.T, seed uint64, bug Net) error {
	net := lan
	net.Planted = bug.Planted
	return updateOneByOne(t, live(t, seed, 3, net))
}

func byAdmission(t *testing.T, seed uint64, bug Net) error {
	return pleadAfterRemoval(t, seed, bug.Planted)
}

func withoutKeys(t *testing.T, seed uint64, bug Net) error {
	w := atRest(t, seed, 2, bug.Planted)
	allLoseKeys(t, w)
	return w.comeTogether(func(string) {})
}

func inAbandonedLine(t *testing.T, seed uint64, bug Net) error {
	w, _ := admittedApart(t, seed, bug.Planted)
	w.Partition()
	return w.comeTogether(func(string) {})
}
