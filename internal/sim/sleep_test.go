package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// sleepUse is how the devices of a random world sleep. It has a source of its own, so that a seed has the
// same faults with it and without. The zero value is a world in which nobody does.
type sleepUse struct{ *rand.Rand }

// awakeSeeds were chosen for worlds in which nobody sleeps, and keep theirs.
var awakeSeeds = []uint64{1, 79}

// drawSleep lets devices sleep in every sixth world. It must not depend on fewSeeds: listing a seed
// there would change its world.
func drawSleep(seed uint64) sleepUse {
	const chosenWithSleep = 930116
	if (seed%6 != 1 || slices.Contains(awakeSeeds, seed)) && seed != chosenWithSleep {
		return sleepUse{}
	}
	return sleepUse{rand.New(rand.NewPCG(seed, 3))}
}

func (u sleepUse) happen(w *World, step int, r *rare) {
	if u.Rand == nil {
		return
	}
	if step == 0 {
		for _, n := range w.Nodes {
			n.SetPower(demes.Power{Phone: u.IntN(4) == 0, Battery: u.IntN(4) == 0})
		}
	}
	switch n, host := w.Nodes[u.IntN(len(w.Nodes))], w.Host(); u.IntN(12) {
	case 0, 1:
		n.SetMode(demes.PowerAsleep)
	case 2, 3:
		n.SetMode(demes.PowerAwake)
	case 4:
		if host != nil && !host.power.IsLastResort() {
			host.SetMode(demes.PowerAsleep)
			r.mark("a host fell asleep")
		} else if host != nil {
			r.mark("a sleeper hosts")
		}
	}
}

// calm returns a chat whose council is complete, and in which nothing is due.
func calm(t *testing.T, w *World) *World {
	t.Helper()
	if err := w.GoLive(); err != nil {
		t.Fatal(err)
	}
	keepKeys(w)
	w.Run(30_000)
	return w
}

// within ends the test unless something holds in time.
func within(t *testing.T, w *World, ms int64, what string, holds func() bool) {
	t.Helper()
	if !w.Until(ms, holds) || w.Err() != nil {
		t.Fatalf("not within %d ms: %s\n%v\n%s", ms, what, w.Err(), w.Describe())
	}
}

func (w *World) seatsAreRight() bool { return w.wrongSeat() == "" }

func (w *World) council() []demes.DeviceID { return w.furthest().chat.Facts().State().Council }

// chatOn has everybody say something, and demands that it settles.
func chatOn(t *testing.T, w *World) {
	t.Helper()
	for _, n := range w.members() {
		_ = n.Say("from " + n.Name)
	}
	settle(t, w, 5_000)
}

// shareAccount makes a node another device of somebody.
func (n *Node) shareAccount(of *Node) {
	n.cert = wire.SealCert(key(n.world.Seed, of.index+1000), n.ID, 2)
}

func hostSleeps(t *testing.T, seed uint64, bugs planted.Bugs) error {
	net := lan
	net.Planted = bugs
	w := calm(t, New(seed, 4, net))
	w.Host().SetMode(demes.PowerAsleep)
	return w.awaitSeats()
}

func TestASleeperNeitherHostsNorVotes(t *testing.T) {
	if err := hostSleeps(t, 1, planted.Bugs{}); err != nil {
		t.Fatal(err)
	}
}

func TestAHostThatFallsAsleepHandsOverAtOnce(t *testing.T) {
	for _, c := range []struct{ devices, voters int }{{2, 1}, {3, 3}, {4, 3}, {5, 3}, {6, 5}} {
		t.Run(fmt.Sprint(c.devices, " devices"), func(t *testing.T) {
			if c.devices != 2 && c.devices != 5 {
				longtest.Only(t)
			}
			w := calm(t, New(1, c.devices, lan))
			sleeper := w.Host()
			sleeper.SetMode(demes.PowerAsleep)
			within(t, w, 600, "another one hosts", func() bool { return w.Host() != nil && w.Host() != sleeper })
			within(t, w, 3_000, "the sleeper gives up its vote", w.seatsAreRight)
			w.Run(3_000)
			chatOn(t, w)
			if got := w.council(); len(got) != c.voters || slices.Contains(got, sleeper.ID) != (c.devices == 3) {
				t.Errorf("want %d voters, and the sleeper only if nobody else can\n%s", c.voters, w.Describe())
			}
			for _, n := range w.Nodes {
				if plan := n.chat.Facts().State().Succession(); plan[len(plan)-1] != sleeper.ID {
					t.Errorf("for %s, the sleeper is not last in the succession", n.Name)
				}
				for _, m := range n.chat.View().Members {
					if !m.Online || m.Asleep != (m.Device == sleeper.ID.String()) {
						t.Errorf("%s shows %s as online: %v, asleep: %v", n.Name, m.Name, m.Online, m.Asleep)
					}
				}
				if err := n.chat.At(n.clock()).Hosting().Handover(&sleeper.ID); err == nil {
					t.Errorf("%s can make the sleeper host", n.Name)
				}
			}
		})
	}
}

