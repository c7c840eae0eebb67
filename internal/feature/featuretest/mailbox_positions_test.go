package featuretest

import (
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// idleVisit has somebody online for ten seconds, and returns how many notes the relays have sent and taken meanwhile.
// It ends with an orderly stop, because a position is not synced.
func (w *mailWorld) idleVisit(p *nodetest.Person) (sent, posts int) {
	count := func(sign int) {
		for _, r := range w.relays {
			stats := r.Stats()
			sent, posts = sent+sign*stats.Sent, posts+sign*stats.Posts
		}
	}
	count(-1)
	p.Start()
	time.Sleep(10 * time.Second)
	p.Stop()
	count(1)
	time.Sleep(time.Hour)
	return sent, posts
}

func TestAVisitWithNothingNewReadsOnlyItsOwnLastLetter(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann := w.founder("Ann")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 10) })
		for i := range 3 { // each leaves notes in the box of the invite
			guest := w.offline(fmt.Sprint("Guest ", i))
			w.visit(guest, func() { w.join(guest, link) })
			w.visit(ann)
			w.visit(guest)
		}
		w.visit(ann, w.says(ann, "Nobody confirms this"))
		for range 3 { // the overlap passes
			w.idleVisit(ann)
		}
		// Each relay returns the last letter, at times more than once.
		sent, posts := w.idleVisit(ann)
		if sent > 4*len(w.relays) || posts > 0 {
			t.Errorf("the visit reads %d notes from %d relays, and posts %d", sent, len(w.relays), posts)
		}
	})
}
