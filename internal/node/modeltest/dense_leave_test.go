package modeltest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

// addSecondDevice returns a further device of a person, which is in the group.
func (w *denseWorld) addSecondDevice(first *visitor) *visitor {
	w.goOut(after(day, first), w.inviteOwnDevice)
	second := w.visitors[len(w.visitors)-1]
	for range 2 {
		w.goOut(after(time.Hour, w.visitors...), nil)
	}
	if !second.hasJoined(w.chat) {
		w.fatalf("the scene needs a second device")
	}
	return second
}

func (w *denseWorld) leave(v *visitor) {
	w.must(v.LeaveChat(ctx, w.chat))
	w.exits[v.owner] = exit{time.Now(), false}
}

// Cy's message is in the mailbox, and its file is not. She leaves on her other device, and the others visit meanwhile.
func TestDenseFileIsHandedOverAfterALeaveOnAnotherDevice(t *testing.T) {
	for name, hasOwnCopy := range map[string]bool{"only its author has it": false, "both devices have it": true} {
		t.Run(name, func(t *testing.T) {
			denseScene(t, mailSetup{meets: true}, func(w *denseWorld, ben, ana, cy, di *visitor) {
				phone := w.addSecondDevice(cy)
				var id demes.EventID
				var content []byte
				w.goOut(after(day, cy), func(*visitor) { id, content = w.sendLargeFile(cy) })
				if hasOwnCopy {
					w.goOut(after(time.Hour, cy, phone), func(v *visitor) { w.requireFile(v, id, content) })
				}
				w.goOut(after(time.Hour, phone), w.leave)
				for range 2 {
					w.goOut(after(time.Hour, ben, ana, di), nil)
				}
				w.goOut(after(day, cy, ben), func(*visitor) { w.pass(time.Minute) })
				w.goOut(after(time.Hour, ben), func(*visitor) { w.requireFile(ben, id, content) })
				w.goOut(after(time.Hour, phone, ben), func(*visitor) { w.requireLeaving(phone, ben) })
			})
		})
	}
}

func TestDenseFileInTheMailboxHoldsUpNoLeaveOnAnotherDevice(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, cy, _ *visitor) {
		phone := w.addSecondDevice(cy)
		w.goOut(after(day, cy), w.sendFile)
		w.goOut(after(time.Hour, phone), w.leave)
		w.goOut(after(time.Hour, ben), func(*visitor) { w.requireLeaving(phone, ben) })
	})
}

func (w *denseWorld) requireLeaving(leaver, witness *visitor) {
	if !leaver.isOutIn(witness.view()) {
		w.flag(ruleOut, witness, "lists %s like any member", leaver.name)
	}
}

// Cy's phone learns of her file only as it catches up in order to sign her leave.
func TestDenseLeaveWaitsForAFileOfWhichItLearnsLate(t *testing.T) {
	denseScene(t, mailSetup{meets: true}, func(w *denseWorld, ben, ana, cy, di *visitor) {
		phone := w.addSecondDevice(cy)
		w.goOut(outing{pause: day, present: []*visitor{phone}, ending: quits, trouble: "is down"}, w.leave)
		var id demes.EventID
		var content []byte
		w.goOut(after(time.Hour, cy), func(*visitor) { id, content = w.sendLargeFile(cy) })
		w.goOut(after(time.Hour, ben, ana, di), nil)
		w.goOut(outing{pause: time.Hour, present: []*visitor{phone, ben}, ending: quits, trouble: "is down"}, nil)
		w.goOut(after(time.Hour, ben, ana, di), nil)
		w.goOut(after(day, cy, ben), func(*visitor) { w.pass(time.Minute) })
		w.goOut(after(time.Hour, ben), func(*visitor) { w.requireFile(ben, id, content) })
		w.goOut(after(time.Hour, phone, ben), func(*visitor) { w.requireLeaving(phone, ben) })
	})
}

// Di continues the chat alone, so her leave settles on her own word. Her letters have expired when the others come.
func TestDenseLeaveThatSettledAloneIsRepeated(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, cy, di *visitor) {
		w.goOut(after(day, di), func(*visitor) {
			w.must(di.ContinueChat(ctx, w.chat, []demes.DeviceID{ben.id, ana.id, cy.id}))
			w.pass(time.Minute)
			w.leave(di)
			w.pass(time.Minute)
		})
		w.pass(15 * day)
	})
}