func TestASleepingHostHandsOverToItsOwnLaptop(t *testing.T) {
	longtest.Only(t)
	for _, phones := range []int{0, 1, 2, 4} {
		t.Run(fmt.Sprint(phones, " other people, on phones"), func(t *testing.T) {
			w := New(1, 2+phones, lan)
			w.Nodes[1].shareAccount(w.Nodes[0])
			for _, n := range w.Nodes[2:] {
				n.SetPower(demes.Power{Phone: true})
			}
			calm(t, w)
			sleeper, laptop := w.Host(), w.Nodes[0]
			if sleeper == laptop {
				laptop = w.Nodes[1]
			}
			sleeper.SetMode(demes.PowerAsleep)
			within(t, w, 3_000, "the laptop hosts", func() bool { return w.Host() == laptop && !slices.Contains(w.council(), sleeper.ID) })
			chatOn(t, w)
		})
	}
}

func TestSleepersSettleByThemselvesUntilALaptopReturns(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct{ phones, keepers int }{{2, 0}, {4, 1}, {6, 0}} {
		t.Run(fmt.Sprintf("%d phones, %d keepers", c.phones, c.keepers), func(t *testing.T) {
			w := New(1, c.phones, lan)
			for _, n := range w.Nodes {
				n.SetPower(demes.Power{Mode: demes.PowerAsleep, Phone: true})
			}
			calm(t, w)
			chatOn(t, w)
			secret := []byte("sixteen bytes !!")
			if err := w.Invite(0, secret); err != nil {
				t.Fatal(err)
			}
			w.Run(1_000)
			for _, n := range w.addLate(c.keepers) {
				n.keeper = true
				w.JoinBy(n.index, 0, secret)
			}
			w.Run(10_000)
			chatOn(t, w)
			laptop := w.addLate(1)[0]
			w.JoinBy(laptop.index, 0, secret)
			for range 2 {
				within(t, w, 25_000, "the laptop hosts", func() bool { return w.Host() == laptop })
				w.Run(10_000)
				laptop.Crash()
				w.Run(30_000)
				chatOn(t, w)
				startAll(t, []*Node{laptop})
			}
		})
	}
}

func TestAnElectionPrefersVotersThatAreAwake(t *testing.T) {
	longtest.Only(t)
	w := calm(t, New(1, 3, lan))
	host := w.Host()
	next := w.named(host.chat.View().Next.Device)
	host.Pause() // so the log's succession stays as it is
	next.SetMode(demes.PowerAsleep)
	w.Run(100)
	host.Crash()
	within(t, w, 10_000, "somebody hosts", func() bool { return w.Host() != nil })
	if w.Host() == next {
		t.Errorf("the sleeper was elected\n%s", w.Describe())
	}
}

// TestAScreenThatGoesOnAndOffChangesNothing has the best placed device wake fifteen times, for 20 s each, and
// lose its connections now and then.
func TestAScreenThatGoesOnAndOffChangesNothing(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		what          string
		others, phone bool // are phones
		entries       uint64
	}{{"a phone among laptops", false, true, 0}, {"a phone among phones", true, true, 0}, {"a laptop among laptops", false, false, 8}} {
		t.Run(c.what, func(t *testing.T) {
			w := New(1, 5, lan)
			costs := map[demes.DeviceID]int64{}
			for i, n := range w.Nodes {
				costs[n.ID] = int64(50 - 12*i)
				n.SetPower(demes.Power{Phone: c.others})
			}
			w.Costs(costs)
			best := w.Nodes[4]
			best.SetPower(demes.Power{Mode: demes.PowerAsleep, Phone: c.phone})
			calm(t, w)
			before := w.Host().chat.Facts().State().Head.Index
			for i := range 15 {
				best.SetMode(demes.PowerAwake)
				w.Run(20_000)
				best.SetMode(demes.PowerAsleep)
				w.Run(5_000)
				if i%5 == 0 && c.phone && !slices.Contains(w.council(), best.ID) {
					w.Partition(best.index)
					w.Run(30_000)
					w.Partition()
				}
			}
			if grown := w.Host().chat.Facts().State().Head.Index - before; grown > c.entries {
				t.Errorf("the log has grown by %d entries, want at most %d", grown, c.entries)
			}
			best.SetMode(demes.PowerAwake)
			if !c.phone {
				within(t, w, chat.DrowsyMaxDelay, "the best device hosts once it stays awake", func() bool { return w.Host() == best })
			}
		})
	}
}

