package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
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

func TestARemovalEverywhereWithdrawsInvitationsByName(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, spam := w.person("Ann"), w.person("Bo"), w.person("Spam")
		w.chat = w.Group("Ducks", ann, bo, spam)
		geese := w.Group("Geese", ann, bo)
		spam.Stop()
		w.must(bo.AddPeople(ctx, geese, []demes.AccountID{spam.AccountID}))
		time.Sleep(time.Second)
		device, _ := w.memberNamed(ann, "Spam")
		w.must(ann.Expel(ctx, w.chat, device, ops.ExpelOptions{Everywhere: true}))
		time.Sleep(time.Second)
		spam.Start()
		time.Sleep(2 * time.Minute)
		if v := bo.View(geese); len(v.Members) != 2 || len(v.Invited) > 0 {
			t.Errorf("the other group has %d members and %d invited", len(v.Members), len(v.Invited))
		}
	})
}

// overtakeRemoval has Bo, an admin, remove Di after a promotion of Di has settled that he has not heard of.
func (w *mailWorld) overtakeRemoval(isByFounder bool) (ann, bo, di *nodetest.Person) {
	ann, bo, di = w.founder("Ann"), w.offline("Bo"), w.offline("Di")
	cy := w.offline("Cy")
	w.joinByMail(ann, bo)
	w.joinByMail(ann, cy)
	w.joinByMail(ann, di)
	w.visit(ann, w.givesRole(ann, "Bo", demes.RoleAdmin), w.givesRole(ann, "Cy", demes.RoleAdmin))
	w.visit(bo)
	promoter := cy
	if isByFounder {
		promoter = ann
	}
	w.visit(promoter, w.givesRole(promoter, "Di", demes.RoleAdmin))
	w.visit(ann)
	w.setDown(true)
	w.visit(bo, w.expels(bo, "Di"))
	w.setDown(false)
	w.visit(bo)
	w.visit(ann)
	return ann, bo, di
}

// isToldOfFailedRemovals checks whose removal somebody is shown as failed.
func (w *mailWorld) isToldOfFailedRemovals(p *nodetest.Person, want ...string) func() {
	return func() {
		w.t.Helper()
		changes, err := p.Changes(ctx, w.chat)
		w.must(err)
		var got []string
		for _, change := range changes {
			if change.Kind == "removal_failed" {
				got = append(got, change.Member.Name)
			}
		}
		if !slices.Equal(got, want) {
			w.t.Errorf("the removals of %v are shown as failed, want %v", got, want)
		}
	}
}

func TestAPromotionThatSettlesFirstEndsAnAdminsRemoval(t *testing.T) {
	longtest.OrRace(t)
	for name, isByFounder := range map[string]bool{"by an admin": false, "by the founder": true} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo, di := w.overtakeRemoval(isByFounder)
				w.visit(bo, w.says(bo, "Hello"), w.isToldOfFailedRemovals(bo, "Di"))
				w.visit(di, w.sees(di, "Hello"), w.isToldOfFailedRemovals(di))
				w.visit(ann, w.isToldOfFailedRemovals(ann))
			})
		})
	}
}
