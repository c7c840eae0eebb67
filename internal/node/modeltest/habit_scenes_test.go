package modeltest

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

// habitScene has people make chosen visits, which are judged like drawn ones.
func habitScene(t *testing.T, setup mailSetup, habits []habit, story func(w *habitWorld, people []*resident)) {
	skipIfKnown(t)
	if os.Getenv("DEMES_KNOWN") == "" {
		longtest.Only(t)
	}
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newHabitWorld(t, 0, setup, habits...)
		story(w, w.residents)
		w.report()
	})
}

// writeDaily has some people visit in turns, and write a number of texts at each visit.
func (w *habitWorld) writeDaily(days, count int, people ...*resident) {
	for range days {
		for _, r := range people {
			w.visitAndWrite(r, count, 100)
		}
		w.pass(day)
	}
}

// writeWeekly has somebody write once a week. It returns three days after the last visit.
func (w *habitWorld) writeWeekly(weeks int, r *resident) {
	for range weeks {
		w.pass(4 * day)
		w.visitAndWrite(r, 1, 100)
		w.pass(3 * day)
	}
}

// inviteAndGoOn has the first of some daily members invite a guest, whom they must admit without continuing.
func (w *habitWorld) inviteAndGoOn(regulars ...*resident) {
	var link string
	w.meet(func() { link = w.makeLink(regulars[0]) }, regulars...)
	guest := w.askToJoin(regulars[0], link, holidays)
	w.part(guest)
	w.writeDaily(maxRounds+1, 0, regulars...)
	w.meet(nil, guest)
}

func TestHabitVisitorsLeaveTheRegularsTheirMajority(t *testing.T) {
	habitScene(t, mailSetup{meets: true}, []habit{daily, daily, daily}, func(w *habitWorld, regulars []*resident) {
		ben, ana := regulars[0], regulars[1]
		w.writeDaily(28, 1, regulars...)
		w.come(ben, ana)
		di, ed := w.askToJoin(ben, w.makeLink(ben), once), w.askToJoin(ben, w.makeLink(ben), once)
		w.pass(time.Minute)
		w.part(ana)
		w.pass(time.Minute / 2)
		w.part(ben, di, ed)
		w.pass(day)
		w.inviteAndGoOn(regulars...)
	})
}

func TestHabitClosedBrowsersHoldUpNoJoin(t *testing.T) {
	setup := mailSetup{hasServer: true, linksBrowsers: true, browser: "Ana1 Cy1 Di1 Ed1"}
	habitScene(t, setup, []habit{daily, once, once, once}, func(w *habitWorld, people []*resident) { w.inviteAndGoOn(people[0]) })
}

func TestHabitSeldomReaderIsAnsweredAndTold(t *testing.T) {
	habitScene(t, mailSetup{}, []habit{weekly, seldom}, readEveryEightWeeks)
}

func readEveryEightWeeks(w *habitWorld, people []*resident) {
	for range 3 {
		w.writeWeekly(8, people[0])
		w.visitAndWrite(people[1], 1, 100)
	}
}

func TestHabitTextsAreReadableWhileARemovalWaits(t *testing.T) {
	habitScene(t, mailSetup{}, []habit{once, daily, daily, daily, once}, func(w *habitWorld, people []*resident) {
		admin, partner, reader := people[1], people[2], people[3]
		w.come(admin, partner)
		w.remove(admin, people[4])
		for range 3 {
			w.pass(glance)
			w.write(admin, 1, 20)
			w.pass(time.Second)
			w.write(partner, 1, 20)
		}
		w.part(admin, partner)
		w.pass(day)
		w.meet(nil, reader)
	})
}

func TestHabitOneMemberRepeatsForAnAbsentee(t *testing.T) {
	habitScene(t, mailSetup{}, []habit{daily, daily, daily, holidays}, writeDuringAHoliday)
}

func writeDuringAHoliday(w *habitWorld, people []*resident) {
	w.visitAndWrite(people[0], 20, 4000)
	w.writeDaily(16, 1, people[:3]...)
	w.meet(nil, people[3])
}

func TestHabitWakingRepeatsLikeStarting(t *testing.T) {
	for name, suspends := range map[string]bool{"quit": false, "suspended": true} {
		t.Run(name, func(t *testing.T) {
			habitScene(t, mailSetup{}, []habit{weekly, holidays}, func(w *habitWorld, people []*resident) {
				people[0].suspends = suspends
				w.visitAndWrite(people[0], 1, 20)
				w.pass(8 * day)
				w.visitAndWrite(people[0], 1, 20)
				w.pass(week - time.Hour)
				w.meet(nil, people[1])
			})
		})
	}
}

func TestHabitNobodyIsKeptWaitingForAnAbsentee(t *testing.T) {
	habitScene(t, mailSetup{}, []habit{weekly, once}, func(w *habitWorld, people []*resident) {
		w.visitAndWrite(people[0], 1, 20)
		for range 8 {
			w.pass(8 * day)
			w.meet(nil, people[0])
		}
	})
}

// One copy of the backlog is far more than a week may cost once the request has expired.
func TestHabitAnswersEndAfterHalfAYear(t *testing.T) {
	habitScene(t, mailSetup{}, []habit{weekly, weekly, once}, func(w *habitWorld, people []*resident) {
		w.visitAndWrite(people[0], 60, 4000)
		for weeks := range 42 {
			w.meet(nil, people[1])
			w.writeWeekly(1, people[0])
			if weeks == 8 {
				w.meet(nil, people[2])
			}
		}
	})
}
