package node_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
)

// mentioned returns the accounts that a text mentions.
func mentioned(tree []demes.TextNode) (accounts []string) {
	for _, node := range tree {
		accounts = slices.Concat(accounts, node.Accounts, mentioned(node.Children))
	}
	return accounts
}

func TestAMentionKeepsItsPersonAndFollowsEdits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := context.Background(), newWorld(t)
		id, all := w.group("Ben", "Ana", "Cy")
		ben, ana, cy := all[0], all[1], all[2]
		step := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Second)
		}
		wantMeant := func(why string, byAna, byCy bool) {
			t.Helper()
			got := mentioned(cy.messages(id, 1)[0].Tree)
			if slices.Contains(got, ana.Describe().Account) != byAna || slices.Contains(got, cy.Describe().Account) != byCy {
				t.Errorf("%s: the text mentions %v, want Ana: %t, Cy: %t", why, got, byAna, byCy)
			}
			if gotAna, gotCy := ana.chat(id).Desk.Mentioned, cy.chat(id).Desk.Mentioned; gotAna != byAna || gotCy != byCy {
				t.Errorf("%s: Ana's chat is marked: %t, Cy's: %t", why, gotAna, gotCy)
			}
		}
		message, err := demes.ParseEventID(ben.say(id, "Who brings the cake?").ID)
		step(err)
		wantMeant("at first", false, false)
		step(ben.EditMessage(ctx, id, message, "@Ana the cake?"))
		wantMeant("after an edit", true, false)
		step(ana.Rename(ctx, "Grandma"))
		step(cy.Rename(ctx, "Ana"))
		wantMeant("after two new names", true, false)
		step(ben.EditMessage(ctx, id, message, "@Ana the cake, please?"))
		wantMeant("after a correction", true, false)
		step(ben.EditMessage(ctx, id, message, "@Grandma "+strings.Repeat("a", demes.MaxText-9)))
		wantMeant("in the longest text", true, false)
		step(ben.EditMessage(ctx, id, message, "Never mind"))
		wantMeant("after an edit without the name", false, false)
	})
}
