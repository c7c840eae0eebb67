package featuretest

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestWhoWritesWhileTheirRemovalWaitsLosesWhatWasDeletedMeanwhile(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := w.apart("Ann", "Bo", "Cy", "Di")
		ann, bo, cy, di := people[0], people[1], people[2], people[3]
		var oops demes.EventID
		w.visit(bo, w.says(bo, "Oops"), func() { oops = w.idOf(w.last(bo)) })
		w.visit(ann)
		w.visit(cy, w.sees(cy, "Oops"), w.says(cy, "Bye"), w.says(cy, "Rude"))
		// Bo holds those two when he removes Cy, so they settle while the removal waits.
		w.visit(bo, w.sees(bo, "Oops", "Bye", "Rude"), w.removes(bo, di), w.removes(bo, cy), func() { w.must(bo.DeleteMessage(ctx, w.chat, oops)) })
		w.visit(cy)
		w.visitInTurn(3, ann, cy, bo)
		var link string
		w.visit(ann, w.sees(ann, "", "Bye", "Rude"), func() {
			w.must(ann.DeleteMessage(ctx, w.chat, w.idOf(w.last(ann))))
			var err error
			link, _, err = ann.Invite(ctx, w.chat, 1, 0)
			w.must(err)
		})
		w.visit(cy, w.sees(cy, "Oops", "Bye", "Rude"), func() { w.join(cy, link) })
		w.visitInTurn(3, ann, cy)
		w.visit(cy, w.sees(cy, "", "Bye", ""))
	})
}
