package modeltest

import (
	"os"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

// familyRounds is how often the people of a drawn family begin one or two things.
const familyRounds = 7

// playFamily plays a story with the keys of a seed, and returns the broken rules. t must not be parallel.
func playFamily(t *testing.T, seed uint64, habit manner, story func(*familyWorld)) []string {
	return playFamilyWith(t, seed, habit, planted.Bugs{}, story)
}

func playFamilyWith(t *testing.T, seed uint64, habit manner, bugs planted.Bugs, story func(*familyWorld)) (findings []string) {
	cryptotest.SetGlobalRandom(t, seed)
	synctest.Test(t, func(t *testing.T) {
		f := newFamilyWorld(t, seed, habit, bugs)
		story(f)
		findings = f.findings
		if os.Getenv("DEMES_TRACE") != "" {
			t.Log("\n" + f.trace.String())
		}
	})
	return findings
}

// liveByPushes ends at the first thing that stays unfinished, because the next visits would finish it.
func (f *familyWorld) liveByPushes() {
	for range familyRounds {
		f.pass(f.drawPause(6))
		begun := []undertaking{f.beginAnything()}
		if f.oneIn(4) {
			f.pass(time.Duration(f.IntN(30)) * time.Second)
			begun = append(begun, f.beginMessage(pick(f.world, f.present())))
		}
		if !f.finish(begun...) {
			return
		}
		f.returnToOldGroup()
	}
}

func TestFamiliesFinishEverythingByPushes(t *testing.T) {
	playSeeds(t, []uint64{1, 2, 3, 30}, func(t *testing.T, seed uint64) []string {
		return playFamily(t, seed, byPushOnly, (*familyWorld).liveByPushes)
	})
}

func TestSeedsOfFamiliesThatHaveFoundAFault(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		seed  uint64
		fault string
	}{
		{13010768401, "a voter who is closed after a removal hears of no message"},
		{13010768439, "a voter who is closed after a removal hears of no guest"},
		{11934321733, "a host that waits for a member asks its user to stay"},
		{500009, "the members continue without a voter who has moved"},
		{500067, "the server cannot prove the last commit of a closed host"},
		{500086, "a new device repeats the log only in a box that nobody reads"},
		{500092, "a member who was away ignores what later members repeat"},
	} {
		t.Run(c.fault, func(t *testing.T) { reportDense(t, playFamily(t, c.seed, byPushOnly, (*familyWorld).liveByPushes)) })
	}
}

// Ben has the only vote, and Ana is an admin.
func TestAFamilyFinishesByPushes(t *testing.T) {
	const ben, ana, cy, di = 0, 1, 2, 3
	longtest.Only(t)
	for _, c := range []struct {
		name  string
		begin func(*familyWorld, *phone) undertaking
		by    int
	}{
		{"a message", (*familyWorld).beginMessage, cy},
		{"a private chat", (*familyWorld).beginPrivateChat, cy},
		{"a group", (*familyWorld).beginGroup, di},
		{"a group that starts anew", (*familyWorld).beginAnew, di},
		{"a join by the voter's link", (*familyWorld).beginJoin, ben},
		{"a join by a member's link", (*familyWorld).beginJoin, cy},
		{"a removal", (*familyWorld).beginRemoval, ana},
		{"a member's return", (*familyWorld).beginReturn, di},
		{"the voter's return", (*familyWorld).beginReturn, ben},
		{"a new device", (*familyWorld).beginDevice, cy},
	} {
		t.Run(c.name, func(t *testing.T) {
			reportDense(t, playFamily(t, 0, byPushOnly, func(f *familyWorld) { f.finish(c.begin(f, f.phones[c.by])) }))
		})
	}
}
