//go:build planted

package modeltest

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/planted"
)

func TestPlantedBugsOfNodesAreCaught(t *testing.T) {
	err := checkLateGuest(t, planted.Bugs{})
	if err != nil {
		t.Fatalf("without a bug: %v", err)
	}
	for promise, bug := range map[string]planted.Bug{"T1": planted.Backdated, "T3": planted.Stateless} {
		err := checkLateGuest(t, planted.Only(bug))
		if err == nil || !strings.HasPrefix(err.Error(), promise+":") {
			t.Errorf("the check of %s did not catch its bug: %v", promise, err)
		}
	}
	for _, c := range mailBugs {
		synctest.Test(t, func(t *testing.T) {
			w := newMailWorld(t, 0, c.setup)
			w.bugs = planted.Only(c.bug)
			err := c.story(w)
			if err == nil || !strings.HasPrefix(err.Error(), c.promise+":") {
				t.Errorf("the check of %s did not catch its bug: %v", c.promise, err)
			}
		})
	}
	for _, c := range habitBugs {
		synctest.Test(t, func(t *testing.T) {
			w := newHabitWorld(t, 0, mailSetup{}, c.habits...)
			w.bugs = planted.Only(c.bug)
			c.story(w, w.residents)
			if len(w.findings[c.rule]) == 0 {
				t.Errorf("the check of %s did not catch its bug: %v", c.promise, w.findings)
			}
		})
	}
}

// habitBugs has a story for each promise that a rule of the habit worlds checks.
var habitBugs = []struct {
	promise string
	rule    rule
	bug     planted.Bug
	habits  []habit
	story   func(*habitWorld, []*resident)
}{
	{"M4", ruleAnswer, planted.Curt, []habit{weekly, seldom}, readEveryEightWeeks},
	{"M5", ruleBytes, planted.Echoing, []habit{daily, daily, daily, holidays}, writeDuringAHoliday},
}

// mailBugs has a story for each promise of mail. The scenes play these without a bug.
var mailBugs = []struct {
	promise string
	bug     planted.Bug
	setup   mailSetup
	story   func(*mailWorld) error
}{
	{"T1", planted.Sweeping, neverMet, receiveWhileTheVoterIsAway},
	{"T1", planted.Presuming, neverMet, receiveWhileTheVoterIsAway},
	{"M1", planted.Untold, neverMet, removeDuringAbsence},
	{"M2", planted.Premature, neverMet, closeAfterUnheardRefresh},
	{"M3", planted.Discreet, metOnce, revokeWhileACommitWaits},
}

// checkLateGuest returns the first broken promise after a guest has joined, and a member has returned, without the history.
func checkLateGuest(t *testing.T, bugs planted.Bugs) (broken error) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		w.theme.reach = stepsPerRun
		w.play(w.founder(), writtenAlone...)
		w.sync()
		w.bugs = bugs
		for _, d := range w.devices() {
			d.stop()
			w.start(d)
		}
		cy := w.cy.devices[0]
		w.play(cy, "leave")
		w.sync()
		w.play(w.founder(), "vote", "vote", "react", "update app", "close poll")
		w.play(cy, "join")
		w.addGuest(w.founder(), false)
		w.pass(time.Minute)
		broken = w.check()
	})
	return broken
}
