package call

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// ringing returns a chat of two people, in which Ann has called Bo, who has two devices.
func ringing(t *testing.T) (w *world, ann, bo, phone *device) {
	w = newWorld(1, 3)
	ann, bo, phone = w.devices[0], w.devices[1], w.devices[2]
	w.pair, phone.account = true, bo.account
	for _, d := range w.devices {
		d.learn()
	}
	ann.join()
	w.run(500)
	if !ann.view().Waiting || !bo.view().Ringing || !phone.view().Ringing {
		t.Fatalf("it does not ring: %+v, %+v", ann.view(), bo.view())
	}
	return w, ann, bo, phone
}

func (w *world) steps() (kinds []wire.CallStep_Kind) {
	for _, n := range w.notes {
		kinds = append(kinds, n.step.GetKind())
	}
	return kinds
}

func (w *world) wantQuiet(t *testing.T) {
	t.Helper()
	w.run(15_000)
	for _, d := range w.devices {
		if !d.dead && (!d.call.IsOver() || len(d.view().People) > 0) {
			t.Errorf("%d still knows of a call: %+v", d.id[0], d.view())
		}
	}
}

func TestARingingCallShowsWhetherTheCallerHasVideo(t *testing.T) {
	w, ann, bo, _ := ringing(t)
	ann.call.Change(ann.call.now, demes.CallChange{Picture: demes.PictureCamera})
	w.run(500)
	if got := bo.view().People[0].Picture; got != demes.PictureCamera {
		t.Errorf("Ann has turned on her camera, and Bo's ringing call shows the picture %q", got)
	}
}

func TestACallOfTwoIsAnsweredOnOneDeviceAndEndsForBoth(t *testing.T) {
	w, ann, bo, phone := ringing(t)
	bo.join()
	w.run(60_000)
	if phone.view().Ringing || ann.view().Waiting || len(ann.view().People) != 2 {
		t.Fatalf("after the answer: %+v, %+v", ann.view(), phone.view())
	}
	bo.leave()
	w.run(200)
	if ann.view().Ended != demes.CallHungUp || ann.view().CutOff || phone.view().Ringing {
		t.Errorf("after hanging up: %+v, %+v", ann.view(), phone.view())
	}
	w.wantQuiet(t)
	if length := w.notes[1].step.GetLengthMs(); !slices.Equal(w.steps(), []wire.CallStep_Kind{wire.CallStep_JOINED, wire.CallStep_ENDED}) || length < 59_800 || length > 60_200 {
		t.Errorf("the line has %v, and %d ms", w.steps(), length)
	}
}

func TestDecliningStopsAllRinging(t *testing.T) {
	w, ann, bo, phone := ringing(t)
	if ann.call.Decline(w.now) || !bo.call.Decline(w.now) {
		t.Fatal("only who is called can decline")
	}
	w.run(200)
	if ann.view().Ended != demes.CallDeclined || phone.view().Ringing {
		t.Errorf("after declining: %+v, %+v", ann.view(), phone.view())
	}
	ann.join()
	w.run(1_500)
	if !bo.view().Ringing || !ann.view().Waiting {
		t.Errorf("the next call does not ring: %+v, %+v", ann.view(), bo.view())
	}
}

func TestARequestDoesNotRing(t *testing.T) {
	w, _, bo, _ := ringing(t)
	room := bo.call.room
	room.Quiet = true
	bo.call.SetRoom(w.now, room)
	if bo.view().Ringing || len(bo.view().People) != 1 {
		t.Errorf("it sees %+v", bo.view())
	}
}

func TestACallThatNobodyAnswersEnds(t *testing.T) {
	w, ann, bo, _ := ringing(t)
	w.run(ringTimeout)
	if ann.view().Ended != demes.CallNoAnswer || ann.view().Unreachable || bo.view().Ringing {
		t.Errorf("after the ringing: %+v, %+v", ann.view(), bo.view())
	}
	w.wantQuiet(t)
	if len(w.notes) != 1 || w.notes[0].step.GetLengthMs() != 0 {
		t.Errorf("the line has %v", w.notes)
	}
}

