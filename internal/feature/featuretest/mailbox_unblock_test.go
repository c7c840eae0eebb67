package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func (w *mailWorld) blocks(p, other *nodetest.Person, isBlocked bool) func() {
	return func() { w.must(p.SetBlocked(ctx, other.AccountID, isBlocked)) }
}

func (w *mailWorld) hasRelays(p *nodetest.Person, want int) func() {
	return func() {
		w.t.Helper()
		time.Sleep(5 * time.Second)
		if v, err := p.Mailbox(ctx, w.chat); err != nil || len(v.Relays) != want {
			w.t.Errorf("%s has the relays %v (%v), want %d", p.Name, v.Relays, err, want)
		}
	}
}

func TestAMailboxThatABlockedPersonMovedIsUsedOnlyAfterUnblocking(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		own := w.network.Add("wss://own.example")
		w.visit(bo, w.blocks(bo, ann, true))
		w.visit(ann, func() { w.turnOn(ann, own.URL) })
		for _, absence := range []time.Duration{0, 0, 30 * day} {
			time.Sleep(absence)
			w.visit(ann)
			dials := own.Stats().Dials
			w.visit(bo)
			if own.Stats().Dials != dials {
				t.Error("Bo has contacted a relay that a blocked person chose")
			}
		}
		w.visit(bo, w.blocks(bo, ann, false), w.hasRelays(bo, 1), w.says(bo, "Sorry"))
		w.visit(ann, w.sees(ann, "Sorry"), w.says(ann, "Me too"))
		w.visit(bo, w.sees(bo, "Sorry", "Me too"))
	})
}

func TestAMailboxThatABlockedPersonTurnedOffIsOffAfterUnblocking(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		w.visit(bo, w.blocks(bo, ann, true))
		w.visit(ann, func() { w.must(ann.DeleteMailbox(ctx, w.chat)) })
		w.visit(bo)
		w.visit(bo, w.blocks(bo, ann, false), w.hasRelays(bo, 0))
	})
}

func TestAMailboxThatABlockedPersonMovedFollowsOverALink(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.chat = w.Group("Ducks", ann, bo)
		w.turnOn(ann)
		w.hasRelays(bo, 3)()
		w.blocks(bo, ann, true)()
		w.turnOn(ann, w.network.Add("wss://own.example").URL)
		w.hasRelays(bo, 3)()
		w.blocks(bo, ann, false)()
		w.hasRelays(bo, 1)()
	})
}

func TestABlockedPersonsPointerIsFollowedOnlyAfterUnblocking(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		own := w.network.Add("wss://own.example")
		w.visit(bo, w.blocks(bo, ann, true))
		w.visit(ann, func() { w.turnOn(ann, own.URL) })
		w.weekly(6, ann) // the letter with the change expires
		dials := own.Stats().Dials
		w.visit(bo)
		if own.Stats().Dials != dials {
			t.Error("Bo has contacted a relay that a blocked person chose")
		}
		w.visit(bo, w.blocks(bo, ann, false), w.says(bo, "Sorry"))
		w.visitInTurn(3, ann, bo)
		w.visit(ann, w.sees(ann, "Sorry"))
		w.visit(bo, w.hasRelays(bo, 1))
	})
}

func TestAFirstMailboxOfABlockedPersonOutlastsARestart(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.chat = w.Group("Ducks", ann, bo)
		w.blocks(bo, ann, true)()
		w.turnOn(ann)
		w.hasRelays(bo, 0)()
		ann.Kill()
		bo.Kill()
		w.visit(bo, w.hasRelays(bo, 0), w.blocks(bo, ann, false), w.hasRelays(bo, 3), w.says(bo, "Sorry"))
		w.turns(1, ann, bo) // a device that is new to a mailbox posts only after a member has confirmed it
		w.visit(ann, w.sees(ann, "Sorry"))
	})
}
