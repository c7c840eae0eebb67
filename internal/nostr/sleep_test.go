package nostr

import (
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func (w *world) connections() (each []int, sum int) {
	for _, r := range w.relays {
		n := r.Stats().Connections
		each, sum = append(each, n), sum+n
	}
	return each, sum
}

func TestASleeperInTwentyChatsListensAtFewRelaysAndIsQuiet(t *testing.T) {
	inWorld(t, 5, func(w *world) {
		c := w.client()
		for i := range 20 { // each has the last relay, and two others
			c.Open([]string{w.urls[i%4], w.urls[(i+1)%4], w.urls[4]}, []Secret{{byte(i)}}, nil)
		}
		c.SetAsleep(true)
		pass(testEventTTL)
		if each, sum := w.connections(); sum != 1 || each[4] != 1 {
			w.Fatalf("the connections are %v, want one to the last relay", each)
		}
		before := w.relays[4].Stats()
		pass(time.Hour)
		after := w.relays[4].Stats()
		after.Pings -= 15
		if after != before {
			w.Errorf("an hour should add 15 pings and nothing else to %+v, got %+v and those", before, after)
		}
	})
}

func TestASleeperPostsEverywhereAndReadsTheOthersWhenItWakes(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		b := w.open()
		pass(0)
		b.client.SetAsleep(true)
		pass(time.Minute)
		wantStates(w, b, Ready, Idle, Idle)
		mustPost(w, b, []byte("mine"))
		pass(time.Minute)
		if _, sum := w.connections(); sum != 1 || w.relays[1].Stats().Posts != 2 || w.relays[2].Stats().Posts != 2 {
			w.Fatalf("%d connections are left, or a relay lacks the letter", sum)
		}
		w.relays[2].Store(notesOf(secret, []byte("elsewhere"), time.Now())...)
		pass(time.Hour)
		wantLetters(w, b.Drain().Letters, []byte("mine"))
		b.client.SetAsleep(false)
		pass(0)
		wantLetters(w, b.Drain().Letters, []byte("elsewhere"))
	})
}

func TestASleeperMovesOnWhenItsRelayFails(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		b := w.open()
		pass(0)
		b.client.SetAsleep(true)
		pass(time.Minute)
		w.relays[0].SetDown(true)
		w.relays[1].Store(notesOf(secret, []byte("hello"), time.Now())...)
		pass(time.Minute)
		wantStates(w, b, Unreachable, Ready, Idle)
		wantLetters(w, readAll(w, b).Letters, []byte("hello"))

		w.relays[1].SetDown(true)
		w.relays[2].SetDown(true)
		pass(time.Hour)
		w.relays[0].SetDown(false)
		pass(maxSleepRetryDelay)
		wantStates(w, b, Ready, Unreachable, Unreachable)
	})
}

func TestADeadConnectionIsNoticedSecondsAfterWaking(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		b := w.open()
		b.client.SetAsleep(true)
		pass(time.Minute)
		w.relays[0].SetFaults(relaytest.Faults{Silent: true})
		w.relays[0].Store(notesOf(secret, []byte("unheard"), time.Now())...)
		b.client.SetAsleep(false)
		pass(pongTimeout)
		wantStates(w, b, Unreachable)
		w.relays[0].SetFaults(relaytest.Faults{})
		pass(minRetryDelay)
		wantLetters(w, b.Drain().Letters, []byte("unheard"))
	})
}

func TestASleeperLearnsTheIdleLimitOfItsPath(t *testing.T) {
	for _, limit := range []time.Duration{30 * time.Second, time.Minute, 100 * time.Second} {
		inWorld(t, 1, func(w *world) {
			w.relays[0].SetFaults(relaytest.Faults{Idle: limit})
			w.open().client.SetAsleep(true)
			pass(time.Hour)
			if dials := w.relays[0].Stats().Dials; dials != 3 {
				w.Errorf("%d connections with a limit of %v, want 3", dials, limit)
			}
		})
	}
}
