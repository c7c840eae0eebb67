package featuretest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestNobodyIsSentToAnAdminWhoIsGone(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		w.joinByMail(ann, cy)
		advises := func(want string) func() {
			return func() {
				for what, err := range map[string]error{
					"removing":  bo.RemoveMember(ctx, w.chat, cy.DeviceID),
					"a setting": bo.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsInvite: new(true)}),
					"a role":    bo.SetRole(ctx, w.chat, cy.AccountID, demes.RoleAdmin),
				} {
					var why *demes.Error
					if !errors.As(err, &why) || !strings.HasPrefix(why.Detail, want) {
						t.Errorf("%s answers %v, want %q", what, err, want)
					}
				}
			}
		}
		w.visit(bo, advises("Ask "))
		for range 6 {
			w.visit(bo, w.says(bo, "Anybody?"))
			w.visit(cy)
			time.Sleep(8 * day)
		}
		w.visit(bo, advises("Nobody who may do this"))
	})
}

func TestTheOnlyAdminOfAGroupIsAskedOnce(t *testing.T) {
	longtest.OrRace(t)
	for _, answer := range []string{"declines", "names one"} {
		t.Run(answer, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo, cy := w.person("Ann"), w.person("Bo"), w.person("Cy")
				pair := w.Group("Pair", ann, bo)
				w.together(ann, bo, cy)
				check := func(where string, v demes.ChatView, want bool) {
					if v.SuggestsAdmin != want {
						t.Errorf("%s: asks for a second admin: %t, want %t", where, v.SuggestsAdmin, want)
					}
				}
				w.visit(ann, func() { check("a new group", ann.View(w.chat), false) })
				time.Sleep(day)
				w.visit(bo, func() { check("a member", bo.View(w.chat), false) })
				w.visit(ann, func() {
					check("a chat of two", ann.View(pair), false)
					check("after a day", ann.View(w.chat), true)
					if answer == "declines" {
						_, err := ann.SetDesk(ctx, w.chat, demes.DeskChange{AdminAsked: new(true)})
						w.must(err)
					} else {
						w.must(ann.SetRole(ctx, w.chat, bo.AccountID, demes.RoleAdmin))
					}
					check("after the answer", ann.View(w.chat), false)
				})
				w.visit(ann, func() { check("after a restart", ann.View(w.chat), false) })
			})
		})
	}
}
