package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/ops"
)

func TestAdminsNameAdminsAndTheFounderHandsOver(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.person("Ann"), w.person("Bo"), w.person("Cy")
		w.chat = w.Group("Ducks", ann, bo, cy)
		w.givesRole(ann, "Bo", demes.RoleFounder)()
		time.Sleep(time.Second)
		w.givesRole(ann, "Cy", demes.RoleAdmin)()
		time.Sleep(time.Second)
		for _, m := range cy.View(w.chat).Members {
			if want := map[string]demes.Role{"Ann": demes.RoleAdmin, "Bo": demes.RoleFounder, "Cy": demes.RoleAdmin}[m.Name]; m.Role != want {
				t.Errorf("%s is %s, want %s", m.Name, m.Role, want)
			}
		}
		for _, role := range []demes.Role{demes.RoleMember, demes.RoleFounder} {
			if ann.SetRole(ctx, w.chat, cy.AccountID, role) == nil {
				t.Errorf("the former founder makes an admin a %s", role)
			}
		}
		w.expels(bo, "Ann")()
		time.Sleep(10 * time.Second)
		if members := cy.View(w.chat).Members; len(members) != 2 {
			t.Errorf("the members are %+v", members)
		}
	})
}

func TestARemovalDeletesMessagesInEveryGroupOfTheRemover(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, spam := w.person("Ann"), w.person("Bo"), w.person("Spam")
		groups := []demes.ChatID{w.Group("Ducks", ann, bo, spam), w.Group("Geese", ann, bo, spam), w.Group("Swans", bo, ann, spam)}
		for _, id := range groups {
			spam.Say(id, "Buy")
			bo.Say(id, "Hello")
			spam.Say(id, "Buy now")
		}
		time.Sleep(time.Second)
		w.chat = groups[0]
		device, _ := w.memberNamed(ann, "Spam")
		w.must(ann.Expel(ctx, w.chat, device, ops.ExpelOptions{DeleteMessages: true, Everywhere: true}))
		time.Sleep(10 * time.Second)
		for i, want := range []struct{ members, messages int }{{2, 1}, {2, 1}, {3, 3}} {
			w.chat = groups[i]
			left := slices.DeleteFunc(w.messages(bo), func(m demes.MessageView) bool { return m.Deleted })
			if members := bo.View(w.chat).Members; len(members) != want.members || len(left) != want.messages {
				t.Errorf("group %d has %d members and %d messages, want %+v", i, len(members), len(left), want)
			}
		}
	})
}

func TestAPromotionThatSettlesFirstEndsAnAdminsRemoval(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy, di := w.founder("Ann"), w.offline("Bo"), w.offline("Cy"), w.offline("Di")
		w.joinByMail(ann, bo)
		w.joinByMail(ann, cy)
		w.joinByMail(ann, di)
		w.visit(ann, w.givesRole(ann, "Bo", demes.RoleAdmin), w.givesRole(ann, "Cy", demes.RoleAdmin))
		w.visit(bo)
		w.visit(cy, w.givesRole(cy, "Di", demes.RoleAdmin))
		w.visit(ann)
		w.setDown(true)
		w.visit(bo, w.expels(bo, "Di"))
		w.setDown(false)
		w.visit(bo)
		w.visit(ann)
		w.visit(bo, w.says(bo, "Hello"))
		w.visit(di, w.sees(di, "Hello"))
	})
}