func TestACallOfTwoWaitsForALostDevice(t *testing.T) {
	w, ann, bo, _ := ringing(t)
	bo.join()
	w.run(2_000)
	bo.dead = true
	w.run(3_000)
	if ann.view().People[0].Poor || !ann.view().People[1].Poor {
		t.Errorf("the wrong one is poor: %+v", ann.view())
	}
	w.run(17_000)
	if !ann.view().Lost {
		t.Errorf("it does not say why it waits: %+v", ann.view())
	}
	bo.restart()
	w.run(memberPresenceInterval + 100)
	bo.join()
	w.run(1_000)
	if len(ann.view().People) != 2 || bo.view().Message != ann.view().Message {
		t.Fatalf("it has not come back: %+v", ann.view())
	}
	bo.dead = true
	w.run(45_000)
	if ann.view().Ended != demes.CallHungUp || !ann.view().CutOff {
		t.Errorf("the other waits for ever: %+v", ann.view())
	}
	if length := w.notes[len(w.notes)-1].step.GetLengthMs(); length > 40_000 {
		t.Errorf("the waiting counts as a part of the call: %d ms", length)
	}
}

func TestAGroupDoesNotRingAndNobodyStaysAloneForEver(t *testing.T) {
	longtest.Only(t)
	w := newWorld(2, 3)
	for _, d := range w.devices {
		d.learn()
	}
	ann, bo := w.devices[0], w.devices[1]
	ann.join()
	w.run(aloneTimeout - 1_000)
	if bo.view().Ringing || len(bo.view().People) != 1 {
		t.Errorf("a member sees %+v", bo.view())
	}
	w.run(2_000)
	if ann.view().Ended != demes.CallAlone {
		t.Errorf("the one who waits sees %+v", ann.view())
	}
	w.wantQuiet(t)
}

func TestTwoWhoCallAtOnceAreInOneCall(t *testing.T) {
	w := newWorld(3, 2)
	w.pair = true
	for _, d := range w.devices {
		d.learn()
		d.join()
	}
	w.run(2_000)
	if a, b := w.devices[0].view(), w.devices[1].view(); a.Message != b.Message || a.Waiting || b.Waiting {
		t.Errorf("they see %+v and %+v", a, b)
	}
	allHear(t, 100, w.devices...)
}

func TestTwoWhoLeaveAtOnceEndTheLine(t *testing.T) {
	w := newWorld(4, 2).gather()
	for _, d := range w.devices {
		d.leave()
	}
	w.wantQuiet(t)
	if !slices.Contains(w.steps(), wire.CallStep_ENDED) {
		t.Errorf("the line has %v", w.steps())
	}
}

func TestACallIsFullAtItsLimit(t *testing.T) {
	w := newWorld(5, demes.MaxInCall+1)
	for _, d := range w.devices {
		d.learn()
	}
	for _, d := range w.devices[1:] {
		if d.call.IsFull() {
			t.Fatalf("it is full for device %d", d.id[0])
		}
		d.join()
		w.run(60)
	}
	if !w.devices[0].call.IsFull() || w.devices[1].call.IsFull() {
		t.Error("one more has room, or one who is in it cannot join anew")
	}
}

func TestAMemberWithoutAConnectionIsAskedFor(t *testing.T) {
	w := newWorld(6, 3)
	ann := w.devices[0]
	ann.learn()
	room := ann.call.room
	room.Members[w.devices[1].id], room.Members[w.devices[2].id] = Member{}, Member{Asleep: true}
	ann.call.SetRoom(w.now, room)
	ann.join()
	w.run(100)
	if len(ann.wantedPeer) != 1 || !ann.wantedPeer[w.devices[1].id] {
		t.Errorf("it wants %v, and not only the one that is awake", ann.wantedPeer)
	}
}
