package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestEverybodySeesWhoIsAddedByName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, eve := w.Add("Ann"), w.Add("Bo"), w.Add("Eve")
		chat := w.Group("Ducks", ann, bo)
		w.Group("Geese", bo, eve)
		account, err := demes.ParseAccountID(eve.Describe().Account)
		must(t, err)
		eve.Stop()
		must(t, bo.AddPeople(t.Context(), chat, []demes.AccountID{account}))
		time.Sleep(time.Second)
		v, err := ann.Chat(t.Context(), chat)
		must(t, err)
		if len(v.Invited) != 1 || v.Invited[0].Name != "Eve" {
			t.Fatalf("the founder is shown %+v as invited", v.Invited)
		}
		open, err := ann.Invites(t.Context(), chat)
		must(t, err)
		at := slices.IndexFunc(open, func(i demes.OpenInviteView) bool { return i.Account == account.String() })
		must(t, ann.CancelInvite(t.Context(), chat, open[at].ID))
		time.Sleep(time.Second)
		eve.Start()
		time.Sleep(2 * time.Minute)
		v, _ = bo.Chat(t.Context(), chat)
		if len(v.Invited) > 0 || len(v.Members) != 2 {
			t.Errorf("after the founder has cancelled it: %d invited, %d members", len(v.Invited), len(v.Members))
		}
	})
}
