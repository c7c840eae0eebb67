package modeltest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

// A world has about denseVisits before its last rounds. In half of the worlds, some of them are an episode.
const denseVisits, episodeVisits = 30, 9

// drawDenseWorld returns the world of a seed. In each, the admin Ana or a guest has a browser.
func drawDenseWorld(t *testing.T, seed uint64, bugs planted.Bugs) *denseWorld {
	setup := mailSetup{meets: seed%3 != 0, hasServer: seed%5 == 2}
	setup.browser = []string{"Ana1 Ed1 Ben2", "Di1 Ana2 Flo1"}[seed%2]
	setup.linksBrowsers = setup.hasServer
	w := newDenseWorld(t, seed, setup, bugs)
	w.usesTimer = w.oneIn(3)
	return w
}

// playDense plays a story with the keys of a seed, and returns the broken rules. t must not be parallel.
func playDense(t *testing.T, seed uint64, story func(*testing.T) *denseWorld) (findings []string) {
	cryptotest.SetGlobalRandom(t, seed)
	synctest.Test(t, func(t *testing.T) {
		w := story(t)
		if w.settleDebts() {
			w.judgeQuiet()
			w.judgeSuccession()
		}
		findings = w.findings
		if os.Getenv("DEMES_TRACE") != "" {
			t.Log("\n" + w.trace.String())
		}
	})
	return findings
}

// denseDraws says what a world draws. A kept seed stays with those that gave it its story.
type denseDraws struct {
	deeds   int // the first so many of drawnDeeds
	mishaps bool
	moves   bool // it ends with a move and a restore
}

var allDraws = denseDraws{deeds: len(drawnDeeds), mishaps: true, moves: true}

// playDenseSeed draws and plays the world of a seed.
func playDenseSeed(t *testing.T, seed uint64, draws denseDraws, bugs planted.Bugs) (findings []string) {
	return playDense(t, seed, func(t *testing.T) *denseWorld {
		w := drawDenseWorld(t, seed, bugs)
		w.deeds, w.hasMishaps, w.endsWithMove = draws.deeds, draws.mishaps, draws.moves
		visits := denseVisits
		if episode := []func() agenda{w.holiday, w.nap, nil, nil}[seed/2%4]; episode != nil {
			before := w.IntN(8)
			w.follow(w.byChance(before), w.doAnything)
			w.follow(episode(), w.doAnything)
			visits -= before + episodeVisits
		}
		w.follow(w.byChance(visits), w.doAnything)
		return w
	})
}

func reportDense(t *testing.T, findings []string) {
	t.Helper()
	if len(findings) > 0 {
		t.Errorf("%d findings:\n%s", len(findings), strings.Join(findings[:min(len(findings), 6)], "\n"))
	}
}

// chosenSeeds returns those of DEMES_SEED or DEMES_SEEDS.
func chosenSeeds(t *testing.T) (seeds []uint64) {
	first, last := seedRange(t, 0)
	for seed := first; seed <= last; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}

// playSeeds plays the chosen seeds, or in the long run the usual ones.
func playSeeds(t *testing.T, usual []uint64, play func(*testing.T, uint64) (findings []string)) {
	seeds := usual
	if os.Getenv("DEMES_SEED")+os.Getenv("DEMES_SEEDS") == "" {
		longtest.Only(t)
	} else {
		seeds = chosenSeeds(t)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			skipIfKnown(t)
			reportDense(t, play(t, seed))
		})
	}
}

func TestDenseWorldsOweEverything(t *testing.T) {
	playSeeds(t, []uint64{1, 12, 16}, func(t *testing.T, seed uint64) []string {
		return playDenseSeed(t, seed, allDraws, planted.Bugs{})
	})
}

func TestSeedsOfDenseWorldsThatHaveFoundAFault(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		seed  uint64
		fault string
	}{
		{1021, "a guest lacks the secret of the week in which it was added"},
		{1059, "a late guest is not told that the others use a later box"},
		{1062, "an invitation for a member who is cut off keeps its author waiting"},
		{1071, "a guest gives up before it has read its box"},
		{1072, "a member who is behind refuses a guest who is in"},
		{1094, "a former leader repeats its entries for ever"},
		{1099, "a member who has left welcomes a guest without the mailbox"},
		{1139, "a late guest posts for ever to the box before the newest"},
		{1218, "a receipt from before a continuation counts for a message after it"},
		{1223, "a guest is killed between its post and the record of it"},
		{17029597900, "a message that has just settled is not renewed"},
		{2155285904, "a message that has settled after its epoch is repeated without its content"},
		{2155285909, "a guest is admitted after it has given up"},
		{14697272317, "the rest of a history is dropped for a guest that is connected and has not joined"},
		{2155285918, "a further commit outdates the enclosure of a pending message"},
		{25359097835, "a member who has left counts as lacking the last message"},
	} {
		t.Run(c.fault, func(t *testing.T) {
			reportDense(t, playDenseSeed(t, c.seed, denseDraws{deeds: firstDeeds}, planted.Bugs{}))
		})
	}
}

