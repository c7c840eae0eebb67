//go:build planted

package modeltest

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/planted"
)

// denseBugs has for each bug seeds whose episode provokes it. DEMES_SEEDS looks for others.
var denseBugs = []struct {
	name  string
	bug   planted.Bug
	seeds []uint64
}{
	{"Disjointed", planted.Disjointed, []uint64{8, 25, 33}},
	{"Drowsy", planted.Drowsy, []uint64{10, 26, 34}},
}

func TestPlantedBugsOfDenseWorldsAreCaught(t *testing.T) {
	for _, c := range denseBugs {
		t.Run(c.name, func(t *testing.T) {
			skipIfKnown(t)
			seeds := c.seeds
			if os.Getenv("DEMES_SEEDS") != "" {
				seeds = chosenSeeds(t)
			}
			for _, seed := range seeds {
				findings := playDenseSeed(t, seed, denseDraws{deeds: firstDeeds}, planted.Only(c.bug))
				if len(findings) == 0 {
					continue
				}
				t.Logf("seed %d: %s", seed, findings[0])
				ruleAndDay := strings.Join(strings.SplitAfter(findings[0], ":")[:2], "")
				isSame := func(other string) bool { return strings.HasPrefix(other, ruleAndDay) }
				if !slices.ContainsFunc(playDenseSeed(t, seed, denseDraws{deeds: firstDeeds}, planted.Bugs{}), isSame) {
					return
				}
			}
			t.Errorf("none of the seeds %v has a finding that only the bug causes", seeds)
		})
	}
}

func TestPlantedHistoryForEveryGuestIsCaught(t *testing.T) {
	play := func(bugs planted.Bugs) []string {
		return playDense(t, 0, func(t *testing.T) *denseWorld {
			w := newDenseWorld(t, 0, mailSetup{}, bugs)
			ben, ana := w.visitors[0], w.visitors[1]
			w.goOut(after(day, ben), w.sendText)
			w.goOut(after(time.Hour, ana), nil)
			w.goOut(after(time.Hour, ben), w.inviteGuest)
			for _, v := range slices.Repeat([]*visitor{w.visitors[4], ben}, 2) {
				w.goOut(after(time.Hour, v), nil)
			}
			return w
		})
	}
	if findings := play(planted.Bugs{}); len(findings) > 0 {
		t.Fatalf("without a bug: %v", findings)
	}
	findings := play(planted.Only(planted.Chatty))
	if !slices.ContainsFunc(findings, func(one string) bool { return strings.HasPrefix(one, string(ruleEarlier)) }) {
		t.Errorf("the check of C3 did not catch its bug: %v", findings)
	}
}

func TestPlantedWordOfARemovedMemberIsCaught(t *testing.T) {
	findings := playDense(t, 0, func(t *testing.T) *denseWorld {
		w := newDenseWorld(t, 0, mailSetup{}, planted.Only(planted.Unheeding))
		writeOnWhileAGuestWaits(w, w.visitors[0], w.visitors[1], w.visitors[2], w.visitors[3])
		return w
	})
	if !slices.ContainsFunc(findings, func(one string) bool { return strings.HasPrefix(one, string(ruleOut)) }) {
		t.Errorf("the check of C4 did not catch its bug: %v", findings)
	}
}

func TestPlantedLossInAMoveIsCaught(t *testing.T) {
	findings := playDense(t, 0, func(t *testing.T) *denseWorld {
		w := newDenseWorld(t, 0, mailSetup{meets: true}, planted.Only(planted.Forgetful))
		w.endsWithMove = true
		return w
	})
	if !slices.ContainsFunc(findings, func(one string) bool { return strings.HasPrefix(one, string(ruleSame)) }) {
		t.Errorf("the check of T4 did not catch its bug: %v", findings)
	}
}
