package modeltest

import (
	"testing"
	"time"
)

func (o outing) despite(m mishap) outing {
	o.mishap = m
	return o
}

// briefly is for how long a scene's disk is full.
const briefly = 5 * time.Second

// A welcome by mail is not repeated soon, so the guest has to retry what it has read.
func TestDenseWelcomeOutlastsAFullDisk(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, _, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ed), nil)
		w.goOut(after(time.Hour, ben), nil)
		w.goOut(after(time.Hour, ed).despite(mishap{operation: 1, fullFor: briefly}), nil)
		if !ed.hasJoined(w.chat) {
			w.flag(ruleWelcome, ed, "is not in the group, although its disk has room again")
		}
	})
}

func TestDenseLinkIsRefusedForAFullDisk(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, _, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ed).despite(mishap{operation: 1, fullFor: wholeVisit, isFinal: true}), nil)
		if ed.link == "" {
			w.flag(ruleWelcome, ed, "accepts a link that it cannot store")
		}
	})
}

// The disk fills at each operation with which Ana stores a file from the mailbox. Each file is due in that visit.
func TestDenseMailedFileOutlastsAFullDisk(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, _, _ *visitor) {
		for operation := 1; operation <= 30; operation += 2 {
			w.goOut(after(time.Hour, ben), w.sendFile)
			w.goOut(after(time.Hour, ana).despite(mishap{operation: operation, fullFor: briefly}), nil)
		}
	})
}
