package call

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// wantLength checks each end that was noted, to within a presence.
func (w *world) wantLength(t *testing.T, want int64) {
	t.Helper()
	ends := 0
	for _, n := range w.notes {
		if n.step.GetKind() != wire.CallStep_ENDED {
			continue
		}
		ends++
		if max(int64(n.step.GetLengthMs())-want, want-int64(n.step.GetLengthMs())) > participantPresenceInterval+tickInterval {
			t.Errorf("%d has noted %d ms, want %d", n.by.id[0], n.step.GetLengthMs(), want)
		}
	}
	if ends == 0 {
		t.Error("nobody has noted the end")
	}
}

func (w *world) isolate(d *device, cut bool) {
	for _, other := range w.devices {
		w.sever(d, other, cut)
	}
}

func TestTheLengthHasNeitherRingingNorWaiting(t *testing.T) {
	w, _, bo, _ := ringing(t)
	w.run(12_000)
	bo.join()
	w.run(3_000)
	bo.dead = true
	w.run(45_000)
	w.wantLength(t, 3_000)
}

func TestWhoComesLateKnowsWhenTheCallWasAnswered(t *testing.T) {
	w := newWorld(7, 3)
	for _, d := range w.devices {
		d.learn()
	}
	for _, d := range w.devices {
		d.join()
		w.run(10_000)
	}
	for _, d := range w.devices {
		d.leave()
		w.run(100)
	}
	w.wantLength(t, 20_000)
}

func TestAPresenceThatHasWaitedAddsNothingToTheLength(t *testing.T) {
	w, ann, bo, _ := ringing(t)
	bo.join()
	w.run(3_000)
	said := ann.call.presence(participantPresenceInterval, true)
	ann.dead, bo.dead = true, true
	w.run(40_000)
	bo.dead, bo.timer = false, 0
	bo.input(func() { bo.call.HandlePresence(w.now, ann.id, said) })
	w.run(45_000)
	w.wantLength(t, 3_000)
}

func TestARedialRingsWhereTheOldCallStillWaits(t *testing.T) {
	for _, away := range []int64{2_000, 20_000} { // before and after the other is forgotten
		w, ann, bo, _ := ringing(t)
		bo.join()
		w.run(3_000)
		w.isolate(bo, true)
		w.run(100)
		ann.leave()
		w.run(away)
		ann.call.dropPeers(func(*peer) bool { return true }) // as when its connection ends
		ann.join()
		w.run(500)
		w.isolate(bo, false)
		w.run(2 * memberPresenceInterval)
		if v := bo.view(); v.Session != "" || !v.Ringing || !v.CutOff || v.Message != ann.view().Message {
			t.Errorf("after %d ms, the one who was away sees %+v", away, v)
		}
		if !ann.view().Waiting || len(ann.of(bo).played) > 0 {
			t.Errorf("after %d ms, the caller has heard %d packets, and sees %+v", away, len(ann.of(bo).played), ann.view())
		}
		bo.join()
		w.run(2_000)
		allHear(t, 2_000, ann, bo)
	}
}

func TestWhoWasCutOffIsNotDrawnIntoTheNextCallOfAGroup(t *testing.T) {
	w := newWorld(8, 3).gather()
	ann, bo, cy := w.devices[0], w.devices[1], w.devices[2]
	w.isolate(bo, true)
	ann.leave()
	cy.leave()
	w.run(15_000)
	cy.join()
	w.run(500)
	w.isolate(bo, false)
	w.run(3 * memberPresenceInterval)
	if bo.view().Session != "" || !bo.view().CutOff || len(cy.of(bo).played) > 0 {
		t.Errorf("%d packets were heard, and the one who was away sees %+v", len(cy.of(bo).played), bo.view())
	}
	for _, d := range w.devices {
		if v := d.view(); len(v.People) != 1 || v.Message != cy.view().Message {
			t.Errorf("%d sees %+v", d.id[0], v)
		}
	}
}

func TestACallThatWasBegunApartMeetsOneThatGoesOn(t *testing.T) {
	w := newWorld(9, 3)
	ann, bo, cy := w.devices[0], w.devices[1], w.devices[2]
	w.isolate(cy, true)
	for _, d := range w.devices {
		d.learn()
		d.join()
		w.run(10_000)
	}
	w.isolate(cy, false)
	w.run(3 * memberPresenceInterval)
	w.forget()
	w.run(1_000)
	allHear(t, 100, ann, bo, cy)
	if cy.view().Message != ann.view().Message {
		t.Errorf("they see %+v and %+v", ann.view(), cy.view())
	}
}

// The other device stays in its call, so ignoring it would leave the two apart.
func TestARedialMeetsADeviceThatStaysInItsOldCall(t *testing.T) {
	w := newWorld(10, 2)
	ann, bo := w.devices[0], w.devices[1]
	w.pair, bo.dead = true, true
	ann.learn()
	ann.join()
	old := demes.EventID{Device: bo.id, Seq: 1}
	ann.call.HandlePresence(w.now, bo.id, &wire.CallPresence{Role: wire.CallPresence_IN, Session: 7, Message: wire.PutRef(old), AgeMs: 60_000, Answered: true})
	if v := ann.view(); len(v.People) != 2 || v.Waiting || v.Message != old.String() {
		t.Errorf("the caller sees %+v", v)
	}
}

func TestALostBrowserIsNoGoodbye(t *testing.T) {
	w, ann, bo, _ := ringing(t)
	bo.join()
	w.run(2_000)
	bo.input(func() { bo.call.Drop(w.now) })
	w.run(10_000)
	if !ann.view().Lost || bo.view().Ringing || bo.view().Ended != "" {
		t.Fatalf("they see %+v and %+v", ann.view(), bo.view())
	}
	bo.join()
	w.run(1_000)
	if ann.view().Lost || len(ann.view().People) != 2 {
		t.Errorf("it has not come back: %+v", ann.view())
	}
}

func TestACallerLearnsThatItRingsNowhere(t *testing.T) {
	w := newWorld(11, 2)
	ann, bo := w.devices[0], w.devices[1]
	w.pair, bo.dead = true, true
	callAbsent := func() {
		ann.learn()
		room := ann.call.room
		room.Members[bo.id] = Member{Account: bo.account}
		ann.call.SetRoom(w.now, room)
		ann.join()
		w.run(1_000)
		if !ann.view().Waiting || !ann.view().Unreachable {
			t.Errorf("while it waits: %+v", ann.view())
		}
	}
	callAbsent()
	w.run(ringTimeout)
	if ann.view().Ended != demes.CallNoAnswer || !ann.view().Unreachable {
		t.Errorf("at the end: %+v", ann.view())
	}
	callAbsent()
	ann.learn()
	w.run(100)
	if ann.view().Unreachable {
		t.Errorf("once the other is connected: %+v", ann.view())
	}
}
