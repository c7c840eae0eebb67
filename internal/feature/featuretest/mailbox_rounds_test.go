package featuretest

import (
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// twoOfAChatWith returns the founder and a member of a chat with one voter or three.
func (w *mailWorld) twoOfAChatWith(voters int) (ann, bo *nodetest.Person) {
	if voters == 3 {
		ann, bo, _ = w.settledFamily()
		return ann, bo
	}
	people := w.apart("Ann", "Bo")
	return people[0], people[1]
}

func TestTwelveGuestsAreInAfterThreeVisitsOfEachVoter(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.settledFamily()
		var link string
		w.visit(ann, func() { link = w.invite(ann, 12) })
		var guests []*nodetest.Person
		for i := range 12 {
			guest := w.offline(fmt.Sprint("Guest ", i))
			w.visit(guest, func() { w.join(guest, link) })
			guests = append(guests, guest)
		}
		w.visitInTurn(3, ann, bo, cy)
		for _, guest := range guests {
			w.visit(guest, w.isInPhase(guest, demes.PhaseLive))
		}
	})
}

func TestALinkExpiresForWhoNoMemberHasSeenInTime(t *testing.T) {
	longtest.OrRace(t)
	for _, voters := range []int{1, 3} {
		t.Run(fmt.Sprint(voters, " voters"), func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.twoOfAChatWith(voters)
				first, second, late := w.offline("Di"), w.offline("Ed"), w.offline("Fay")
				var link string
				w.visit(ann, func() { link = w.invite(ann, 3) })
				for _, guest := range []*nodetest.Person{first, second} { // the second waits behind Bo's commit for the first
					w.visit(guest, func() { w.join(guest, link) })
					w.visit(bo)
				}
				w.visit(late, func() { w.join(late, link) })
				time.Sleep(9 * day)
				w.visitInTurn(4, ann, bo)
				w.visit(first, w.isInPhase(first, demes.PhaseLive))
				w.visit(second, w.isInPhase(second, demes.PhaseLive))
				w.visit(late, w.hasChats(late, 0), w.hasFailedJoins(late, 1))
			})
		})
	}
}

func TestWaitingForAGuestExpiresNoMessageEarly(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo")
		ann, bo, di := people[0], people[1], w.offline("Di")
		var link string
		w.visit(ann, func() {
			w.must(ann.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: new(int64(day.Seconds()))}))
			link = w.invite(ann, 1)
		})
		w.visit(di, func() { w.join(di, link) })
		w.visit(bo)
		time.Sleep(10 * day)
		w.visit(bo, w.says(bo, "For a day"))
		w.visit(ann, w.sees(ann, "For a day"))
	})
}

func TestALinksLastPlacesGoToWhoAskedFirst(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann := w.founder("Ann")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 3) })
		var guests []*nodetest.Person
		for i := range 6 {
			guests = append(guests, w.offline(fmt.Sprint("Guest ", i)))
			w.visit(guests[i], func() { w.join(guests[i], link) })
		}
		w.visit(ann)
		for _, guest := range guests[:3] {
			w.visit(guest, w.hasChats(guest, 1))
		}
	})
}
