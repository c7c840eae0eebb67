package call

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

// All times in these tests are the simulator's.

func agreed(t testing.TB, devices []*device) *device {
	t.Helper()
	for _, d := range devices {
		if d.forwarder() != devices[0].forwarder() {
			t.Errorf("%d relies on %d, and %d on %d", d.id[0], d.forwarder().id[0], devices[0].id[0], devices[0].forwarder().id[0])
		}
	}
	return devices[0].forwarder()
}

func TestTheBestPlacedForwards(t *testing.T) {
	w := newWorld(1, 4)
	best := w.devices[2]
	best.up.delay, best.down.delay = 0, 0
	w.gather().run(3_000)
	if got := agreed(t, w.devices); got != best {
		t.Errorf("%d forwards", got.id[0])
	}
	allHear(t, 150, w.devices...)
}

func TestEqualsDoNotTakeTurns(t *testing.T) {
	w := newWorld(2, 4).gather()
	first := agreed(t, w.devices)
	for range 60 {
		w.run(500)
		if agreed(t, w.devices) != first {
			t.Fatal("the forwarder has changed for no reason")
		}
	}
}

func TestTwoTalkDirectlyAndAKeeperForwardsForMore(t *testing.T) {
	w := newWorld(3, 3)
	people, keeper := slices.Clone(w.devices), w.add(true)
	w.gather().run(1_000)
	if agreed(t, people) != keeper {
		t.Error("the keeper does not forward")
	}
	people[2].leave()
	w.run(2_000)
	if v := people[0].view(); v.Forwarder != nil || len(v.People) != 2 {
		t.Errorf("two see %+v", v)
	}
	allHear(t, 60, people[:2]...)
	people[1].leave()
	w.run(2_000)
	if keeper.call.IsActive() || len(keeper.heard) > 0 {
		t.Errorf("the keeper still forwards, or has heard %d people", len(keeper.heard))
	}
}

func killedForwarder(t testing.TB, seed uint64, bugs planted.Bugs) {
	w := newWorld(seed, 4)
	w.bugs = bugs
	w.gather()
	for range 3 {
		lost := agreed(t, w.devices)
		rest := without(w.devices, lost)
		rest[0].shows(demes.PictureCamera)
		w.run(1_500 + w.dice.Int64N(100))
		w.forget()
		lost.dead = true
		w.run(2_500)
		allHear(t, 450, rest...)
		if freeze := rest[1].freeze(rest[0]); freeze > 1_200 {
			t.Errorf("the picture stood for %d ms", freeze)
		}
		agreed(t, rest)
		rest[0].shows(demes.PictureNone)
		lost.restart()
		w.run(1_100)
		lost.join()
		w.run(4_000)
	}
}

func TestTheNextTakesOverFromAKilledForwarder(t *testing.T) {
	for seed := range uint64(4) {
		killedForwarder(t, seed, planted.Bugs{})
	}
}

func TestEverybodyLeavesInAnyOrderAndTheLastTwoTalk(t *testing.T) {
	longtest.Only(t)
	for seed := range uint64(12) {
		w := newWorld(seed, 4).gather()
		left := slices.Clone(w.devices)
		w.dice.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
		for ; len(left) > 2; left = left[1:] {
			w.forget()
			within := int64(80) // a handover has no gap
			if seed%2 == 0 {
				left[0].leave()
			} else {
				left[0].dead, within = true, 900 // the next may die before it has begun
			}
			w.run(w.dice.Int64N(2_000))
			allHear(t, within, left[1:]...)
		}
		w.run(10_000)
		w.forget()
		w.run(1_000)
		allHear(t, 40, left...)
		if len(left[0].view().People) != 2 {
			t.Errorf("seed %d: the last ones see %+v", seed, left[0].view())
		}
	}
}

func TestAForwarderThatOnlyOneHasLostIsReplaced(t *testing.T) {
	w := newWorld(5, 4).gather()
	first := agreed(t, w.devices)
	w.sever(first, without(w.devices, first)[0], true)
	w.run(15_000)
	allHear(t, 600, w.devices...)
	if agreed(t, w.devices) == first || len(first.view().People) != 4 {
		t.Errorf("the first forwarder sees %+v", first.view())
	}
}

func TestTwoWhoCannotReachEachOtherMeetInTheCall(t *testing.T) {
	w := newWorld(6, 3)
	w.sever(w.devices[1], w.devices[2], true)
	w.gather().run(2_000)
	allHear(t, 40, w.devices...)
}

func TestASplitCallGoesOnInBothPartsAndComesTogether(t *testing.T) {
	w := newWorld(7, 4).gather()
	split := func(cut bool) {
		for _, a := range w.devices[:2] {
			for _, b := range w.devices[2:] {
				w.sever(a, b, cut)
			}
		}
	}
	split(true)
	w.run(20_000)
	allHear(t, 900, w.devices[:2]...)
	allHear(t, 900, w.devices[2:]...) // the forwarder and the next may both be on the other side
	split(false)
	w.run(6_000)
	w.forget()
	w.run(1_000)
	allHear(t, 60, w.devices...)
}

func TestAForwarderWithTooLittleUploadHandsOver(t *testing.T) {
	longtest.Only(t)
	w := newWorld(8, 4).gather()
	first := agreed(t, w.devices)
	first.up.rate = 1_200_000
	rest := without(w.devices, first)
	rest[0].shows(demes.PictureScreen)
	w.run(25_000)
	w.forget()
	w.run(4_000)
	if rate := rest[1].of(rest[0]).pictureBytes * 8 / 4; agreed(t, w.devices) == first || rate < 1_000_000 {
		t.Errorf("%d forwards, and %d bit/s of the screen arrive", agreed(t, w.devices).id[0], rate)
	}
}

func TestOfEightOnlyTheLoudestAreForwarded(t *testing.T) {
	w := newWorld(9, 8)
	for _, d := range w.devices {
		d.level = 80
	}
	w.gather()
	speakers := without(w.devices, agreed(t, w.devices))[:3]
	for _, d := range speakers {
		d.level = 30
	}
	w.forget()
	w.run(4_000)
	for _, to := range w.devices {
		packets := 0
		for from, h := range to.heard {
			packets += len(h.delays)
			if slices.Contains(speakers, from) && to.silence(from) > 120 {
				t.Errorf("%d missed %d ms of %d", to.id[0], to.silence(from), from.id[0])
			}
		}
		if packets > 3*200+30 {
			t.Errorf("%d got %d packets in 4 s", to.id[0], packets)
		}
	}
}
