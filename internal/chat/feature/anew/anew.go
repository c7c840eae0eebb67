// Package anew starts a group anew: it founds another chat like it, without some people. That is the way to go on
// without a founder, whom nobody can remove (spec/members.md#starting-anew).
//
// This file decides what the new chat gets. successors.go points an old chat to its new one.
package anew

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
)

// MaxPeople limits those who are invited. Each takes one of the new chat's open invites.
const MaxPeople = 200

var (
	errNoGroup = demes.Problem(demes.CodeNotAllowed, "Only a group can start anew", "Create a new chat instead.")
	errSelf    = demes.Problem(demes.CodeBadInput, "You cannot leave yourself out", "To shut out a device of your own, revoke it: demes device revoke")
	errUnknown = demes.Problem(demes.CodeUnknownMember, "There is no such person", "Choose an account from a chat's list of members.")
	errTooMany = demes.Problem(demes.CodeTooMany, "This group is too large to start anew", "Create a new chat instead.")
)

// Plan divides the other people of a group.
type Plan struct {
	Invited, LeftOut []demes.AccountID
	// Text is the first message, in English. It wakes the invited.
	Text string
}

// NewPlan returns the plan by which the user starts a group anew without some of its people. It also leaves out those
// who are blocked, on their way out, or have only revoked devices.
func NewPlan(old *summary.Chat, self demes.AccountID, without []demes.AccountID, isBlocked func(demes.AccountID) bool) (Plan, error) {
	people := peopleOf(old)
	isUnknown := func(account demes.AccountID) bool {
		return !slices.ContainsFunc(people, func(p person) bool { return p.account == account })
	}
	isPrivate := old.Title == "" && len(people) <= 2
	switch {
	case !old.IsLive() || old.IsNotes || isPrivate:
		return Plan{}, errNoGroup
	case slices.Contains(without, self):
		return Plan{}, errSelf
	case slices.ContainsFunc(without, isUnknown):
		return Plan{}, errUnknown
	}
	var plan Plan
	var names []string
	for _, p := range people {
		switch {
		case p.account == self:
		case p.mayCome && !isBlocked(p.account) && !slices.Contains(without, p.account):
			plan.Invited = append(plan.Invited, p.account)
		default:
			plan.LeftOut = append(plan.LeftOut, p.account)
			names = append(names, p.label(people))
		}
	}
	if len(plan.Invited) > MaxPeople {
		return Plan{}, errTooMany
	}
	plan.Text = firstText(names)
	return plan, nil
}

type person struct {
	account demes.AccountID
	name    string
	mayCome bool
}

// peopleOf groups a chat's devices by person.
func peopleOf(s *summary.Chat) (people []person) {
	for _, m := range s.Members {
		if m.IsKeeper {
			continue
		}
		at := slices.IndexFunc(people, func(p person) bool { return p.account == m.Account })
		if at < 0 {
			at = len(people)
			people = append(people, person{account: m.Account, name: m.Name})
		}
		isOnTheWayOut := m.IsRevoked || m.IsLeaving || m.HasLeft || m.IsBeingRemoved
		if !isOnTheWayOut {
			people[at].mayCome = true
		}
	}
	return people
}

// label returns a person's name, with the beginning of the account if somebody else has that name too.
func (p person) label(among []person) string {
	isNamesake := func(other person) bool { return other.account != p.account && strings.EqualFold(other.name, p.name) }
	if slices.ContainsFunc(among, isNamesake) {
		return p.name + " (" + p.account.String()[:8] + ")"
	}
	return p.name
}

// maxNamed is how many of the left-out the first message names.
const maxNamed = 20

func firstText(leftOut []string) string {
	if len(leftOut) == 0 {
		return "I have started this group anew."
	}
	names := strings.Join(leftOut[:min(len(leftOut), maxNamed)], ", ")
	if len(leftOut) > maxNamed {
		names += " and others"
	}
	return "I have started this group anew, without " + names + "."
}

// Settings returns the change that gives a new chat the settings of an old one. It names only those that differ.
func Settings(old, fresh demes.SettingsView) demes.SettingsChange {
	return demes.SettingsChange{
		AdminsInvite:    ifOther(old.AdminsInvite, fresh.AdminsInvite),
		DisappearAfterS: ifOther(old.DisappearAfterS, fresh.DisappearAfterS),
		Copies:          ifOther(old.Copies, fresh.Copies),
		AdminsPost:      ifOther(old.AdminsPost, fresh.AdminsPost),
		History:         ifOther(old.History, fresh.History),
	}
}

func ifOther[T comparable](wanted, present T) *T {
	if wanted == present {
		return nil
	}
	return &wanted
}
