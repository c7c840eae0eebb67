package featuretest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// defaultLink returns a link that follows the chat's history setting.
func (w *importWorld) defaultLink(p *nodetest.Person) string {
	history, err := p.SharesHistory(ctx, w.chat, nil)
	w.must(err)
	link, _, err := p.Invite(ctx, w.chat, 0, 0, history)
	w.must(err)
	return link
}

func (w *importWorld) shown(p *nodetest.Person, id demes.EventID) demes.MessageView {
	time.Sleep(5 * time.Second)
	v, err := p.FindMessage(ctx, w.chat, id)
	w.must(err)
	return v
}

func (w *importWorld) hasGaps(p *nodetest.Person, want ...uint64) {
	w.t.Helper()
	if got := p.View(w.chat).Gaps; !slices.Equal(got, want) {
		w.t.Errorf("%s has gaps that end at %v, want %v", p.Name, got, want)
	}
}

func TestALinkKeepsWhatTheHistorySettingGaveIt(t *testing.T) {
	longtest.OrRace(t)
	alone(t, func(w *importWorld) {
		w.ann.Say(w.chat, "Welcome")
		unchosen := w.defaultLink(w.ann)
		w.bo.Enter(unchosen)
		w.ann.Say(w.chat, "Plans")
		if err := w.bo.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("a member changes the setting: %v", err)
		}
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}))
		time.Sleep(time.Second)
		cy := w.guest("Cy", unchosen)
		w.sees(cy, "Ann: Welcome")
		w.hasGaps(cy, 2)

		all := w.defaultLink(cy)
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(false)}))
		none := w.defaultLink(w.ann)
		di, ed := w.guest("Di", all), w.guest("Ed", none)
		w.sees(di, "Ann: Welcome", "Ann: Plans")
		w.hasGaps(di)
		w.sees(ed)
		w.hasGaps(ed, 2)
	})
}

func TestTheHistorySettingOfALobbyHoldsAfterItsStart(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.chat = w.ann.Lobby("Geese")
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}))
		w.ann.Stop()
		w.ann.Start()
		w.bo.Enter(w.defaultLink(w.ann))
		w.must(w.ann.StartChat(ctx, w.chat))
		w.Until("Bo has the setting", func() bool { return w.bo.View(w.chat).Settings.History })
	})
}

func TestWhoReturnsWithoutTheHistorySeesNoResultAndCannotVote(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.bo.Enter(w.ann.Link(w.chat))
		sent, err := w.ann.SendPoll(ctx, w.chat, demes.NewPoll{Question: "Seat", Options: []string{"front", "back"}, Limit: 1}, "")
		w.must(err)
		list, _ := demes.ParseEventID(sent.ID)
		w.must(w.ann.Choose(ctx, w.chat, list, demes.Choice{Number: 1}))
		time.Sleep(time.Second)
		w.must(w.bo.LeaveChat(ctx, w.chat))
		time.Sleep(time.Minute)
		w.must(w.ann.Choose(ctx, w.chat, list, demes.Choice{Number: 0}))
		w.ann.Say(w.chat, "Without Bo")
		w.bo.Enter(w.ann.Link(w.chat))
		if v := w.shown(w.bo, list); !v.StateMissing || len(v.Poll.People) > 0 {
			t.Errorf("Bo shows the result %+v", v.Poll)
		}
		if err := w.bo.Choose(ctx, w.chat, list, demes.Choice{Number: 0}); !errors.Is(err, &demes.Error{Code: demes.CodeWrongPhase}) {
			t.Errorf("Bo claims a seat: %v", err)
		}
		w.hasGaps(w.bo, 2)
	})
}

func TestAStateThatExceedsThePrologueIsMissingAsAWhole(t *testing.T) {
	longtest.Only(t)
	alone(t, func(w *importWorld) {
		app := w.ann.Share(w.chat, demes.NewFile{Name: "Four.xdc", Type: "application/octet-stream"}, archive.Own("four"))
		text := w.ann.Say(w.chat, "Welcome")
		w.must(w.ann.React(ctx, w.chat, text, "👍", true))
		update := demes.AppUpdate{Payload: json.RawMessage(fmt.Sprintf("%q", strings.Repeat("x", 100_000)))}
		for range 11 {
			time.Sleep(10 * time.Second)
			w.must(w.ann.UpdateApp(ctx, w.chat, app, update))
		}
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		cy := w.guest("Cy", link)
		if v := w.shown(cy, text); v.StateMissing || len(v.Reactions) != 1 {
			t.Errorf("Cy lacks the small state: %+v", v)
		}
		_, readErr := cy.AppUpdates(ctx, w.chat, app, 0)
		if !w.shown(cy, app).StateMissing || readErr == nil || cy.UpdateApp(ctx, w.chat, app, update) == nil {
			t.Error("Cy uses an app without its state")
		}
		w.hasGaps(cy)
	})
}

func TestAGuestGetsTheStateOfThePrologueByMail(t *testing.T) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.visit(ann, w.says(ann, "Welcome"))
		w.joinByMail(ann, bo)
		w.visit(bo, w.sees(bo, "Welcome"), func() { w.must(bo.React(ctx, w.chat, w.idOf(w.last(bo)), "👍", true)) })
		w.visit(ann)
		var link string
		w.visit(ann, func() { link = ann.Link(w.chat) })
		w.visit(cy, func() { w.join(cy, link) })
		w.visit(ann)
		w.visit(cy, w.sees(cy, "Welcome"), func() {
			if v := w.last(cy); v.StateMissing || len(v.Reactions) != 1 {
				t.Errorf("Cy shows %+v, want Bo's reaction", v)
			}
		})
	})
}
