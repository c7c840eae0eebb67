package modeltest

import (
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // these tests make much garbage, and keep little
	identity.SealCheaply()
	os.Exit(m.Run())
}

// A theme names the steps and faults that a run mostly draws. Faults that need several particular steps in a row
// would be too rare if all were equally likely.
type theme struct {
	steps, faults []string
	onAna         bool     // most of them happen on Ana's two devices, which stay off for longer
	alone         []string // what Ben does before anybody joins
	reach         int      // how many recent messages a step chooses from; 0: a few
}

var themes = []theme{
	{steps: []string{"say", "edit", "delete", "react", "pin", "poll", "vote", "retitle", "backup"}, faults: []string{"restore", "offline", "stop"}},
	{steps: []string{"schedule", "schedule", "cancel", "reschedule", "delete", "link device", "backup"}, faults: []string{"away", "away", "away", "lose", "suspend", "restore"}, onAna: true},
	{steps: []string{"file", "photo", "app", "delete", "delete here"}, faults: []string{"kill in files", "kill in files", "kill"}},
	{steps: []string{"join", "join", "join", "leave", "leave", "delete chat", "say"}, faults: []string{"away", "away", "stop", "offline"}, onAna: true},
	{steps: []string{"import", "share import", "delete import", "timer", "clear"}, faults: []string{"kill", "kill in files", "stop"}},
	{steps: []string{"say", "delete", "timer", "star", "mailbox", "remove", "invite", "join"}, faults: []string{"absence", "suspend", "kill"}},
	{}, // everything
	{
		steps:  []string{"guest", "guest", "history", "vote", "vote", "close poll", "update app", "react", "pin", "edit", "say", "file", "read", "leave", "join"},
		faults: []string{"stop", "offline", "restore"}, alone: writtenAlone, reach: stepsPerRun,
	},
}

// floodEvery says which seeds may draw a flood, which takes as long as several other runs.
const floodEvery, firstFlood = 50, 24

const stepsPerRun = 50

// runSeed draws and runs the world of a seed.
func runSeed(t *testing.T, seed uint64) {
	theme := themes[seed%uint64(len(themes))]
	w := newWorld(t, seed, theme.alone...)
	w.theme = theme
	if seed%floodEvery == firstFlood {
		w.theme.faults = append(slices.Clone(w.theme.faults), "flood", "flood")
	}
	for w.step < stepsPerRun {
		switch n := w.IntN(100); {
		case n < 54:
			w.takeStep()
		case n < 70:
			w.injectFault()
		case n < 76 || n < 88 && !w.theme.onAna:
			w.recoverDevice()
		case n < 96:
			w.pass(time.Duration(w.IntN(60)) * time.Second)
		default:
			w.sync()
		}
		w.must(w.checkLifetimes())
		if len(theme.alone) > 0 {
			w.must(w.checkReceiptsNow())
		}
	}
	w.finish()
}

// finish lets what is scheduled be sent and what disappears expire, and checks everything.
func (w *world) finish() {
	w.t.Helper()
	w.sync()
	if slices.ContainsFunc(w.messages, func(m *message) bool { return m.schedule != nil || m.expires }) {
		for _, d := range w.devices() {
			w.resendOverdue(d)
		}
		w.pass(2 * time.Minute)
		w.sync()
	}
	w.close()
	w.must(w.checkDisks())
	w.logTrace()
}

// logTrace prints the trace of a single seed in a verbose run.
func (w *world) logTrace() {
	if testing.Verbose() && os.Getenv("DEMES_SEED") != "" {
		w.t.Log("\n" + w.trace.String())
	}
}

// draw returns mostly one of the favoured names, and otherwise any of a table.
func (w *world) draw(favoured []string, table map[string]step) string {
	if len(favoured) > 0 && !w.oneIn(6) {
		return pick(w, favoured)
	}
	return pick(w, slices.DeleteFunc(slices.Sorted(maps.Keys(table)), func(name string) bool { return name == "flood" }))
}

// drawDevice returns a device that can be used now; nil if there is none.
func (w *world) drawDevice() *device {
	usable := slices.DeleteFunc(w.devices(), func(d *device) bool { return !d.isRunning() || d.frozenAt.Load() != nil })
	if w.theme.onAna && !w.oneIn(8) {
		usable = slices.DeleteFunc(usable, func(d *device) bool { return d.owner != w.ana })
	}
	if len(usable) == 0 {
		return nil
	}
	return pick(w, usable)
}

// takeStep has a user do something. One in five does it without a network, and then closes the device, or loses it.
func (w *world) takeStep() {
	d := w.drawDevice()
	if d == nil {
		w.step++
		w.recoverDevice()
		return
	}
	if !w.oneIn(5) {
		w.act(d)
		w.pass(time.Duration(w.IntN(1<<w.IntN(13))) * time.Millisecond)
		return
	}
	w.restartOffline(d)
	w.act(d)
	if slices.Contains(w.theme.faults, "restore") && w.oneIn(2) {
		w.do(d, "restore")
	}
	w.do(d, "stop")
	d.setOffline(false)
}

// act draws steps for a device until one has an effect.
func (w *world) act(d *device) {
	w.step++
	before := w.decisions
	for try := 0; try < 4 && w.decisions == before; try++ {
		w.do(d, w.draw(w.theme.steps, steps))
	}
}

func (w *world) injectFault() {
	name, d := w.draw(w.theme.faults, faults), w.drawDevice()
	w.step++
	if d != nil {
		w.do(d, name)
	}
}

// recoverDevice starts a device that is off or offline.
func (w *world) recoverDevice() {
	down := slices.DeleteFunc(w.devices(), func(d *device) bool { return d.isOnline() || d.frozenAt.Load() != nil })
	if len(down) > 0 {
		w.start(pick(w, down))
	}
}

func (w *world) start(d *device) {
	w.tracef("%s starts", d.name)
	d.setOffline(false)
	d.start()
	w.pass(3 * time.Second)
}

// do runs a step or a fault, if the device is running.
func (w *world) do(d *device, name string) {
	time.Sleep(time.Millisecond) // no two decisions have the same time
	if !d.isRunning() {
		return
	}
	w.tracef("%s: %s%s", d.name, name, map[bool]string{true: " (offline)"}[d.offline.Load()])
	if d.view().Phase == demes.PhaseLeft || d.view().ID == "" {
		d.exitsSeen = d.owner.exits
	}
	if run, isStep := steps[name]; isStep {
		run(w, d)
	} else {
		faults[name](w, d)
	}
	d.reap()
}

// seedRange returns the first and the last seed of this run. A long run ends at lastLong.
func seedRange(t *testing.T, lastLong uint64) (first, last uint64) {
	chosen := os.Getenv("DEMES_SEEDS")
	switch {
	case os.Getenv("DEMES_SEED") != "":
		chosen = strings.Repeat(os.Getenv("DEMES_SEED")+"-", 2)
	case chosen == "" && os.Getenv("DEMES_LONG") != "":
		return 0, lastLong
	case chosen == "":
		return 0, 0
	}
	if _, err := fmt.Sscanf(chosen, "%d-%d", &first, &last); err != nil {
		t.Fatalf("the seeds %q: %v", chosen, err)
	}
	return first, last
}

func TestDrawnWorldsKeepThePromises(t *testing.T) {
	first, last := seedRange(t, firstFlood)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runSeed(t, seed) })
		})
	}
}
