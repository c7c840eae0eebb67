package modeltest

import (
	"testing"

	"github.com/demes-chat/demes"
)

// Cy has read a message that had not settled. The letter with its order expires before he learns of his removal.
func TestMailBringsTheDeletionOfAMessageThatNeverSettledForWhoReturns(t *testing.T) {
	for name, before := range map[string][]string{"after another": {"say"}, "as the first": nil} {
		t.Run(name, func(t *testing.T) {
			mailScene(t, neverMet, func(w *mailWorld, ana, _, ben, cy *device) {
				w.visit(ben, before...)
				var m *message
				w.during(ana, func() { m = w.sayPadded(ana, 0) })
				w.visit(cy)
				w.visit(ben, "remove")
				w.pass(15 * day)
				w.sync()
				w.during(ben, func() {
					m.deleted = w.decide(ben, ben.DeleteMessage(ctx, w.chat, w.eventID(demes.MessageView{ID: m.id})))
				})
				inviteCyAgain(w)
			})
		})
	}
}
