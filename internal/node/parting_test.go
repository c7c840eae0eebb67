package node_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// slow makes every link of these nodes take some time, each way.
func slow(t *testing.T, delay time.Duration, all ...*party) {
	t.Helper()
	for _, p := range all {
		if err := p.SetFaults(context.Background(), []demes.LinkFault{{Peer: "*", DelayMs: float64(delay.Milliseconds()) / 2}}); err != nil {
			t.Fatal(err)
		}
	}
}

var delays = []time.Duration{0, 20 * time.Millisecond, 150 * time.Millisecond}

func TestWhoIsRemovedIsTold(t *testing.T) {
	longtest.Only(t)
	for _, delay := range delays {
		t.Run(delay.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				id, all := w.group("Alice", "Bob", "Carol", "Dan")
				time.Sleep(10 * time.Second)
				slow(t, delay, all...)
				time.Sleep(10 * time.Second)
				host, others := w.host(id, all...)
				remover, removed := all[0], others[len(others)-1]
				if host != remover {
					t.Logf("%s hosts", host.name)
				}
				if err := remover.RemoveMember(context.Background(), id, removed.device()); err != nil {
					t.Fatal(err)
				}
				w.until(removed.name+" knows that it is removed", func() bool { return removed.chat(id).Phase == demes.PhaseRemoved })
			})
		})
	}
}

// alone waits until who is left of two goes on by itself.
func (w *world) alone(id demes.ChatID, p *party) {
	w.t.Helper()
	w.until(p.name+" goes on alone", func() bool {
		v := p.chat(id)
		return v.Mode == demes.ModeSettled && v.Host != nil && v.Host.Device == v.Me && len(v.Members) == 1
	})
	p.say(id, "alone")
	w.until("it is settled", func() bool { return p.messages(id, 1)[0].State == demes.StateSettled })
}

func TestWhoLeavesStrandsNobody(t *testing.T) {
	longtest.OrRace(t)
	for _, delay := range delays {
		for leaver := range 2 {
			t.Run(fmt.Sprintf("%d %s", leaver, delay), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newWorld(t)
					id, all := w.group("Alice", "Bob")
					slow(t, delay, all...)
					time.Sleep(time.Second)
					if err := all[leaver].LeaveChat(context.Background(), id); err != nil {
						t.Fatal(err)
					}
					w.alone(id, all[1-leaver])
				})
			})
		}
	}
}

func TestClosingRightAfterLeavingStrandsNobody(t *testing.T) {
	longtest.OrRace(t)
	for _, delay := range delays {
		for leaver := range 2 {
			t.Run(fmt.Sprintf("%d %s", leaver, delay), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newWorld(t)
					id, all := w.group("Alice", "Bob")
					time.Sleep(10 * time.Second)
					slow(t, delay, all...)
					time.Sleep(10 * time.Second)
					if err := all[leaver].LeaveChat(context.Background(), id); err != nil {
						t.Fatal(err)
					}
					began := time.Now()
					all[leaver].close()
					if took := time.Since(began); took > 6*time.Second {
						t.Errorf("closing took %v", took)
					}
					w.alone(id, all[1-leaver])
				})
			})
		}
	}
}

func TestWhoLeftWithoutAnybodyClosesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		all[1].close()
		if err := all[0].LeaveChat(context.Background(), id); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		all[0].close()
		if took := time.Since(began); took > 2500*time.Millisecond {
			t.Errorf("closing took %v, and nobody was there", took)
		}
	})
}

func TestWhoWasAwayWhenTheOtherLeftGoesOn(t *testing.T) {
	for leaver := range 2 {
		t.Run(fmt.Sprint(leaver), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				id, all := w.group("Alice", "Bob")
				time.Sleep(20 * time.Second)
				all[1-leaver].close()
				if err := all[leaver].LeaveChat(context.Background(), id); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Minute)
				all[1-leaver].open()
				w.alone(id, all[1-leaver])
			})
		})
	}
}

// A device that was away when it was removed has to reach somebody who tells it.
func TestWhoWasRemovedWhileAwayMayConnect(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Carol")
		time.Sleep(2 * time.Minute)
		carol := all[2].device()
		all[2].close()
		if err := all[0].RemoveMember(context.Background(), id, carol); err != nil {
			t.Fatal(err)
		}
		w.until("Carol is removed", func() bool { return len(all[0].chat(id).Members) == 2 })
		time.Sleep(time.Hour)
		all[2].open()
		w.until("Carol meets a member, or knows", func() bool {
			return all[2].online(id) > 1 || all[2].chat(id).Phase == demes.PhaseRemoved
		})
		time.Sleep(time.Minute)
		if n := all[2].online(id); n > 1 {
			t.Errorf("a minute later Carol still sees %d online", n)
		}
	})
}
