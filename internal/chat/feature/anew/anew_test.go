package anew

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
)

var ana, oldAna, ben, cy = demes.AccountID{1}, demes.AccountID{2}, demes.AccountID{3}, demes.AccountID{4}

func isCy(account demes.AccountID) bool { return account == cy }

func family() *summary.Chat {
	return &summary.Chat{Title: "Family", Phase: demes.PhaseLive, Members: []summary.Member{
		{Account: ana, Name: "Ana"},
		{Account: oldAna, Name: "Ana"},
		{Account: ben, Name: "Ben", IsRevoked: true},
		{Account: ben, Name: "Ben"},
		{Account: cy, Name: "Cy"},
		{Name: "server", IsKeeper: true},
	}}
}

func TestAPlanNamesAllWhoAreLeftOut(t *testing.T) {
	plan, err := NewPlan(family(), ana, []demes.AccountID{oldAna}, isCy)
	text := "I have started this group anew, without Ana (" + oldAna.String()[:8] + "), Cy."
	if err != nil || !slices.Equal(plan.Invited, []demes.AccountID{ben}) || !slices.Equal(plan.LeftOut, []demes.AccountID{oldAna, cy}) || plan.Text != text {
		t.Fatalf("%+v, %v", plan, err)
	}
}

func TestAPlanIsRefused(t *testing.T) {
	private, large := family(), family()
	private.Title, private.Members = "", private.Members[:2]
	for i := range MaxPeople {
		large.Members = append(large.Members, summary.Member{Account: demes.AccountID{9, byte(i)}})
	}
	for _, c := range []struct {
		chat    *summary.Chat
		without []demes.AccountID
		want    error
	}{
		{family(), []demes.AccountID{ana}, errSelf},
		{family(), []demes.AccountID{{7}}, errUnknown},
		{private, nil, errNoGroup},
		{large, nil, errTooMany},
	} {
		_, err := NewPlan(c.chat, ana, c.without, isCy)
		if err == nil || err.Error() != c.want.Error() {
			t.Errorf("got %v, want %v", err, c.want)
		}
	}
}

func TestOnlyAMembersClaimCountsAndTheFirstWins(t *testing.T) {
	claims := Claims{"a": {"old", cy.String()}, "b": {"other", ana.String()}, "c": {"old", ana.String()}, "d": {"old", ben.String()}}
	if got := claims.Successor("old", func(founder demes.AccountID) bool { return founder != cy }); got != "c" {
		t.Fatalf("the successor is %q", got)
	}
}
