package modeltest

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// withDates runs a story of two people who never meet. Only the story judges it.
func withDates(t *testing.T, relay relaytest.Faults, story func(w *habitWorld, people []*resident)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newHabitWorld(t, 0, mailSetup{}, daily, daily)
		for _, r := range w.allRelays {
			r.SetFaults(relay)
		}
		story(w, w.residents)
	})
}

func (w *habitWorld) requireAllRead() {
	for _, r := range w.residents {
		if at := slices.IndexFunc(w.texts, func(m *text) bool { return m.author != r && r.readAt[m].IsZero() }); at >= 0 {
			w.fatalf("%s lacks text %d of %d", r.name, at+1, len(w.texts))
		}
	}
}

func TestACorrectedDateCutsNobodyOffFromMail(t *testing.T) {
	longtest.Only(t)
	for name, c := range map[string]struct {
		who       int
		skew      time.Duration
		isBlind   bool
		isRunning bool
	}{
		"a month ahead":                  {who: 1, skew: 31 * day},
		"the host, a year ahead":         {skew: 365 * day},
		"a relay without a date":         {who: 1, skew: 365 * day, isBlind: true},
		"the host, and a relay without":  {skew: 31 * day, isBlind: true},
		"corrected while it runs":        {who: 1, skew: 31 * day, isRunning: true},
		"that, and a relay without date": {who: 1, skew: 31 * day, isRunning: true, isBlind: true},
		"a year behind":                  {who: 1, skew: -365 * day},
	} {
		t.Run(name, func(t *testing.T) {
			withDates(t, relaytest.Faults{NoDate: c.isBlind}, func(w *habitWorld, people []*resident) {
				wrong, other := people[c.who], people[1-c.who]
				w.writeWeekly(3, wrong)
				w.visitAndWrite(other, 1, 20)
				w.pass(2 * day)
				wrong.skew.Store(c.skew.Milliseconds())
				w.meet(func() {
					w.write(wrong, 1, 20)
					if c.isRunning {
						w.pass(time.Minute)
						wrong.skew.Store(0)
						w.write(wrong, 1, 20)
					}
				}, wrong)
				wrong.skew.Store(0)
				w.writeDaily(1, 1, wrong, other)
				w.meet(nil, wrong)
				w.requireAllRead()
			})
		})
	}
}

func TestMailFlowsWhileADateIsAheadOfTheRelays(t *testing.T) {
	longtest.Only(t)
	withDates(t, relaytest.Faults{}, func(w *habitWorld, people []*resident) {
		people[1].skew.Store((40 * day).Milliseconds())
		w.writeDaily(2, 1, people...)
		w.meet(nil, people[0])
		w.requireAllRead()
		w.come(people[1])
		w.pass(glance)
		off := people[1].Network(ctx).RelayClockOff
		if off == nil || (time.Duration(*off)*time.Millisecond).Round(time.Minute) != 40*day {
			w.fatalf("the node does not report that it is 40 days ahead")
		}
	})
}

func TestARelayWithAWrongDateStopsNoMail(t *testing.T) {
	longtest.Only(t)
	for _, off := range []time.Duration{-400 * day, 400 * day} {
		t.Run(off.String(), func(t *testing.T) {
			withDates(t, relaytest.Faults{Clock: off}, func(w *habitWorld, people []*resident) {
				for range 4 {
					w.pass(week)
					w.writeDaily(1, 1, people...)
				}
				w.meet(nil, people[0])
				w.requireAllRead()
			})
		})
	}
}