func TestBatteryRanksBehindUnlessItIsMuchBetterPlaced(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		own, others int64 // ms to a centre
		hosts       bool
	}{{1, 1, false}, {20, 20, false}, {18, 20, false}, {1, 40, true}} {
		w := New(1, 4, lan)
		costs := map[demes.DeviceID]int64{}
		for _, n := range w.Nodes {
			costs[n.ID] = c.others
		}
		laptop := w.Nodes[0]
		costs[laptop.ID] = c.own
		w.Costs(costs)
		if calm(t, w).Host() != laptop {
			t.Fatalf("%+v: on mains power, the founder does not host", c)
		}
		laptop.SetPower(demes.Power{Battery: true})
		w.Run(15_000)
		if first := laptop.chat.Facts().State().Succession()[0]; (w.Host() == laptop) != c.hosts || (first == laptop.ID) != c.hosts {
			t.Errorf("%+v: %s hosts, and %s is first", c, w.Host().Name, w.node(first).Name)
		}
	}
}

// TestSleepIsKnownWithoutALinkAndDespiteLoss loses the first frames that tell of it, without anybody noticing.
func TestSleepIsKnownWithoutALinkAndDespiteLoss(t *testing.T) {
	w := calm(t, New(1, 3, lan))
	rest := others(w, w.Host())
	sleeper, far := rest[0], rest[1]
	w.cut(sleeper, far, true)
	w.Run(10_000)
	for _, mode := range []demes.PowerMode{demes.PowerAsleep, demes.PowerAwake} {
		lost := 0
		w.tamper = func(_ *Node, f session.Outgoing) bool {
			if f.Frame.GetPower() == nil || lost == 2 {
				return false
			}
			lost, f.Frame.Kind = lost+1, nil
			return true
		}
		sleeper.SetMode(mode)
		within(t, w, 5_000, "it is shown as "+string(mode), func() bool {
			return far.chat.Hosts().Online(sleeper.ID) && far.chat.Hosts().IsAsleep(sleeper.ID) == (mode == demes.PowerAsleep)
		})
	}
}

func TestNobodySendsAnythingInASilentChatOfSleepers(t *testing.T) {
	longtest.Only(t)
	w := calm(t, New(1, 4, lan))
	secret := []byte("sixteen bytes !!")
	if err := w.Invite(0, secret); err != nil {
		t.Fatal(err)
	}
	w.Run(1_000)
	for _, n := range w.Nodes {
		n.SetPower(demes.Power{Mode: demes.PowerAsleep, Phone: true})
	}
	keeper := w.addLate(1)[0]
	keeper.keeper = true
	w.JoinBy(keeper.index, 0, secret)
	w.Run(10_000)
	chatOn(t, w)
	keepKeys(w)
	w.Run(2 * chat.PruneInterval) // the keeper learns who has the messages, and deletes them
	if frames, commits, _ := costOfSilence(w); frames > 0 || commits > 0 {
		t.Errorf("%d frames and %d commits in ten minutes", frames, commits)
	}
}

func TestTheFirstRenewalOfKeysWaitsWhileSomebodySleeps(t *testing.T) {
	longtest.Only(t)
	const span = keys.FirstRefreshDelay + keys.RefreshJitter + ledger.RefreshGap
	for name, next := range map[string]func(*World){
		"until it wakes":     func(w *World) { w.Nodes[1].SetMode(demes.PowerAwake) },
		"for a week at most": func(w *World) { w.Nodes[0].skew, w.Nodes[1].skew = keys.RefreshInterval, keys.RefreshInterval },
	} {
		t.Run(name, func(t *testing.T) {
			w := New(1, 2, lan)
			if err := w.GoLive(); err != nil {
				t.Fatal(err)
			}
			epoch := func() uint64 { return w.Nodes[0].chat.Facts().State().Epoch }
			before := epoch()
			w.Nodes[1].SetMode(demes.PowerAsleep)
			w.Run(span)
			if epoch() != before {
				t.Fatal("keys were renewed while a member slept")
			}
			next(w)
			w.Run(2 * span)
			if epoch() == before || w.Err() != nil {
				t.Fatalf("no keys were renewed (%v)", w.Err())
			}
		})
	}
}

