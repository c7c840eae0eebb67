package view

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestAChatHasOneStatus(t *testing.T) {
	type fact func(*situation)
	bo := []demes.Peer{{Device: "bo"}}
	var (
		unsent      fact = func(s *situation) { s.isUnsent = true }
		mailed      fact = func(s *situation) { s.isMailed = true }
		atKeeper    fact = func(s *situation) { s.isAtKeeper = true }
		mailbox     fact = func(s *situation) { s.Mailbox = true }
		mail        fact = func(s *situation) { s.Mailbox, s.settings.Mailboxes = true, true }
		online      fact = func(s *situation) { s.Members[1].Online = true }
		unreachable fact = func(s *situation) { s.Members[1].Unreachable = true }
		changing    fact = func(s *situation) { s.MembersChanging = true }
		missing     fact = func(s *situation) { s.CanContinue = bo }
		overdue     fact = func(s *situation) { s.OffersContinue = true }
		invite      fact = func(s *situation) { s.hasPendingInvite = true }
		lacked      fact = func(s *situation) { s.lacking = []demes.PersonView{{Account: "bo"}} }
		apart       fact = func(s *situation) { s.Apart = &demes.ApartView{Step: demes.ApartInvite} }
	)
	file := func(wait demes.FileWait) fact {
		return func(s *situation) { s.files = map[demes.FileWait]bool{wait: true} }
	}
	onlyCopy := func(s *situation) { s.addFiles([]demes.FileView{{Waits: demes.WaitsForConnection, Copies: 1}}, false) }
	prepared := func(s *situation) {
		s.Members, s.Invited, s.InvitedByMail = s.Members[:1], make([]demes.PersonView, 1), true
		s.offers.Prepared = []string{"bo"}
	}
	covered := map[demes.StatusCause]bool{}
	for name, c := range map[string]struct {
		want  string
		facts []fact
	}{
		"friends are offline":      {"", []fact{missing}},
		"written alone":            {"unsent delivery", []fact{unsent, missing}},
		"written in company":       {"", []fact{unsent, online}},
		"but nobody takes it":      {"posting", []fact{unsent, online, func(s *situation) { s.isOverdue = true }}},
		"a note":                   {"", []fact{unsent, func(s *situation) { s.Notes = true }}},
		"after leaving":            {"", []fact{unsent, func(s *situation) { s.Phase = demes.PhaseLeft }}},
		"no consent yet":           {"consent delivery", []fact{mailbox}},
		"consent refused":          {"", []fact{mailbox, func(s *situation) { s.settings.MailboxesAsked = true }}},
		"a request":                {"", []fact{mailbox, func(s *situation) { s.Request = &demes.PersonView{} }}},
		"during a move":            {"mailed", []fact{mail, mailed, func(s *situation) { s.isMoving = true }}},
		"an own mailbox":           {"mailed close", []fact{mailbox, mailed, func(s *situation) { s.OwnMailbox = true }}},
		"not at a relay":           {"posting", []fact{mail, unsent, overdue}},
		"at a relay":               {"mailed close", []fact{mail, mailed, changing, file(demes.WaitsForConnection)}},
		"its file is too large":    {"mailed", []fact{mail, mailed, file(""), onlyCopy}},
		"the invited can read":     {"invited close", []fact{mail, mailed, prepared}},
		"but not today's file":     {"files_tomorrow", []fact{mail, mailed, prepared, file(demes.WaitsForTomorrow)}},
		"its file is not":          {"posting", []fact{mail, mailed, file(demes.WaitsForPosting)}},
		"its file waits a day":     {"files_tomorrow", []fact{mail, mailed, file(demes.WaitsForTomorrow)}},
		"its file waits longer":    {"files_later", []fact{mail, mailed, file(demes.WaitsForLater)}},
		"its file is uploading":    {"", []fact{mail, mailed, atKeeper, func(s *situation) { s.isUploading = true }}},
		"an earlier one is not":    {"partly_posted", []fact{mail, mailed, func(s *situation) { s.Unposted = true }}},
		"after a restore":          {"awaits_member", []fact{mail, unsent, func(s *situation) { s.AwaitsMember = true }}},
		"at a keeper":              {"stored close", []fact{atKeeper}},
		"messages are missing":     {"behind", []fact{mail, mailed, func(s *situation) { s.Behind = demes.BehindKnown }}},
		"networks apart":           {"unreachable delivery", []fact{unreachable, mail}},
		"and something is written": {"unreachable delivery!", []fact{unreachable, unsent}},
		"but the mailbox helps":    {"", []fact{unreachable, mail, func(s *situation) { s.Members[1].ByMail = true }}},
		"but another device does":  {"", []fact{unreachable, func(s *situation) { s.Members = append(s.Members, demes.MemberView{Account: "bo", Online: true}) }}},
		"an old release":           {"incompatible!", []fact{unsent, func(s *situation) { s.Members[1].Incompatible = true }}},
		"a change":                 {"change", []fact{changing}},
		"a change in a browser":    {"change continue", []fact{changing, func(s *situation) { s.Members[0].Browser = true }}},
		"a change for days":        {"overdue continue", []fact{mail, mailed, changing, overdue}},
		"the user's removal":       {"removed!", []fact{mail, mailed, func(s *situation) { s.Removing = []demes.PersonView{{Account: "ann"}} }}},
		"a deaf host":              {"stalled continue!", []fact{missing, func(s *situation) { s.Host = &bo[0] }}},
		"lost keys":                {"no_keys continue!", []fact{missing, func(s *situation) { s.Keys.State = demes.KeysLost }}},
		"Bo lacks it":              {"partly_delivered", []fact{lacked}},
		"Bo is about to get it":    {"", []fact{lacked, online}},
		"an unapproved guest":      {"", []fact{func(s *situation) { s.Knocks = []demes.KnockView{{ByLink: true}} }}},
		"a knock":                  {"knocks", []fact{func(s *situation) { s.Knocks = make([]demes.KnockView, 1) }}},
		"apart":                    {"", []fact{apart, unsent}},
		"apart, with an invite":    {"invite", []fact{apart, invite}},
		"no way to the invited": {"unsent delivery", []fact{mail, unsent, func(s *situation) {
			s.Members, s.Invited, s.offers.HasUnmailable = s.Members[:1], make([]demes.PersonView, 1), true
		}}},
		"nobody has joined": {"invited", []fact{mail, unsent, func(s *situation) {
			s.Members, s.Invited, s.InvitedByMail = s.Members[:1], make([]demes.PersonView, 1), true
			s.offers.NeedsAuthor = true
		}}},
	} {
		s := situation{ChatView: &demes.ChatView{
			Me: "ann", Phase: demes.PhaseLive, Mode: demes.ModeProvisional, WaitingCount: 1,
			Members: []demes.MemberView{{Device: "ann", Account: "ann", Online: true}, {Device: "bo", Account: "bo", Council: true}},
		}}
		for _, apply := range c.facts {
			apply(&s)
		}
		s.Status = s.status()
		covered[s.StatusCause()] = true
		if got := describeStatus(s.Status); got != c.want {
			t.Errorf("%s: the status is %q, want %q", name, got, c.want)
		}
	}
	for _, rule := range (situation{ChatView: &demes.ChatView{}}).rules() {
		if !covered[rule.cause] {
			t.Errorf("no case has the cause %s", rule.cause)
		}
	}
}

func describeStatus(s *demes.StatusView) string {
	if s == nil {
		return ""
	}
	text := string(s.Cause)
	if s.Action != "" {
		text += " " + string(s.Action)
	}
	if s.CanClose {
		text += " close"
	}
	if s.Warning {
		text += "!"
	}
	return text
}
