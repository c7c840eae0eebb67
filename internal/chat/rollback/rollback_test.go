package rollback

import (
	"testing"

	"github.com/demes-chat/demes"
)

var (
	bo, cy    = demes.DeviceID{1}, demes.DeviceID{2}
	removal   = Change{Index: 7, Kind: demes.ChangeRemoved, Of: Party{Device: cy}}
	demotion  = roleChange(8, demes.RoleMember)
	promotion = roleChange(9, demes.RoleAdmin)
)

func roleChange(index uint64, role demes.Role) Change {
	return Change{Index: index, Kind: demes.ChangeRole, Of: Party{Device: bo, Account: demes.AccountID{1}}, Role: role}
}

func TestDecide(t *testing.T) {
	withBo, withCy := []demes.DeviceID{bo}, []demes.DeviceID{cy}
	undoing := func(changes ...Change) Proposal { return Proposal{Line: 1, With: withBo, Undone: changes} }
	unverified := Proposal{Line: 1, With: withBo, IsUnverified: true}
	overruling := Proposal{Line: 1, With: withBo, Overruled: withCy}
	for name, c := range map[string]struct {
		proposal Proposal
		decider  Decider
		want     bool
	}{
		"nothing is undone":               {undoing(), Decider{}, true},
		"a removal is carried over":       {Proposal{Line: 1, With: withBo, Carried: []Change{removal}}, Decider{}, true},
		"a removal is undone":             {undoing(removal), Decider{}, false},
		"the user has read that":          {undoing(removal), Decider{Consent: undoing(removal)}, true},
		"a change has settled since":      {undoing(removal, demotion), Decider{Consent: undoing(removal)}, false},
		"the same change, once more":      {undoing(demotion, promotion, demotion), Decider{Consent: undoing(demotion, promotion)}, false},
		"consent to another line":         {undoing(removal), Decider{Consent: Proposal{Line: 2, With: withBo, Undone: []Change{removal}}}, false},
		"a rank on their own word":        {unverified, Decider{}, false},
		"the user trusts them":            {unverified, Decider{Consent: unverified}, true},
		"the user trusts others":          {unverified, Decider{Consent: Proposal{Line: 1, With: withCy}}, false},
		"most voters still come":          {overruling, Decider{}, false},
		"the user overrules them":         {overruling, Decider{Consent: overruling}, true},
		"a keeper, after half the people": {undoing(removal), Decider{IsKeeper: true, Followers: 2, People: 4}, false},
		"a keeper, after most people":     {undoing(removal), Decider{IsKeeper: true, Followers: 3, People: 4}, true},
		"a member, after most people":     {undoing(removal), Decider{Followers: 3, People: 4}, false},
	} {
		if got := Decide(c.proposal, c.decider); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestAChangeHasItsCounterpartAtAnyIndex(t *testing.T) {
	missing := Missing([]Change{demotion, promotion}, []Change{roleChange(30, demes.RoleMember), removal})
	if len(missing) != 1 || missing[0].Index != promotion.Index {
		t.Errorf("missing: %v, want the promotion", missing)
	}
}
