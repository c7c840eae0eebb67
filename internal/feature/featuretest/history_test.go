package featuretest

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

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

func (w *importWorld) setsHistory(on bool) {
	w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{History: &on}))
	time.Sleep(time.Second)
}

func TestAJoinIsJudgedByTheHistorySettingAtItsTime(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.ann.Say(w.chat, "Alone")
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		w.sees(w.bo)
		w.hasGaps(w.bo, 1)
		w.ann.Say(w.chat, "Plans")
		if err := w.bo.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("a member changes the setting: %v", err)
		}

		w.setsHistory(true)
		cy := w.guest("Cy", link)
		w.sees(cy, "Ann: Alone", "Ann: Plans")
		w.hasGaps(cy)
		w.sees(w.bo, "Ann: Plans")

		madeWhileOn := cy.Link(w.chat)
		w.setsHistory(false)
		di := w.guest("Di", madeWhileOn)
		w.sees(di)
		w.hasGaps(di, 2)
	})
}

func TestWhoIsAddedByNameReadsFromBeingAdded(t *testing.T) {
	alone(t, func(w *importWorld) {
		other := w.ann.Found("Geese")
		w.bo.Enter(w.ann.Link(other))
		w.Ready(other, w.ann, w.bo)
		w.ann.Say(w.chat, "Before")
		w.bo.Stop()
		w.must(w.ann.AddPeople(ctx, w.chat, []demes.AccountID{w.bo.AccountID}))
		w.ann.Say(w.chat, "After")
		time.Sleep(time.Hour)
		w.bo.Start()
		time.Sleep(2 * time.Minute)
		w.sees(w.bo, "Ann: After")
	})
}

func TestAMembersLinkEndsWhenOnlyAdminsMayInvite(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.bo.Enter(w.ann.Link(w.chat))
		link := w.bo.Link(w.chat)
		time.Sleep(time.Second)
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsInvite: new(true)}))
		time.Sleep(time.Second)
		open, err := w.ann.Invites(ctx, w.chat)
		w.must(err)
		if len(open) != 1 || open[0].By.Name != "Ann" {
			t.Errorf("the open links are %+v, want only Ann's", open)
		}
		_, err = w.Add("Cy").Join(ctx, link, "", "")
		w.must(err)
		time.Sleep(5 * time.Minute)
		if members := w.ann.View(w.chat).Members; len(members) != 2 {
			t.Errorf("the link has let somebody in: %+v", members)
		}
	})
}

func TestTheHistorySettingOfALobbyHoldsAfterItsStart(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.chat = w.ann.Lobby("Geese")
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}))
		w.ann.Stop()
		w.ann.Start()
		w.bo.Enter(w.ann.Link(w.chat))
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

// entersWithHistory lets Bo in with the earlier messages, and nobody after him.
func (w *importWorld) entersWithHistory() {
	w.setsHistory(true)
	w.bo.Enter(w.ann.Link(w.chat))
	w.setsHistory(false)
}

func TestANewDeviceGetsItsMessagesWithoutTheFoundersDevice(t *testing.T) {
	for _, owner := range []string{"Ann", "Bo"} {
		t.Run(owner, func(t *testing.T) {
			alone(t, func(w *importWorld) {
				w.ann.Say(w.chat, "Alone")
				link := w.ann.Link(w.chat)
				w.bo.Enter(link)
				cy := w.guest("Cy", link)
				w.Ready(w.chat, w.ann, w.bo, cy)
				w.ann.Say(w.chat, "Together")
				w.sees(cy, "Ann: Together")
				phone := w.AddDevice(map[string]*nodetest.Person{"Ann": w.ann, "Bo": w.bo}[owner], "Phone")
				w.ann.Kill()
				time.Sleep(time.Minute)
				phone.Enter(cy.Link(w.chat))
				w.sees(phone, "Ann: Together")
				if owner == "Bo" {
					w.hasGaps(phone, 1)
				}
				phone.Stop()
				phone.Start()
				if v := phone.View(w.chat); v.History != nil || v.Keys.Missing != nil {
					t.Errorf("it still fetches %+v and %+v", v.History, v.Keys.Missing)
				}
			})
		})
	}
}