func TestSeedsOfDenseWorldsWithLocalDeletions(t *testing.T) {
	longtest.Only(t)
	const deeds = 16
	for _, c := range []struct {
		seed  uint64
		fault string
	}{
		{201, "a file is repeated for a reader who has deleted its message"},
		{203, "the withdrawal of that request has expired unread"},
		{212, "an author deletes the only readable copy of a message for nobody"},
	} {
		t.Run(c.fault, func(t *testing.T) { reportDense(t, playDenseSeed(t, c.seed, denseDraws{deeds: deeds}, planted.Bugs{})) })
	}
}

// Two welcomes reach a guest whose disk is full. The retries of one must not hold a lock that the other waits for.
func TestTwoWelcomesWaitForAFullDisk(t *testing.T) {
	longtest.Only(t)
	reportDense(t, playDenseSeed(t, 124251, denseDraws{deeds: 16, mishaps: true}, planted.Bugs{}))
}

func TestSeedsOfMovesThatHaveFoundAFault(t *testing.T) {
	longtest.Only(t)
	for fault, seed := range map[string]uint64{
		"the copy of a left chat shows an unsent message as sent":            6,
		"a new device shows an edit that the members have refused":           20,
		"a browser cannot pass its only vote without a server":               26234866502,
		"the copy of a chat shows a message from after the removal as sent":  26234866510,
		"a new device forgets who has had a file and deleted it":             26234866512,
		"the copy of a chat lacks the receipts of a pending message":         26234866527,
		"a browser without a server makes a link that nobody can use":        22245101427,
		"a device that knows of its removal from mail counts later messages": 22245101428,
	} {
		t.Run(fault, func(t *testing.T) { reportDense(t, playDenseSeed(t, seed, allDraws, planted.Bugs{})) })
	}
}

// Ben hosts none of his private chats. His old device can get the new one's admission from elsewhere than the host, who
// then reports its log only in heartbeats. That depends on the scheduling, and happens in one world of five.
func TestAMoveLearnsThatAnIdleHostHasTheLog(t *testing.T) {
	playSeeds(t, []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, func(t *testing.T, seed uint64) (findings []string) {
		cryptotest.SetGlobalRandom(t, seed)
		synctest.Test(t, func(t *testing.T) {
			w := newDenseWorld(t, seed, mailSetup{browser: "Ana1"}, planted.Bugs{})
			for _, v := range w.visitors[1:] {
				w.goOut(after(time.Hour, v), w.sendPrivately)
			}
			for _, v := range slices.Repeat(w.visitors, 3) {
				w.goOut(after(time.Hour, v), nil)
			}
			for _, v := range w.visitors {
				w.open(v)
			}
			w.pass(2 * time.Minute)
			w.moveAndCompare(w.visitors[0])
			findings = w.findings
		})
		return findings
	})
}

// Di opens a private chat with Ben, who has not come when she saves her backup.
func TestDenseWaitingPrivateChatKeepsItsNameInABackup(t *testing.T) {
	for name, movesFirst := range map[string]bool{"of its founder": false, "after a move": true} {
		t.Run(name, func(t *testing.T) {
			longtest.Only(t)
			cryptotest.SetGlobalRandom(t, 0)
			synctest.Test(t, func(t *testing.T) {
				w := newDenseWorld(t, 0, mailSetup{meets: true}, planted.Bugs{})
				di := w.visitors[3]
				w.open(di)
				w.chatID(di.Message(ctx, "", []demes.AccountID{w.ben.account}))
				w.pass(glance)
				if movesFirst {
					w.open(w.visitors[1])
					w.open(w.visitors[2])
					w.pass(2 * time.Minute)
					di = w.moveAndCompare(di)
				}
				if di != nil {
					w.restoreAndCompare(di)
				}
				reportDense(t, w.findings)
			})
		})
	}
}

func TestSeedsOfLeavesAndFullDisksThatHaveFoundAFault(t *testing.T) {
	longtest.Only(t)
	for fault, seed := range map[string]uint64{
		"who has left is shown later messages as unread and unreadable":  15015727108,
		"an author leaves its deleted file to a member who is leaving":   15015727119,
		"a message that settles on a full disk is missing from the list": 15015727120,
		"a voter who has left in a line of its own never repeats that":   1116517016,
	} {
		t.Run(fault, func(t *testing.T) { reportDense(t, playDenseSeed(t, seed, allDraws, planted.Bugs{})) })
	}
}
