package node_test

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/wire"
)

// janitorScene is a chat of Ann and Bo.
type janitorScene struct {
	*testing.T
	*nodetest.World
	chat    demes.ChatID
	ann, bo *nodetest.Person
}

func playJanitorScene(t *testing.T, story func(s janitorScene)) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		s := janitorScene{T: t, World: w, ann: w.Add("Ann"), bo: w.Add("Bo")}
		s.chat = w.Group("Ducks", s.ann, s.bo)
		story(s)
	})
}

func (s janitorScene) ok(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// regret has somebody write two messages, and delete the first for everybody.
func (s janitorScene) regret(p *nodetest.Person) demes.EventID {
	id := p.Say(s.chat, "regret")
	s.Settle(s.chat, p.Say(s.chat, "stays"), p)
	s.ok(p.DeleteMessage(s.Context(), s.chat, id))
	return id
}

func (s janitorScene) isDropped(p *nodetest.Person, id demes.EventID) bool {
	entry, known, err := p.Store.Event(s.chat, id)
	s.ok(err)
	return known && wire.IsDropped(entry.Event)
}

func (s janitorScene) untilDropped(id demes.EventID, people ...*nodetest.Person) {
	for _, p := range people {
		s.Until(p.Name+" drops the payload", func() bool { return s.isDropped(p, id) })
	}
}

// shows waits until somebody has these messages, settled and in any order.
func (s janitorScene) shows(p *nodetest.Person, want ...string) {
	s.Until(fmt.Sprint(p.Name, " shows ", want), func() bool {
		messages, _, _ := p.Messages(s.Context(), s.chat, 0, 0, 100)
		var got []string
		for _, m := range messages {
			if m.Deleted {
				m.Text = "deleted"
			}
			if m.Position != nil && m.Problem == nil {
				got = append(got, m.Text)
			}
		}
		slices.Sort(got)
		return slices.Equal(got, want)
	})
}

func TestAHistoryWithDroppedPayloadsIsSharedRestoredAndExported(t *testing.T) {
	playJanitorScene(t, func(s janitorScene) {
		id := s.regret(s.ann)
		s.untilDropped(id, s.ann, s.bo)

		if err := s.ann.SetSettings(s.Context(), s.chat, demes.SettingsChange{History: new(true)}); err != nil {
			t.Fatal(err)
		}
		link, _, err := s.ann.Invite(s.Context(), s.chat, 0, 0)
		s.ok(err)
		cy := s.Add("Cy")
		cy.Enter(link)
		s.shows(cy, "deleted", "stays")

		export, err := cy.Transcript(s.Context(), s.chat, transcript.Part{Signed: true})
		s.ok(err)
		back, err := transcript.Check(export.HTML())
		s.ok(err)
		if len(back.Messages) != 2 || !back.Messages[0].Hidden || len(back.Signers) != 2 { // Bo has joined without the history
			s.Errorf("the export has %+v, signed by %v", back.Messages, back.Signers)
		}

		var file bytes.Buffer
		s.ok(s.bo.WriteBackup(s.Context(), &file, "a long passphrase"))
		laptop := s.Add("Laptop")
		_, err = laptop.RestoreFile(s.Context(), &file, "a long passphrase")
		s.ok(err)
		laptop.Stop()
		laptop.Start()
		s.shows(laptop, "deleted", "stays")
	})
}

func TestAPayloadStaysForWhoIsAwayAndIfOnlyClearedHere(t *testing.T) {
	playJanitorScene(t, func(s janitorScene) {
		cy := s.Add("Cy")
		cy.Enter(s.ann.Link(s.chat))
		s.Ready(s.chat, s.ann, s.bo, cy)
		cleared := s.bo.Say(s.chat, "cleared")
		s.Settle(s.chat, cleared, s.ann, s.bo, cy)
		s.ok(s.ann.DeleteHere(s.Context(), s.chat, cleared))
		cy.Stop()
		id := s.regret(s.ann)
		time.Sleep(20 * time.Second)
		if s.isDropped(s.ann, id) || s.isDropped(s.bo, id) {
			s.Error("the payload is dropped, and Cy lacks it")
		}
		cy.Start()
		s.shows(cy, "cleared", "deleted", "stays")
		s.regret(s.bo)
		s.untilDropped(id, s.ann, s.bo, cy)
		if s.isDropped(s.ann, cleared) {
			s.Error("the payload is dropped of what was deleted only here")
		}
	})
}

func TestDroppedPayloadsMoveToAnotherLine(t *testing.T) {
	longtest.OrRace(t)
	playJanitorScene(t, func(s janitorScene) {
		s.bo.Cut()
		s.Until("Bo can go on without Ann", func() bool { return len(s.bo.View(s.chat).CanContinue) > 0 })
		s.ok(s.bo.ContinueChat(s.Context(), s.chat, []demes.DeviceID{s.ann.DeviceID}))
		var ids []demes.EventID
		for _, p := range []*nodetest.Person{s.ann, s.bo} {
			p.Say(s.chat, "apart")
			ids = append(ids, s.regret(p))
		}
		time.Sleep(time.Second)
		for i, p := range []*nodetest.Person{s.ann, s.bo} { // as after 30 days
			_, err := p.Store.DropPayloads(s.chat, journal.Reach{BeforeMs: math.MaxInt64})
			s.ok(err)
			if !s.isDropped(p, ids[i]) {
				s.Fatalf("%s has kept the payload", p.Name)
			}
		}
		s.bo.Heal()
		for _, p := range []*nodetest.Person{s.ann, s.bo} {
			s.shows(p, "apart", "apart", "deleted", "deleted", "stays", "stays")
		}
	})
}