func TestASleeperIsToldOfANewSuccessionWithTheNextMessage(t *testing.T) {
	longtest.Only(t)
	w := New(1, 5, lan)
	place := func(ms ...int64) {
		costs := map[demes.DeviceID]int64{}
		for i, n := range w.Nodes {
			costs[n.ID] = ms[i]
		}
		w.Costs(costs)
	}
	place(1, 20, 40, 60, 20)
	w.Measure()
	calm(t, w)
	w.Nodes[4].SetMode(demes.PowerAsleep)
	within(t, w, seatsTimeout, "the sleeper has no vote", w.seatsAreRight)
	w.Run(120_000)
	state := w.Nodes[0].chat.Facts().State
	before := state().Head
	place(1, 60, 40, 20, 20)
	w.Run(300_000)
	if state().Head != before {
		t.Fatalf("the log of a silent chat grew from %d to %d", before.Index, state().Head.Index)
	}
	chatOn(t, w)
	within(t, w, 10_000, "the succession is in order", func() bool { return state().Succession()[1] == w.Nodes[3].ID })
	w.Run(120_000)
	place(60, 60, 40, 1, 20)
	within(t, w, 30_000, "the best member hosts, in silence too", func() bool { return w.Host() == w.Nodes[3] })
}

// TestAPhoneWithoutKeysHostsUntilItHasRestartedThem: nobody has keys, and the only fit member is leaving. It cannot
// announce that without keys, so the phone would yield to it, and it would hand back at once.
func TestAPhoneWithoutKeysHostsUntilItHasRestartedThem(t *testing.T) {
	longtest.Only(t)
	w := calm(t, New(1, 3, lan))
	leaver, phones := w.Nodes[2], w.Nodes[:2]
	for _, n := range phones {
		n.SetPower(demes.Power{Phone: true})
	}
	texts := allLoseKeys(t, w)
	leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
	awaits(t, w, 60_000, "the phones have keys", func() bool { return phones[0].hasKeys() && phones[1].hasKeys() })
	allRead(t, w, 60_000, texts...)
}

// TestASleeperSuspectsAHostThatWasRemoved: the host has settled its own removal and stopped. Its link stays up, and a
// sleeper expects no heartbeats.
func TestASleeperSuspectsAHostThatWasRemoved(t *testing.T) {
	w := calm(t, New(1, 3, lan))
	founder, sleeper, host := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	founder.SetMode(demes.PowerAsleep)
	sleeper.SetMode(demes.PowerAsleep)
	awaits(t, w, 60_000, "the fit member hosts", func() bool { return w.Host() == host })
	w.withhold(func(from *Node, f session.Outgoing) bool { return from == host && f.Frame.GetHandover() != nil })
	removes(t, founder, host)
	awaits(t, w, 30_000, "the removal", func() bool { return !sleeper.chat.Facts().State().IsMember(host.ID) })
	awaits(t, w, 30_000, "another host", func() bool { return w.Host() != nil && w.Host() != host })
}

// TestAReopenedChatReportsItsPower: a chat is opened or entered again while its connections stay up. The others
// still hold the last report of its predecessor.
func TestAReopenedChatReportsItsPower(t *testing.T) {
	w := calm(t, New(1, 3, lan))
	observer, n := w.Nodes[0], w.Nodes[2]
	hasStanding := func(want session.Standing) func() bool {
		return func() bool { return observer.chat.Peers().StandingOf(n.ID) == want }
	}
	n.SetMode(demes.PowerAsleep)
	w.Run(5_000)
	n.SetMode(demes.PowerAwake)
	awaits(t, w, 2_000, "it counts as drowsy", hasStanding(session.Drowsy))
	w.Run(3_000)
	reopened, err := chat.Open(n.config(), n.clock(), n.disk.Load())
	if err != nil {
		t.Fatal(err)
	}
	n.begin(reopened)
	awaits(t, w, 30_000, "it counts as fit", hasStanding(session.Fit))
}
