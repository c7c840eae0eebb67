package sim

import (
	"errors"
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// nextRules are those of a release to come.
const nextRules = wire.Rules + 1

var needsUpdate = &demes.Error{Code: demes.CodeNeedsUpdate}

// update restarts nodes with a program that knows the next rules.
func update(t *testing.T, nodes ...*Node) {
	t.Helper()
	for _, n := range nodes {
		n.Crash()
		n.world.Run(300)
		n.rules = nextRules
		startAll(t, []*Node{n})
		n.world.Run(3_000)
	}
}

// wantRules checks which rules are on for some nodes.
func wantRules(t *testing.T, rules uint32, nodes ...*Node) {
	t.Helper()
	for _, n := range nodes {
		if got := n.chat.Facts().State().Rules(); got != rules {
			t.Fatalf("seed %d: %s has the rules %d, want %d\n%s", n.world.Seed, n.Name, got, rules, n.world.Describe())
		}
	}
}

// daysPass sets all clocks ahead, lets the log take that time, and has the host look at its chat.
func daysPass(t *testing.T, w *World, days int64) {
	t.Helper()
	for _, n := range w.Nodes {
		n.skew += days * day
	}
	for range 2 { // the first message makes the members tell the host their clocks
		_ = w.Host().Say(fmt.Sprint("at ", w.Now()))
		w.Run(3_000)
	}
	host := w.Host()
	host.input(func() { host.chat.Hosts().ScheduleDuties(0) })
	w.Run(70_000)
}

// memberOf returns how one node shows another.
func memberOf(viewer, shown *Node) (view demes.MemberView) {
	for _, m := range viewer.chat.View().Members {
		if m.Device == shown.ID.String() {
			view = m
		}
	}
	return view
}

// leftBehind returns a world in which one of n nodes has slept while the others were updated, and have
// switched on the next rules.
func leftBehind(t *testing.T, seed uint64, n int) (w *World, sleeper *Node) {
	t.Helper()
	w = live(t, seed, n, lan)
	_ = w.Nodes[0].Say("before the update")
	w.Run(30_000)
	sleeper = others(w, w.Host())[int(seed)%(n-1)]
	sleeper.Crash()
	w.Run(1_000)
	update(t, w.Up()...)
	if n == 2 { // a device that has restarted waits for a member to confirm its memory
		w.lost[sleeper] = true
		w.Run(25_000)
		w.Up()[0].continueWithoutLost()
		delete(w.lost, sleeper)
	}
	w.Run(15_000)
	daysPass(t, w, hosting.RulesMaxDelay/day-1)
	wantRules(t, wire.Rules, w.Up()...)
	daysPass(t, w, 2)
	wantRules(t, nextRules, w.Up()...)
	return w, sleeper
}

// updateOneByOne checks promise U1 for the log: all nodes write while they are updated, and none is left out.
func updateOneByOne(t *testing.T, w *World) error {
	t.Helper()
	for _, i := range w.Rand.Perm(len(w.Nodes)) {
		for _, n := range w.Nodes {
			w.At(w.Rand.Int64N(3_000), func() { _ = n.Say(fmt.Sprint("at ", w.Now())) })
		}
		update(t, w.Nodes[i])
		w.Until(30_000, w.Settled)
		for _, n := range w.Nodes {
			if needs := w.Nodes[i].chat.Facts().State().Rules(); n.chat.Facts().Config().Rules < needs {
				return fmt.Errorf("%w: seed %d: the rules %d are on, and %s does not know them", U1, w.Seed, needs, n.Name)
			}
		}
		settle(t, w, 30_000)
	}
	return nil
}

func TestMembersUpdateOneByOne(t *testing.T) {
	longtest.Only(t)
	for seed := range worlds(20) {
		w := live(t, seed, 2+int(seed%4), lan)
		if err := updateOneByOne(t, w); err != nil {
			t.Fatal(err)
		}
		w.Run(10_000)
		wantRules(t, nextRules, w.Nodes...)
		for _, n := range w.Nodes { // the rules are on after a restart, and nobody knows the others' versions
			update(t, n)
			_ = n.Say("after a restart")
		}
		settle(t, w, 30_000)
	}
}

func TestAnOldDeviceThatIsInUseIsNeverLeftBehind(t *testing.T) {
	longtest.Only(t)
	w := live(t, 1, 3, lan)
	old := w.Nodes[2]
	update(t, w.Nodes[:2]...)
	w.Run(15_000)
	daysPass(t, w, 3*hosting.RulesMaxDelay/day)
	wantRules(t, wire.Rules, w.Nodes...)
	if seen := memberOf(old, w.Nodes[0]); seen.Release != demes.ReleaseNewer || seen.Incompatible || !seen.Online {
		t.Errorf("the old device shows %+v, want a newer member who is online", seen)
	}
	_ = old.Say("still here")
	settle(t, w, 10_000)
	old.Crash()
	update(t, w.Up()...) // they forget when its connection ended
	w.Run(15_000)
	daysPass(t, w, hosting.RulesMaxDelay/day-1)
	wantRules(t, wire.Rules, w.Up()...)
}

func TestASleeperKeepsWhatItHasAndCatchesUpAfterTheUpdate(t *testing.T) {
	longtest.Only(t)
	for seed := range worlds(15) {
		w, sleeper := leftBehind(t, seed, 2+int(seed+1)%4)
		other := w.Host()
		startAll(t, []*Node{sleeper})
		kept := sleeper.chat.Facts().State().Hash()
		for _, when := range []string{"at first", "after a restart"} {
			_ = other.Say("by the next rules, " + when)
			w.Run(40_000)
			view := sleeper.chat.View()
			if view.Problem == nil || view.Problem.Code != demes.CodeNeedsUpdate || view.CanContinue != nil || sleeper.chat.Facts().State().Hash() != kept {
				t.Fatalf("seed %d, %s: the sleeper shows %+v, and has kept its state: %v", seed, when, view.Problem, sleeper.chat.Facts().State().Hash() == kept)
			}
			if err := sleeper.Say("with old keys"); !errors.Is(err, needsUpdate) {
				t.Errorf("seed %d, %s: writing gives %v", seed, when, err)
			}
			if seen := memberOf(other, sleeper); seen.Release != demes.ReleaseOlder || !seen.Incompatible || seen.Online {
				t.Errorf("seed %d, %s: the sleeper is shown as %+v", seed, when, seen)
			}
			sleeper.Crash()
			startAll(t, []*Node{sleeper})
		}
		update(t, sleeper)
		if err := sleeper.Say("updated"); err != nil {
			t.Fatal(err)
		}
		settle(t, w, 60_000)
		wantRules(t, nextRules, w.Nodes...)
	}
}

func TestADeviceThatWaitsForItsUpdateCostsNothing(t *testing.T) {
	longtest.Only(t)
	w, sleeper := leftBehind(t, 1, 4)
	startAll(t, []*Node{sleeper})
	keepKeys(w)
	w.Run(2 * 60_000)
	if frames, commits, _ := costOfSilence(w); frames+commits > 0 {
		t.Errorf("%d frames and %d commits in ten silent minutes", frames, commits)
	}
}

// TestARemovalWaitsForNoOldDevice removes somebody while an old device holds the rules back, and the old
// device itself when it has been left behind.
func TestARemovalWaitsForNoOldDevice(t *testing.T) {
	longtest.Only(t)
	w := live(t, 1, 5, lan)
	w.Run(30_000)
	founder, old, unwanted := w.Nodes[0], w.Nodes[3], w.Nodes[4]
	remove := func(n *Node) {
		t.Helper()
		w.removed[n.ID] = true
		founder.input(func() { _ = founder.chat.Remove(founder.clock(), n.ID) })
		if !w.Until(5_000, func() bool { return !founder.chat.Facts().State().IsMember(n.ID) }) {
			t.Fatalf("%s is still a member\n%s", n.Name, w.Describe())
		}
	}
	old.Crash()
	update(t, w.Up()...)
	w.Run(30_000)
	remove(unwanted)
	wantRules(t, wire.Rules, founder)
	daysPass(t, w, hosting.RulesMaxDelay/day+1)
	startAll(t, []*Node{old})
	w.Run(5_000)
	wantRules(t, nextRules, founder)
	remove(old)
	update(t, old)
	if !w.Until(10_000, func() bool { return old.chat.Facts().Phase() == demes.PhaseRemoved }) {
		t.Errorf("after its update, the old device does not learn that it was removed\n%s", w.Describe())
	}
}

// TestADeviceThatNamesNoVersionIsSentNothingOfNewerRules has a device that might skip a rules record, and
// compute another state.
func TestADeviceThatNamesNoVersionIsSentNothingOfNewerRules(t *testing.T) {
	longtest.Only(t)
	w, sleeper := leftBehind(t, 1, 3)
	update(t, w.Up()...)
	w.tamper = func(from *Node, f session.Outgoing) bool {
		if have := f.Frame.GetHave(); have != nil && (from == sleeper || f.To == sleeper.ID) {
			have.Version = nil
		}
		return true
	}
	asked := 0
	w.watch = func(from *Node, f session.Outgoing) {
		if from == sleeper {
			asked++
		} else if f.To == sleeper.ID && f.Frame.GetHave() == nil {
			t.Fatalf("%s sends it a %T", from.Name, f.Frame.GetKind())
		}
	}
	startAll(t, []*Node{sleeper})
	w.Run(10_000)
	_ = w.Host().Say("by the next rules")
	w.Run(30_000)
	if asked < 10 {
		t.Errorf("it has sent %d frames, so this test shows nothing", asked)
	}
}

// TestOneLiarSwitchesOnNoRules has the host claim that all know the next rules. The voters refuse its record,
// and go on without it.
func TestOneLiarSwitchesOnNoRules(t *testing.T) {
	longtest.Only(t)
	for seed := range worlds(10) {
		w := live(t, seed, 3+int(seed%3), lan)
		w.Run(30_000)
		liar := w.Host()
		honest := others(w, liar)
		liar.input(func() {
			liar.chat.Facts().Config().Rules = nextRules
			for _, n := range honest {
				liar.chat.Peers().RecordVersion(n.ID, &wire.Version{Release: wire.Release, Rules: nextRules})
			}
			liar.chat.Hosts().ScheduleDuties(0)
		})
		w.tamper = func(from *Node, f session.Outgoing) bool {
			if have := f.Frame.GetHave(); have != nil && from == liar {
				have.Version.Needs = nextRules
			}
			return true
		}
		if !w.Until(2_000, func() bool { return liar.chat.Facts().RequiredRules() == nextRules }) {
			t.Fatalf("seed %d: the liar has proposed nothing", seed)
		}
		before := honest[0].chat.Facts().State().Position
		if err := honest[0].Say("are we still there?"); err != nil {
			t.Fatal(err)
		}
		w.Run(60_000)
		wantRules(t, wire.Rules, honest...)
		for _, n := range honest {
			if n.chat.Facts().State().Position != before+1 || n.chat.View().Problem != nil {
				t.Fatalf("seed %d: %s is held up\n%s", seed, n.Name, w.Describe())
			}
		}
	}
}

func TestAnOldDeviceIsToldToUpdateBeforeItJoins(t *testing.T) {
	w := live(t, 1, 3, lan)
	update(t, w.Nodes...)
	secret := []byte("sixteen bytes !!")
	if err := w.Invite(0, secret); err != nil {
		t.Fatal(err)
	}
	w.Run(10_000)
	wantRules(t, nextRules, w.Nodes...)
	door, late := w.Nodes[0], w.addLate(1)[0]
	key, _ := wire.InviteKey(w.Chat, secret)
	if answer := door.chat.HandleJoinRequest(door.clock(), late.ID, "", late.request(key)); answer.GetCode() != string(demes.CodeNeedsUpdate) {
		t.Errorf("an old device is answered %v", answer)
	}
	old := late.config()
	late.rules = nextRules
	w.welcoming = func(base *wire.Base) {
		if _, err := chat.Enter(old, late.clock(), base, late.keys); !errors.Is(err, needsUpdate) {
			t.Errorf("an old device that is welcomed all the same: %v", err)
		}
		base.State.Format++
		if _, err := chat.Enter(late.config(), late.clock(), base, late.keys); !errors.Is(err, needsUpdate) {
			t.Errorf("a chat of a newer format: %v", err)
		}
		base.State.Format--
	}
	w.JoinBy(late.index, 0, secret)
	if !w.Until(20_000, func() bool { return late.chat != nil }) {
		t.Fatal("after its update, the link does not work")
	}
	_ = late.Say("hello")
	settle(t, w, 20_000)
}
