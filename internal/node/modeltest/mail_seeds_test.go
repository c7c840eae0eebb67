package modeltest

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

const mailRunTime = 90 * day

// everydaySteps are what users do during their visits.
var everydaySteps = []string{
	"say", "say", "say", "say", "reply", "edit", "delete", "react", "pin", "poll", "vote", "photo", "file", "read", "retitle", "private",
}

// mailThemes name the events that a run mostly draws.
var mailThemes = [][]string{
	{"absence", "absence", "remove", "leave", "return"},
	{"guests", "theft", "close"},
	{"backup", "second chat", "bulk", "large files", "restore"},
	{"mailbox off", "move mailbox", "consent", "absence", "close"},
	{"relay forgets", "relay drops", "relay refuses", "relay down", "large files", "kill", "remove", "guests"},
	slices.Sorted(maps.Keys(mailEvents)),
}

// runMailSeed draws and runs the mail world of a seed.
func runMailSeed(t *testing.T, seed uint64) {
	count := uint64(len(mailThemes))
	theme, variant := mailThemes[seed%count], seed/count
	w := newMailWorld(t, seed, mailSetup{meets: variant%2 == 1, browser: []string{"Cy1", "Ana2"}[variant/2%2]})
	w.run(theme, mailThemes[count-1])
}

// run draws visits and events, mostly of a theme, and then checks everything.
func (w *mailWorld) run(theme, rare []string) {
	w.linksShareHistory = w.oneIn(2)
	w.tracef("%+v, history %v", w.mailSetup, w.linksShareHistory)
	for time.Since(w.began) < mailRunTime {
		switch n := w.IntN(100); {
		case n < 70:
			w.visit(w.drawVisitor(), pick(w.world, everydaySteps), pick(w.world, everydaySteps))
		case n < 90:
			w.happen(pick(w.world, theme))
		case n < 94:
			w.happen(pick(w.world, rare))
		case n < 98:
			w.mendRelays()
			w.must(w.checkThieves())
		default:
			w.sync()
		}
		w.pass(time.Duration(w.IntN(5*24)) * time.Hour)
	}
	w.finish()
}

func (w *mailWorld) happen(event string) {
	w.tracef("event: %s", event)
	mailEvents[event](w)
}

// drawVisitor returns a device whose user is not away; Ben's if all are.
func (w *mailWorld) drawVisitor() *device {
	present := slices.DeleteFunc(w.devices(), func(d *device) bool { return time.Now().Before(d.awayUntil) })
	if len(present) == 0 {
		return w.founder()
	}
	return pick(w.world, present)
}

func TestMailWorldsKeepThePromises(t *testing.T) {
	if os.Getenv("DEMES_SEED")+os.Getenv("DEMES_SEEDS") == "" {
		longtest.Only(t)
	}
	first, last := seedRange(t, uint64(len(mailThemes)-1))
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			skipIfKnown(t)
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { runMailSeed(t, seed) })
		})
	}
}

func TestMailSeedsThatHaveFoundAFault(t *testing.T) {
	longtest.Only(t)
	for name, seed := range map[string]uint64{
		"a guest's request with a dead link hides that with a good one":   12175,
		"a member has missed that the mailbox is off, and writes on":      17083,
		"a second voter is removed while the first is being replaced":     19111,
		"the mailbox is turned on with keys that the others have deleted": 20178,
		"the mailbox is turned on by a member who is behind the others":   20181,
		"a pin settles before a restored device has its history":          13076,
		"a restored device is added, and then opens a link":               14060,
		"a voter that is being replaced is elected":                       12176,
		"a welcome is due, and then two people swap lines":                16177,
		"guests are welcomed without keys while the mailbox is off":       12007,
		"two of three voters are lost, so a user has to continue":         11118,
	} {
		t.Run(name, func(t *testing.T) {
			skipIfKnown(t)
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { runMailSeed(t, seed) })
		})
	}
}
