package modeltest

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

// A habit says when a person opens DeMes.
type habit string

const (
	daily    habit = "daily"
	weekly   habit = "weekly"
	seldom   habit = "every two months"
	holidays habit = "holidays" // every few days, but away for weeks several times a year
	once     habit = "once"
)

// A suspended day costs as much as two visits, so most visits end with quitting.
const suspendEvery, maxSuspendedDays = 12, 21

var allHabits = []habit{daily, weekly, weekly, seldom, seldom, holidays, holidays, once, once}

// drawPause returns the days until a person's next visit.
func (w *habitWorld) drawPause(h habit) int {
	switch {
	case h == daily:
		return 1
	case h == weekly:
		return 6 + w.IntN(3)
	case h == seldom:
		return 54 + w.IntN(9)
	case h == once:
		return 1 << 20
	case w.oneIn(12):
		return 15 + w.IntN(25)
	}
	return 2 + w.IntN(4)
}

// drawHabitWorld returns the world of a seed, with six people. The admin Ana and one more have the regulars' habit.
func drawHabitWorld(t *testing.T, seed uint64, regulars habit) *habitWorld {
	setup := mailSetup{meets: seed%2 == 1, browser: "Ed1"}
	if seed%5 == 2 {
		setup.hasServer, setup.linksBrowsers = true, true
		setup.browser = strings.Join(residentNames[2:], "1 ") + "1"
	}
	w := newHabitWorld(t, seed, setup, slices.Repeat([]habit{regulars}, 6)...)
	w.followsOffers = true
	second := pick(w.world, []int{0, 0, 2, 3})
	for i, r := range w.residents {
		if i != 1 && i != second {
			r.habit = pick(w.world, allHabits[1:])
		}
		w.drawRoutine(r, 0)
	}
	return w
}

func (w *habitWorld) drawRoutine(r *resident, today int) {
	r.nextDay = today + w.drawPause(r.habit)
	w.tracef("%s: %s, browser: %v", r.name, r.habit, r.isBrowser())
}

// live has everybody keep their habit for a year, or for DEMES_DAYS.
func (w *habitWorld) live() {
	days, err := strconv.Atoi(cmp.Or(os.Getenv("DEMES_DAYS"), "365"))
	w.must(err)
	for today := 1; today <= days; today++ {
		w.pass(time.Until(w.began.Add(time.Duration(today) * day)))
		due := slices.DeleteFunc(slices.Clone(w.residents), func(r *resident) bool { return r.nextDay != today })
		w.Shuffle(len(due), func(i, j int) { due[i], due[j] = due[j], due[i] })
		for len(due) > 0 {
			count := 1
			for count < len(due) && w.oneIn(5) {
				count++
			}
			w.drawVisit(today, due[:count])
			due = due[count:]
			if len(due) > 0 {
				w.pass(time.Hour)
			}
		}
	}
}

// drawVisit has some people come together, and perhaps write, invite or remove.
func (w *habitWorld) drawVisit(today int, present []*resident) {
	var inviter *resident
	var link string
	w.come(present...)
	for _, r := range present {
		pause := w.drawPause(r.habit)
		r.nextDay = today + pause
		r.suspends = pause <= maxSuspendedDays && w.oneIn(suspendEvery)
		if r.isRemoved {
			r.nextDay, r.suspends = 0, false // this is the last visit
		}
		if r.isRemoved || !r.isMember() {
			continue
		}
		if pause > 2 || w.oneIn(3) {
			w.write(r, 1, pick(w.world, []int{20, 200, 2000}))
			w.pass(time.Second)
		}
		isRegular := r.habit == w.residents[1].habit
		if !isRegular || !r.isAdmin || w.IntN(30) >= pause {
			continue
		}
		if targets := w.removable(r); len(targets) > 2+w.IntN(2) {
			w.remove(r, pick(w.world, targets))
		} else if len(w.residents) < len(residentNames) {
			inviter, link = r, w.makeLink(r)
		}
	}
	if len(present) > 1 && w.oneIn(3) {
		w.pass(time.Minute) // long enough for votes to move
	}
	w.part(present...)
	if link != "" {
		w.pass(time.Hour)
		guest := w.askToJoin(inviter, link, pick(w.world, allHabits))
		w.drawRoutine(guest, today)
		w.part(guest)
	}
}

// removable returns whom an admin might remove: neither an admin nor one of the first daily members.
func (w *habitWorld) removable(admin *resident) []*resident {
	v := admin.view()
	return slices.DeleteFunc(slices.Clone(w.residents), func(r *resident) bool {
		stays := r.isAdmin || r.habit == daily && w.dayOf(r.visits[0].at) < 1
		isJoining := slices.ContainsFunc(w.changes, func(c *change) bool { return c.of == r && c.settledAt.IsZero() })
		isIn := !r.isRemoved && lists(v, r.owner)
		return stays || isJoining || !isIn
	})
}

func TestHabitWorldsKeepThePromises(t *testing.T) {
	if os.Getenv("DEMES_SEED")+os.Getenv("DEMES_SEEDS") == "" {
		longtest.Only(t)
	}
	skipIfKnown(t)
	first, last := seedRange(t, 0)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			skipIfKnown(t)
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := drawHabitWorld(t, seed, []habit{weekly, daily, daily}[seed%3])
				w.live()
				w.report()
			})
		})
	}
}

// On day 3 of this world, Cy's vote settles her removal over a link. The letter that expels her is as fast as that link.
func TestARemovedVoterSignsBeforeALetterExpelsIt(t *testing.T) {
	longtest.Only(t)
	t.Setenv("DEMES_DAYS", "5")
	synctest.Test(t, func(t *testing.T) {
		w := drawHabitWorld(t, 9410, daily)
		w.live()
		w.report()
	})
}

// On day 27 of this world, two voters elect a host over a link, in the middle of a change of the council by mail.
func TestTwoVotersProveATakeoverDuringAChangeOfTheCouncil(t *testing.T) {
	longtest.Only(t)
	t.Setenv("DEMES_DAYS", "32")
	synctest.Test(t, func(t *testing.T) {
		w := drawHabitWorld(t, 9408, daily)
		w.live()
		w.report()
	})
}
